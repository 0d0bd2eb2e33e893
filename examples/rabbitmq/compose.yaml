# One RabbitMQ, at queue:5672. It names its folder after the host, whose name stays with the volume.
#   PASSWORD=... homeostat deploy -f examples/rabbitmq/compose.yaml
name: rabbitmq

services:
  queue:
    image: rabbitmq:3
    environment:
      RABBITMQ_DEFAULT_USER: app
      RABBITMQ_DEFAULT_PASS: ${PASSWORD:?}
      RABBITMQ_SERVER_ADDITIONAL_ERL_ARGS: +sbwt none +sbwtdcpu none +sbwtdio none  # no busy waiting on a shared box
      TZ: ${ZONE:-UTC}
    volumes: [data:/var/lib/rabbitmq]
    stop_grace_period: 1m
    healthcheck: {test: [CMD, bash, -c, ": </dev/tcp/127.0.0.1/5672"], interval: 3s, start_period: 10m}

volumes:
  data:
