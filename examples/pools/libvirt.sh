#!/bin/sh
# A pool of clones of a libvirt guest that is shut off. Needs virsh and virt-clone on the boxes, and a route to the guests.
# The template lets --ssh-key in as root, and has an empty /etc/machine-id, so that each clone gets an address of its own.
set -eu
export LIBVIRT_DEFAULT_URI=qemu+ssh://root@host.example/system
template=debian-template

guests=$(virsh list --all --name)
running=$(virsh list --name)
among() { echo "$2" | grep -qxF "$1"; }

case $1 in
  list)
    for name in $(echo "$guests" | grep -xE "$HOMEOSTAT_POOL-[0-9]+"); do
      echo "$name $(virsh domifaddr "$name" 2>/dev/null | awk '$3 == "ipv4" { sub("/.*", "", $4); print $4; exit }')"
    done
    ;;
  create)
    among "$2" "$guests" || virt-clone --connect "$LIBVIRT_DEFAULT_URI" --original "$template" --name "$2" --auto-clone
    among "$2" "$running" || virsh start "$2"
    ;;
  delete)
    ! among "$2" "$running" || virsh destroy "$2"
    ! among "$2" "$guests" || virsh undefine "$2" --nvram --storage vda
    ;;
esac
