# The keys that version 0.3 added. config-0.3.json is how that version read this file with all profiles, and
# stack-0.3.json is what it deployed without a profile.
#
# No box has the label that the services ask for, so none of them starts. The profile `images` needs a registry. The
# profile `read-only` needs DRBD or places outside the cluster, and is never deployed.
name: third-keys
x-nowhere: &nowhere
  placement: {constraints: ["node.labels.zone == nowhere"]}
x-image: &image
  image: ${IMAGE:-registry.test/busybox:1}
  profiles: [images]
  deploy: *nowhere
services:
  alone:
    command: sleep 1000
    x-singleton: fence
    deploy: *nowhere
  consumer:
    command: sleep 1000
    x-bus: true
    x-scale: {min: 1, max: 8, safety: 20, target: {subject: orders.new, value: 50}}
    deploy: *nowhere
  watcher:
    command: sleep 1000
    x-bus: {events: true}
    deploy: *nowhere
  streams:
    command: sleep 1000
    x-http: {host: "*.streams.test", protocol: h2c, sticky: {cookie: seat}}
    deploy: *nowhere
  tested:
    command: sleep 1000
    volumes: ["checked:/var/lib/checked"]
    deploy: *nowhere
  member:
    <<: *image
    cgroup: host
    networks: [small]
    deploy: {<<: *nowhere, endpoint_mode: dnsrr}
  routed:
    <<: *image
    labels:
      traefik.http.routers.calls.rule: Host(`calls.test`)
      traefik.http.services.calls.loadbalancer.server.port: "8000"
      traefik.http.services.calls.loadbalancer.server.scheme: h2c
      traefik.http.services.calls.loadbalancer.sticky.cookie.name: seat
  mirrored:
    <<: *image
    profiles: [read-only]
    x-survive: 1
    volumes: ["twice:/data"]
  outward:
    <<: *image
    profiles: [read-only]
    volumes: ["/srv/media:/srv:ro,rslave"]
    x-http: {host: "*.shop.test", port: 80, tls: {auto: true, dns: hetzner, keys: dns}}
volumes:
  checked:
    x-copies: {every: 24h, test: 168h}
  twice:
networks:
  small: {enable_ipv6: true, driver_opts: {com.docker.network.driver.mtu: 1280}}
secrets:
  dns: {file: later.env}
