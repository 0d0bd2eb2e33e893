# The keys that version 0.2 added. config-0.2.json is how that version read this file with all profiles, and
# stack-0.2.json is what it deployed without a profile.
#
# No box has the label that the services ask for, so none of them starts. The profile `images` needs a registry. The
# profile `read-only` names places outside the cluster and is never deployed.
name: later-keys
x-nowhere: &nowhere
  placement: {constraints: ["node.labels.zone == nowhere"]}
x-image: &image
  image: ${IMAGE:-registry.test/busybox:1}
  profiles: [images]
  deploy: *nowhere
services:
  store:
    command: sleep 1000
    env_file: [later.env]
    user: "1000:1000"
    ulimits: {nofile: {soft: 100, hard: 200}, core: 0}
    cpus: 0.5
    mem_limit: 64m
    pids_limit: 50
    volumes: ["rows:/var/lib/rows", {type: volume, source: cache, target: /cache, read_only: true}]
    configs: [{source: note, target: /etc/note, uid: "1000", gid: "1000", mode: 0440}]
    networks: {back: {aliases: [rows]}}
    deploy:
      <<: *nowhere
      restart_policy: {condition: on-failure, delay: 2s, max_attempts: 4, window: 1m}
      update_config: {order: stop-first, parallelism: 2, delay: 1s, monitor: 5s, failure_action: rollback, max_failure_ratio: 0.5}
      rollback_config: {order: stop-first, parallelism: 0, failure_action: continue}
  migration:
    command: "true"
    restart: "no"
    depends_on: {store: {condition: service_healthy}}
    deploy: *nowhere
  front:
    command: sleep 1000
    depends_on:
      migration: {condition: service_completed_successfully}
      store: {condition: service_started, restart: true, required: false}
    x-health: {http: /well, start_period: 3s, retries: 5}
    x-http:
      - {host: [one.test, two.test], path: /app, strip: /app, from: [10.0.0.0/8]}
      - {host: old.test, redirect: "https://one.test"}
    deploy: {<<: *nowhere, mode: global}
  yearly:
    command: "true"
    x-cron: {schedule: "0 3 29 2 *", time_zone: UTC, overlap: replace}
    deploy: *nowhere
  over-objects:
    x-process: {command: [cat]}
    x-job: {over: "logs/*", split: 2m, to: counts, by_key: true, reduce: uniq -c, parts: 2, retries: 1, timeout: 90s,
            max_workers: 3, max_output: 1m, copies: 3}
    deploy: *nowhere
  over-lines:
    x-process: {command: [cat]}
    x-job: {lines: [one, two], worker: true}
    deploy: *nowhere
  over-numbers:
    x-process: {command: ["true"]}
    x-job: {tasks: 3}
    deploy: *nowhere
  confined:
    <<: *image
    entrypoint: [sh, -c]
    command: [sleep 1000]
    pull_policy: always
    cap_add: [NET_ADMIN]
    cap_drop: [CHOWN]
    read_only: true
    init: true
    tty: true
    security_opt: ["no-new-privileges:true"]
    group_add: ["44"]
    sysctls: {net.core.somaxconn: 1024}
    shm_size: 32m
    tmpfs: ["/scratch:size=1m"]
    hostname: inner
    container_name: boxed
    extra_hosts: ["printer:192.0.2.7"]
    dns: [192.0.2.53]
    dns_search: [example.test]
    dns_opt: ["ndots:2"]
    expose: ["8080"]
    ports: ["18091:80/udp", "127.0.0.1:18092:80", {target: 81, published: 18093, mode: host},
            {target: 82, published: 18094, x-proxy-protocol: true}]
    x-inner-ports: ["90:8080"]
    x-http: {host: confined.test, port: 8080}
    volumes: ["files:/files", /own, "./app:/app:ro"]
    secrets: [{source: word, target: password, uid: "1000", mode: 0400}]
    configs: [note]
    links: ["store:database"]
    networks: [back]
  beside:
    <<: *image
    network_mode: service:confined
    volumes_from: ["confined:ro"]
    restart: on-failure:2
  labelled:
    <<: *image
    labels:
      traefik.http.routers.shop.rule: Host(`shop.test`) && PathPrefix(`/cart`)
      traefik.http.services.shop.loadbalancer.server.port: "8000"
  open:
    <<: *image
    profiles: [read-only]
    platform: linux/arm64
    privileged: true
    pid: host
    ipc: host
    network_mode: host
    devices: ["/dev/ttyUSB0:/dev/serial:r"]
    gpus: all
    volumes: ["/srv/media:/srv:ro", "share:/share", "dumps:/dumps"]
  built:
    extends: {service: labelled}
    profiles: !override [read-only]
    labels: !reset {}
    build: {context: app, dockerfile: Other, target: last, args: {MODE: small}}
    x-http:
      host: secure.test
      port: 80
      tls: auto
      ask: http://front/auth
      ask_page: /login?rd=
      ask_headers: [Remote-User]
volumes:
  rows:
    x-copies: {every: 24h, keep: 3, to: 2, by: cat rows, back: tee rows, return_after: 10m}
  cache: {name: named-cache}
  files:
  share:
    driver_opts: {type: nfs, o: "addr=192.0.2.9,rw", device: ":/export"}
  dumps:
    x-copies: {every: 1h, to: "s3://backups/shop", keys: word}
networks:
  back: {internal: true}
configs:
  note: {content: a note}
secrets:
  word: {file: later.env}
