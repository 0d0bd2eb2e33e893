#!/bin/sh
# A pool of Hetzner Cloud servers. Needs hcloud on the boxes. `key` is Hetzner's name for the public half of --ssh-key.
set -eu
export HCLOUD_TOKEN=REPLACE_ME
key=homeostat
label=homeostat-$HOMEOSTAT_POOL=$HOMEOSTAT_CLUSTER

servers=$(hcloud server list --selector "$label" -o noheader -o columns=name,ipv4)
exists() { echo "$servers" | grep -q "^$1 "; }

case $1 in
  list) echo "$servers" ;;
  create) exists "$2" || hcloud server create --name "$2" --label "$label" --ssh-key "$key" --type cx23 --image debian-12 --location fsn1 ;;
  delete) ! exists "$2" || hcloud server delete "$2" ;;
esac
