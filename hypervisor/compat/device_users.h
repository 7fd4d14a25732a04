/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * device_users.h - does this host, or one of its guests, use a device (device_sysfs.h)?
 *
 * The host uses a device through the network interfaces, disks and virtual functions below it. Such a
 * part counts as used if that cannot be found out. It uses a GPU that a process has open. Blocks.
 */
#ifndef HV_HYPERVISOR_COMPAT_DEVICE_USERS_H
#define HV_HYPERVISOR_COMPAT_DEVICE_USERS_H

#include "hypervisor/compat/device_sysfs.h"
#include "hypervisor/conn.h"
#include "base/host_links.h"
#include "base/text.h"
#include "proto/ids.h"

/* A device or a disk of the host that a guest has. */
struct device_hold {
	char uuid[VIR_UUID_STRING_BUFLEN], name[HV_NAME_MAX + 1];
	char *folder; /* "" if it is lost */
	bool shared;  /* <shareable/> */
	bool picked;  /* as a unit of a named device */
	/* Only for the first part of a picked unit: */
	char identity[HV_NAME_MAX + 1], label[HV_NAME_MAX + 1]; /* as in device_sysfs.h */
	bool lost; /* unplugged since the start; QEMU does not take it back */
};

/* Begins with only `v`. Guests and interfaces are read once, when they are first needed. */
struct device_users {
	virConnectPtr v;
	struct device_hold *holds;
	size_t n_holds;
	struct host_links links;
	struct buffer gpu_files; /* lines "/dev/FILE PID"; empty: not read yet */
	bool guests_read, links_read;
};
void device_users_done(struct device_users *u);
/* Fills `holds`. The functions below do so by themselves. */
void device_users_read_guests(struct device_users *u);

/* Does the running guest with this UUID have the device? */
bool device_is_held_by(struct device_users *u, const char *folder, const char *uuid);
/* NULL: no running guest has this very device. */
const struct device_hold *device_holder(struct device_users *u, const char *folder);
/* Who else uses it: "the host, for interface eth0"; NULL: nobody. The caller frees. */
char *device_user(struct device_users *u, const char *folder, const char *uuid);

#endif
