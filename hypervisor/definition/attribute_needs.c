/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "hypervisor/definition/attribute_needs.h"

#include "hypervisor/definition/domain_guest.h"

#include <string.h>

const char *attribute_lacks(const struct domain_info *info, const char *key, const char *value)
{
	static const struct {
		const char *key, *off;
		enum domain_guest_need need;
	} needs[] = {
	    {"heartbeat_s", "0", DOMAIN_NEEDS_AGENT},
	    {"guest_panic", "report", DOMAIN_NEEDS_PANIC},
	    {"guest_watchdog", "report", DOMAIN_NEEDS_WATCHDOG},
	    {"memory_floor", "off", DOMAIN_NEEDS_BALLOON},
	};

	for (size_t i = 0; i < ARRAY_SIZE(needs); i++)
		if (strcmp(key, needs[i].key) == 0 && strcmp(value, needs[i].off) != 0)
			return domain_guest_missing(info, needs[i].need);
	return NULL;
}

char *attribute_broken(const Hv__VmAttributes *a, const char *old_xml, const char *new_xml)
{
	struct domain_info before, after;

	if (domain_xml_parse(old_xml, strlen(old_xml), &before, NULL) != HV_OK ||
	    domain_xml_parse(new_xml, strlen(new_xml), &after, NULL) != HV_OK)
		return NULL;
	if (after.mem_mib < a->memory_floor_mib && after.mem_mib < before.mem_mib)
		return hv_xasprintf("max_memory of VM %s would be below its memory_floor of %u MiB",
				    a->vm, a->memory_floor_mib);
	for (size_t i = 0; i < a->n_keys && i < a->n_values; i++) {
		const char *key = a->keys[i], *value = a->values[i];
		const char *missing = attribute_lacks(&after, key, value);

		if (missing && !attribute_lacks(&before, key, value))
			return hv_xasprintf("%s=%s of VM %s would no longer work: %s", key, value,
					    a->vm, missing);
	}
	return NULL;
}
