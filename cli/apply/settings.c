/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The section `settings`: one map, whose keys are those of `settings set`. */
#include "cli/apply/compare.h"
#include "cli/apply/left_out.h"
#include "cli/parse/keys.h"
#include "cli/parse/values.h"
#include "resource/state/setting.h"
#include "resource/state/login_factor.h"

#define SETTINGS_MAX 128

static const struct config_field *settings_fields(void)
{
	static struct config_field fields[SETTINGS_MAX + 1];
	static struct key keys[SETTINGS_MAX];

	hv_assert(setting_count() < SETTINGS_MAX);
	for (size_t i = 0; !fields[i].name && key_at(CLUSTER_KEYS, i, &keys[i]); i++)
		fields[i] =
		    (struct config_field){keys[i].name, .form = keys[i].form, .help = keys[i].help,
					  .preset = setting_at(i)->preset, .check = setting_check};
	return fields;
}

static enum hv_rc fetch_settings(struct present *p, const char *name, json_t *into)
{
	Hv__SettingsRequest query = HV__SETTINGS_REQUEST__INIT;
	_cleanup_response_ Hv__ControlResponse *r = NULL;
	enum hv_rc rc = PRESENT_ASK(p, SETTINGS, &query, &r);

	for (size_t i = 0; rc == HV_OK && i < r->settings->n_settings; i++) {
		const Hv__SettingInfo *s = r->settings->settings[i];
		const struct config_field *f = field_find(settings_fields(), s->key);
		json_auto_t *value = f ? field_adopt(f, s->value) : NULL;
		json_auto_t *preset = f ? field_adopt(f, s->preset) : NULL;

		if (!f)
			continue;
		json_object_set(into, s->key, value);
		mark_usual(into, s->key, json_equal(value, preset));
	}
	return rc;
}

static enum phase phase_of(const char *key, const json_t *section, const json_t *have)
{
	if (value_is(key, "survive") && number_at(section, key) > number_at(have, key))
		return PHASE_SURVIVE;
	if (value_is(key, "survive_zone") && flag_at(section, key))
		return PHASE_SURVIVE;
	if (value_is(key, FACTOR_SETTING)) /* it may end the caller's login */
		return PHASE_DEMOTIONS;
	if (value_is(key, "disk_witness") && *text_at(section, key))
		return PHASE_NETWORKS;
	return value_is(key, "vm_storage") && *text_at(section, key) ? PHASE_NETWORKS
								     : PHASE_SETTINGS;
}

/* Another cluster's file may only say where its new VMs go, and only if nobody has. */
static bool stays(struct plan *plan, const json_t *wanted, bool is_set)
{
	bool places_vms = value_is(plan->name, "vm_storage") || value_is(plan->name, "vm_folder");

	if (plan->other_cluster && (is_set || !places_vms))
		left_out_object(plan, LEFT_OTHER_CLUSTER);
	else if (!wanted && !plan->prunes_objects && !plan->cli->options.exact)
		left_out_object(plan, LEFT_UNPRUNED);
	else
		return false;
	return true;
}

static enum hv_rc plan_settings(struct plan *plan, json_t *section)
{
	json_auto_t *have = json_object();
	enum hv_rc rc = fetch_settings(plan->present, NULL, have);

	EACH_FIELD (f, settings_fields()) {
		const json_t *wanted = json_object_get(section, f->name);
		bool is_set =
		    json_is_false(json_object_get(json_object_get(have, ".usual"), f->name));

		if (rc != HV_OK || (wanted ? field_same(f, json_object_get(have, f->name), wanted)
					   : !is_set || !plan_has_whole_sections(plan)))
			continue;
		plan->name = f->name;
		if (stays(plan, wanted, is_set))
			continue;
		plan->phase = phase_of(f->name, section, have);
		step_pair(
		    step_add(plan, wanted ? ACTION_CHANGE : ACTION_REMOVE, "settings set", NULL),
		    f->name, wanted);
	}
	return rc;
}

const struct kind kind_settings = {.name = "settings",
				   .noun = "setting",
				   .help =
				       "The cluster's settings, as in 'hvcluster settings list'.",
				   .fields = settings_fields,
				   .fetch = fetch_settings,
				   .plan = plan_settings};
