/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The section `backup_targets`. */
#include "base/text.h"
#include "cli/config_backup/backup.h"
#include "cli/apply/kind.h"
#include "proto/message.h"
#include "proto/storage_kind.h"

/* clang-format off */
static const struct config_field fields[] = {
	{"location", .flags = FIELD_NEEDED | FIELD_FIXED, .form = "LOCATION",
	 .help = "a folder that all hosts share, a storage, or s3:https://HOST/BUCKET[/PREFIX]"},
	/* A random one would be shown to nobody. */
	{"password", OPT_PASSWORD_FILE, SHAPE_SECRET, FIELD_NEEDED, .help = "the password of the backups"},
	{"region", OPT_REGION, .flags = FIELD_NO_DEFAULT},
	{"key_id", OPT_KEY_ID, .flags = FIELD_NO_DEFAULT},
	{"secret_key", OPT_SECRET_KEY_FILE, SHAPE_SECRET, .help = "S3: the secret of the access key"},
	{"bandwidth", .option = OPT_BANDWIDTH},
	{"parallel", OPT_PARALLEL, .preset = "2"},
	{"capacity", .option = OPT_CAPACITY},
	{"keep_removed", .option = OPT_KEEP_REMOVED},
	{0},
};
/* clang-format on */
FIELDS_FUNCTION(target_fields, fields)

static json_t *target_object(const Hv__BackupTargetInfo *t)
{
	json_t *object = json_pack(
	    "{so sn so so so sI so sI}", "location", json_text(t->location), "password", "region",
	    json_text(t->region), "key_id", json_text(t->key_id), "bandwidth",
	    value_of_size(t->bytes_per_s), "parallel", (json_int_t)t->parallel, "capacity",
	    value_of_size(t->capacity_bytes), "keep_removed", (json_int_t)t->keep_removed_days);

	if (*t->key_id)
		json_object_set_new(object, "secret_key", json_null());
	if (t->as_of_wall_ms)
		json_object_set_new(object, ".foreign",
				    json_string("it is a view of a former date"));
	return object;
}

static enum hv_rc fetch_targets(struct present *p, const char *name, json_t *into)
{
	Hv__BackupTargetsRequest query = HV__BACKUP_TARGETS_REQUEST__INIT;
	_cleanup_response_ Hv__ControlResponse *r = NULL;
	enum hv_rc rc = PRESENT_ASK(p, BACKUP_TARGETS, &query, &r);

	for (size_t i = 0; rc == HV_OK && i < r->backup_targets->n_targets; i++)
		json_object_set_new(into, r->backup_targets->targets[i]->name,
				    target_object(r->backup_targets->targets[i]));
	return rc;
}

/* A present target has the folder that a storage's name has stood for. */
static enum hv_rc tidy_location(struct plan *plan, json_t *want, const json_t *have)
{
	_cleanup_free_ char *location = hv_xstrdup(text_at(want, "location"));
	const json_t *storage = NULL;
	enum hv_rc rc = have && hv_name_valid(location)
			    ? present_storage(plan->present, location, &storage)
			    : HV_OK;

	if (storage) {
		free(location);
		location = hv_xasprintf("%s/backups", text_at(storage, "path"));
	}
	if (*location == '/')
		storage_place_tidy(location);
	while (text_starts(location, "s3:") && text_ends(location, "/"))
		location[strlen(location) - 1] = '\0';
	if (*location)
		json_object_set_new(want, "location", json_string(location));
	if (rc == HV_OK && *location != '/' && strchr(location, '@')) /* the plan would show it */
		return plan_refuse(plan, HV_BAD_INPUT, "the keys key_id and secret_key",
				   "a location has no user name or key in it");
	return rc;
}

static void add_secrets(const struct cluster *c, const char *name, json_t *have)
{
	const struct backup_target *t = cluster_backup_target(c, name);
	_cleanup_message_ Hv__Command *command = t ? backup_of_target(t) : NULL;
	const Hv__BackupTarget *stored = command ? command->backup_target_add->target : NULL;

	if (!stored)
		return;
	json_object_set_new(have, "password", json_string_nocheck(stored->password));
	json_object_set_new(have, "secret_key", json_string_nocheck(stored->secret_key));
}

static void add_target(struct plan *plan, json_t *want)
{
	struct step *step = step_add(plan, ACTION_ADD, "backups target add", plan->name);

	step_word(step, "%s", text_at(want, "location"));
	step_options(step, fields, want, true);
}

static enum hv_rc change_target(struct plan *plan, json_t *changed, json_t *whole,
				const json_t *have)
{
	struct step *step;

	/* A wrong file must not lock the administrator out of the backups. */
	if (json_object_get(changed, "password"))
		return plan_refuse(plan, HV_REFUSED,
				   "the present password; " QUOTED_CMD(
				       "hvcluster backups target password") " changes it",
				   "the password in the file is not the target's");
	if (json_object_get(changed, "key_id"))
		json_object_set(changed, "secret_key", json_object_get(whole, "secret_key"));
	step = step_add(plan, ACTION_CHANGE, "backups target set", plan->name);
	step_options(step, fields, changed, false);
	if (number_at(changed, "keep_removed") &&
	    (!number_at(have, "keep_removed") ||
	     number_at(changed, "keep_removed") < number_at(have, "keep_removed")))
		step_loses(step, "Target %s deletes the backups of removed VMs earlier.",
			   plan->name);
	return HV_OK;
}

static void remove_target(struct plan *plan)
{
	struct step *step = step_add(plan, ACTION_REMOVE, "backups target remove", plan->name);

	step->rank = -1; /* before its storage */
	step_option(step, OPT_YES, NULL);
	step_loses(step, "The cluster forgets backup target %s and its password.", plan->name);
}

const struct kind kind_backup_targets = {
    .name = "backup_targets",
    .noun = "backup target",
    .help = "A place for backups, as in 'hvcluster backups target add'.",
    .fields = target_fields,
    .phase = PHASE_TARGETS,
    .removal = PHASE_REMOVE_REST,
    .fetch = fetch_targets,
    .add = add_target,
    .change = change_target,
    .remove = remove_target,
    .tidy = tidy_location,
    .identity = "location",
    .add_secrets = add_secrets};
