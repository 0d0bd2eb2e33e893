#!/bin/sh
# A pool of your own machines: `create` and `delete` switch the power. Needs ipmitool on the boxes.
# `machines` has a word BMC=ADDRESS for POOL-1, POOL-2 and so on. Give their number as --max.
set -eu
export IPMI_PASSWORD=REPLACE_ME
machines="192.0.2.101=198.51.100.1 192.0.2.102=198.51.100.2"
cipher_suite=17

power() { ipmitool -I lanplus -C "$cipher_suite" -H "${machine%=*}" -U admin -E chassis power "$1"; }

number=0
for machine in $machines; do
  number=$((number + 1))
  name=$HOMEOSTAT_POOL-$number
  [ "$1" = list ] || [ "$2" = "$name" ] || continue
  # A BMC that does not answer fails the whole list: its machine may be on.
  state=$(power status)
  case "$1 ${state##* }" in
    "list on") echo "$name ${machine#*=}" ;;
    "create off") power on ;;
    "delete on") power off ;;
  esac
  [ "$1" = list ] || exit 0
done
[ "$1" != create ] || { echo "there is no machine for $2" >&2; exit 1; }
