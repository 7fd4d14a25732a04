/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/network/asks.h"

#include "proto/seed.h"
#include "proto/wording.h"
#include "resource/state/nic_addresses.h"

#include <jansson.h>
#include <strings.h>

/* False: it is none of the words, and no address. */
static bool read_word(const char *word, struct nic_ask *ask)
{
	struct asked_address *a = &ask->at[ask->count];

	if (strcmp(word, SEED_AUTO) == 0 || strcmp(word, SEED_GATEWAY) == 0) {
		ask->any = true;
		ask->gateway |= strcmp(word, SEED_GATEWAY) == 0;
		return true;
	}
	if (ask->count == ASKED_MAX || !subnet_or_address_read(word, &a->ip))
		return false;
	a->prefix = subnet_read(word, &a->ip);
	ask->count++;
	return true;
}

char *nic_ask_of_settings(const char *ip, const char *serves, struct nic_ask *ret)
{
	_cleanup_name_list_ struct name_list words = name_list_read(ip);

	ret->none = ip && strcmp(ip, "none") == 0;
	ret->sets_serves = serves;
	if (serves && !nic_serves_read(serves, &ret->serves))
		return wording_format(TYPED("serves") ": " SUBJECT_CUT(64) " is not " SERVES_FORM,
				      serves);
	for (size_t i = 0; i < words.count; i++)
		if (!read_word(words.at[i], ret))
			return wording_format(TYPED("ip") ": " SUBJECT_CUT(
						  64) " is not an address, auto, gateway or none",
					      words.at[i]);
	return ip && !ret->none && !words.count
		   ? wording_format(
			 TYPED("ip") " lacks its value: an address, auto, gateway or none")
		   : NULL;
}

static const char *text_in(const json_t *object, const char *key)
{
	const char *text = json_string_value(json_object_get(object, key));

	return text ? text : "";
}

void nic_ask_of_seed(const char *network_config, const char *mac, struct nic_ask *ret)
{
	json_auto_t *config = json_loads(network_config, 0, NULL);
	const json_t *interfaces = json_object_get(config, "config");

	for (size_t i = 0; i < json_array_size(interfaces); i++) {
		const json_t *interface = json_array_get(interfaces, i);
		const json_t *subnets = json_object_get(interface, "subnets");

		if (strcasecmp(text_in(interface, "mac_address"), mac) != 0)
			continue;
		ret->is_seeded = true;
		for (size_t k = 0; k < json_array_size(subnets); k++) {
			const json_t *subnet = json_array_get(subnets, k);
			const char *type = text_in(subnet, "type");

			ret->uses_dhcp |= text_starts(type, "dhcp");
			read_word(text_starts(type, "static") ? text_in(subnet, "address") : type,
				  ret);
		}
	}
}
