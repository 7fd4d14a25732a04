/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * vm_devices.h - the rules for a VM's attribute `devices` (state/device.h).
 *
 * PURE. It changes only while the VM runs nowhere, so the units that the brain counts are those that
 * the guest has. A project's quota counts its stopped VMs, too, so that a failover never meets it.
 */
#ifndef HV_RESOURCE_CONTROLLER_VM_VM_DEVICES_H
#define HV_RESOURCE_CONTROLLER_VM_VM_DEVICES_H

#include "resource/controller/answer.h"

struct answer answer_no_named_device(const char *name);
/* A device's state cannot be saved with the guest's memory. */
struct answer answer_device_not_saved(const struct vm *vm, const char *hint);

struct answer vm_devices_check(const struct cluster *c, const struct vm *vm, const Hv__VmSet *cmd);
/* Does the command give the VM its first device, and leave live_migration=on unnamed? */
bool vm_devices_end_live_migration(const struct vm *vm, const Hv__VmSet *cmd);
/* For the one who sends the command; NULL: none. The caller frees. */
char *vm_devices_warning(const struct vm *vm, const Hv__VmSet *cmd);
/* Likewise, for a VM that is replicated to a site. `cmd` NULL: of the devices that it has. */
char *vm_devices_site_warning(const struct vm *vm, const Hv__VmSet *cmd);
/* Likewise, of the VMs that a name may cost their protection (hypervisor/compat/host_devices.c). */
char *named_device_warning(const struct cluster *c, const Hv__DeviceAdd *add);
/* May an owner ask for these? `p` may be NULL. */
struct answer vm_devices_check_listed(const struct project *p, const char *wishes);
/* May a new VM of the project have these? HV_LIMIT: only the quota is against it. */
struct answer vm_devices_check_new(const struct cluster *c, const struct project *p, bool by_grant,
				   const char *wishes);
/* The command was accepted. A clone or a restored VM loses the devices that it may not have. */
void vm_devices_settle(struct cluster *c, const Hv__Command *cmd);

/* 0: the project does not list the device; UINT32_MAX: it has no limit. */
uint32_t project_device_limit(const struct project *p, const char *name);
uint32_t project_device_use(const struct cluster *c, const struct project *p, const char *name);

#endif
