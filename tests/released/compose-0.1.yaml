# Every key that version 0.1 takes. stack-0.1.json is what that version made of this file.
version: "3.9"
name: every-key
x-shared: &shared
  stop_signal: SIGINT
  x-health: {tcp: true, interval: 1s, timeout: 500ms}
services:
  asked:
    command: sleep 1000
    environment: ["MODE=${MODE:-plain}", "EMPTY="]
    working_dir: /tmp
    user: root
    ports: ["18081:80", "18082/tcp", {target: 80, published: 18083, protocol: tcp, app_protocol: http}]
    healthcheck: {test: [CMD, "true"], interval: 3s, timeout: 1s, start_period: 5s, retries: 4}
    stop_signal: USR1
    stop_grace_period: 1m30s
    deploy:
      replicas: 2
      resources:
        reservations: {cpus: "0.01", memory: 1m}
        limits: {cpus: "0.5", memory: 64m}
      placement:
        constraints: ["node.labels.zone == nowhere", "node.hostname != other", "node.id != none"]
    x-priority: 700
    x-move: never
  by-cpu:
    <<: *shared
    x-process: {command: [sleep, "1000"], bundle: app}
    x-scale: {min: 1, max: 3, target: {cpu: 70%}, strict: true}
  by-metric:
    <<: *shared
    command: sleep 1000
    x-scale: {max: 2, target: {metric: jobs_waiting, value: 5, path: /numbers}}
  by-requests:
    <<: *shared
    command: sleep 1000
    x-http: {host: every.test, path: /key}
    x-scale: {max: 2, target: {in-flight: 8}}
  by-itself:
    command: sleep 1000
    healthcheck: {disable: true}
    x-scale: {min: 2, max: 4, target: automatic}
  single:
    command: sleep 1000
    healthcheck: {test: "exit 0"}
    x-singleton: pause
  twice:
    command: sleep 1000
    x-health: {http: /well}
    x-singleton: run-both
