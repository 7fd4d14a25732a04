/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The storages and backup targets of the stored configuration, as the new hosts find them. */
#include "cli/recover/plan.h"

#include "cli/config_backup/restore_replica.h"
#include "cli/config_backup/backup_file.h"
#include "cli/lun/lun.h"
#include "cli/lun/survey.h"
#include "cli/output/format.h"
#include "cli/output/notice.h"
#include "proto/storage_kind.h"
#include "resource/placement/storage.h"
#include "resource/state/cluster_id.h"
#include "resource/state/proxy.h"
#include "storage/innermost.h"

#define TARGET_MS 15000

/* Malloc'ed; NULL: this host has succeeded. */
static char *failure_of(struct cli *cli, struct host_query query)
{
	_cleanup_replies_ struct host_replies replies = {0};

	query.quiet = true;
	if (cli_query_one(cli, &query, &replies) == HV_OK)
		return NULL;
	return hv_xstrdup(replies.count ? replies.at[0].text : "this host does not answer");
}

/* ---- targets */

static void check_other_target(struct recovery *r, Hv__BackupTarget *saved)
{
	_cleanup_free_ char *object = hv_xasprintf("backup target %s", saved->name), *why = NULL;
	Hv__BackupQuery request = HV__BACKUP_QUERY__INIT;

	request.new_target = saved;
	why = failure_of(r->cli, (struct host_query){.kind = HV_QUERY_BACKUP_TARGET,
						     .request = &request.base,
						     .timeout_ms = TARGET_MS});
	if (why)
		recovery_loses(r, object, "hvcluster backups job set JOB --target TARGET",
			       "cannot be opened, so its jobs will fail: %s", why);
	else
		recovery_loses(r, object, "hvcluster backups list",
			       "its restore points are not used, and may be newer");
}

/* The target may be mounted elsewhere now, or have got another password or key. */
static void take_access(Hv__BackupTarget *saved, const Hv__BackupTarget *now)
{
	if (strcmp(saved->password, now->password) != 0 &&
	    strcmp(saved->former_password, now->password) != 0) {
		saved->password_change = 0;
		message_set(&saved->former_password, "");
		message_set(&saved->password, now->password);
	}
	message_set(&saved->location, now->location);
	message_set(&saved->region, now->region);
	message_set(&saved->key_id, now->key_id);
	message_set(&saved->secret_key, now->secret_key);
}

/* The saved proxy may be lost with its site, and must not cut off the bucket that is being read. */
static void leave_out_proxy(struct recovery *r)
{
	_cleanup_message_ Hv__Proxy *present = cluster_proxy(r->now.c);
	Hv__Backup *b = r->backup;

	for (size_t i = 0; !present && i < b->n_commands; i++) {
		Hv__Command *cmd = b->commands[i];

		if (!IS_COMMAND(cmd, PROXY_SET) ||
		    !proxy_takes_location(cmd->proxy_set->proxy, r->source->target->location))
			continue;
		recovery_loses(r, "proxy", "hvcluster proxy set",
			       "%s is not set, because the bucket works without it",
			       cmd->proxy_set->proxy->url);
		memmove(b->commands + i, b->commands + i + 1,
			(--b->n_commands - i) * sizeof(void *));
		message_freep(&cmd);
		return;
	}
}

void recovery_fit_target(struct recovery *r)
{
	const struct stored_cluster *s = r->source;
	bool is_known = s->is_added;
	Hv__Command *cmd;

	leave_out_proxy(r);
	for (size_t i = 0; i < r->backup->n_commands; i++) {
		Hv__BackupTarget *saved;

		if (!IS_COMMAND(r->backup->commands[i], BACKUP_TARGET_ADD))
			continue;
		saved = r->backup->commands[i]->backup_target_add->target;
		message_set(&saved->cluster, r->now.cluster_name);
		if (saved->as_of_s || s->target->as_of_s || strcmp(saved->writer, s->writer) != 0) {
			check_other_target(r, saved);
			continue;
		}
		take_access(saved, s->target);
		is_known = true;
	}
	if (is_known)
		return;
	cmd = MESSAGE_NEW(command);
	cmd->body_case = HV__COMMAND__BODY_BACKUP_TARGET_ADD;
	cmd->backup_target_add = MESSAGE_NEW(backup_target_add);
	cmd->backup_target_add->target = message_copy(&s->target->base);
	message_set(&cmd->backup_target_add->target->writer, s->writer);
	MESSAGE_APPEND(r->backup, commands, cmd);
}

/* ---- storages */

static const struct storage *added_at(const struct recovery *r, const char *place)
{
	const struct storage *s = cluster_storage_by_place(r->now.c, place);

	return s && !s->automatic ? s : NULL;
}

/* NULL: the command adds no storage that the cluster lacks. */
static const Hv__StorageAdd *coming(const struct recovery *r, size_t at)
{
	const Hv__Command *cmd = r->backup->commands[at];

	return IS_COMMAND(cmd, STORAGE_ADD) && !added_at(r, cmd->storage_add->place)
		   ? cmd->storage_add
		   : NULL;
}

static const Hv__StorageAdd *coming_at(const struct recovery *r, const char *place)
{
	for (size_t i = 0; i < r->backup->n_commands; i++)
		if (coming(r, i) && strcmp(coming(r, i)->place, place) == 0)
			return coming(r, i);
	return NULL;
}

/* A pool that was lost with the cluster would hold up each question about a disk. */
static bool answers(struct recovery *r, const Hv__StorageAdd *add)
{
	_cleanup_free_ char *object = hv_xasprintf("storage %s", add->name);
	_cleanup_free_ char *why = failure_of(
	    r->cli, (struct host_query){.kind = HV_QUERY_RBD_CHECK, .request = &add->base});
	Hv__RbdImage *way = why ? NULL : restore_way_to(r->backup, add->place);

	if (why)
		recovery_loses(r, object,
			       "'hvcluster storage add' with the new monitors and key, then " AGAIN,
			       "%s", why);
	if (way)
		MESSAGE_APPEND(r->storages, images, way);
	return !why;
}

static bool has_any_host(const struct recovery *r, const Hv__StorageAdd *add)
{
	for (size_t i = 0; i < add->n_hosts; i++)
		if (cluster_node_by_name(r->now.c, add->hosts[i]))
			return true;
	return !add->n_hosts;
}

/* Both formatting and taking over destroy data if the administrator is wrong, so he types them himself. */
static void look_at_lun(struct recovery *r, const Hv__StorageAdd *add)
{
	_cleanup_free_ char *object = hv_xasprintf("storage %s", add->name);
	_cleanup_free_ char *wwid = hv_xstrndup(add->source, strcspn(add->source, ","));
	_cleanup_survey_ struct lun_survey s = {r->now.c, add, .names = wwid, .quiet = true};
	_cleanup_buffer_ struct buffer command = {0};
	const Hv__ListedLun *lun;
	bool is_there;

	lun_survey(r->cli, &s);
	lun = s.list->n_luns && s.list->luns[0]->bytes ? s.list->luns[0] : NULL;
	is_there = lun && *lun->storage;
	if (is_there && strcmp(r->backup->cluster_id, r->own_id) == 0)
		return;
	if (!lun && added_at(r, add->place))
		buffer_printf(&command, "hvcluster storage remove %s --force, ", add->name);
	buffer_printf(&command, "hvcluster storage add %s --lun %s%s%s, then " AGAIN, add->name,
		      lun ? wwid : "WWID", is_there ? " --take-over" : "",
		      add->full_size ? " --full-size" : "");
	if (is_there)
		recovery_loses(r, object, command.data,
			       "its LUN %s has survived, and is searched once it is taken over",
			       wwid);
	else if (lun)
		recovery_loses(r, object, command.data, "its LUN %s no longer has it: %s", wwid,
			       lun->text);
	else
		recovery_loses(r, object, command.data,
			       "no host has its LUN %s. Connect that and take it over, or put the "
			       "storage on a new LUN, to which its disks are then restored",
			       wwid);
	json_object_set_new(r->absent, add->place, json_boolean(is_there));
}

/* Its records only tell whose disks are there. They are judged, and used, once it is a storage. */
static void look_at_export(struct recovery *r, const Hv__StorageAdd *add)
{
	const struct record_search search = {
	    .storages = (Hv__StorageAdd *const *)&add, .n_storages = 1, .only_those = true};
	_cleanup_free_ char *object = hv_xasprintf("storage %s", add->name), *command = NULL;
	_cleanup_found_records_ struct found_records all = {0};

	found_records_ask(r->cli, &search, &all);
	for (size_t i = 0; i < all.count; i++) {
		const Hv__FoundRecord *f = all.at[i].found;

		if (f->record && f->record->role == RECORD_ROLE(VM) && !f->displaced &&
		    !f->n_missing)
			json_object_set_new(r->unmounted, f->uuid,
					    json_pack("[ss]", f->record->vm->name, add->name));
	}
	if (all.count || !all.n_silent)
		return;
	command = hv_xasprintf("bring its server back, or 'hvcluster storage add %s %s --nfs "
			       "ADDRESS:/EXPORT' for a new one; then " AGAIN,
			       add->name, add->place);
	recovery_loses(r, object, command, "%s", all.silent[0].why);
	json_object_set_new(r->absent, add->place, json_false());
}

void recovery_tell_unmounted(const struct recovery *r)
{
	const char *uuid;
	json_t *names;

	for (size_t i = 0; i < r->n_vms; i++)
		json_object_del(r->unmounted, r->vms[i].uuid);
	json_object_foreach(r->unmounted, uuid, names)
	{
		cli_notice(r->cli, NOTICE_RESTORE_PLAN,
			   "storage %s also has VM %s, which is planned once that storage is added",
			   json_string_value(json_array_get(names, 1)),
			   json_string_value(json_array_get(names, 0)));
	}
}

/* Tries it as far as that changes nothing. A lost LUN's storage would be in the way of a new one. */
static bool can_be_added(struct recovery *r, const Hv__StorageAdd *add)
{
	const bool mounts =
	    storage_kind_has(storage_kind_find(add->kind), NEEDS_MOUNT) && has_any_host(r, add);

	if (lun_is_kind(add->kind))
		look_at_lun(r, add);
	else if (mounts && cluster_has_id(r->now.c))
		look_at_export(r, add);
	if (json_object_get(r->absent, add->place))
		return json_is_true(json_object_get(r->absent, add->place));
	if (storage_at_has(add->place, NEEDS_KEY) && !answers(r, add))
		return false;
	r->searches_later |= mounts;
	return true;
}

static void look_at_added(struct recovery *r, const struct storage *s)
{
	_cleanup_message_ Hv__Command *cmd = backup_storage(s);
	bool is_usable = false;

	MESSAGE_APPEND(r->storages, places, hv_xstrdup(s->place));
	for (size_t i = 0; i < cluster_node_count(r->now.c); i++)
		is_usable |= !recovery_excludes(r, s->place, cluster_node_at(r->now.c, i)->name);
	if (!is_usable && lun_is_kind(cmd->storage_add->kind) && !r->cli->options.if_lost)
		look_at_lun(r, cmd->storage_add);
}

/* A LUN that the saved configuration lacks may hold VMs that were made later. */
static void name_foreign_luns(struct recovery *r)
{
	_cleanup_survey_ struct lun_survey s = {r->now.c, .quiet = true};

	lun_survey(r->cli, &s);
	for (size_t i = 0; i < s.list->n_luns; i++) {
		const Hv__ListedLun *lun = s.list->luns[i];
		_cleanup_free_ char *object = hv_xasprintf("LUN %s", lun->wwid);
		_cleanup_free_ char *place = lun_place_of(lun->storage);
		_cleanup_free_ char *command =
		    hv_xasprintf("if it is the lost cluster's: hvcluster storage add %s --lun %s "
				 "--take-over, then " AGAIN,
				 lun->storage, lun->wwid);

		if (!lun_is(lun, "foreign") || lun->hosts[0]->index ||
		    !hv_name_valid(lun->storage) || recovery_storage_of(r, place))
			continue;
		recovery_loses(r, object, command, "has storage %s, which is not searched",
			       lun->storage);
		json_object_set_new(r->absent, place, json_true());
	}
}

void recovery_find_storages(struct recovery *r)
{
	r->storages = MESSAGE_NEW(remains_query);
	r->absent = json_object();
	r->unmounted = json_object();
	r->own_id = cluster_has_id(r->now.c) ? cluster_id_text(r->now.c) : hv_xstrdup("none");
	if (recovery_loses_disks(r))
		return;
	for (size_t i = 0; i < cluster_storage_count(r->now.c); i++)
		if (!cluster_storage_at(r->now.c, i)->automatic)
			look_at_added(r, cluster_storage_at(r->now.c, i));
	for (size_t i = r->backup->n_commands; i-- > 0;) {
		const Hv__StorageAdd *add = coming(r, i);

		if (add && !can_be_added(r, add))
			recovery_drop_command(r, i);
		else if (add)
			MESSAGE_APPEND(r->storages, places, hv_xstrdup(add->place));
	}
	if (!r->cli->options.if_lost && !r->cli->options.records.count)
		name_foreign_luns(r);
}

bool recovery_can_search(const struct recovery *r, const Hv__Command *cmd)
{
	return IS_COMMAND(cmd, STORAGE_ADD) && !added_at(r, cmd->storage_add->place) &&
	       !storage_kind_has(storage_kind_find(cmd->storage_add->kind), NEEDS_MOUNT);
}

/* The folder may be shared or local, so each host searches it. */
Hv__StorageAdd *recovery_bare_folder(char *folder)
{
	Hv__StorageAdd *add = MESSAGE_NEW(storage_add);

	add->place = folder;
	add->kind = hv_xstrdup(storage_kind_name(STORAGE_KIND_LOCAL));
	return add;
}

const char *recovery_storage_of(const struct recovery *r, const char *path)
{
	const char *place = innermost_place(path, r->storages->places, r->storages->n_places, NULL);
	const char *absent;
	json_t *is_there;

	json_object_foreach(r->absent, absent, is_there)
	{
		if (storage_lies_in(path, absent))
			place = absent;
	}
	return place;
}

/* ---- the storages that a record names */

static bool is_saved(const struct recovery *r, const char *place)
{
	const Hv__Backup *b = r->source->backup;

	for (size_t i = 0; i < b->n_commands; i++)
		if (IS_COMMAND(b->commands[i], STORAGE_ADD) &&
		    strcmp(b->commands[i]->storage_add->place, place) == 0)
			return true;
	return false;
}

/* Its hosts and its zone were the lost cluster's. */
static Hv__Command *command_for(const Hv__StorageAdd *recorded)
{
	Hv__Command *cmd = recovery_new_command(HV__COMMAND__BODY_STORAGE_ADD);

	cmd->storage_add = MESSAGE_NEW(storage_add);
	message_set(&cmd->storage_add->name, recorded->name);
	message_set(&cmd->storage_add->kind, recorded->kind);
	message_set(&cmd->storage_add->place, recorded->place);
	message_set(&cmd->storage_add->source, recorded->source);
	return cmd;
}

static char *words_to_add(const Hv__StorageAdd *s, enum storage_kind kind)
{
	_cleanup_free_ char *place = format_shell_word(s->place);
	_cleanup_free_ char *source =
	    hv_xstrndup(s->source, lun_is_kind(s->kind) ? strcspn(s->source, ",") : HV_PATH_MAX);
	_cleanup_free_ char *from = format_shell_word(source);

	if (lun_is_kind(s->kind))
		return hv_xasprintf("--lun %s --take-over", from);
	if (storage_kind_has(kind, NEEDS_KEY))
		return hv_xstrdup("rbd --monitors ADDRESS --pool POOL --user USER --key-file FILE");
	if (storage_kind_has(kind, NEEDS_MOUNT))
		return hv_xasprintf("%s --nfs %s", place, from);
	return hv_xasprintf("%s%s", place, storage_kind_has(kind, CAN_SHARE) ? "" : " --local");
}

static void name_unknown(struct recovery *r, const Hv__StorageAdd *s, enum storage_kind kind)
{
	_cleanup_free_ char *object = hv_xasprintf("storage %s", s->name),
			    *words = words_to_add(s, kind);
	_cleanup_free_ char *command =
	    hv_xasprintf("hvcluster storage add %s %s, then " AGAIN, s->name, words);

	if (json_object_get(r->absent, s->place))
		return;
	recovery_loses(r, object, command, "only records name it: %s%s%s", s->place,
		       *s->source ? " from " : "", s->source);
	json_object_set_new_nocheck(r->absent, s->place, json_false());
}

static bool was_typed(const struct recovery *r, const char *place)
{
	const struct options *o = &r->cli->options;

	for (size_t i = 0; i < o->searched_folders.count; i++)
		if (storage_lies_in(place, o->searched_folders.items[i]))
			return true;
	return false;
}

/* A record could have any folder made a storage, or anything mounted there. */
static void take_storage(struct recovery *r, struct recovered_vm *vm, const Hv__StorageAdd *s)
{
	_cleanup_message_ Hv__Command *cmd = command_for(s);
	const enum storage_kind kind = storage_kind_find(s->kind);
	bool mounts, is_safe;

	if (added_at(r, s->place) || coming_at(r, s->place) || is_saved(r, s->place) ||
	    kind == STORAGE_KIND_COUNT || !hv_name_valid(s->name))
		return;
	mounts = storage_kind_has(kind, NEEDS_MOUNT);
	is_safe = !mounts && !strstr(s->place, "..") &&
		  (was_typed(r, s->place) || storage_lies_in(s->place, vm->record->found->place));
	if (lun_is_kind(s->kind) || storage_kind_has(kind, NEEDS_KEY) ||
	    !backup_command_is_valid(cmd)) {
		name_unknown(r, s, kind);
		return;
	}
	if (!is_safe) {
		_cleanup_free_ char *use =
		    hv_xasprintf("the storage %s at %s%s%s", s->name, s->place,
				 mounts ? ", from " : "", mounts ? s->source : "");

		json_array_append_new(vm->host_uses, json_text(use));
	}
	if (!is_safe && !r->cli->options.trust) {
		name_unknown(r, s, kind);
		return;
	}
	r->searches_later |= mounts || !was_typed(r, s->place);
	MESSAGE_APPEND(r->storages, places, hv_xstrdup(s->place));
	recovery_insert_command(r, 0, steal_ptr(cmd));
}

void recovered_take_storages(struct recovery *r, struct recovered_vm *vm)
{
	const Hv__VmRecord *record = vm->record->found->record;

	for (size_t i = 0; i < record->n_storages; i++)
		take_storage(r, vm, record->storages[i]);
}

/* ---- questions */

const char *recovery_spare_place(const struct recovery *r)
{
	const char *name = r->cli->options.new_storage;
	const struct storage *s = name ? cluster_storage_by_name(r->now.c, name) : NULL;

	for (size_t i = 0; name && !s && i < r->backup->n_commands; i++)
		if (coming(r, i) && strcmp(coming(r, i)->name, name) == 0)
			return coming(r, i)->place;
	return s ? s->place : NULL;
}

bool recovery_is_local(const struct recovery *r, const char *place)
{
	const struct storage *s = added_at(r, place);
	const Hv__StorageAdd *add = s ? NULL : coming_at(r, place);

	return (s || add) &&
	       !storage_kind_has(s ? s->kind : storage_kind_find(add->kind), CAN_SHARE);
}

bool recovery_is_for(const struct recovery *r, const char *place, const char *host)
{
	const struct storage *s = added_at(r, place);
	const Hv__StorageAdd *add = s ? NULL : coming_at(r, place);

	if (s)
		return storage_is_for(s, host);
	return !add || !add->n_hosts || texts_have(add->hosts, add->n_hosts, host);
}

/* The empty folder below a storage that is not mounted says nothing about the disks. */
bool recovery_excludes(const struct recovery *r, const char *place, const char *host)
{
	const struct storage *s = added_at(r, place);
	const struct node *n = cluster_node_by_name(r->now.c, host);

	if (s)
		return !n || !storage_standing_usable(storage_standing(s, n));
	return !recovery_is_for(r, place, host);
}

bool recovery_will_mount(const struct recovery *r, const char *path)
{
	for (size_t i = 0; i < r->backup->n_commands; i++) {
		const Hv__StorageAdd *add = coming(r, i);

		if (add && storage_kind_has(storage_kind_find(add->kind), NEEDS_MOUNT) &&
		    storage_lies_in(path, add->place))
			return true;
	}
	return false;
}
