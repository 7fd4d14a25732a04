/* SPDX-License-Identifier: GPL-2.0-or-later */
/* order.h - the order in which a command takes many VMs: by their rules, then by priority. */
#ifndef HV_CLI_VM_ORDER_H
#define HV_CLI_VM_ORDER_H

#include "proto/control.pb-c.h"

#include <stdbool.h>

struct ordered_vm {
	const char *name;
	int32_t priority;
	int64_t rank; /* the lowest starts first */
};

/* Does the rule's first VM need its second one? */
bool rule_is_dependency(const Hv__RuleInfo *rule);
/* Sets each rank. `rules` may be NULL. */
void order_rank(const Hv__RuleListResponse *rules, struct ordered_vm *vms, size_t count);

#endif
