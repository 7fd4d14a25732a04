/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The section `zones`: the labels of hosts and of the witness. A storage has its own key. */
#include "cli/apply/kind.h"
#include "cli/parse/values.h"
#include "resource/state/zone.h"

/* clang-format off */
static const struct config_field fields[] = {
	{"hosts", .shape = SHAPE_LIST, .flags = FIELD_COMMAS | FIELD_SET, .form = "HOST", .help = "the hosts in the zone", .names = "hosts"},
	{"witness", .form = "off|on", .help = "the witness is in the zone"},
	{0},
};
/* clang-format on */
FIELDS_FUNCTION(zone_fields, fields)

static json_t *zone_at(json_t *zones, const char *name)
{
	if (!json_object_get(zones, name))
		json_object_set_new(zones, name, json_pack("{s[] sb}", "hosts", "witness", false));
	return json_object_get(zones, name);
}

/* A long status may leave zones out, but it has all hosts. */
static enum hv_rc fetch_zones(struct present *p, const char *name, json_t *into)
{
	_cleanup_response_ Hv__ControlResponse *r = NULL, *votes = NULL;
	Hv__StatusRequest status = HV__STATUS_REQUEST__INIT;
	Hv__QuorumRequest quorum = HV__QUORUM_REQUEST__INIT;
	enum hv_rc rc = PRESENT_ASK(p, STATUS, &status, &r);

	if (rc == HV_OK)
		rc = PRESENT_ASK(p, QUORUM, &quorum, &votes);
	if (rc != HV_OK)
		return rc;
	for (size_t i = 0; i < r->status->n_nodes; i++) {
		const Hv__NodeInfo *n = r->status->nodes[i];
		json_t *hosts;

		if (!*n->zone)
			continue;
		hosts = json_object_get(zone_at(into, n->zone), "hosts");
		json_array_append_new(hosts, json_text(n->name));
		value_sort(hosts);
	}
	if (*votes->quorum->device_zone)
		json_object_set_new(zone_at(into, votes->quorum->device_zone), "witness",
				    json_true());
	return HV_OK;
}

static const char *host_at(const json_t *zone, size_t i)
{
	return text_in(json_object_get(zone, "hosts"), i);
}

static bool has_host(const json_t *zone, const char *host)
{
	for (size_t i = 0; host_at(zone, i); i++)
		if (value_is(host_at(zone, i), host))
			return true;
	return false;
}

static enum hv_rc check_zone(struct plan *plan, json_t *want, const json_t *have)
{
	const char *name;
	json_t *other;

	if (!zone_name_valid(plan->name))
		return plan_refuse(plan, HV_BAD_INPUT, NULL, "that is no name for a zone");
	json_object_foreach(json_object_get(plan->file, kind_zones.name), name, other)
	{
		const char *both =
		    flag_at(want, "witness") && flag_at(other, "witness") ? "the witness" : NULL;

		for (size_t i = 0; host_at(want, i); i++)
			if (has_host(other, host_at(want, i)))
				both = host_at(want, i);
		if (both && !value_is(name, plan->name))
			return plan_refuse(plan, HV_BAD_INPUT, NULL, "%s is in zone %s, too", both,
					   name);
	}
	return HV_OK;
}

/* Gives the label to the members of `zone` that `but` lacks. */
static void set_labels(struct plan *plan, enum step_action action, const json_t *zone,
		       const json_t *but, const char *label)
{
	for (size_t i = 0; host_at(zone, i); i++)
		if (!has_host(but, host_at(zone, i)))
			step_word(step_add(plan, action, "host set", host_at(zone, i)), "zone=%s",
				  label);
	if (flag_at(zone, "witness") && !flag_at(but, "witness"))
		step_option(step_add(plan, action, "quorum device", "set"), OPT_ZONE, label);
}

static void add_zone(struct plan *plan, json_t *want)
{
	set_labels(plan, ACTION_ADD, want, NULL, plan->name);
}

static enum hv_rc change_zone(struct plan *plan, json_t *changed, json_t *whole, const json_t *have)
{
	set_labels(plan, ACTION_CHANGE, whole, have, plan->name);
	plan->phase = kind_zones.removal;
	set_labels(plan, ACTION_CHANGE, have, whole, ZONE_NONE);
	return HV_OK;
}

static void remove_zone(struct plan *plan)
{
	set_labels(plan, ACTION_REMOVE, plan->removed, NULL, ZONE_NONE);
}

/* Labels are removed first, because a host may go from one zone to another. */
const struct kind kind_zones = {.name = "zones",
				.noun = "zone",
				.help =
				    "A room or rack, as in 'hvcluster host set HOST zone=ZONE'.",
				.fields = zone_fields,
				.phase = PHASE_FENCING,
				.removal = PHASE_SETTINGS,
				.fetch = fetch_zones,
				.add = add_zone,
				.change = change_zone,
				.remove = remove_zone,
				.tidy = check_zone};
