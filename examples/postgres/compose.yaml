# PostgreSQL with a volume. Other services of the stack reach it at db:5432.
#   PASSWORD=... homeostat deploy -f examples/postgres/compose.yaml
name: postgres

services:
  db:
    image: postgres:15
    command: [postgres, -c, "max_connections=${CONNECTIONS:-100}"]
    environment:
      POSTGRES_PASSWORD: ${PASSWORD:?}
    volumes: [data:/var/lib/postgresql/data]
    healthcheck: {test: pg_isready -h 127.0.0.1, interval: 3s, start_period: 5m}

volumes:
  data:
