// Writes rows through the manual's pool.js or knex.js, and prints one line for each event.
// Usage: node writer.js pg|knex FIRST_ADDRESS
import dns from "node:dns";
import { setTimeout } from "node:timers/promises";
import { knex } from "./knex.js";
import { pool } from "./pool.js";

const [driver, first] = process.argv.slice(2);

// A name server can return the addresses in any order. The worst order starts with the host that will be lost.
const { lookup } = dns;
dns.lookup = (name, options, callback) =>
  lookup(name, options, (error, found) => callback(error, found?.toSorted((a, b) => (b.address === first) - (a.address === first))));

const write = {
  pg: () => pool.query("INSERT INTO orders (item) VALUES ($1)", ["tea"]),
  knex: () => knex.transaction((transaction) => transaction("orders").insert({ item: "tea" })),
}[driver];

pool.on("connect", (client) => console.log(`connected ${client.connection.stream.remoteAddress}`));

let acknowledged;
while (true) {
  try {
    // While the single write fails, the pool still has the idle connections of the concurrent writes.
    await write();
    await Promise.all(Array.from({ length: 5 }, write));
    const now = performance.now();
    console.log(`written ${(now - (acknowledged ?? now)) / 1000}`);
    acknowledged = now;
  } catch (error) {
    console.log(`failed ${error.code ?? ""} ${error.message}`);
  }
  await setTimeout(200);
}
