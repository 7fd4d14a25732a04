/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cli/apply/compare.h"

#include "cli/apply/defaults.h"
#include "cli/apply/identity.h"
#include "cli/apply/left_out.h"
#include "cli/apply/own_access.h"
#include "cli/apply/references.h"
#include "cli/output/notice.h"
#include "proto/tags.h"

json_t *compare_keys(const struct config_field *fields, const json_t *want, const json_t *have)
{
	json_t *changed = json_object();

	EACH_FIELD (f, fields) {
		json_t *wanted = json_object_get(want, f->name);

		if (wanted && !field_same(f, json_object_get(have, f->name), wanted))
			json_object_set(changed, f->name, wanted);
	}
	return changed;
}

enum hv_rc compare_refuse_fixed(struct plan *plan, const struct config_field *fields,
				const json_t *changed, const json_t *have, const char *part)
{
	EACH_FIELD (f, fields) {
		_cleanup_free_ char *now = NULL;

		if (!(f->flags & FIELD_FIXED) || !json_object_get(changed, f->name))
			continue;
		now = value_word(json_object_get(have, f->name));
		return plan_refuse(
		    plan, HV_REFUSED,
		    "the present value in the file" OR_ELSE "remove it, and apply again",
		    "%s%s cannot change, and is %s", part, f->name, *now ? now : "not set");
	}
	return HV_OK;
}

bool compare_skips(struct plan *plan, const json_t *have)
{
	if (*text_at(have, ".foreign"))
		cli_notice(plan->cli, NOTICE_NOT_APPLIED, "%s %s is left as it is: %s",
			   plan->kind->noun, plan->name, text_at(have, ".foreign"));
	return *text_at(have, ".foreign");
}

static enum hv_rc check_new(struct plan *plan, const json_t *want)
{
	EACH_FIELD (f, plan->kind->fields()) {
		json_t *value = json_object_get(want, f->name), *secret;
		const char *key, *missing = json_is_null(value) ? f->name : NULL;

		json_object_foreach(value, key, secret)
		{
			missing = json_is_null(secret) ? key : missing;
		}
		if (missing || (!value && (f->flags & FIELD_NEEDED) && f->shape == SHAPE_SECRET))
			return plan_refuse(plan, HV_BAD_INPUT, NULL,
					   "it is new, and needs its secret '%s' as " SECRET_FORMS,
					   missing ? missing : f->name);
		if ((f->flags & FIELD_NEEDED) && field_is_preset(f, value))
			return plan_refuse(plan, HV_BAD_INPUT, NULL,
					   "it is new, and needs the key '%s': %s", f->name,
					   field_help(f));
	}
	return HV_OK;
}

static bool gives_secret(const struct config_field *fields, const json_t *want)
{
	EACH_FIELD (f, fields)
		if ((f->shape == SHAPE_SECRET || f->shape == SHAPE_SECRETS) &&
		    !field_same(f, NULL, json_object_get(want, f->name)))
			return true;
	return false;
}

static json_t *object_afterwards(const struct config_field *fields, json_t *want,
				 const json_t *changed, json_t *have)
{
	json_t *whole = exported_object(fields, have);

	EACH_FIELD (f, fields) {
		const json_t *value = json_object_get(changed, f->name);

		if (value && !field_is_preset(f, value))
			EACH_TAG (key, f->ends)
				json_object_del(whole, key);
	}
	json_object_update(whole, want);
	return whole;
}

enum hv_rc compare_object(struct plan *plan, json_t *want, json_t *have)
{
	const struct kind *kind = plan->kind;
	json_auto_t *changed = NULL, *whole = NULL;
	const struct cluster *state = NULL;
	enum hv_rc rc;

	if (compare_skips(plan, have) || identity_skips(plan, want, have))
		return HV_OK;
	rc = kind->tidy ? kind->tidy(plan, want, have) : HV_OK;
	references_note(plan, want, have);
	if (rc == HV_OK && !have)
		rc = check_new(plan, want);
	if (rc == HV_OK && !have)
		kind->add(plan, want);
	if (rc == HV_OK && have && gives_secret(kind->fields(), want))
		rc = present_state(plan->present, &state);
	if (rc != HV_OK || !have)
		return rc;
	if (state)
		kind->add_secrets(state, plan->name, have);
	defaults_compare(plan, kind->fields(), want, have, "");
	changed = compare_keys(kind->fields(), want, have);
	rc = compare_refuse_fixed(plan, kind->fields(), changed, have, "");
	if (rc != HV_OK || !json_object_size(changed))
		return rc;
	whole = object_afterwards(kind->fields(), want, changed, have);
	return kind->change(plan, changed, whole, have);
}

static void prune_or_name(struct plan *plan, const json_t *section, json_t *present)
{
	json_auto_t *names = sorted_keys(present);

	plan->phase = plan->kind->removal;
	for (size_t i = 0; (plan->name = text_in(names, i)); i++) {
		const json_t *have = json_object_get(present, plan->name);
		struct step *step;

		if (json_object_get(section, plan->name) || *text_at(have, ".foreign") ||
		    flag_at(have, ".readonly"))
			continue;
		if (!plan->prunes_objects ||
		    (plan->kind->spares && plan->kind->spares(plan, have))) {
			left_out_object(plan, plan->prunes_objects ? LEFT_SPARED : LEFT_UNPRUNED);
			continue;
		}
		if (flag_at(json_object_get(plan->pruned, plan->kind->name), plan->name))
			continue; /* together with its VM */
		plan->removed = have;
		plan->kind->remove(plan);
		plan_note_pruned(plan);
		step = plan->steps[plan->count - 1];
		if (!step->loss)
			step_loses(step, "The %s %s is removed.", plan->kind->noun, plan->name);
	}
}

static void follow_renames(const struct plan *plan, const json_t *section, json_t *present)
{
	const char *former;
	json_t *name;

	json_object_foreach(plan->renamed, former, name)
	{
		if (json_object_get(section, json_string_value(name)) &&
		    json_object_set(present, json_string_value(name),
				    json_object_get(present, former)) == 0)
			json_object_del(present, former);
	}
}

static bool is_twin(const struct kind *kind, const json_t *want, const json_t *other)
{
	EACH_TAG (key, kind->identity) {
		const struct config_field *f = field_find(kind->fields(), key);
		const json_t *wanted = json_object_get(want, key),
			     *its = json_object_get(other, key);

		if (wanted ? !field_same(f, its, wanted) : !field_is_preset(f, its))
			return false;
	}
	/* Private networks differ only in their names. */
	return !*text_at(other, ".foreign") && !flag_at(other, "private");
}

/* A new name in the file would add the object a second time, before --prune removes the first. */
static enum hv_rc refuse_twin(struct plan *plan, const json_t *section, json_t *present)
{
	const char *name;
	json_t *other;

	json_object_foreach(present, name, other)
	{
		if (!json_object_get(section, name) &&
		    is_twin(plan->kind, json_object_get(section, plan->name), other))
			return plan_refuse(
			    plan, HV_EXISTS,
			    "its present name in the file" OR_ELSE "remove it, and apply again",
			    "it exists as '%s', and cannot be renamed; nothing was changed", name);
	}
	return HV_OK;
}

static enum hv_rc compare_section(struct plan *plan, json_t *section)
{
	json_auto_t *present = json_object(), *names = sorted_keys(section);
	bool is_whole = plan_has_whole_sections(plan);
	bool renames = plan->kind->named_by_vm && json_object_size(plan->renamed);
	bool needs_all = is_whole || renames || plan->kind->identity;
	const char *only = !needs_all && json_array_size(names) == 1 ? text_in(names, 0) : NULL;
	enum hv_rc rc = plan->kind->fetch(plan->present, only, present);

	if (renames)
		follow_renames(plan, section, present);
	for (size_t i = 0; rc == HV_OK && (plan->name = text_in(names, i)); i++) {
		plan->phase = plan->kind->phase;
		rc = compare_object(plan, json_object_get(section, plan->name),
				    json_object_get(present, plan->name));
		if (rc == HV_OK && plan->kind->identity && !json_object_get(present, plan->name))
			rc = refuse_twin(plan, section, present);
	}
	if (rc == HV_OK && is_whole)
		prune_or_name(plan, section, present);
	return rc;
}

enum hv_rc compare_all(struct plan *plan)
{
	enum hv_rc rc = HV_OK;

	for (size_t i = 0; rc == HV_OK && (plan->kind = kind_at(i)); i++) {
		json_t *section = json_object_get(plan->wish, plan->kind->name);

		if (section)
			rc = (plan->kind->plan ? plan->kind->plan : compare_section)(plan, section);
		else
			rc = left_out_section(plan);
	}
	if (rc == HV_OK)
		rc = own_access_goes_last(plan);
	plan_sort(plan);
	return rc;
}
