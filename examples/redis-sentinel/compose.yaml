# Three Redis, of which three Sentinels choose the master. Clients in the stack ask sentinel-1 to sentinel-3 for `main`.
#   homeostat deploy -f examples/redis-sentinel/compose.yaml
# Both programs write their present role into their configuration, so it lives in the volume.
name: redis-sentinel

x-redis: &redis
  image: redis:7
  command:
    - sh
    - -c
    - |
      [ -e redis.conf ] || echo "$$FIRST_ROLE" > redis.conf
      exec docker-entrypoint.sh redis-server /data/redis.conf --protected-mode no --appendonly yes --appendfsync always \
        --min-replicas-to-write 1 --repl-diskless-sync-delay 0 --maxclients ${CONNECTIONS:-1000}
  environment: {FIRST_ROLE: replicaof redis-1 6379}
  healthcheck:
    test: "redis-cli info replication | grep -Eq 'state=online|master_link_status:up'"
    interval: 2s
    retries: 30
    start_period: 5m

x-sentinel: &sentinel
  image: redis:7
  command:
    - sh
    - -c
    - |
      if [ ! -e sentinel.conf ]; then
        until redis-cli -h redis-1 info replication | grep -q connected_slaves:2; do sleep 1; done
        printf 'sentinel %s\n' "monitor main $$(getent ahostsv4 redis-1 | head -1 | cut -d' ' -f1) 6379 2" \
          'resolve-hostnames yes' 'down-after-milliseconds main 5000' 'failover-timeout main 10000' > sentinel.conf
      fi
      exec docker-entrypoint.sh redis-server /data/sentinel.conf --sentinel --maxclients ${CONNECTIONS:-1000}
  healthcheck: {test: "redis-cli -p 26379 sentinel ckquorum main | grep -q ^OK", interval: 2s, retries: 30, start_period: 5m}

services:
  redis-1: {<<: *redis, volumes: [data-1:/data], environment: {FIRST_ROLE: ""}}
  redis-2: {<<: *redis, volumes: [data-2:/data]}
  redis-3: {<<: *redis, volumes: [data-3:/data]}
  sentinel-1: {<<: *sentinel, volumes: [state-1:/data]}
  sentinel-2: {<<: *sentinel, volumes: [state-2:/data]}
  sentinel-3: {<<: *sentinel, volumes: [state-3:/data]}

volumes: {data-1: {}, data-2: {}, data-3: {}, state-1: {}, state-2: {}, state-3: {}}
