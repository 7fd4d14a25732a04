/* SPDX-License-Identifier: GPL-2.0-or-later */
/* memory_name.h - the names of volumes that hold a VM's saved memory. */
#ifndef HV_STORAGE_MEMORY_NAME_H
#define HV_STORAGE_MEMORY_NAME_H

#include "base/base.h"

/* Such a name has this mark, and ends with ".save". */
#define MEMORY_MARK ".memory."
bool memory_name_matches(const char *name);
/* "PLACE/UUID.memory.FILE" for the memory of `vm save`, in the storage of `image`. Malloc'ed. */
char *memory_name_beside(const char *image, const char *uuid, const char *file);

#endif
