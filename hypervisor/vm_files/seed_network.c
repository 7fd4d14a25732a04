/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "hypervisor/vm_files/seed_network.h"

#include "base/text.h"
#include "proto/seed.h"

#include <jansson.h>
#include <strings.h>

static const char *text_in(const json_t *object, const char *key)
{
	const char *text = json_string_value(json_object_get(object, key));

	return text ? text : "";
}

static bool is_6(const char *address)
{
	return strchr(address, ':');
}

static json_t *config_without_options(Hv__NicSetup *const *setups, size_t count)
{
	json_t *interfaces = json_array();

	for (size_t i = 0; i < count; i++)
		if (*setups[i]->mac)
			json_array_append_new(
			    interfaces, json_pack("{ss so ss s[{ss}]}", "type", "physical", "name",
						  json_sprintf("eth%u", setups[i]->number - 1),
						  "mac_address", setups[i]->mac, "subnets", "type",
						  setups[i]->n_addresses ? SEED_AUTO : "dhcp"));
	return json_pack("{si so}", "version", 1, "config", interfaces);
}

/* A guest has one default route of each family, and DHCP usually brings one. */
static bool has_route(const json_t *interfaces, bool of_6)
{
	for (size_t i = 0; i < json_array_size(interfaces); i++) {
		const json_t *subnets = json_object_get(json_array_get(interfaces, i), "subnets");

		for (size_t k = 0; k < json_array_size(subnets); k++) {
			const json_t *subnet = json_array_get(subnets, k);
			const char *gateway = text_in(subnet, "gateway");

			if (*gateway ? is_6(gateway) == of_6
				     : strcmp(text_in(subnet, "type"),
					      of_6 ? "ipv6_slaac" : "dhcp") == 0)
				return true;
		}
	}
	return false;
}

/* The subnet with this address, which is added unless the guest finds its own of that family. NULL: it does. */
static json_t *static_subnet(json_t *subnets, const char *address)
{
	for (size_t i = 0; i < json_array_size(subnets); i++) {
		json_t *subnet = json_array_get(subnets, i);
		const char *type = text_in(subnet, "type");

		if (strcmp(text_in(subnet, "address"), address) == 0)
			return subnet;
		if (strcmp(type, is_6(address) ? "dhcp6" : "dhcp") == 0)
			return NULL;
	}
	json_array_append_new(
	    subnets,
	    json_pack("{ss ss}", "type", is_6(address) ? "static6" : "static", "address", address));
	return json_array_get(subnets, json_array_size(subnets) - 1);
}

static void add_names(json_t *subnet, const Hv__NicSetup *setup)
{
	json_auto_t *servers = json_array();

	for (size_t i = 0; i < setup->n_dns; i++)
		json_array_append_new(servers, json_string(setup->dns[i]));
	if (setup->n_dns && !json_object_get(subnet, "dns_nameservers"))
		json_object_set(subnet, "dns_nameservers", servers);
	if (*setup->domain && !json_object_get(subnet, "dns_search"))
		json_object_set_new(subnet, "dns_search", json_pack("[s]", setup->domain));
}

static void complete(json_t *interfaces, json_t *subnets, const Hv__NicSetup *setup)
{
	json_t *first = NULL;

	for (size_t i = json_array_size(subnets); i-- > 0;) {
		const char *type = text_in(json_array_get(subnets, i), "type");

		if (strcmp(type, SEED_AUTO) == 0 || strcmp(type, SEED_GATEWAY) == 0)
			json_array_remove(subnets, i);
	}
	for (size_t i = 0; i < setup->n_addresses; i++) {
		json_t *subnet = static_subnet(subnets, setup->addresses[i]);

		for (size_t k = 0; subnet && k < setup->n_gateways; k++)
			if (is_6(setup->gateways[k]) == is_6(setup->addresses[i]) &&
			    !has_route(interfaces, is_6(setup->gateways[k])))
				json_object_set_new(subnet, "gateway",
						    json_string(setup->gateways[k]));
		first = first ? first : subnet;
	}
	if (first)
		add_names(first, setup);
}

char *seed_network_complete(const char *config, Hv__NicSetup *const *setups, size_t count)
{
	json_auto_t *all =
	    *config ? json_loads(config, 0, NULL) : config_without_options(setups, count);
	json_t *interfaces = json_object_get(all, "config");
	bool has_changed = false;

	for (size_t i = 0; i < json_array_size(interfaces); i++) {
		const json_t *interface = json_array_get(interfaces, i);
		json_t *subnets = json_object_get(interface, "subnets");

		for (size_t k = 0; k < count && json_is_array(subnets); k++) {
			if (!setups[k]->n_addresses ||
			    strcasecmp(setups[k]->mac, text_in(interface, "mac_address")) != 0)
				continue;
			complete(interfaces, subnets, setups[k]);
			has_changed = true;
		}
	}
	return has_changed ? json_dumps(all, JSON_INDENT(2)) : hv_xstrdup(config);
}
