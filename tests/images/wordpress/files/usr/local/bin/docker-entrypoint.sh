#!/bin/sh
# An empty volume gets a copy of WordPress, whose configuration reads WORDPRESS_DB_* and WORDPRESS_CONFIG_EXTRA.
set -e
if [ "$1" = apache2 ]; then
  if [ ! -e wp-config.php ]; then
    cp -RL /usr/share/wordpress/. .
    mkdir -p wp-content/uploads
    chown -R www-data:www-data .
    cp /usr/src/wp-config.php .
  fi
  . /etc/apache2/envvars
  mkdir -p "$APACHE_RUN_DIR"
  rm -f "$APACHE_PID_FILE"
fi
exec "$@"
