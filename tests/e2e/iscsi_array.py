# SPDX-License-Identifier: GPL-2.0-or-later
"""An iSCSI array with one LUN and two portals: tgt, in the network namespace of a lab's switch. It ends with the lab."""

import os
import subprocess
from pathlib import Path

from labkit import PATIENCE, Lab, wait_until

PORTALS = "10.77.1.211", "10.77.1.212"
WWID = "360000000000000000e00000000010001"      # tgt derives it from the numbers of target and LUN
CHAP_SECRET = "a.secret-0f-the=array"
LUN = "--mode logicalunit --tid 1 --lun 1"


class Array:
    def __init__(self, lab: Lab) -> None:
        self.lab = lab
        self.state = Path(f"/run/hvlab/{lab.name}")
        self.file = lab.shared.with_name("array.img")

    def sh(self, script: str, check: bool = True) -> bool:
        return subprocess.run(["nsenter", f"--net=/run/netns/hvlab-{self.lab.name}-sw", "sh", "-ec", script], check=check,
                              env=dict(os.environ, TGT_IPC_SOCKET=str(self.state / "tgt")), timeout=PATIENCE).returncode == 0

    def start(self, mib: int) -> None:
        for portal in PORTALS:
            self.sh(f"ip address add {portal}/24 dev mgmt")
        cgroup = (self.state / "hosts/host1.cgroup").resolve().parents[1] / "infra"
        portals = ",".join(f"portal={portal}:3260" for portal in PORTALS)
        self.sh(f"echo $$ >{cgroup}/cgroup.procs; setsid -f tgtd -f -t 2 --iscsi {portals} </dev/null >{self.state}/tgt.log 2>&1")
        wait_until(lambda: self.sh("tgtadm --op new --mode target --tid 1 -T iqn.2000-01.test:array", check=False), PATIENCE, "tgtd")
        self.sh("nft 'add table ip array; add chain ip array cut { type filter hook input priority 0; }'")
        self.add_lun(mib)
        self.sh(f"tgtadm --op new --mode account --user hv --password {CHAP_SECRET}; tgtadm --op bind --mode account --tid 1 --user hv")
        self.sh("tgtadm --op bind --mode target --tid 1 -I ALL")

    def add_lun(self, mib: int) -> None:
        self.sh(f"truncate -s {mib}M {self.file}; tgtadm --op new {LUN} -b {self.file}")
        self.sh(f"tgtadm --op update {LUN} --params thin_provisioning=1")

    def enlarge(self, mib: int) -> None:
        """tgt reads the size only of a new LUN. No command must arrive while there is none."""
        self.cut()
        wait_until(lambda: self.sh(f"tgtadm --op delete {LUN}", check=False), PATIENCE, "the LUN is idle")
        self.add_lun(mib)
        self.restore()

    def cut(self, host: str = "", portals: tuple[str, ...] = PORTALS) -> None:
        """Loses the packets of one host, or of all."""
        source = f"ip saddr 10.77.1.{host.removeprefix('host')}" if host else ""
        self.sh(f"nft 'add rule ip array cut {source} ip daddr {{ {', '.join(portals)} }} drop'")

    def restore(self) -> None:
        self.sh("nft flush chain ip array cut")
