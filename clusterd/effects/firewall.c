/* SPDX-License-Identifier: GPL-2.0-or-later */
/* VMs that leave a firewall group. */
#include "resource/effects/comparison.h"
#include "resource/state/firewall.h"

void compare_firewall(struct comparison *cmp)
{
	EACH_KEPT_VM (cmp, was, is) {
		_cleanup_name_list_ struct name_list before = firewall_groups_of(cmp->before, was);
		_cleanup_name_list_ struct name_list after = firewall_groups_of(cmp->after, is);

		for (size_t i = 0; i < before.count; i++)
			if (!name_list_has(&after, before.at[i]))
				comparison_add(cmp,
					       (struct found_effect){.kind = EFFECT_VM_LEAVES_GROUP,
								     .vm = is->name,
								     .object = before.at[i]});
	}
}
