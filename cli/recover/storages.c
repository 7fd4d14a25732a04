/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The storages and backup targets of the stored configuration, as the new hosts find them. */
#include "cli/recover/plan.h"

#include "cli/config_backup/restore_replica.h"
#include "proto/storage_kind.h"
#include "resource/placement/storage.h"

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

void recovery_fit_target(struct recovery *r)
{
	const struct stored_cluster *s = r->source;
	bool is_known = s->is_added;
	Hv__Command *cmd;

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

void recovery_find_storages(struct recovery *r)
{
	r->storages = MESSAGE_NEW(remains_query);
	if (r->cli->options.if_lost)
		return;
	for (size_t i = 0; i < cluster_storage_count(r->now.c); i++)
		if (!cluster_storage_at(r->now.c, i)->automatic)
			MESSAGE_APPEND(r->storages, places,
				       hv_xstrdup(cluster_storage_at(r->now.c, i)->place));
	for (size_t i = r->backup->n_commands; i-- > 0;) {
		const Hv__StorageAdd *add = coming(r, i);

		if (add && storage_at_has(add->place, NEEDS_KEY) && !answers(r, add))
			recovery_drop_command(r, i);
		else if (add)
			MESSAGE_APPEND(r->storages, places, hv_xstrdup(add->place));
	}
}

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
