# Three RabbitMQ as one cluster, at queue:5672. Quorum queues survive the loss of a box.
#   PASSWORD=... COOKIE=... homeostat deploy -f examples/rabbitmq-cluster/compose.yaml
name: rabbitmq-cluster

services:
  queue:
    image: rabbitmq:3
    hostname: "queue-{{.Task.Slot}}"
    environment:
      RABBITMQ_DEFAULT_USER: app
      RABBITMQ_DEFAULT_PASS: ${PASSWORD:?}
      RABBITMQ_ERLANG_COOKIE: ${COOKIE:?}
      RABBITMQ_CONFIG_FILES: /cluster.conf
      RABBITMQ_SERVER_ADDITIONAL_ERL_ARGS: +sbwt none +sbwtdcpu none +sbwtdio none  # no busy waiting on a shared box
      TZ: ${ZONE:-UTC}
    configs: [{source: cluster, target: /cluster.conf}]
    volumes: [data:/var/lib/rabbitmq]
    stop_grace_period: 1m
    healthcheck: {test: [CMD, bash, -c, ": </dev/tcp/127.0.0.1/5672"], interval: 3s, start_period: 10m}
    deploy: {replicas: 3}

configs:
  cluster:
    content: |
      log.console = true
      cluster_partition_handling = autoheal
      cluster_formation.peer_discovery_backend = classic_config
      cluster_formation.classic_config.nodes.1 = rabbit@queue-1
      cluster_formation.classic_config.nodes.2 = rabbit@queue-2
      cluster_formation.classic_config.nodes.3 = rabbit@queue-3

volumes:
  data: {name: "rabbitmq-{{.Task.Slot}}"}
