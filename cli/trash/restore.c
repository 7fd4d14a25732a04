/* SPDX-License-Identifier: GPL-2.0-or-later */
/* trash restore. */
#include "cli/backups/restore_outcome.h"
#include "cli/trash/trash.h"

#include "base/text.h"
#include "cli/dry_run.h"
#include "cli/inventory/newer.h"
#include "cli/output/notice.h"
#include "cli/access/projects.h"
#include "cli/storage/storages.h"
#include "cli/vm/labels.h"
#include "cli/vm/new_vm.h"
#include "cli/vm/task.h"
#include "proto/change.pb-c.h"
#include "proto/message.h"
#include "proto/storage_kind.h"
#include "proto/tags.h"
#include "proto/trashkept.pb-c.h"

/* A name means its only entry, or else the one removed VM that had it. */
static enum hv_rc choose(struct cli *cli, const struct trash_view *view, Hv__TrashEntry **ret)
{
	const char *word = cli->args[0];
	_cleanup_free_ char *hint = hv_xasprintf("hvcluster trash list %s", word);
	size_t count = 0, vms = 0;

	for (size_t i = 0; i < view->list->n_entries; i++) {
		Hv__TrashEntry *e = view->list->entries[i];
		bool is_vm = strcmp(e->kind, TRASH_VM) == 0;

		if (!trash_entry_matches(e, word))
			continue;
		if (!count++ || is_vm)
			*ret = e;
		vms += is_vm;
	}
	if (!count)
		return trash_fail_missing(cli, view, word);
	if (trash_need_one_vm(cli, view, word) != HV_OK)
		return HV_USAGE;
	if (count == 1 || vms == 1)
		return HV_OK;
	return cli_fail(cli, HV_USAGE, hint,
			"the trash has %zu entries of " SUBJECT ": name one by its ID", count,
			word);
}

static void add_to_answer(struct cli *cli, const Hv__TrashEntry *e, const char *name,
			  const char *uuid)
{
	cli->json_extra =
	    json_pack("{so ss ss}", "entry", json_of(&e->base), "name", name, "uuid", uuid);
}

static enum hv_rc ask_for_plan(struct cli *cli, Hv__TrashEntry *e, struct host_replies *ret)
{
	enum hv_rc rc = trash_entry_ask(cli, HV_QUERY_TRASH_PLAN, e, ret);
	const Hv__TrashPlan *answer = ret->at[0].body;

	if (rc == HV_OK && (!answer->plan || !answer->plan->files))
		return cli_fail(cli, HV_PROTOCOL, NULL, "the host's plan is incomplete");
	return rc;
}

static void tell_remarks(struct cli *cli, const Hv__TrashPlan *answer)
{
	for (size_t i = 0; i < answer->n_remarks; i++)
		cli_notice(cli, NOTICE_RESTORE_WARNING, "%s: %s", answer->plan->name,
			   answer->remarks[i]);
}

/* The task says so if such a job is gone. */
static bool was_named_by_job(const Hv__VmPlan *plan)
{
	_cleanup_message_ Hv__TrashReturn *back =
	    message_unpack(&hv__trash_return__descriptor, plan->files->from_trash);

	return back && back->record && back->record->ties && back->record->ties->n_jobs;
}

static void tell_other_ways(struct cli *cli, const Hv__TrashEntry *e, const Hv__VmPlan *plan)
{
	bool is_vm = strcmp(e->kind, TRASH_VM) == 0;

	if (is_vm && e->was_running && !cli->options.start)
		cli_notice(cli, NOTICE_VM_STATE,
			   "VM %s ran until its removal: " QUOTED_CMD(
			       "hvcluster vm start %s") " starts it",
			   plan->name, plan->name);
	if (!is_vm && strcmp(e->kind, TRASH_COPY) != 0 && !cli->options.name)
		cli_notice(cli, NOTICE_RESTORE_PLAN,
			   "it comes back as the new VM %s; " OPT(
			       "--swap") " would put it back into its own VM",
			   plan->name);
}

static bool loses_base(const Hv__TrashEntry *e, const Hv__TrashReturn *back)
{
	for (size_t i = 0; strcmp(e->id, back->id) != 0 && i < back->n_moves; i++) {
		const Hv__TrashMove *move = back->moves[i];

		if (*move->to && !move->copies && texts_have(e->bases, e->n_bases, move->from))
			return true;
	}
	return false;
}

/* Other entries wait for their bases at the former paths, and are deleted if those get new ones. */
static enum hv_rc check_dependents(struct cli *cli, const Hv__TrashList *all,
				   const Hv__VmPlan *plan)
{
	_cleanup_message_ Hv__TrashReturn *back =
	    message_unpack(&hv__trash_return__descriptor, plan->files->from_trash);

	for (size_t i = 0; back && i < all->n_entries; i++) {
		Hv__TrashEntry *e = all->entries[i];

		if (!loses_base(e, back))
			continue;
		if (strcmp(e->kind, TRASH_VM) == 0 && !cli->options.yes)
			return cli_fail(
			    cli, HV_REFUSED,
			    "remove the VM that has taken this one's place" OR_ELSE SAME_WITH(
				"--yes"),
			    "the disks would come back under new names, and so the removed "
			    "VM " SUBJECT
			    ", which lies on them, would be deleted for good (entry %s)",
			    e->vm, e->id);
		cli_notice(cli, NOTICE_DROPPED,
			   "entry %s of VM %s lies on these disks, and goes from the trash because "
			   "they get new names",
			   e->id, e->vm);
		trash_foresee_deletion(e, false);
	}
	return HV_OK;
}

static enum hv_rc restore_vm(struct cli *cli, const Hv__TrashList *all, Hv__TrashEntry *e)
{
	_cleanup_free_ char *summary = hv_xasprintf("restore from entry %s of the trash", e->id);
	_cleanup_replies_ struct host_replies replies = {0};
	_cleanup_labels_ struct labels labels = {0};
	enum hv_rc rc = ask_for_plan(cli, e, &replies);
	const Hv__TrashPlan *answer = replies.at[0].body;
	Hv__VmTask task = HV__VM_TASK__INIT;
	Hv__VmAdd add = HV__VM_ADD__INIT;

	if (rc == HV_OK)
		rc = check_dependents(cli, all, answer->plan);
	if (rc != HV_OK)
		return rc;
	rc = labels_for_new_vm(cli, answer->plan->tags, answer->plan->notes, &labels, &add);
	if (rc == HV_OK)
		rc = new_vm_check_lacks(cli, answer->plan->name, answer->plan->xml,
					cli->options.start);
	if (rc != HV_OK)
		return rc;
	tell_remarks(cli, answer);
	tell_other_ways(cli, e, answer->plan);
	if (strcmp(e->kind, TRASH_VM) == 0 && !was_named_by_job(answer->plan))
		restore_outcome_warn_of_jobs(cli, answer->plan);
	answer->plan->files->start = cli->options.start;
	add.xml = answer->plan->xml;
	task.name = answer->plan->name;
	task.kind = (char *)"untrash";
	task.summary = summary;
	task.create = &add;
	task.new_uuid = !answer->plan->files->keeps_identity;
	task.node = e->node;
	add_to_answer(cli, e, task.name, answer->plan->uuid);
	return cli_task(cli, &task, &answer->plan->files->base,
			cli->options.start ? "back from the trash, and started"
					   : "back from the trash, and stopped");
}

/* ---- a disk returns to its VM */

struct home {
	Hv__ControlResponse *vms, *storages;
	const Hv__VmInfo *vm; /* NULL: the disk cannot return */
	const char *storage;
};

static void home_done(struct home *h)
{
	hv__control_response__free_unpacked(h->vms, NULL);
	hv__control_response__free_unpacked(h->storages, NULL);
}

static enum hv_rc find_vm(struct cli *cli, const Hv__TrashEntry *e, struct home *h)
{
	Hv__VmListRequest query = HV__VM_LIST_REQUEST__INIT;
	enum hv_rc rc = cli_ask_list(cli, HV__CONTROL_REQUEST__BODY_VM_LIST, &query.base, &h->vms);

	if (rc == HV_OK)
		rc = cli_storages(cli, NULL, false, &h->storages);
	for (size_t i = 0; rc == HV_OK && i < h->vms->vm_list->n_vms; i++)
		if (strcmp(h->vms->vm_list->vms[i]->uuid, e->uuid) == 0)
			h->vm = h->vms->vm_list->vms[i];
	return rc;
}

static bool is_shared(const struct home *h, const Hv__TrashEntry *e)
{
	for (size_t i = 0; i < h->storages->storage_list->n_storages; i++) {
		const Hv__StorageItem *s = h->storages->storage_list->storages[i];

		if (texts_have(e->places, e->n_places, s->place) &&
		    !storage_kind_has(storage_kind_find(s->kind), CAN_SHARE))
			return false;
	}
	return true;
}

static enum hv_rc find_home(struct cli *cli, const Hv__TrashEntry *e, struct home *h)
{
	enum hv_rc rc = find_vm(cli, e, h);

	if (h->vm &&
	    (strcmp(h->vm->state, "template") == 0 || strcmp(h->vm->state, "saved") == 0)) {
		cli_notice(cli, NOTICE_RESTORE_WARNING, "VM %s takes no disk in the state '%s'",
			   h->vm->name, h->vm->state);
		h->vm = NULL;
	}
	for (size_t i = 0; h->vm && e->n_places && i < h->storages->storage_list->n_storages; i++) {
		const Hv__StorageItem *s = h->storages->storage_list->storages[i];

		if (strcmp(s->place, e->places[0]) != 0)
			continue;
		h->storage = s->name;
		if (storage_kind_has(storage_kind_find(s->kind), CAN_SHARE) ||
		    strcmp(*h->vm->node ? h->vm->node : h->vm->disk_host, e->node) == 0)
			continue;
		cli_notice(cli, NOTICE_RESTORE_WARNING, "the disk is on %s, and VM %s is not",
			   e->node, h->vm->name);
		h->vm = NULL;
	}
	return rc;
}

static void add_setting(Hv__VmChange *change, const char *key, const char *value)
{
	Hv__KeyValue *pair = MESSAGE_NEW(key_value);

	message_set(&pair->key, key);
	message_set(&pair->value, value);
	MESSAGE_APPEND(change, settings, pair);
}

/* The plan takes all other settings from the former definition. */
static Hv__VmChange *attachment_of(const struct home *h, const Hv__TrashDisk *disk)
{
	Hv__VmChange *change = MESSAGE_NEW(vm_change);
	bool is_image = *disk->source != '/' && h->storage;

	message_set(&change->verb, "disk attach");
	message_set(&change->source, is_image ? strchr(disk->source, '/') + 1 : disk->source);
	message_set(&change->device, disk->target);
	message_set(&change->former_xml, disk->former_xml);
	add_setting(change, "format", disk->format);
	if (is_image)
		add_setting(change, "storage", h->storage);
	if (tags_have("virtio,sata,scsi", disk->bus))
		add_setting(change, "bus", disk->bus);
	return change;
}

/* The disk stays in the trash if its VM takes none. Only its host knows the disk's name, so a stand-in is tried. */
static enum hv_rc check_takes_disk(struct cli *cli, const Hv__TrashEntry *e, const struct home *h)
{
	const char *place = e->n_places ? e->places[0] : "";
	bool is_file = *place == '/';
	_cleanup_free_ char *source = hv_xasprintf("%s/trash-%s", is_file ? place : "pool", e->id);
	Hv__TrashDisk disk = HV__TRASH_DISK__INIT;
	_cleanup_message_ Hv__VmChange *change = NULL;
	Hv__Command command = HV__COMMAND__INIT;
	Hv__VmTask task = HV__VM_TASK__INIT;
	enum hv_rc rc;

	if (!is_file && !h->storage)
		return HV_OK;
	disk.source = source;
	disk.format = (char *)(is_file ? "qcow2" : "raw");
	disk.bus = (char *)"virtio";
	change = attachment_of(h, &disk);
	task.name = h->vm->name;
	task.kind = (char *)"change";
	task.summary = change->verb;
	task.data = message_pack(&change->base);
	command.body_case = HV__COMMAND__BODY_VM_TASK;
	command.vm_task = &task;
	rc = dry_run_check_later(cli, &command);
	free(task.data.data);
	return rc;
}

static enum hv_rc restore_disk(struct cli *cli, Hv__TrashEntry *e, const struct home *h)
{
	_cleanup_free_ char *summary =
	    hv_xasprintf("disk attach, from entry %s of the trash", e->id);
	_cleanup_replies_ struct host_replies replies = {0};
	enum hv_rc rc = trash_entry_ask(cli, HV_QUERY_TRASH_PUT_BACK, e, &replies);
	const Hv__TrashDisk *disk = replies.at[0].body;
	_cleanup_message_ Hv__VmChange *change = NULL;
	Hv__VmTask task = HV__VM_TASK__INIT;

	if (rc != HV_OK)
		return rc;
	/* If the VM does not take it, this is all that tells where the disk is. */
	cli_notice(cli, NOTICE_RESTORE_PLAN, "the disk is out of the trash, as %s (%s)",
		   disk->source, disk->format);
	change = attachment_of(h, disk);
	task.name = h->vm->name;
	task.kind = (char *)"change";
	task.summary = summary;
	add_to_answer(cli, e, h->vm->name, h->vm->uuid);
	return cli_task(cli, &task, &change->base, "its disk is back from the trash");
}

/* ---- a state goes back into its VM */

/* One host must see the entry and the VM's present files. The brain judges an entry on another host's own storage. */
static enum hv_rc choose_host(struct cli *cli, Hv__TrashEntry *e)
{
	_cleanup_(home_done) struct home h = {0};
	enum hv_rc rc = find_vm(cli, e, &h);

	if (rc == HV_OK && h.vm && *h.vm->disk_host && is_shared(&h, e))
		message_set(&e->node, h.vm->disk_host);
	return rc;
}

static enum hv_rc swap(struct cli *cli, Hv__TrashEntry *e)
{
	_cleanup_free_ char *summary = hv_xasprintf("swap with entry %s of the trash", e->id);
	_cleanup_replies_ struct host_replies replies = {0};
	enum hv_rc rc = choose_host(cli, e);
	Hv__VmTask task = HV__VM_TASK__INIT;
	const Hv__TrashPlan *answer;
	Hv__VmFiles *files;

	if (rc == HV_OK)
		rc = ask_for_plan(cli, e, &replies);
	if (rc != HV_OK)
		return rc;
	answer = replies.at[0].body;
	files = answer->plan->files;
	if (!files->replacement)
		return cli_fail(cli, HV_REFUSED, "hvcluster upgrade",
				"the release on %s does not know " OPT("--swap"), e->node);
	rc = new_vm_check_lacks(cli, answer->plan->name, files->replacement->xml,
				cli->options.start);
	if (rc != HV_OK)
		return rc;
	tell_remarks(cli, answer);
	files->start = cli->options.start;
	files->stop_first = cli->options.stop_first;
	task.name = answer->plan->name;
	task.kind = (char *)"replace";
	task.summary = summary;
	task.node = e->node;
	add_to_answer(cli, e, task.name, e->uuid);
	return cli_task(cli, &task, &files->base,
			files->start ? "swapped and started" : "swapped, and stopped");
}

/* ---- the command */

static enum hv_rc check_options(struct cli *cli)
{
	const struct options *o = &cli->options;

	if (o->swap && o->name)
		return cli_fail(cli, HV_USAGE, "hvcluster help trash restore",
				"give either " OPT("--swap") " or " OPT("--as") ", for a new VM");
	if (o->stop_first && !o->swap)
		return cli_fail(cli, HV_USAGE, "hvcluster help trash restore",
				OPT("--stop") " needs " OPT("--swap"));
	return o->name ? cli_check_name(cli, "VM", o->name) : HV_OK;
}

enum hv_rc cmd_trash_restore(struct cli *cli)
{
	_cleanup_trash_view_ struct trash_view view = {0};
	enum hv_rc rc = check_options(cli);
	_cleanup_(home_done) struct home home = {0};
	Hv__TrashEntry *e = NULL;

	if (rc == HV_OK)
		rc = trash_view_read(cli, &view);
	if (rc == HV_OK)
		rc = choose(cli, &view, &e);
	if (rc != HV_OK || !e)
		return rc;
	newer_tell(cli, state_of_entry(e));
	/* An owner may attach no path. */
	if (strcmp(e->kind, TRASH_DISK) == 0 && !cli->options.name && !cli->options.swap &&
	    !project_binds_caller(cli))
		rc = find_home(cli, e, &home);
	if (rc == HV_OK && home.vm && cli->options.start)
		rc = cli_fail(cli, HV_USAGE, SAME_WITH("--swap") OR_ELSE SAME_WITHOUT("--start"),
			      "attaching a disk starts no VM");
	if (rc == HV_OK && home.vm)
		rc = check_takes_disk(cli, e, &home);
	if (rc == HV_OK && cli->options.swap)
		rc = swap(cli, e);
	else if (rc == HV_OK)
		rc = home.vm ? restore_disk(cli, e, &home) : restore_vm(cli, view.list, e);
	json_decref(steal_ptr(cli->json_extra));
	return rc;
}
