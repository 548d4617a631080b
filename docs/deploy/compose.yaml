# Three durable masters on one machine, for development and tests. They grant locks at once:
#
#   docker compose up --wait
#   export REDLOCK_NODES='redis://127.0.0.1:6381?durable=1,redis://127.0.0.1:6382?durable=1,redis://127.0.0.1:6383?durable=1'
#   redlock run demo -- echo locked
#
# The masters have no password, so their ports are published on loopback only. Clients trust an
# empty durable node: stop them before `docker compose down --volumes`.
#
# tests/docs/validate_deploy validates this file with Compose, and tests/docs/deploy_test.py runs
# its server arguments and health check as plain processes. It has never run under a container
# engine.

x-master: &master
  image: redis:8.0
  restart: unless-stopped
  command: [
    redis-server,
    --port, "6379",
    --dir, /data,
    --protected-mode, "no",
    --appendonly, "yes",
    --appendfsync, always,
    --no-appendfsync-on-rewrite, "no",
    --maxmemory-policy, noeviction,
    --save, "",
  ]
  healthcheck:
    # A durable node votes as soon as it has loaded its data. With -e, a LOADING reply fails.
    test: [CMD, redis-cli, -e, -p, "6379", ping]
    interval: 2s
    timeout: 2s
    retries: 3
    start_period: 1m

services:
  redis-1:
    <<: *master
    ports: ["127.0.0.1:6381:6379"]
    volumes: ["redis-1:/data"]
  redis-2:
    <<: *master
    ports: ["127.0.0.1:6382:6379"]
    volumes: ["redis-2:/data"]
  redis-3:
    <<: *master
    ports: ["127.0.0.1:6383:6379"]
    volumes: ["redis-3:/data"]

volumes:
  redis-1:
  redis-2:
  redis-3:
