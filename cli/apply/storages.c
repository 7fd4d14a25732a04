/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The section `storages`. Those that the cluster makes for VMs' folders are not in it. */
#include "base/text.h"
#include "cli/await.h"
#include "cli/config_backup/backup.h"
#include "cli/storage/ceph_monitors.h"
#include "cli/apply/kind.h"
#include "cli/file.h"
#include "cli/lun/lun.h"
#include "cli/parse/values.h"
#include "proto/message.h"
#include "proto/rbd_source.h"
#include "storage/lvm/wwid.h"

#define LOOKING_MS 60000
#define ON_LUN "lun" /* as the path */

/* clang-format off */
static const struct config_field fields[] = {
	{"path", .flags = FIELD_NEEDED | FIELD_FIXED, .form = "PATH",
	 .help = "the folder or device on the hosts, libvirt's pool:NAME, rbd for Ceph, or lun"},
	{"local", OPT_LOCAL_STORAGE, .flags = FIELD_FIXED},
	{"nfs", OPT_NFS, .flags = FIELD_NO_DEFAULT},
	{"hosts", OPT_ONLY_HOSTS, SHAPE_LIST, FIELD_COMMAS | FIELD_SET, .none = "all", .names = "hosts"},
	{"monitors", OPT_RBD_MONITORS, SHAPE_LIST, .flags = FIELD_COMMAS | FIELD_NO_DEFAULT},
	{"pool", OPT_RBD_POOL, .flags = FIELD_FIXED},
	{"user", OPT_RBD_USER, .flags = FIELD_NO_DEFAULT},
	{"key", OPT_RBD_KEY_FILE, SHAPE_SECRET, .help = "rbd: the user's keyring, or only its key"},
	{"blocklist", OPT_RBD_BLOCKLIST, .off = OPT_RBD_NO_BLOCKLIST},
	{"luns", OPT_LUN, SHAPE_LIST, FIELD_COMMAS | FIELD_FIXED,
	 .help = "lun: the WWIDs, in the storage's order; they are neither formatted nor taken over"},
	{"full_size", OPT_FULL_SIZE, .off = OPT_THIN},
	{"unmap", OPT_UNMAP, .off = OPT_NO_UNMAP},
	{"zone", OPT_ZONE, .none = "none"},
	{0},
};
/* clang-format on */
FIELDS_FUNCTION(storage_fields, fields)

static json_t *comma_list(const char *text)
{
	_cleanup_free_ char *copy = hv_xstrdup(text);
	json_t *list = json_array();

	for (char *rest = copy, *item; (item = strsep(&rest, ","));)
		json_array_append_new(list, json_text(item));
	return list;
}

static json_t *storage_object(const Hv__StorageItem *s)
{
	enum storage_kind kind = storage_kind_find(s->kind);
	json_t *object = json_pack("{so sb so so}", "path", json_text(s->place), "local",
				   !storage_kind_has(kind, CAN_SHARE), "hosts",
				   value_of_names(s->only_hosts, s->n_only_hosts), ".vms",
				   value_of_names(s->names, s->n_names));
	_cleanup_free_ char *user = NULL;

	json_object_set_new(object, "zone", json_text(s->zone));
	if (lun_is_kind(s->kind))
		json_object_update_new(object, json_pack("{ss so sb sb}", "path", ON_LUN, "luns",
							 comma_list(s->source), "full_size",
							 s->full_size, "unmap", s->unmap));
	if (kind == STORAGE_KIND_NFS)
		json_object_set_new(object, "nfs", json_text(s->source));
	if (!storage_kind_has(kind, NEEDS_KEY) || !rbd_source_valid(s->source))
		return object;
	user = rbd_source_user(s->source);
	json_object_update_new(object, json_pack("{ss so so so sb sn}", "path", s->kind, "pool",
						 json_text(strchr(s->place, ':') + 1), "user",
						 json_text(user), "monitors",
						 comma_list(rbd_source_monitors(s->source)),
						 "blocklist", s->blocklist, "key"));
	return object;
}

static enum hv_rc fetch_storages(struct present *p, const char *name, json_t *into)
{
	Hv__StorageListRequest query = HV__STORAGE_LIST_REQUEST__INIT;
	_cleanup_response_ Hv__ControlResponse *r = NULL;
	enum hv_rc rc;

	query.name = (char *)(name ? name : "");
	rc = name ? present_look(p, HV__CONTROL_REQUEST__BODY_STORAGE_LIST, &query.base, &r)
		  : PRESENT_ASK(p, STORAGE_LIST, &query, &r);
	for (size_t i = 0; rc == HV_OK && r && i < r->storage_list->n_storages; i++)
		if (!r->storage_list->storages[i]->automatic)
			json_object_set_new(into, r->storage_list->storages[i]->name,
					    storage_object(r->storage_list->storages[i]));
	return rc;
}

static enum hv_rc tidy_ceph(struct plan *plan, json_t *want, const json_t *have)
{
	const char *bare = text_after(text_at(want, "user"), "client.");
	_cleanup_free_ char *given = value_word(json_object_get(want, "monitors"));
	_cleanup_free_ char *monitors = ceph_monitors_normalize(given);
	char *key;

	if (bare)
		json_object_set_new(want, "user", json_string(bare));
	if (*given)
		json_object_set_new(want, "monitors", comma_list(monitors));
	if (!*text_at(want, "key"))
		return HV_OK;
	key = rbd_key_find(text_at(want, "key"),
			   text_at(*text_at(want, "user") ? want : have, "user"));
	if (!key)
		return plan_refuse(plan, HV_BAD_INPUT, "ceph auth get client.USER",
				   "its key is neither a key of Ceph nor a keyring with its user");
	json_object_set_new(want, "key", json_string(key));
	secret_free(key);
	return HV_OK;
}

static enum hv_rc tidy_luns(struct plan *plan, json_t *want, const json_t *have)
{
	json_t *luns = json_object_get(want, "luns");

	if (!have && is_at(want, "path", ON_LUN) != (json_array_size(luns) > 0))
		return plan_refuse(plan, HV_BAD_INPUT, NULL,
				   "'path: " ON_LUN "' and 'luns' need each other");
	for (size_t i = 0; i < json_array_size(luns); i++) {
		_cleanup_free_ char *given = value_word(json_array_get(luns, i));
		_cleanup_free_ char *wwid = wwid_normalize(given);

		if (!wwid)
			return plan_refuse(plan, HV_BAD_INPUT, "hvcluster storage luns",
					   "'%.200s' is no WWID", given);
		json_array_set_new(luns, i, json_string(wwid));
	}
	return HV_OK;
}

static enum hv_rc tidy_storage(struct plan *plan, json_t *want, const json_t *have)
{
	_cleanup_free_ char *path = hv_xstrdup(text_at(want, "path"));
	bool needs_key = storage_kind_has(storage_kind_find(path), NEEDS_KEY);
	enum hv_rc rc;

	if (*path == '/') {
		storage_place_tidy(path);
		json_object_set_new(want, "path", json_string(path));
	} else if (*path && !needs_key && !strchr(path, ':') && !value_is(path, ON_LUN)) {
		return plan_refuse(plan, HV_BAD_INPUT, NULL, "its path must begin with '/'");
	}
	if (is_at(want, "zone", "none"))
		json_object_set_new(want, "zone", json_string(""));
	if (!have && needs_key && !json_object_get(want, "key"))
		json_object_set_new(want, "key", json_null());
	rc = tidy_luns(plan, want, have);
	return rc == HV_OK ? tidy_ceph(plan, want, have) : rc;
}

static void add_key(const struct cluster *c, const char *name, json_t *have)
{
	const struct storage *s = cluster_storage_by_name(c, name);
	_cleanup_message_ Hv__Command *command = s ? backup_storage(s) : NULL;

	if (command)
		json_object_set_new(have, "key", json_string_nocheck(command->storage_add->key));
}

static void add_storage(struct plan *plan, json_t *want)
{
	struct step *step = step_add(plan, ACTION_ADD, "storage add", plan->name);

	if (is_at(want, "path", ON_LUN))
		step_option(step, OPT_NO_FORMAT, NULL);
	else
		step_word(step, "%s", text_at(want, "path"));
	step_options(step, fields, want, true);
}

static bool hosts_are_looking(const Hv__ControlResponse *r)
{
	if (r->body_case != HV__CONTROL_RESPONSE__BODY_STORAGE_LIST || !r->storage_list->n_storages)
		return false;
	for (size_t i = 0; i < r->storage_list->storages[0]->n_hosts; i++)
		if (value_is(r->storage_list->storages[0]->hosts[i]->state, "waiting"))
			return true;
	return false;
}

static void await_storage(struct cli *cli, const char *name)
{
	_cleanup_await_ struct await a = {
	    .cli = cli, .limit_ms = LOOKING_MS, .takes_stale = true, .takes_refusals = true};
	Hv__StorageListRequest query = HV__STORAGE_LIST_REQUEST__INIT;
	Hv__ControlRequest request = HV__CONTROL_REQUEST__INIT;

	query.name = (char *)name;
	request.body_case = HV__CONTROL_REQUEST__BODY_STORAGE_LIST;
	request.storage_list = &query;
	while (cli_await(&a, &request))
		if (!hosts_are_looking(a.answer))
			return;
}

static enum hv_rc change_storage(struct plan *plan, json_t *changed, json_t *whole,
				 const json_t *have)
{
	if (json_object_get(changed, "user"))
		json_object_set(changed, "key", json_object_get(whole, "key"));
	step_options(step_add(plan, ACTION_CHANGE, "storage set", plan->name), fields, changed,
		     false);
	return HV_OK;
}

static void remove_storage(struct plan *plan)
{
	step_add(plan, ACTION_REMOVE, "storage remove", plan->name);
}

const struct kind kind_storages = {.name = "storages",
				   .noun = "storage",
				   .help = "A storage, as in 'hvcluster storage add'.",
				   .fields = storage_fields,
				   .phase = PHASE_STORAGES,
				   .removal = PHASE_REMOVE_REST,
				   .fetch = fetch_storages,
				   .add = add_storage,
				   .change = change_storage,
				   .remove = remove_storage,
				   .tidy = tidy_storage,
				   .add_secrets = add_key,
				   .await = await_storage,
				   .identity = "path,pool,monitors,luns"};
