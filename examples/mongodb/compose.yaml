# A replica set of three MongoDB. Clients in the stack use mongodb://mongo-1,mongo-2,mongo-3/?replicaSet=main
#   homeostat deploy -f examples/mongodb/compose.yaml
# From MongoDB 6 on, the shell is called mongosh.
name: mongodb

services:
  mongo:
    image: mongo:5
    hostname: "mongo-{{.Task.Slot}}"
    command: mongod --replSet main --wiredTigerCacheSizeGB 0.25 --maxConns ${CONNECTIONS:-1000}
    volumes: [data:/data/db]
    stop_grace_period: 1m
    healthcheck:
      test: [CMD, mongo, --quiet, --eval, "const it = db.hello(); quit(it.isWritablePrimary || it.secondary ? 0 : 1)"]
      interval: 10s
      start_period: 5m
    deploy: {replicas: 3}

  # Forms the set unless there is one, and ends.
  setup:
    image: mongo:5
    restart: on-failure
    tmpfs: [/data/db]
    command:
      - sh
      - -c
      - |
        until mongo --quiet --host mongo-1 --eval '
          const members = [1, 2, 3].map(n => ({_id: n, host: "mongo-" + n}));
          quit(rs.status().ok || rs.initiate({_id: "main", members}).ok ? 0 : 1)'
        do sleep 3; done

volumes:
  data: {name: "mongodb-{{.Task.Slot}}"}
