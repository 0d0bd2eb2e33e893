"""The scripts of examples/pools with the settings of a test, and a BMC of ipmi_sim for one of them."""

import pathlib
import re

from cluster import ROOT
from pool_machines import put

BMC = """name "bmc"
set_working_mc 0x20
startlan 1
addr {address} 623
priv_limit admin
allowed_auths_admin md5
guid {guid:032x}
endlan
chassis_control "{folder}/chassis"
user 2 true "admin" "dummy" admin 10 md5
"""
CHASSIS = """#!/bin/sh
cd "${0%/*}" || exit
case $* in
  "get power") if [ -e on ]; then echo power:1; else echo power:0; fi ;;
  "set power 1") touch on ;;
  "set power 0") rm -f on ;;
esac
"""


def example(name, **settings):
    text = pathlib.Path(ROOT, "examples/pools", name).read_text()
    for key, value in settings.items():
        text, count = re.subn(rf"(?m)^((export )?{key})=.*", rf'\1="{value}"', text)
        assert count == 1, key
    return text


def bmc_command(folder, address):
    """The machine of this BMC is powered while the file `on` exists in `folder`. The password is `dummy`."""
    put(folder / "chassis", CHASSIS, 0o755)
    commands = put(folder / "commands", "mc_setbmc 0x20\nmc_add 0x20 0 no-device-sdrs 1 1 0 0x80 1 1\nmc_enable 0x20\n")
    settings = put(folder / "lan.conf", BMC.format(address=address, guid=int(address.split(".")[-1]), folder=folder))
    return ["ipmi_sim", "-n", "-p", "-s", folder, "-f", commands, "-c", settings]
