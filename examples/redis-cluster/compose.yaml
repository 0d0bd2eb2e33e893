# Redis Cluster: three masters with a replica each. Clients in the stack start from any of redis-1 to redis-6.
#   homeostat deploy -f examples/redis-cluster/compose.yaml
# Redis pairs the nodes without knowing their boxes. With fewer than six boxes, the loss of one can stop the cluster until it returns.
name: redis-cluster

x-node: &node
  image: redis:7
  command: >-
    redis-server --cluster-enabled yes --cluster-node-timeout 5000 --appendonly yes --appendfsync always
    --repl-diskless-sync-delay 0 --maxclients ${CONNECTIONS:-1000}
  healthcheck: {test: "redis-cli cluster info | grep -q cluster_state:ok", interval: 2s, retries: 30, start_period: 5m}

services:
  redis-1: {<<: *node, volumes: [data-1:/data]}
  redis-2: {<<: *node, volumes: [data-2:/data]}
  redis-3: {<<: *node, volumes: [data-3:/data]}
  redis-4: {<<: *node, volumes: [data-4:/data]}
  redis-5: {<<: *node, volumes: [data-5:/data]}
  redis-6: {<<: *node, volumes: [data-6:/data]}

  # Forms the cluster unless there is one, and ends.
  setup:
    image: redis:7
    restart: on-failure
    tmpfs: [/data]
    command:
      - sh
      - -c
      - |
        for n in 1 2 3 4 5 6; do
          until redis-cli -h redis-$$n ping; do sleep 1; done
          nodes="$$nodes $$(getent ahostsv4 redis-$$n | head -1 | cut -d' ' -f1):6379"
        done
        redis-cli -h redis-1 cluster info | grep -q cluster_slots_assigned:16384 ||
          redis-cli --cluster create $$nodes --cluster-replicas 1 --cluster-yes

volumes: {data-1: {}, data-2: {}, data-3: {}, data-4: {}, data-5: {}, data-6: {}}
