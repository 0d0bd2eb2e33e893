"""What bench/mirror.py compares with: DRBD set up by hand, and Pacemaker on top of it, both at their defaults."""

import secrets
from typing import Any

DISK = """modprobe -a drbd loop; fallocate -l {megabytes}M /data/hand; losetup --direct-io=on /dev/loop7 /data/hand
printf '%s\\n' 'resource hand {{ device /dev/drbd0; disk /dev/loop7; meta-disk internal;' \\
  'on {a.name} {{ address {a.address}:7788; }} on {b.name} {{ address {b.address}:7788; }} }}' >/etc/drbd.conf
drbdadm create-md --force hand; drbdadm up hand; mkdir -p /hand"""

# The same through stunnel, with TLS 1.3 and the cipher of Homeostat's tunnel.
TLS_DISK = """fallocate -l {megabytes}M /data/tls; losetup --direct-io=on /dev/loop6 /data/tls; mkdir -p /tls
drbdmeta --force 1 v08 /dev/loop6 internal create-md; drbdmeta 1 v08 /dev/loop6 internal apply-al
drbdsetup new-resource tls; drbdsetup new-minor tls 1 0; drbdsetup attach 1 /dev/loop6 /dev/loop6 internal
umask 077; echo bench:{key} >/run/tls.key
printf '%s\\n' 'pid = /run/tls.pid' 'syslog = no' 'PSKsecrets = /run/tls.key' 'ciphersuites = TLS_AES_128_GCM_SHA256' \\
  'socket = l:TCP_NODELAY=1' 'socket = r:TCP_NODELAY=1' '[in]' 'accept = 7790' 'connect = 127.0.0.1:7791' \\
  '[out]' 'client = yes' 'accept = 127.0.0.1:7792' 'connect = {peer.address}:7790' >/run/tls.conf
stunnel4 /run/tls.conf >/dev/null 2>&1
drbdsetup connect tls ipv4:127.0.0.1:7791 ipv4:127.0.0.1:7792 --protocol=C --connect-int=1"""

FORMAT = "mke2fs -q -t ext4 -b 4096 -E nodiscard,lazy_journal_init=1 {device}; mount -o noinit_itable {device} {folder}"

COROSYNC = """totem {{\n version: 2\n cluster_name: bench\n}}
quorum {{\n provider: corosync_votequorum\n}}
logging {{\n to_stderr: yes\n to_syslog: no\n}}
nodelist {{\n{nodes}}}
"""

# Without a fence device, which spares Pacemaker the time that fencing takes. The two monitors are those of DRBD's manual.
CONFIGURATION = """<configuration>
<crm_config><cluster_property_set id="options">
  <nvpair id="no-fencing" name="stonith-enabled" value="false"/></cluster_property_set></crm_config>
<nodes/>
<resources>
  <clone id="mirror">
    <meta_attributes id="mirror-meta"><nvpair id="m1" name="promotable" value="true"/>
      <nvpair id="m2" name="clone-max" value="2"/><nvpair id="m3" name="notify" value="true"/></meta_attributes>
    <primitive id="drbd" class="ocf" provider="linbit" type="drbd">
      <instance_attributes id="drbd-a"><nvpair id="d1" name="drbd_resource" value="hand"/></instance_attributes>
      <operations><op id="o1" name="monitor" interval="29s" role="Promoted" timeout="60s"/>
        <op id="o2" name="monitor" interval="31s" role="Unpromoted" timeout="60s"/></operations>
    </primitive>
  </clone>
  <group id="service">
    <meta_attributes id="service-meta"><nvpair id="g1" name="resource-stickiness" value="100"/></meta_attributes>
    <primitive id="files" class="ocf" provider="heartbeat" type="Filesystem">
      <instance_attributes id="files-a"><nvpair id="f1" name="device" value="/dev/drbd0"/>
        <nvpair id="f2" name="directory" value="/hand"/><nvpair id="f3" name="fstype" value="ext4"/></instance_attributes>
    </primitive>
    <primitive id="postgres" class="ocf" provider="heartbeat" type="pgsql">
      <instance_attributes id="postgres-a"><nvpair id="p1" name="pgctl" value="{programs}/pg_ctl"/>
        <nvpair id="p2" name="psql" value="{programs}/psql"/><nvpair id="p3" name="pgdata" value="/hand/postgres"/>
        <nvpair id="p4" name="pghost" value="127.0.0.1"/>
        <nvpair id="p5" name="start_opt" value="{options}"/></instance_attributes>
    </primitive>
  </group>
</resources>
<constraints>
  <rsc_location id="c1" rsc="mirror" node="{third}" score="-INFINITY" resource-discovery="never"/>
  <rsc_location id="c2" rsc="service" node="{third}" score="-INFINITY" resource-discovery="never"/>
  <rsc_colocation id="c3" rsc="service" with-rsc="mirror" with-rsc-role="Promoted" score="INFINITY"/>
  <rsc_order id="c4" first="mirror" first-action="promote" then="service" then-action="start"/>
</constraints>
<op_defaults><meta_attributes id="ops"><nvpair id="t1" name="timeout" value="120s"/></meta_attributes></op_defaults>
</configuration>"""


def drbd_by_hand(first: Any, second: Any, megabytes: int) -> None:
    """Mounts it at /hand of `first`. It lies on a loop device too, since a box has one disk."""
    for box in (first, second):
        box.run(DISK.format(megabytes=megabytes, a=first, b=second))
    first.run("drbdadm wait-connect hand; drbdadm new-current-uuid --clear-bitmap hand/0; drbdadm primary hand\n"
              + FORMAT.format(device="/dev/drbd0", folder="/hand"))


def encrypted_drbd_by_hand(first: Any, second: Any, megabytes: int) -> None:
    """Mounts it at /tls of `first`."""
    key = secrets.token_hex(16)
    for box, peer in ((first, second), (second, first)):
        box.run(TLS_DISK.format(megabytes=megabytes, key=key, peer=peer))
    first.run("until grep -q ' 1: cs:Connected' /proc/drbd; do sleep 0.5; done\n"
              "drbdsetup new-current-uuid 1 --clear-bitmap; drbdsetup primary 1\n"
              + FORMAT.format(device="/dev/drbd1", folder="/tls"), 60)


def start_pacemaker(boxes: list[Any], postgres_programs: str, postgres_options: str) -> None:
    """For the database in /hand/postgres of the first box, after drbd_by_hand on the first two."""
    boxes[0].run("umount /hand; drbdadm secondary hand")
    nodes = "".join(f" node {{\n  name: {box.name}\n  nodeid: {box.number}\n  ring0_addr: {box.address}\n }}\n" for box in boxes)
    for box in boxes:
        box.run(f"mkdir -p /run/resource-agents; cat >/etc/corosync/corosync.conf <<'END'\n{COROSYNC.format(nodes=nodes)}END")
        box.start("corosync -f", "/data/corosync.log")
    for box in boxes:
        box.run("until corosync-quorumtool -s >/dev/null 2>&1; do sleep 1; done")
        box.start("pacemakerd", "/data/pacemaker.log")
    configuration = CONFIGURATION.format(programs=postgres_programs, options=postgres_options, third=boxes[2].name)
    boxes[0].run("until timeout 5 crmadmin --dc_lookup 2>/dev/null | grep -q box; do sleep 2; done\n"
                 f"cibadmin --modify --allow-create --scope configuration --xml-pipe <<'END'\n{configuration}\nEND", 300)
