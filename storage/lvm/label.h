/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * label.h - what lies at fixed places on each LUN of ours, and so can be read without LVM.
 *
 * LVM's metadata fills the first 128 MiB. The first extent belongs to a volume of ours, and begins with the label.
 */
#ifndef HV_STORAGE_LVM_LABEL_H
#define HV_STORAGE_LVM_LABEL_H

#include "base/base.h"
#include "proto/luncatalog.pb-c.h"

#define LUN_BLOCK 4096
#define LUN_EXTENT_BYTES (4ULL << 20)
#define LUN_DATA_AT (128ULL << 20)
#define LUN_MIN_BYTES (512ULL << 20)
/* Left to the disk witness, on a storage's first LUN. Zeroed when that is formatted or taken over. */
#define LUN_WITNESS_AT (LUN_DATA_AT + (1ULL << 20))
#define LUN_WITNESS_BYTES (1ULL << 20)

/* `fd` should have O_DIRECT. The caller frees. NULL: errno, which is ENODATA for a LUN without a label. */
Hv__LunLabel *lun_label_read(int fd);
/* Has nothing but zeros taken the place of the label? */
bool lun_label_is_blank(int fd);
/* Durable. False: errno. */
bool lun_label_write(int fd, const Hv__LunLabel *label);

#endif
