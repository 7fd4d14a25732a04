/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The section `arrays`. */
#include "cli/apply/kind.h"

#include "base/text.h"
#include "cli/lun/array.h"
#include "proto/tags.h"
#include "resource/state/disk_array.h"

/* clang-format off */
static const struct config_field fields[] = {
	{"portals", OPT_PORTALS, SHAPE_LIST, .flags = FIELD_COMMAS | FIELD_SET | FIELD_NEEDED},
	{"targets", OPT_ISCSI_TARGETS, SHAPE_LIST, .flags = FIELD_COMMAS | FIELD_SET | FIELD_FIXED},
	{"chap_user", OPT_CHAP_USER, .flags = FIELD_NO_DEFAULT},
	{"chap_secret", OPT_CHAP_SECRET, SHAPE_SECRET, .help = "the secret of chap_user"},
	{0},
};
/* clang-format on */
FIELDS_FUNCTION(array_fields, fields)

static json_t *array_object(const Hv__ArrayItem *a)
{
	json_t *object = json_pack("{so so}", "portals", value_of_names(a->portals, a->n_portals),
				   "targets", value_of_names(a->targets, a->n_targets));

	value_sort(json_object_get(object, "portals"));
	value_sort(json_object_get(object, "targets"));
	if (*a->chap_user)
		json_object_update_new(object, json_pack("{so sn}", "chap_user",
							 json_text(a->chap_user), "chap_secret"));
	return object;
}

static enum hv_rc fetch_arrays(struct present *p, const char *name, json_t *into)
{
	Hv__ArrayListRequest query = HV__ARRAY_LIST_REQUEST__INIT;
	_cleanup_response_ Hv__ControlResponse *r = NULL;
	bool known;
	enum hv_rc rc = present_has(p, GATE_ARRAYS, &known);

	if (!known)
		return rc;
	rc = PRESENT_ASK(p, ARRAY_LIST, &query, &r);
	for (size_t i = 0; rc == HV_OK && r && i < r->array_list->n_arrays; i++)
		json_object_set_new(into, r->array_list->arrays[i]->name,
				    array_object(r->array_list->arrays[i]));
	return rc;
}

static enum hv_rc tidy_array(struct plan *plan, json_t *want, const json_t *have)
{
	json_t *portals = json_object_get(want, "portals");

	for (size_t i = 0; i < json_array_size(portals); i++) {
		_cleanup_free_ char *given = value_word(json_array_get(portals, i));
		_cleanup_free_ char *portal = array_portal_normalize(given);

		if (!portal)
			return plan_refuse(plan, HV_BAD_INPUT, "hvcluster help array add",
					   "portal '%.64s' is no IP address", given);
		json_array_set_new(portals, i, json_string(portal));
	}
	if (portals)
		value_sort(portals);
	if (!have && *text_at(want, "chap_user") && !json_object_get(want, "chap_secret"))
		json_object_set_new(want, "chap_secret", json_null());
	return HV_OK;
}

static void add_secret(const struct cluster *c, const char *name, json_t *have)
{
	const struct disk_array *a = cluster_array(c, name);

	if (a && a->secret)
		json_object_set_new(have, "chap_secret", json_string(a->secret));
}

static void add_array(struct plan *plan, json_t *want)
{
	step_options(step_add(plan, ACTION_ADD, "array add", plan->name), fields, want, true);
}

/* New portals come first, so that no LUN is without a path. */
static enum hv_rc change_array(struct plan *plan, json_t *changed, json_t *whole,
			       const json_t *have)
{
	const json_t *had = json_object_get(have, "portals");
	_cleanup_free_ char *wanted = value_word(json_object_get(whole, "portals"));
	_cleanup_buffer_ struct buffer gone = {0};

	if (json_object_get(changed, "chap_user") || json_object_get(changed, "chap_secret")) {
		json_object_set(changed, "chap_user", json_object_get(whole, "chap_user"));
		json_object_set(changed, "chap_secret", json_object_get(whole, "chap_secret"));
	}
	step_options(step_add(plan, ACTION_CHANGE, "array add", plan->name), fields, changed, true);
	for (size_t i = 0; text_in(had, i); i++)
		if (!tags_have(wanted, text_in(had, i)))
			buffer_join(&gone, ",", "%s", text_in(had, i));
	if (gone.len)
		step_option(step_add(plan, ACTION_CHANGE, "array remove", plan->name),
			    OPT_FORMER_PORTALS, gone.data);
	return HV_OK;
}

static void remove_array(struct plan *plan)
{
	step_add(plan, ACTION_REMOVE, "array remove", plan->name);
}

const struct kind kind_arrays = {.name = "arrays",
				 .noun = "array",
				 .help = "An iSCSI array, as in 'hvcluster array add'.",
				 .fields = array_fields,
				 .phase = PHASE_FENCING,
				 .removal = PHASE_SURVIVE, /* after the storages */
				 .fetch = fetch_arrays,
				 .add = add_array,
				 .change = change_array,
				 .remove = remove_array,
				 .tidy = tidy_array,
				 .add_secrets = add_secret};
