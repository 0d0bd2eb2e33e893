# The stack of tests/e2e/year. year_releases.py writes .env, the secrets and html/ beside a copy of this file.
name: shop
services:
  db:
    image: ${REGISTRY}/postgres:15
    # A small log, so that the size of the volume does not depend on when the last checkpoint was.
    command: postgres -c min_wal_size=2MB -c max_wal_size=4MB -c shared_buffers=4MB
    environment: { POSTGRES_DB: shop, POSTGRES_PASSWORD_FILE: /run/secrets/owner, POSTGRES_INITDB_ARGS: --wal-segsize=1 }
    secrets: [ owner ]
    volumes: [ "data:/var/lib/postgresql/data", "./schema.sql:/docker-entrypoint-initdb.d/schema.sql:ro" ]
    healthcheck: { test: [ CMD, /usr/lib/postgresql/15/bin/pg_isready, -h, 127.0.0.1, -U, postgres ], interval: 5s, start_period: 60s }
    deploy: { placement: { constraints: [ "node.hostname == ${DATABASE_BOX}" ] } }
  migrate:
    image: ${REGISTRY}/shop:${VERSION}
    command: python /app/app.py migrate
    secrets: [ owner ]
    restart: "no"
    stop_grace_period: 2s
    depends_on: { db: { condition: service_healthy } }
  web:
    image: ${REGISTRY}/shop:${VERSION}
    command: python /app/app.py web
    secrets: [ login ]
    x-http: { host: chat.test, port: 8000, tls: auto }
    x-health: { http: /healthz, interval: 1s, timeout: 5s }
    stop_grace_period: 1s  # an old replica waits so long for its web sockets
    deploy: { replicas: 3 }
    depends_on: { migrate: { condition: service_completed_successfully } }
  nginx:
    image: ${REGISTRY}/nginx:1
    volumes: [ "./nginx.conf:/etc/nginx/conf.d/default.conf:ro", "./html:/www:ro" ]
    x-http: { host: shop.test, port: 80, tls: auto }
    x-health: { http: /page, interval: 1s, timeout: 5s }
    stop_grace_period: 1s
    deploy: { replicas: 3 }
    depends_on: [ web ]
  tick:
    image: ${REGISTRY}/shop:${VERSION}
    command: python /app/app.py tick
    secrets: [ owner ]
    x-cron: "@every ${TICK_S}s"
    depends_on: { db: { condition: service_healthy } }
volumes:
  data:
    x-copies:
      every: ${COPY_S}s
      keep: 3
      by: /usr/lib/postgresql/15/bin/pg_dump -U postgres --clean --if-exists shop
      back: /usr/lib/postgresql/15/bin/psql -U postgres -q -1 -v ON_ERROR_STOP=1 -f - shop
secrets:
  owner: { file: ./owner.txt }
  login: { file: ./login.txt }
