/* SPDX-License-Identifier: GPL-2.0-or-later */
/* guest_os.h - the systems of `vm create --os`, and the hardware that their installers can use. */
#ifndef HV_PROTO_GUEST_OS_H
#define HV_PROTO_GUEST_OS_H

#include "base/base.h"

#include <strings.h>

#define GUEST_OS_NAMES "linux windows other"
#define GUEST_DISK_BUSES "virtio sata scsi"
#define GUEST_NIC_MODELS "virtio e1000e e1000 rtl8139 vmxnet3"
#define GUEST_DRIVES_MAX 4

struct guest_os {
	const char *name, *title;
	const char *memory, *disk; /* the disk's size is only a suggestion */
	unsigned vcpus, drives;
	bool secure; /* UEFI, Secure Boot and a TPM */
	const char *disk_bus, *nic_model;
	bool hyperv; /* enlightenments, a clock in local time, and all vCPUs in one socket */
};

/* The first is the default. NULL: beyond the last. */
static inline const struct guest_os *guest_os_at(size_t i)
{
	static const struct guest_os systems[] = {
	    {"linux", "Linux", "2G", "20G", 1, 1, false, "virtio", "virtio", false},
	    {"windows", "Windows 10, 11, Server", "4G", "64G", 2, 2, true, "sata", "e1000e", true},
	    {"other", "Another system", "2G", "20G", 1, 1, false, "sata", "e1000e", false},
	};

	return i < ARRAY_SIZE(systems) ? &systems[i] : NULL;
}

/* No name, or "", gives the default. NULL: there is no such system. */
static inline const struct guest_os *guest_os_find(const char *name)
{
	for (size_t i = 0; guest_os_at(i); i++)
		if (!name || !*name || strcasecmp(guest_os_at(i)->name, name) == 0)
			return guest_os_at(i);
	return NULL;
}

#endif
