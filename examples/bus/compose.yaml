# A producer sends orders over the bus, and a group of workers grows and shrinks with them.
#   cc -o examples/bus/app/orders examples/bus/app/orders.c -lnats
#   homeostat deploy -f examples/bus/compose.yaml
#   homeostat logs -f producer
# Building needs libnats-dev. Every box needs libnats, and two boxes need nats-server.
name: orders

services:
  producer:
    x-process:
      bundle: app
      command: [./orders, produce, "${RATE:-100}"]  # orders a second
    x-bus: true
    healthcheck: {disable: true}

  worker:
    x-process:
      bundle: app
      command: [./orders, work]
    x-bus: true
    x-scale: {min: 1, max: 8, target: {subject: orders.new, value: 50}}
    healthcheck: {disable: true}
