/* SPDX-License-Identifier: GPL-2.0-or-later */
/* guest.h - what guest.c and guest_room.c need of each other. */
#ifndef HV_STORAGE_LVM_SERVER_GUEST_H
#define HV_STORAGE_LVM_SERVER_GUEST_H

#include "storage/lvm/server/files.h"

/* ---- guest.c */

struct file *guest_find(const Hv__LunCall *call, struct look *l);
/* With `busy`. Holds the volume, and gives its device the log's size. */
bool guest_map(struct file *f, struct look *l, Hv__LunMode mode, const char *arriving_vm);

/* ---- guest_room.c; without `busy`, but for the first */

bool guest_growth(const Hv__LunCall *call, const struct look *l, struct growth *ret);
/* QEMU is about to write to the image. One that has shrunk gets room, unless that would hold the guest up. */
void guest_begins(struct file *f, struct look *l, const Hv__LunCall *call, struct growth g);
void guest_describe(struct file *f, struct growth g, Hv__LunReply *reply);

#endif
