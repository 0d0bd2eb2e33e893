#!/bin/sh
# Options alone mean the server. It does not stay root, and takes callers from anywhere.
set -e
case "${1:-}" in -*) set -- mongod "$@" ;; esac
if [ "$1" = mongod ]; then
  chown -R mongodb /data/db
  exec setpriv --reuid=mongodb --regid=mongodb --clear-groups -- "$@" --bind_ip_all
fi
exec "$@"
