/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * accepted.h - the definitions that this host's libvirt has accepted, for the background check only.
 *
 * libvirt needs 10 to 50 ms for each, so the verdicts outlive hypervisord, in a file of fixed size in the run
 * directory. A verdict counts only with the same libvirt, QEMU, modules, firmware and qemu.conf. Any thread.
 */
#ifndef HV_HYPERVISOR_COMPAT_ACCEPTED_H
#define HV_HYPERVISOR_COMPAT_ACCEPTED_H

#include "base/base.h"

struct accepted_key {
	uint8_t bytes[16];
};

/* Without this call, or without its file, nothing is remembered. */
void accepted_init(const char *run_dir);
/* Of the files below `root` by which libvirt judges, and of the libvirtd that runs. */
uint64_t accepted_software(const char *root, unsigned long libvirt_version);
struct accepted_key accepted_key_of(uint64_t software, const char *xml);
bool accepted_has(struct accepted_key key);
void accepted_add(struct accepted_key key);

#endif
