/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * device_models.h - the models of the host's devices that a VM names by their addresses. Pure.
 *
 * A list is a text of entries "ADDRESS=MODEL", with a space between them:
 *
 *   pci/0000:65:00.0=10de:20b5:030200 usb/1:4=046d:c52b:00
 */
#ifndef HV_PROTO_DEVICE_MODELS_H
#define HV_PROTO_DEVICE_MODELS_H

#include "base/base.h"

#include <string.h>

#define DEVICE_PCI "pci/"
#define DEVICE_USB "usb/"
#define DEVICE_SCSI "scsi/"

#define DEVICE_MODELS_MAX 4096 /* bytes of a list: 120 PCI devices */

static inline const char *device_models_next(const char *entry)
{
	entry += strcspn(entry, " ");
	return entry + (*entry == ' ');
}

/* `address` may be an entry of another list. The model ends at a space; NULL: the list has none. */
static inline const char *device_models_find(const char *list, const char *address)
{
	size_t len = strcspn(address, "= ");

	for (; list && *list; list = device_models_next(list))
		if (strncmp(list, address, len) == 0 && list[len] == '=')
			return list + len + 1;
	return NULL;
}

/*
 * Have the lists an address in common? NULL is an empty list. SCSI units do not count: guests may
 * share one, and the hosts tell different ones apart by their WWIDs.
 */
static inline bool device_models_overlap(const char *a, const char *b)
{
	for (; a && b && *a; a = device_models_next(a))
		if (strncmp(a, DEVICE_SCSI, strlen(DEVICE_SCSI)) != 0 && device_models_find(b, a))
			return true;
	return false;
}

#endif
