/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Warnings of other commands about the trash entries that they affect. */
#include "cli/trash/trash.h"

#include "cli/output/notice.h"

static void look(struct cli *cli, struct trash_view *view)
{
	view->in_passing = true;
	if (trash_days(cli) > 0)
		trash_view_read(cli, view);
}

/* Local disks take their snapshots along, which are the base of a reverted state. */
void trash_warn_of_migration(struct cli *cli, const char *vm)
{
	_cleanup_response_ Hv__ControlResponse *r = NULL;
	_cleanup_trash_view_ struct trash_view view = {0};
	Hv__VmShowRequest query = HV__VM_SHOW_REQUEST__INIT;

	query.name = (char *)vm;
	if (cli_ask_list_quietly(cli, HV__CONTROL_REQUEST__BODY_VM_SHOW, &query.base, &r) !=
		HV_OK ||
	    !r->vm_show->vm || !*r->vm_show->vm->disk_host)
		return;
	look(cli, &view);
	for (size_t i = 0; view.list && i < view.list->n_entries; i++) {
		const Hv__TrashEntry *e = view.list->entries[i];

		if (strcmp(e->kind, TRASH_REVERTED) == 0 &&
		    strcmp(e->uuid, r->vm_show->vm->uuid) == 0)
			cli_notice(cli, NOTICE_DROPPED,
				   "the reverted state %s goes from the trash when the local disks "
				   "of VM %s leave their host",
				   e->id, vm);
	}
	if (view.list && view.list->n_unreadable)
		cli_notice(
		    cli, NOTICE_NOT_CHECKED,
		    "a part of the trash does not answer; if it has a reverted state of VM %s, "
		    "that goes when the local disks leave their host",
		    vm);
}

void trash_warn_of_namesakes(struct cli *cli, bool (*is_added)(const void *user, const char *vm),
			     const void *user)
{
	_cleanup_trash_view_ struct trash_view view = {0};

	look(cli, &view);
	for (size_t i = 0; view.list && i < view.list->n_entries; i++) {
		const Hv__TrashEntry *e = view.list->entries[i];

		if (strcmp(e->kind, TRASH_VM) == 0 && is_added(user, e->vm))
			cli_notice(cli, NOTICE_RESTORE_WARNING,
				   "the new VM %s lacks the data of its namesake in the trash; to "
				   "undo that one's removal, use " QUOTED_CMD(
				       "hvcluster trash restore %s") " instead",
				   e->vm, e->id);
	}
}
