/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The section `networks`. */
#include "cli/apply/kind.h"
#include "proto/tags.h"

/* clang-format off */
static const struct config_field fields[] = {
	{"bridge", OPT_NETWORK_BRIDGE, .flags = FIELD_FIXED},
	{"vlan", OPT_VLAN, .flags = FIELD_FIXED},
	{"uplinks", OPT_UPLINKS, SHAPE_LIST, FIELD_SET | FIELD_NO_DEFAULT,
	 .help = "the adapter or bond that carries the VLAN, and HOST=INTERFACE for each host that differs"},
	{"hosts", OPT_ONLY_HOSTS, SHAPE_LIST, FIELD_COMMAS | FIELD_SET, .none = "all"},
	{"private", OPT_PRIVATE, .flags = FIELD_FIXED},
	{"project", OPT_NETWORK_PROJECT, .flags = FIELD_FIXED, .names = "projects"},
	{"mtu", OPT_MTU, .flags = FIELD_NO_DEFAULT},
	{"subnets", OPT_SUBNETS, SHAPE_LIST, .flags = FIELD_COMMAS | FIELD_SET},
	{"gateways", OPT_SUBNET_GATEWAYS, SHAPE_LIST, .flags = FIELD_COMMAS | FIELD_SET},
	{"ranges", OPT_SUBNET_RANGES, SHAPE_LIST, .flags = FIELD_COMMAS | FIELD_SET},
	{"dns", OPT_SUBNET_DNS, SHAPE_LIST, .flags = FIELD_COMMAS},
	{"domain", OPT_SUBNET_DOMAIN, .flags = FIELD_LOWER_CASE},
	{"dhcp", OPT_DHCP, .flags = FIELD_NO_DEFAULT | FIELD_ALWAYS},
	{"dhcp_addresses", OPT_DHCP_ADDRESSES, SHAPE_LIST, .flags = FIELD_COMMAS | FIELD_SET | FIELD_NO_DEFAULT},
	{"forward_dns", OPT_FORWARD_DNS, .flags = FIELD_NO_DEFAULT | FIELD_ALWAYS},
	{0},
};
/* clang-format on */
FIELDS_FUNCTION(network_fields, fields)

static json_t *with_subnets(json_t *object, const Hv__Subnets *s)
{
	static const Hv__Subnets none = HV__SUBNETS__INIT;
	json_t *servers = json_array();

	s = s ? s : &none;
	for (size_t i = 0; i < s->n_dns; i++)
		json_array_append_new(servers, json_text(s->dns[i]));
	json_object_update_new(object,
			       json_pack("{so so so so so so}", "subnets",
					 value_of_names(s->subnets, s->n_subnets), "gateways",
					 value_of_names(s->gateways, s->n_gateways), "ranges",
					 value_of_names(s->ranges, s->n_ranges), "dns", servers,
					 "domain", json_text(s->domain), "dhcp_addresses",
					 value_of_names(s->dhcp_addresses, s->n_dhcp_addresses)));
	if (s->n_subnets)
		json_object_update_new(object,
				       json_pack("{sb sb}", "dhcp", strcmp(s->dhcp, "on") == 0,
						 "forward_dns", strcmp(s->forward_dns, "on") == 0));
	return object;
}

static json_t *network_object(const Hv__NetworkItem *net)
{
	json_t *uplinks = json_array();

	if (*net->uplink)
		json_array_append_new(uplinks, json_text(net->uplink));
	for (size_t i = 0; i < net->n_host_uplinks; i++)
		json_array_append_new(uplinks, json_sprintf("%s=%s", net->host_uplinks[i]->node,
							    net->host_uplinks[i]->uplink));
	value_sort(uplinks);
	return json_pack("{sb so sI so sI so so so}", "private", net->mtu != 0, "project",
			 json_text(net->project), "mtu", (json_int_t)net->mtu, "bridge",
			 json_text(net->vlan || net->mtu ? "" : net->bridge), "vlan",
			 (json_int_t)net->vlan, "uplinks", uplinks, "hosts",
			 value_of_names(net->only_hosts, net->n_only_hosts), ".vms",
			 value_of_names(net->names, net->n_names));
}

static enum hv_rc fetch_networks(struct present *p, const char *name, json_t *into)
{
	Hv__NetworkListRequest query = HV__NETWORK_LIST_REQUEST__INIT;
	_cleanup_response_ Hv__ControlResponse *r = NULL;
	enum hv_rc rc;

	query.network = (char *)(name ? name : "");
	rc = name ? present_look(p, HV__CONTROL_REQUEST__BODY_NETWORK_LIST, &query.base, &r)
		  : PRESENT_ASK(p, NETWORK_LIST, &query, &r);
	for (size_t i = 0; rc == HV_OK && r && i < r->network_list->n_networks; i++)
		json_object_set_new(into, r->network_list->networks[i]->name,
				    with_subnets(network_object(r->network_list->networks[i]),
						 r->network_list->networks[i]->subnets));
	return rc;
}

static enum hv_rc check_network(struct plan *plan, json_t *want, const json_t *have)
{
	if (!have && (*text_at(want, "bridge") != 0) + (number_at(want, "vlan") != 0) +
			     flag_at(want, "private") !=
			 1)
		return plan_refuse(plan, HV_BAD_INPUT, "hvcluster help network add",
				   "it needs either 'bridge' or 'vlan', or 'private'");
	return HV_OK;
}

static void add_network(struct plan *plan, json_t *want)
{
	if (*text_at(want, "project"))
		plan->phase = PHASE_PROJECT_NETWORKS;
	step_options(step_add(plan, ACTION_ADD, "network add", plan->name), fields, want, true);
}

/* `network set` would keep the uplinks that the file lacks. */
static enum hv_rc change_network(struct plan *plan, json_t *changed, json_t *whole,
				 const json_t *have)
{
	const bool sets_all = json_object_get(changed, "uplinks") ||
			      json_object_get(changed, "hosts") || json_object_get(changed, "mtu");
	struct step *step =
	    step_add(plan, ACTION_CHANGE, sets_all ? "network add" : "network set", plan->name);
	const bool has_subnet = json_array_size(json_object_get(whole, "subnets"));

	/* An owner may set only the subnets, and cannot repeat an administrator's forward_dns. */
	EACH_TAG (key, sets_all ? "" : "bridge,vlan,uplinks,hosts,private,project,mtu")
		json_object_del(whole, key);
	if (!json_object_get(changed, "forward_dns"))
		json_object_del(whole, "forward_dns");
	/* A family that an option lacks would stay, so `none` goes with each changed one. */
	EACH_TAG (key, "subnets,gateways,ranges,dns") {
		if (json_object_get(changed, key) && (has_subnet || *key == 's'))
			step_option(step, field_find(fields, key)->option, "none");
	}
	if (json_object_get(changed, "domain") && has_subnet && !*text_at(whole, "domain"))
		step_option(step, OPT_SUBNET_DOMAIN, "none");
	if (json_object_get(changed, "subnets") && !json_object_get(changed, "dhcp_addresses"))
		json_object_del(whole, "dhcp_addresses");
	EACH_TAG (key,
		  has_subnet ? "" : "gateways,ranges,dns,domain,dhcp,dhcp_addresses,forward_dns")
		json_object_del(whole, key);
	step_options(step, fields, whole, true);
	return HV_OK;
}

static void remove_network(struct plan *plan)
{
	step_add(plan, ACTION_REMOVE, "network remove", plan->name);
}

const struct kind kind_networks = {.name = "networks",
				   .noun = "network",
				   .help = "A named network, as in 'hvcluster network add'.",
				   .fields = network_fields,
				   .phase = PHASE_NETWORKS,
				   .removal = PHASE_REMOVE_REST,
				   .fetch = fetch_networks,
				   .add = add_network,
				   .change = change_network,
				   .remove = remove_network,
				   .tidy = check_network,
				   .identity = "bridge,vlan,uplinks,hosts"};
