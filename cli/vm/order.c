/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cli/vm/order.h"

#include <string.h>

#define LEVEL (1 << 22) /* more than all priorities span */

bool rule_is_dependency(const Hv__RuleInfo *rule)
{
	return rule->n_vms == 2 &&
	       (strcmp(rule->kind, "after") == 0 || strcmp(rule->kind, "follow") == 0);
}

static struct ordered_vm *find(struct ordered_vm *vms, size_t count, const char *name)
{
	for (size_t i = 0; i < count; i++)
		if (strcmp(vms[i].name, name) == 0)
			return &vms[i];
	return NULL;
}

/* Rules have no circles. */
void order_rank(const Hv__RuleListResponse *rules, struct ordered_vm *vms, size_t count)
{
	bool again = rules;

	for (size_t i = 0; i < count; i++)
		vms[i].rank = 0;
	for (size_t round = 0; again && round < count; round++) {
		again = false;
		for (size_t i = 0; i < rules->n_rules; i++) {
			const Hv__RuleInfo *rule = rules->rules[i];
			struct ordered_vm *later =
			    rule_is_dependency(rule) ? find(vms, count, rule->vms[0]) : NULL;
			const struct ordered_vm *first =
			    later ? find(vms, count, rule->vms[1]) : NULL;

			if (first && later->rank <= first->rank) {
				later->rank = first->rank + LEVEL;
				again = true;
			}
		}
	}
	for (size_t i = 0; i < count; i++)
		vms[i].rank -= vms[i].priority;
}
