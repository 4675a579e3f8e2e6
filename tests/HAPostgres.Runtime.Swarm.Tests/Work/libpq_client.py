"""Prints the outcomes of ordinary work with psycopg2. The argument is the connection string."""

import io
import sys
import threading

import psycopg2


def last_value(cursor, sql):
    cursor.execute(sql)
    return list(cursor)[-1][0]


def copy(connection):
    rows = io.StringIO()
    connection.cursor().copy_expert("COPY (SELECT generate_series(1, 1000)) TO STDOUT", rows)
    return len(rows.getvalue().splitlines())


def slow_statement(connection):
    threading.Timer(1, connection.cancel).start()
    try:
        connection.cursor().execute("SELECT pg_sleep(20)")
    except psycopg2.Error as error:
        connection.rollback()
        return error.pgcode
    return "completed"


def main():
    connection = psycopg2.connect(sys.argv[1])
    outcomes = {
        "query": last_value(connection.cursor(), "SELECT 42"),
        "copy": copy(connection),
        "cursor": last_value(connection.cursor("named"), "SELECT generate_series(1, 1000)"),
        "slow statement": slow_statement(connection),
        "afterward": last_value(connection.cursor(), "SELECT 1"),
    }
    connection.close()
    print(", ".join(f"{name}: {outcome}" for name, outcome in outcomes.items()))


main()
