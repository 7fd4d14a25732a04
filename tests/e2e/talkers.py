# SPDX-License-Identifier: GPL-2.0-or-later
"""Guests that broadcast on their network and note whom they hear (talker.S)."""

import re
import subprocess
from collections import Counter
from pathlib import Path

from labkit import PATIENCE, Cluster, Lab, wait_until

NIC = ("<interface type='bridge'><mac address='{mac}'/><source bridge='unconnected'/><model type='rtl8139'/><rom enabled='no'/>"
       "<address type='pci' bus='0' slot='5'/></interface>")
NUMBER = 0x100e     # where a guest counts its frames
RARP = 0x0100       # what QEMU's announcement after a migration has in place of a number
ROUNDS = 6          # of frames from each neighbour, during which nobody else may be heard


class Talkers:
    def __init__(self, lab: Lab, cluster: Cluster, patience: int = PATIENCE) -> None:
        self.lab, self.cluster, self.patience = lab, cluster, patience
        self.names: dict[str, str] = {}     # by MAC address, as the guests write it
        self.hosts: dict[str, str] = {}     # by guest
        rom = lab.shared / "talker.rom"
        subprocess.run(["as", "--32", "-o", f"{rom}.o", Path(__file__).with_name("talker.S")], check=True)
        subprocess.run(["ld", "-m", "elf_i386", "-Ttext", "0", "--oformat", "binary", "-o", rom, f"{rom}.o"], check=True)

    def start(self, name: str, network: str, host: str) -> None:
        mac = f"52:54:00:00:00:{len(self.names) + 1:02x}"
        self.names[mac.replace(":", "")] = name
        [path] = self.lab.mkguest(name, tiny=True, options=("--accel", "qemu"))
        file = self.lab.shared / f"{name}.xml"
        file.write_text(file.read_text().replace("guest/tiny.rom", "talker.rom").replace("</devices>", NIC.format(mac=mac) + "</devices>"))
        self.cluster.run("vm", "add", path, "--stopped", timeout=self.patience)
        self.cluster.run("nic", "set", name, "1", f"bridge={network}", "--skip-host-check", timeout=self.patience)
        self.cluster.run("vm", "start", name, host, "--wait", timeout=self.patience)

    def on_its_host(self, name: str, *words: str) -> str:
        if name not in self.hosts:
            [self.hosts[name]] = self.lab.guests()[name]
        return str(self.lab.exec(self.hosts[name], *words, timeout=self.patience).stdout)

    def sent(self, name: str) -> int:
        """The number of the guest's latest frame, from its memory: the log may be behind."""
        return int(self.on_its_host(name, "virsh", "qemu-monitor-command", name, "--hmp", f"xp /1hx {NUMBER}").split()[-1], 16)

    def log(self, name: str) -> str:
        """On NFS only the guest's own host has the latest lines."""
        return self.on_its_host(name, "cat", f"/srv/vms/{name}.log")

    def heard(self, name: str, after: dict[str, int]) -> list[str]:
        """The senders of the frames with numbers above `after`. A stranger's frames all count, under its MAC address."""
        frames = [(self.names.get(mac, mac), int(number, 16)) for mac, number in re.findall(r"heard (\w{12}) (\w{4})\n", self.log(name))]
        return [sender for sender, number in frames if number > after.get(sender, -1) and (number != RARP or sender not in after)]

    def wait_for_log(self, name: str) -> None:
        """Until the log has all that the guest has received by now. It also shows that a guest which hears nobody is alive."""
        now = self.sent(name)
        wait_until(lambda: f"sent {now + 2:04x}\n" in self.log(name), self.patience, f"the log of {name}", step=1)

    def expect(self, **neighbours: list[str]) -> None:
        """Of the frames that are sent from now on each guest hears its neighbours', and no others, not even a host's."""
        self.hosts.clear()
        before = {name: self.sent(name) for name in neighbours}
        for name, others in neighbours.items():
            wait_until(lambda: set(others) <= {sender for sender, count in Counter(self.heard(name, before)).items() if count >= ROUNDS},
                       self.patience, f"{name} hears {others}", step=1)
        for name in neighbours:
            self.wait_for_log(name)
        heard = {name: sorted(set(self.heard(name, before))) for name in neighbours}
        assert heard == neighbours, heard
