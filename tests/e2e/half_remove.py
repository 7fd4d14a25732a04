# SPDX-License-Identifier: GPL-2.0-or-later
"""half_remove.py early|late NAME...: makes images in the pool vms as a killed rbd_remove() leaves them. Run by `lab-ceph do`.

librbd enters an image in the trash, deletes the object with its name, then its entry in the directory, and at last its data.
`early` stops before the directory, `late` before the data. Either way the image is listed, and cannot be opened.
"""

import sys

import rados
import rbd

SOURCE_AT, REMOVING = 6, 3      # in an encoded TrashImageSpec


def entries(pool, name, *keys):
    with rados.ReadOpCtx() as op:
        found, _ = pool.get_omap_vals_by_keys(op, keys)
        pool.operate_read_op(op, name)
        return dict(found)


def store(pool, name, values):
    with rados.WriteOpCtx() as op:
        pool.set_omap(op, tuple(values), tuple(values.values()))
        pool.operate_write_op(op, name)


def half_remove(pool, name, early):
    rbd.RBD().create(pool, name, 1 << 20)
    with rbd.Image(pool, name) as image:
        image.write(b"data", 0)
        key = f"id_{image.id()}"
    directory = entries(pool, "rbd_directory", key, f"name_{name}")
    rbd.RBD().trash_move(pool, name)
    entry = bytearray(entries(pool, "rbd_trash", key)[key])
    entry[SOURCE_AT] = REMOVING
    store(pool, "rbd_trash", {key: bytes(entry)})
    if early:
        store(pool, "rbd_directory", directory)
    assert rbd.RBD().list(pool).count(name) == 1 + early


if __name__ == "__main__":
    with rados.Rados(conffile="") as ceph, ceph.open_ioctx("vms") as vms:
        for word in sys.argv[2:]:
            half_remove(vms, word, sys.argv[1] == "early")
