/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Warnings of other commands about the trash entries that they affect. */
#include "cli/trash/trash.h"

#include "base/text.h"
#include "cli/output/notice.h"
#include "cli/storage/storages.h"
#include "proto/volume_name.h"

static void look(struct cli *cli, struct trash_view *view)
{
	view->in_passing = true;
	if (trash_days(cli) > 0)
		trash_view_read(cli, view);
}

/* NULL: the cluster does not answer, or has no such VM. */
static const Hv__VmInfo *ask_vm(struct cli *cli, const char *vm, Hv__ControlResponse **ret)
{
	Hv__VmShowRequest query = HV__VM_SHOW_REQUEST__INIT;

	query.name = (char *)vm;
	if (cli_ask_list_quietly(cli, HV__CONTROL_REQUEST__BODY_VM_SHOW, &query.base, ret) != HV_OK)
		return NULL;
	return (*ret)->vm_show->vm;
}

/* `when` ends the sentence. */
static void warn_of_reverted(struct cli *cli, const Hv__VmInfo *vm, const char *disk,
			     const char *when)
{
	/* Such a state lies on the VM's own disks, which that host has. */
	const char *host = *vm->node ? vm->node : vm->disk_host;
	_cleanup_trash_view_ struct trash_view view = {.node = *host ? host : NULL};

	look(cli, &view);
	for (size_t i = 0; view.list && i < view.list->n_entries; i++) {
		const Hv__TrashEntry *e = view.list->entries[i];

		if (strcmp(e->kind, TRASH_REVERTED) == 0 && strcmp(e->uuid, vm->uuid) == 0 &&
		    (!disk || texts_have(e->disks, e->n_disks, disk)))
			cli_notice(cli, NOTICE_DROPPED,
				   "the reverted state %s goes from the trash %s", e->id, when);
	}
	if (view.list && view.list->n_unreadable)
		cli_notice(
		    cli, NOTICE_NOT_CHECKED,
		    "a part of the trash does not answer; if it has a reverted state of VM %s, "
		    "that goes %s",
		    vm->name, when);
}

/* Local disks take their snapshots along, which are the base of a reverted state. */
void trash_warn_of_migration(struct cli *cli, const char *name)
{
	_cleanup_free_ char *when =
	    hv_xasprintf("when the local disks of VM %s leave their host", name);
	_cleanup_response_ Hv__ControlResponse *r = NULL;
	const Hv__VmInfo *vm = ask_vm(cli, name, &r);

	if (vm && *vm->disk_host)
		warn_of_reverted(cli, vm, NULL, when);
}

void trash_warn_of_host_drain(struct cli *cli, const char *host)
{
	_cleanup_trash_view_ struct trash_view view = {.node = host};

	look(cli, &view);
	for (size_t i = 0; view.list && i < view.list->n_entries; i++) {
		const Hv__TrashEntry *e = view.list->entries[i];
		_cleanup_response_ Hv__ControlResponse *r = NULL;
		const Hv__VmInfo *vm =
		    strcmp(e->kind, TRASH_REVERTED) == 0 ? ask_vm(cli, e->vm, &r) : NULL;

		if (vm && strcmp(vm->uuid, e->uuid) == 0 && *vm->disk_host &&
		    strcmp(vm->node, host) == 0)
			cli_notice(
			    cli, NOTICE_DROPPED,
			    "the reverted state %s goes from the trash when the local disks of "
			    "VM %s leave their host",
			    e->id, vm->name);
	}
}

void trash_warn_of_base(struct cli *cli, const char *name, const char *disk, const char *when)
{
	_cleanup_response_ Hv__ControlResponse *r = NULL;
	const Hv__VmInfo *vm = hv_name_valid(name) ? ask_vm(cli, name, &r) : NULL;

	if (vm)
		warn_of_reverted(cli, vm, disk, when);
}

/* On Ceph a clone lies on a snapshot of the image. */
static bool lies_on_any(const Hv__TrashEntry *e, const Hv__VmShowResponse *vm)
{
	for (size_t i = 0; i < e->n_bases; i++)
		for (size_t k = 0; k < vm->n_drives; k++) {
			const char *rest = text_after(volume_name_bare(e->bases[i]),
						      volume_name_bare(vm->drives[k]->source));

			if (rest && (!*rest || *rest == '@'))
				return true;
		}
	return false;
}

#define CLONE_GOES "entry %s of VM %s lies on this template, and goes from the trash"

static void warn_of_clones(struct cli *cli, const Hv__VmShowResponse *template, bool files_stay)
{
	_cleanup_trash_view_ struct trash_view view = {0};

	look(cli, &view);
	for (size_t i = 0; view.list && i < view.list->n_entries; i++) {
		const Hv__TrashEntry *e = view.list->entries[i];

		if (!lies_on_any(e, template))
			continue;
		if (files_stay)
			cli_notice(
			    cli, NOTICE_DROPPED,
			    CLONE_GOES
			    " if the template is started: add it again only with " OPT("--stopped"),
			    e->id, e->vm);
		else
			cli_notice(cli, NOTICE_DROPPED, CLONE_GOES, e->id, e->vm);
	}
}

void trash_warn_of_clones(struct cli *cli, const char *template)
{
	_cleanup_response_ Hv__ControlResponse *r = NULL;

	if (hv_name_valid(template) && ask_vm(cli, template, &r))
		warn_of_clones(cli, r->vm_show, false);
}

void trash_warn_of_former_template(struct cli *cli, const char *name)
{
	_cleanup_response_ Hv__ControlResponse *r = NULL;
	const Hv__VmInfo *vm = ask_vm(cli, name, &r);

	if (vm && strcmp(vm->state, "template") == 0)
		warn_of_clones(cli, r->vm_show, true);
}

void trash_warn_of_drain(struct cli *cli, const char *storage)
{
	_cleanup_response_ Hv__ControlResponse *r = NULL;
	_cleanup_trash_view_ struct trash_view view = {0};
	char *place = NULL;

	look(cli, &view);
	if (!view.list || !view.list->n_entries || cli_storages(cli, NULL, false, &r) != HV_OK)
		return;
	for (size_t i = 0; i < r->storage_list->n_storages; i++)
		if (strcmp(r->storage_list->storages[i]->name, storage) == 0)
			place = r->storage_list->storages[i]->place;
	for (size_t i = 0; place && i < view.list->n_entries; i++) {
		const Hv__TrashEntry *e = view.list->entries[i];

		if (strcmp(e->kind, TRASH_REVERTED) == 0 &&
		    texts_have(e->places, e->n_places, place))
			cli_notice(
			    cli, NOTICE_DROPPED,
			    "the reverted state %s goes from the trash when VM %s leaves the "
			    "storage",
			    e->id, e->vm);
	}
}
