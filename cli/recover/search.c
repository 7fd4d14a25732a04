/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Makes the inventory of a recovery, and selects the lost cluster among those that have records. */
#include "cli/recover/plan.h"

#include "cli/backups/restore_sites.h"
#include "cli/config_backup/restore_replica.h"
#include "proto/storage_kind.h"

/* ---- where to search */

static bool is_searched(const struct recovery *r, const Hv__VmRecord *list, const char *folder)
{
	for (size_t i = 0; i < list->n_storages; i++)
		if (strcmp(list->storages[i]->place, folder) == 0)
			return true;
	return texts_have(r->storages->places, r->storages->n_places, folder);
}

/* Takes `folder`. */
static void add_folder(const struct recovery *r, Hv__VmRecord *list, char *folder)
{
	Hv__StorageAdd *add;

	storage_place_tidy(folder);
	if (*folder != '/' || is_searched(r, list, folder)) {
		free(folder);
		return;
	}
	add = recovery_bare_folder(folder);
	MESSAGE_APPEND(list, storages, add);
}

/* The folder of a file that lies in no storage, or of its VM's folder. */
static void add_folder_of(const struct recovery *r, Hv__VmRecord *list, const char *folder)
{
	if (!recovery_storage_of(r, folder))
		add_folder(r, list,
			   storage_is_vm_folder(folder) ? path_parent(folder) : hv_xstrdup(folder));
}

/* The result only holds a list of storages. */
static Hv__VmRecord *further_places(const struct recovery *r)
{
	const struct options *o = &r->cli->options;
	Hv__VmRecord *list = MESSAGE_NEW(vm_record);

	for (size_t i = 0; i < r->backup->n_commands; i++) {
		const Hv__Command *cmd = r->backup->commands[i];
		const char *xml = IS_COMMAND(cmd, VM_ADD) ? cmd->vm_add->xml : NULL;

		if (recovery_can_search(r, cmd))
			MESSAGE_APPEND(list, storages, message_copy(&cmd->storage_add->base));
		if (IS_COMMAND(cmd, SETTING_SET) && strcmp(cmd->setting_set->key, "vm_folder") == 0)
			add_folder_of(r, list, cmd->setting_set->value);
		for (char *folder; xml && (folder = restore_next_folder(&xml)); free(folder))
			add_folder_of(r, list, folder);
	}
	for (size_t i = 0; i < o->searched_folders.count; i++)
		add_folder(r, list, hv_xstrdup(o->searched_folders.items[i]));
	for (size_t i = 0; i < o->records.count; i++) {
		_cleanup_free_ char *folder = path_parent(o->records.items[i]);

		add_folder_of(r, list, folder);
	}
	return list;
}

/* The name under which the cluster will have the target. */
static const char *target_name(const struct stored_cluster *s)
{
	for (size_t i = 0; !s->is_added && !s->target->as_of_s && i < s->backup->n_commands; i++) {
		const Hv__Command *cmd = s->backup->commands[i];

		if (IS_COMMAND(cmd, BACKUP_TARGET_ADD) &&
		    strcmp(cmd->backup_target_add->target->writer, s->writer) == 0)
			return cmd->backup_target_add->target->name;
	}
	return s->target->name;
}

static void read_inventory(struct recovery *r)
{
	const struct stored_cluster *s = r->source;
	const Hv__BackupList *points = (s->latest ? s->latest : s->all)->list;
	_cleanup_message_ Hv__VmRecord *further = further_places(r);
	const char *target = s->target ? target_name(s) : NULL;

	r->found = (struct inventory){.is_patient = true,
				      .with_taken = !r->cli->options.if_lost &&
						    !r->cli->options.records.count,
				      .skips = INVENTORY_POINTS | INVENTORY_REPLICAS,
				      .storages = further->storages,
				      .n_storages = further->n_storages,
				      .pools = r->storages->images,
				      .n_pools = r->storages->n_images};
	if (recovery_loses_disks(r))
		r->found.skips |= INVENTORY_RECORDS | INVENTORY_TRASH;
	for (size_t i = 0; i < points->n_points; i++)
		inventory_add(&r->found, state_of_point(points->points[i], target));
	inventory_read(r->cli, &r->found);
	r->found.storages = NULL;
	r->found.n_storages = 0;
}

/* ---- the clusters */

static bool is_in_backups(const json_t *saved, const struct inventory_vm *vm)
{
	for (size_t i = 0; i < vm->n_states; i++)
		if (vm->states[i].point)
			return true;
	return json_object_get(saved, vm->uuid);
}

bool recovery_is_picked(const struct recovery *r, const struct found_state *s)
{
	const struct option_list *picked = &r->cli->options.records;

	return s->found && texts_have((char *const *)picked->items, picked->count, s->found->file);
}

static struct recorded_cluster *cluster_of(struct recovery *r, const struct found_state *s)
{
	for (size_t i = 0; i < r->n_clusters; i++)
		if (strcmp(r->clusters[i].id, s->cluster_id) == 0)
			return &r->clusters[i];
	r->clusters = hv_xrealloc(r->clusters, r->n_clusters + 1, sizeof(*r->clusters));
	r->clusters[r->n_clusters] =
	    (struct recorded_cluster){.id = s->cluster_id, .name = s->cluster};
	return &r->clusters[r->n_clusters++];
}

static void list_clusters(struct recovery *r)
{
	json_auto_t *saved = json_object();

	for (size_t i = 0; i < r->backup->n_commands; i++)
		if (IS_COMMAND(r->backup->commands[i], VM_ADD))
			json_object_set_new(saved, r->backup->commands[i]->vm_add->uuid,
					    json_true());
	for (const struct inventory_vm *vm = r->found.vms; vm < r->found.vms + r->found.n_vms; vm++)
		for (const struct found_state *s = vm->states; s < vm->states + vm->n_states; s++) {
			struct recorded_cluster *c = s->found ? cluster_of(r, s) : NULL;

			if (!c)
				continue;
			c->records++;
			c->has_vms |= s->kind == STATE_DISKS && !s->is_taken;
			c->has_saved_vms |= s->kind == STATE_DISKS && is_in_backups(saved, vm);
			c->is_picked |= recovery_is_picked(r, s);
		}
}

/* With a target only a cluster that has VMs of it: after a recovery the backups may be its forerunner's. */
static bool may_be_meant(const struct recovery *r, const struct recorded_cluster *c)
{
	const struct options *o = &r->cli->options;

	if (strcmp(c->id, r->own_id) == 0 || strcmp(c->id, r->backup->cluster_id) == 0)
		return false;
	if (r->source->target)
		return c->has_saved_vms && (strcmp(c->name, r->backup->cluster) == 0 ||
					    restore_is_said_off(r->cli, c->name));
	return c->has_vms && (!o->off || restore_is_said_off(r->cli, c->name));
}

static bool is_named(const struct recovery *r, const struct recorded_cluster *c)
{
	if (r->cli->options.if_lost)
		return strcmp(c->id, r->own_id) == 0;
	return (c->is_picked && !r->source->target) || restore_is_said_off(r->cli, c->id);
}

static void select_cluster(struct recovery *r)
{
	const char *saved_id = r->backup->cluster_id;
	const struct recorded_cluster *named = NULL, *meant = NULL;
	size_t n_named = 0, n_meant = 0;

	for (const struct recorded_cluster *c = r->clusters; c < r->clusters + r->n_clusters; c++) {
		if (is_named(r, c) && (!named || strcmp(c->id, saved_id) != 0))
			named = c;
		n_named += is_named(r, c) && strcmp(c->id, saved_id) != 0;
		meant = may_be_meant(r, c) ? c : meant;
		n_meant += may_be_meant(r, c);
	}
	if (named || r->cli->options.if_lost || restore_is_said_off(r->cli, saved_id))
		r->is_ambiguous = n_named > 1;
	else
		r->is_ambiguous = n_meant + (*saved_id != '\0') > 1;
	if (!named && !*saved_id && !r->cli->options.if_lost)
		named = meant;
	r->cluster_id = named && !r->is_ambiguous ? named->id : saved_id;
	r->cluster_name = named && !r->is_ambiguous ? named->name : r->source->backup->cluster;
	if (!r->source->target)
		message_set(&r->backup->cluster, r->cluster_name);
}

bool recovery_is_of_lost(const struct recovery *r, const struct found_state *s)
{
	if (strcmp(s->cluster_id, r->own_id) == 0)
		return r->cli->options.if_lost;
	return strcmp(s->cluster_id, r->cluster_id) == 0 ||
	       strcmp(s->cluster_id, r->backup->cluster_id) == 0;
}

/* ---- what is only named */

static bool has_record(const struct recovery *r, const char *uuid)
{
	const struct inventory_vm *vm = inventory_find(&r->found, uuid);

	for (size_t i = 0; vm && i < vm->n_states; i++)
		if (vm->states[i].kind == STATE_DISKS)
			return true;
	return false;
}

static void name_fault(struct recovery *r, const Hv__FoundRecord *f)
{
	_cleanup_free_ char *object = hv_xasprintf("record %s", f->file);

	/* Such a folder may have only its firmware's variables, or a seed. */
	if (f->fault == RECORD_FAULT(EMPTY) &&
	    (cluster_vm(r->now.c, f->uuid) || has_record(r, f->uuid)))
		return;
	if (f->fault == RECORD_FAULT(LATER))
		recovery_loses(r, object, "install that release, then " AGAIN, "is not used: %s",
			       f->text);
	else if (f->fault)
		recovery_loses(r, object, "hvcluster vm add FILE, for the disks beside it",
			       "is not used: %s", f->text);
	else
		recovery_loses(
		    r, object, "if that is gone, put the folder at its former path",
		    "is not used: it was copied or moved here, and describes VM %s on %s",
		    f->record->vm->name,
		    f->record->n_beside ? f->record->beside[0] : "other disks");
}

static void name_the_rest(struct recovery *r)
{
	for (size_t i = 0; i < r->found.n_faulty; i++)
		name_fault(r, r->found.faulty[i]);
	for (size_t i = 0; i < r->found.n_unread; i++)
		recovery_loses(r, "newer states", "remove the cause, then " AGAIN,
			       "are not searched for in %s", r->found.unread[i]);
	for (const struct recorded_cluster *c = r->clusters; c < r->clusters + r->n_clusters; c++) {
		_cleanup_free_ char *object = hv_xasprintf("cluster %s", c->name);
		_cleanup_free_ char *command =
		    hv_xasprintf("if that cluster is lost: hvcluster recover --off %s", c->id);

		if (c->has_vms && strcmp(c->id, r->own_id) != 0 &&
		    strcmp(c->id, r->cluster_id) != 0 && strcmp(c->id, r->backup->cluster_id) != 0)
			recovery_loses(r, object, command,
				       "has the id %s, and its records (%zu) are not used", c->id,
				       c->records);
	}
}

static enum hv_rc check_picked(const struct recovery *r, const char *file)
{
	for (const struct inventory_vm *vm = r->found.vms; vm < r->found.vms + r->found.n_vms; vm++)
		for (const struct found_state *s = vm->states; s < vm->states + vm->n_states; s++)
			if (s->found && strcmp(s->found->file, file) == 0)
				return HV_OK;
	for (size_t i = 0; i < r->found.n_faulty; i++)
		if (strcmp(r->found.faulty[i]->file, file) == 0)
			return cli_fail(r->cli, HV_BAD_INPUT, SAME_WITHOUT("--record"),
					"the record " SUBJECT_CUT(200) " cannot be used: %s", file,
					r->found.faulty[i]->fault
					    ? r->found.faulty[i]->text
					    : "it describes disks in another place");
	return cli_fail(r->cli, HV_NOT_FOUND,
			SAME_WITHOUT("--record") ", whose plan names the records",
			"no host finds the record " SUBJECT_CUT(200), file);
}

enum hv_rc recovery_search(struct recovery *r)
{
	const struct option_list *picked = &r->cli->options.records;
	enum hv_rc rc = HV_OK;

	read_inventory(r);
	for (size_t i = 0; rc == HV_OK && i < picked->count; i++)
		rc = check_picked(r, picked->items[i]);
	list_clusters(r);
	select_cluster(r);
	name_the_rest(r);
	return rc;
}
