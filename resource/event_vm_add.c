/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Is a VM's description well-formed? Commands, tasks and the reports of replicas carry one. */
#include "resource/event_priv.h"

#include "proto/tags.h"
#include "resource/controller/vm/tagging.h"
#include "resource/state/firewall.h"
#include "resource/state/nic_addresses.h"
#include "resource/state/storage_list.h"

bool attributes_valid(Hv__KeyValue *const *pairs, size_t n, const char **ret_why)
{
	TRY(n <= HV_MAX_DEVICE_OPTIONS, "attributes: too many");
	for (size_t i = 0; i < n; i++) {
		const char *key = pairs[i]->key, *value = pairs[i]->value;

		if (strcmp(key, "notes") == 0)
			TRY(notes_valid(value), "notes are text in UTF-8, of up to 8192 bytes");
		else if (strcmp(key, NIC_ADDRESSES_KEY) == 0)
			TRY(text_clean(value, NIC_ADDRESSES_TEXT_MAX),
			    "attributes: too long or not printable");
		else if (attribute_is_firewall(key))
			TRY(text_clean(value, FIREWALL_TEXT_MAX),
			    "attributes: too long or not printable");
		else
			TRY(text_clean(key, HV_NAME_MAX) &&
				text_clean(value,
					   attribute_is_tags(key) ? 2 * TAGS_MAX : HV_NAME_MAX),
			    "attributes: too long or not printable");
	}
	return true;
}

bool vm_add_valid(const Hv__VmAdd *a, const char **ret_why)
{
	TRY(hv_name_valid(a->name), "vm add: bad name");
	TRY(hv_uuid_valid(a->uuid), "vm add: bad uuid");
	TRY(*a->xml && text_fits(a->xml, HV_XML_MAX), "vm add: no domain XML, or too large");
	TRY(a->mem_mib && a->mem_mib <= UINT32_MAX, "vm add: memory out of range");
	TRY(a->pages < PAGES_COUNT && a->page_kib <= HV_PAGE_KIB_MAX,
	    "vm add: kind of pages not known");
	TRY(a->vcpus && a->vcpus <= HV_MAX_CPUS, "vm add: vCPUs out of range");
	TRY(a->priority >= -1000000 && a->priority <= 1000000, "vm add: priority out of range");
	TRY(a->stop_timeout_s <= 86400, "vm add: stop timeout out of range");
	TRY(storage_paths_valid(a->storage, a->n_storage), "vm add: bad list of storage");
	TRY(!*a->live_migration || strcmp(a->live_migration, "on") == 0 ||
		strcmp(a->live_migration, "off") == 0,
	    "vm add: live migration is neither on nor off");
	return attributes_valid(a->attributes, a->n_attributes, ret_why);
}
