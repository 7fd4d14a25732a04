# SPDX-License-Identifier: GPL-2.0-or-later
"""Run by `lab-ceph do`. Prints as JSON all that the pool vms has, or with arguments those images' data and parents."""

import base64
import json
import sys

import rados
import rbd

PREFIX = "rbd:vms/"


def names(pool):
    """Without the records of images that exist."""
    records = {f"hvcluster/{name}/.hvcluster-record" for name in rbd.RBD().list(pool)}
    yield from (one.key.removeprefix("hvcluster/") for one in pool.list_objects()
                if not one.key.startswith(("rbd_", "hvcluster-probe")) and one.key not in records)
    yield from (f"trash/{entry['name']}" for entry in rbd.RBD().trash_list(pool))
    for name in rbd.RBD().list(pool):
        yield name
        with rbd.Image(pool, name, read_only=True) as image:
            yield from (f"{name}@{snapshot['name']}" for snapshot in image.list_snaps())


def read(pool, source):
    name, _, snapshot = source.removeprefix(PREFIX).partition("@")
    with rbd.Image(pool, name, snapshot or None, read_only=True) as image:
        parents = [PREFIX + image.get_parent_image_spec()["image_name"]] if image.overlap() else []
        return base64.b64encode(image.read(0, image.size())).decode(), parents


if __name__ == "__main__":
    with rados.Rados(conffile="") as ceph, ceph.open_ioctx("vms") as vms:
        print(json.dumps([read(vms, source) for source in sys.argv[1:]] or [PREFIX + name for name in names(vms)]))
