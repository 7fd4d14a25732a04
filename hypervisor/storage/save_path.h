/* SPDX-License-Identifier: GPL-2.0-or-later */
/* save_path.h - the place of a memory file (save.h). Needs no libvirt. */
#ifndef HV_HYPERVISOR_STORAGE_SAVE_PATH_H
#define HV_HYPERVISOR_STORAGE_SAVE_PATH_H

#include "hypervisor/definition/kept.h"

/* `xml` is the VM's definition. The caller frees. */
char *save_path(const void *xml, size_t len, const char *file);

#endif
