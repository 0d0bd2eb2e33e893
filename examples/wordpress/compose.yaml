# WordPress with MariaDB, at the door of every box. The first visitor gets the installer.
#   PASSWORD=... homeostat deploy -f examples/wordpress/compose.yaml
name: wordpress

services:
  web:
    image: wordpress:6
    environment:
      WORDPRESS_DB_HOST: db
      WORDPRESS_DB_NAME: wordpress
      WORDPRESS_DB_USER: wordpress
      WORDPRESS_DB_PASSWORD: ${PASSWORD:?}
      TZ: ${ZONE:-UTC}
    volumes: [site:/var/www/html]
    depends_on:
      db: {condition: service_healthy}
    healthcheck: {test: [CMD, bash, -c, ": </dev/tcp/127.0.0.1/80"], interval: 3s, start_period: 5m}
    x-http: {path: /}

  db:
    image: mariadb:10.11
    environment:
      MARIADB_DATABASE: wordpress
      MARIADB_USER: wordpress
      MARIADB_PASSWORD: ${PASSWORD:?}
      MARIADB_ROOT_PASSWORD: ${PASSWORD:?}
      TZ: ${ZONE:-UTC}
    volumes: [data:/var/lib/mysql]
    healthcheck: {test: mariadb-admin ping -h 127.0.0.1, interval: 3s, start_period: 5m}

volumes:
  site:
  data:
