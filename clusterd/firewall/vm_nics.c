/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/firewall/vm_nics.h"

#include "hypervisor/definition/filtered_nic.h"
#include "hypervisor/definition/given_addresses.h"
#include "resource/state/nic_guards.h"
#include "resource/state/record.h"

#include <strings.h>

static struct name_list noted(xmlDocPtr doc, const char *mac, const char *attribute)
{
	_cleanup_values_ struct xpath_values values = given_addresses_of_nic(doc, mac, attribute);
	struct name_list list = {0};
	struct ip_address ip;

	for (size_t i = 0; i < values.count && list.count < FIREWALL_ADDRESSES_MAX; i++)
		if (ip_read(values.at[i], &ip))
			name_list_add(&list, ip_text(&ip).text);
	return list;
}

struct vm_nics vm_nics_of(xmlDocPtr doc)
{
	const bool has_note = given_addresses_exist(doc);
	struct vm_nics nics = {.obstacle = nic_filter_obstacle(doc)};

	TREE_NAMED (n, tree_section(doc, "devices"), "interface") {
		struct vm_nic *nic =
		    record_list_insert(&nics.at, &nics.count, sizeof(*nic), nics.count);
		char mac[NIC_MAC_LEN + 1];

		nic->mac = hv_xstrdup(nic_mac_read(device_key(n), mac) ? mac : "");
		nic->bridge = hv_xstrdup(device_source(n));
		if (has_note && *nic->mac) {
			nic->given = noted(doc, nic->mac, "ip");
			nic->gateways = noted(doc, nic->mac, "gateway");
		}
	}
	return nics;
}

const struct vm_nic *vm_nics_find(const struct vm_nics *nics, const char *word)
{
	int64_t number;

	for (size_t i = 0; i < nics->count; i++)
		if (strcasecmp(nics->at[i].mac, word) == 0)
			return &nics->at[i];
	return hv_parse_number(word, 1, (int64_t)nics->count, &number) ? &nics->at[number - 1]
								       : NULL;
}

uint64_t vm_nics_hash(const struct vm_nics *nics, const char *uuid, const char *name)
{
	uint64_t h = nics->count ? record_hash_bytes(0, uuid, strlen(uuid)) : 0;

	for (size_t i = 0; i < nics->count; i++) {
		h = record_hash_bytes(h, nics->at[i].mac, strlen(nics->at[i].mac));
		h = record_hash_bytes(h, nics->at[i].bridge, strlen(nics->at[i].bridge));
		for (size_t k = 0; k < nics->at[i].gateways.count; k++)
			h = record_hash_bytes(h, nics->at[i].gateways.at[k],
					      strlen(nics->at[i].gateways.at[k]));
	}
	return h ? record_hash_bytes(h, name, strlen(name)) : 0;
}

void vm_nics_done(struct vm_nics *nics)
{
	for (size_t i = 0; i < nics->count; i++) {
		free(nics->at[i].mac);
		free(nics->at[i].bridge);
		name_list_done(&nics->at[i].given);
		name_list_done(&nics->at[i].gateways);
	}
	free(nics->at);
	free(nics->obstacle);
	*nics = (struct vm_nics){0};
}
