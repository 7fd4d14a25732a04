/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * record.h - all that a plan is made from. No I/O and no clock.
 *
 * A tap leaves the record only when the kernel lacks it, so a libvirt that hangs or forgets a guest
 * takes no rule away.
 */
#ifndef HV_HYPERVISOR_FIREWALL_RECORD_H
#define HV_HYPERVISOR_FIREWALL_RECORD_H

#include "base/base.h"
#include "proto/filterkept.pb-c.h"
#include "proto/firewall_change.h"

#define TAP_INDEX_UNKNOWN UINT32_MAX

Hv__FilterRecord *filter_record_new(void);
/* While peers are pending the former ones stay, and count as complete if they were. */
void filter_record_want(Hv__FilterRecord *r, const Hv__HvFirewall *wanted);
/* `change` is whole. Returns whether the plan may have changed. */
bool filter_record_change(Hv__FilterRecord *r, const Hv__HvFirewallChange *change,
			  struct firewall_news *news);
bool filter_record_is_on(const Hv__FilterRecord *r);
/* NULL: the VM is not filtered. */
const Hv__FilterVm *filter_record_vm(const Hv__FilterRecord *r, const char *uuid);
const Hv__FilterTap *filter_record_tap(const Hv__FilterRecord *r, const char *name);

/* These three return whether the plan may have changed. */
bool filter_record_put(Hv__FilterRecord *r, const Hv__FilterTap *tap, uint64_t now_us);
/* `index_of` gives 0 for an interface that does not exist. */
bool filter_record_prune(Hv__FilterRecord *r, uint32_t (*index_of)(const char *name),
			 uint64_t now_us);
bool filter_record_set_tunnel(Hv__FilterRecord *r, char *const *addresses, size_t count);

/* With only the groups and peers that its ports need. The caller frees. */
Hv__FilterPlan *filter_record_plan(const Hv__FilterRecord *r);

#endif
