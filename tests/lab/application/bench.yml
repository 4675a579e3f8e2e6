# Debian's pgbench as a service. It is healthy if its last run has logged in.
services:
  bench:
    image: ${BENCH_IMAGE}
    networks: [database]
    secrets: [ca.crt, role_shop_password]
    environment: { PGHOST: pgbouncer.orders.internal, PGPORT: 6432, PGUSER: shop, PGSSLMODE: verify-full, PGSSLROOTCERT: /run/secrets/ca.crt }
    entrypoint: [sleep, infinity]
    init: true
    healthcheck:
      test: echo 'SELECT 1' | PGPASSWORD=$$(cat /run/secrets/role_shop_password) pgbench --no-vacuum --file - shop
      interval: 5s
      retries: 1000
