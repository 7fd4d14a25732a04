/* SPDX-License-Identifier: GPL-2.0-or-later */
/* trash restore. */
#include "cli/backups/restore_outcome.h"
#include "cli/trash/trash.h"

#include "base/text.h"
#include "cli/access/caller.h"
#include "cli/output/notice.h"
#include "cli/access/projects.h"
#include "cli/storage/storages.h"
#include "cli/vm/labels.h"
#include "cli/vm/new_vm.h"
#include "cli/vm/task.h"
#include "proto/storage_kind.h"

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

static enum hv_rc restore_vm(struct cli *cli, Hv__TrashEntry *e)
{
	_cleanup_free_ char *summary = hv_xasprintf("restore from entry %s of the trash", e->id);
	_cleanup_replies_ struct host_replies replies = {0};
	_cleanup_labels_ struct labels labels = {0};
	enum hv_rc rc = trash_entry_ask(cli, HV_QUERY_TRASH_PLAN, e, &replies);
	const Hv__TrashPlan *answer = replies.at[0].body;
	Hv__VmTask task = HV__VM_TASK__INIT;
	Hv__VmAdd add = HV__VM_ADD__INIT;

	if (rc != HV_OK)
		return rc;
	if (!answer->plan || !answer->plan->files)
		return cli_fail(cli, HV_PROTOCOL, NULL, "the host's plan is incomplete");
	rc = labels_for_new_vm(cli, answer->plan->tags, answer->plan->notes, &labels, &add);
	if (rc != HV_OK)
		return rc;
	for (size_t i = 0; i < answer->n_remarks; i++)
		cli_notice(cli, NOTICE_RESTORE_WARNING, "%s: %s", answer->plan->name,
			   answer->remarks[i]);
	new_vm_warn_of_lacks(cli, answer->plan);
	if (strcmp(e->kind, TRASH_VM) == 0)
		restore_outcome_warn_of_jobs(cli, answer->plan);
	add.xml = answer->plan->xml;
	task.name = answer->plan->name;
	task.kind = (char *)"untrash";
	task.summary = summary;
	task.create = &add;
	task.new_uuid = !answer->plan->files->keeps_identity;
	task.node = e->node;
	add_to_answer(cli, e, task.name, answer->plan->uuid);
	return cli_task(cli, &task, &answer->plan->files->base, "back from the trash, and stopped");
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

static enum hv_rc find_home(struct cli *cli, const Hv__TrashEntry *e, struct home *h)
{
	Hv__VmListRequest query = HV__VM_LIST_REQUEST__INIT;
	enum hv_rc rc = cli_ask_list(cli, HV__CONTROL_REQUEST__BODY_VM_LIST, &query.base, &h->vms);

	if (rc == HV_OK)
		rc = cli_storages(cli, NULL, false, &h->storages);
	for (size_t i = 0; rc == HV_OK && i < h->vms->vm_list->n_vms; i++)
		if (strcmp(h->vms->vm_list->vms[i]->uuid, e->uuid) == 0)
			h->vm = h->vms->vm_list->vms[i];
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

/* With its former target and bus, if the VM still allows them. */
static enum hv_rc attach(struct cli *cli, const struct home *h, const Hv__TrashDisk *disk,
			 json_t **ret)
{
	bool is_image = *disk->source != '/' && h->storage;
	_cleanup_free_ char *storage = is_image ? hv_xasprintf("storage=%s", h->storage) : NULL;
	_cleanup_free_ char *format = hv_xasprintf("format=%s", disk->format);
	_cleanup_free_ char *bus = hv_xasprintf("bus=%s", disk->bus),
			    *target = hv_xasprintf("target=%s", disk->target);
	const char *words[10] = {"disk",
				 "attach",
				 "--json",
				 h->vm->name,
				 is_image ? strchr(disk->source, '/') + 1 : disk->source,
				 format,
				 storage};
	size_t least = 6 + is_image, count = least;
	enum hv_rc rc;

	words[count++] = bus;
	words[count++] = target;
	do {
		json_decref(steal_ptr(*ret));
		words[count] = NULL;
		rc = caller_run(cli, &(struct inner_line){.words = words}, ret);
	} while (rc == HV_BAD_INPUT && count-- > least);
	return rc;
}

static enum hv_rc restore_disk(struct cli *cli, Hv__TrashEntry *e, const struct home *h)
{
	_cleanup_replies_ struct host_replies replies = {0};
	enum hv_rc rc = trash_entry_ask(cli, HV_QUERY_TRASH_PUT_BACK, e, &replies);
	const Hv__TrashDisk *disk = replies.at[0].body;
	const char *why = "", *target = "a new disk";
	json_auto_t *document = NULL;

	if (rc != HV_OK)
		return rc;
	rc = attach(cli, h, disk, &document);
	json_unpack(document, "{s{ss}}", "error", "text", &why);
	json_unpack(document, "{s{ss}}", "disk", "target", &target);
	cli_take_notices(cli, document);
	if (rc != HV_OK)
		return cli_fail(
		    cli, rc, "hvcluster help disk attach",
		    "the disk is out of the trash, as %s (%s), but VM %s has not taken it: %s",
		    disk->source, disk->format, h->vm->name, why);
	if (!cli->options.json) {
		out_printf(&cli->out, PLAIN, "vm %s: %s is back from the trash, as %s\n",
			   h->vm->name, disk->source, target);
		return HV_OK;
	}
	add_to_answer(cli, e, h->vm->name, h->vm->uuid);
	json_object_del(document, "disk");
	json_object_del(document, "notices");
	json_object_update(document, cli->json_extra);
	json_show(cli, replies.response, json_incref(document), false);
	return HV_OK;
}

enum hv_rc cmd_trash_restore(struct cli *cli)
{
	_cleanup_trash_view_ struct trash_view view = {0};
	enum hv_rc rc = cli->options.name ? cli_check_name(cli, "VM", cli->options.name) : HV_OK;
	_cleanup_(home_done) struct home home = {0};
	Hv__TrashEntry *e = NULL;

	if (rc == HV_OK)
		rc = trash_view_read(cli, &view);
	if (rc == HV_OK)
		rc = choose(cli, &view, &e);
	if (rc != HV_OK || !e)
		return rc;
	/* An owner may attach no path. */
	if (strcmp(e->kind, TRASH_DISK) == 0 && !cli->options.name && !project_binds_caller(cli))
		rc = find_home(cli, e, &home);
	if (rc == HV_OK)
		rc = home.vm ? restore_disk(cli, e, &home) : restore_vm(cli, e);
	json_decref(steal_ptr(cli->json_extra));
	return rc;
}
