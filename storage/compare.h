/* SPDX-License-Identifier: GPL-2.0-or-later */
/* compare.h - reads a copy back. Only for storage/copy.c. */
#ifndef HV_STORAGE_COMPARE_H
#define HV_STORAGE_COMPARE_H

#include "storage/volume.h"

/* Reports progress, and ends the program if the two differ or cannot be read. */
void volume_check_same(const struct open_volume *original, struct volume copy);

#endif
