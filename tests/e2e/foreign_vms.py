# SPDX-License-Identifier: GPL-2.0-or-later
"""VMs of other products, for the tests of vm import."""

import hashlib
import os
import shutil
import subprocess
import tarfile
from pathlib import Path

SAMPLES = Path(__file__).resolve().parents[1] / "fuzz/seeds/foreign"


def make_ova(lab, image: Path) -> str:
    """Packs the image as VMware does: descriptor, manifest, and a compressed VMDK."""
    ovf, manifest, disk = (lab.shared / name for name in ("shop.ovf", "shop.mf", "shop-disk1.vmdk"))
    shutil.copy(SAMPLES / "vmware.ovf", ovf)
    subprocess.run(["qemu-img", "convert", "-O", "vmdk", "-o", "subformat=streamOptimized", image, disk], check=True)
    manifest.write_text("".join(f"SHA256({file.name})= {hashlib.sha256(file.read_bytes()).hexdigest()}\n" for file in (ovf, disk)))
    with tarfile.open(lab.shared / "shop.ova", "w", format=tarfile.USTAR_FORMAT) as tar:
        for file in ovf, manifest, disk:
            tar.add(file, file.name)
            file.unlink()
    return "/srv/vms/shop.ova"


def blank(path: Path, mib: int) -> Path:
    path.touch()
    os.truncate(path, mib << 20)
    return path


def small_ovf() -> str:
    """Two disks of 1 MiB: shop-disk1.vmdk, and a blank one."""
    return (SAMPLES / "vmware.ovf").read_text().replace('capacity="64"', 'capacity="1"').replace("8388608", "1048576")
