/* SPDX-License-Identifier: GPL-2.0-or-later */
/* foreign_vm.h - what the readers of other products' VMs share with `vm import`. Pure. */
#ifndef HV_PROTO_FOREIGN_VM_H
#define HV_PROTO_FOREIGN_VM_H

#include "base/base.h"
#include "proto/vmfiles.pb-c.h"

#include <string.h>

#define FOREIGN_DEVICES_MAX 64 /* disks, or NICs, of one VM */

/* ForeignVm.origin. An image is a disk without a definition, as of Hyper-V. */
#define FOREIGN_OVF "ovf"
#define FOREIGN_PROXMOX "proxmox"
#define FOREIGN_VMX "vmx"
#define FOREIGN_IMAGE "image"

#define FOREIGN_VMX_TEMPLATE ".vmtx" /* vSphere renames the .vmx of a VM that becomes a template */

static inline bool foreign_is_from(const Hv__ForeignVm *vm, const char *origin)
{
	return strcmp(vm->origin, origin) == 0;
}

/* The bus of a volume with UEFI variables that our firmware can use. It is the last of the disks. */
#define FOREIGN_NVRAM "nvram"
#define FOREIGN_NVRAM_LOST                                                                         \
	"the UEFI settings, with boot entries and own keys: the disk needs Windows' loader or "    \
	"EFI/BOOT/BOOTX64.EFI"

/* A boot order has the keys of disks, and these. NICs count from 1. */
#define FOREIGN_BOOT_CDROM "cdrom"
#define FOREIGN_BOOT_NIC "nic%zu"

static inline bool foreign_is_nvram(const Hv__ForeignDisk *disk)
{
	return strcmp(disk->bus, FOREIGN_NVRAM) == 0;
}

/* The index of the disk with that key; n_disks: there is none. */
static inline size_t foreign_disk_index(const Hv__ForeignVm *vm, const char *key)
{
	size_t i = 0;

	while (i < vm->n_disks &&
	       (strcasecmp(vm->disks[i]->key, key) != 0 || foreign_is_nvram(vm->disks[i])))
		i++;
	return i;
}

/* The index of the NIC with that key in the boot order; n_nics: there is none. */
static inline size_t foreign_nic_index(const Hv__ForeignVm *vm, const char *key)
{
	int64_t number;

	return strncmp(key, "nic", 3) == 0 &&
		       hv_parse_number(key + 3, 1, FOREIGN_DEVICES_MAX, &number) &&
		       (size_t)number <= vm->n_nics
		   ? (size_t)number - 1
		   : vm->n_nics;
}

#endif
