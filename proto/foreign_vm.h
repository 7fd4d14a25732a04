/* SPDX-License-Identifier: GPL-2.0-or-later */
/* foreign_vm.h - what the readers of other products' VMs share with `vm import`. Pure. */
#ifndef HV_PROTO_FOREIGN_VM_H
#define HV_PROTO_FOREIGN_VM_H

#include "base/base.h"
#include "proto/vmfiles.pb-c.h"

#include <string.h>

#define FOREIGN_DEVICES_MAX 64 /* disks, or NICs, of one VM */

/* The bus of a volume with UEFI variables that our firmware can use. It is the last of the disks. */
#define FOREIGN_NVRAM "nvram"
#define FOREIGN_NVRAM_LOST                                                                         \
	"the UEFI settings, with boot entries and own keys: the disk needs Windows' loader or "    \
	"EFI/BOOT/BOOTX64.EFI"

static inline bool foreign_is_nvram(const Hv__ForeignDisk *disk)
{
	return strcmp(disk->bus, FOREIGN_NVRAM) == 0;
}

#endif
