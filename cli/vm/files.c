/* SPDX-License-Identifier: GPL-2.0-or-later */
/* vm export, vm rename, vm template and vm remove --delete-disks. */
#include "base/clock.h"
#include "cli/dry_run.h"
#include "cli/output/notice.h"
#include "cli/trash/trash.h"
#include "cli/vm/labels.h"
#include "cli/vm/new_vm.h"
#include "cli/vm/task.h"
#include "cli/vm/write_check.h"
#include "proto/image_name.h"

#include <inttypes.h>
#include <libgen.h>
#include <string.h>
#include <unistd.h>

static Hv__VmTask task_of(const struct cli *cli, const char *kind, const char *summary)
{
	Hv__VmTask task = HV__VM_TASK__INIT;

	task.name = (char *)cli->args[0];
	task.kind = (char *)kind;
	task.summary = (char *)summary;
	return task;
}

static enum hv_rc name_archive(struct cli *cli, const char *path, Hv__VmFiles *files)
{
	_cleanup_free_ char *head = hv_xstrdup(path), *tail = hv_xstrdup(path), *folder = NULL;
	enum hv_rc rc;

	if (!*path || strcmp(path, "-") == 0)
		return cli_fail(cli, HV_USAGE, "hvcluster vm export VM FILE",
				"an export needs the name of a file");
	if (access(path, F_OK) == 0)
		return cli_fail(cli, HV_EXISTS, "another file name", TYPED("%s") " exists already",
				path);
	rc = new_vm_path(cli, dirname(head), &folder);
	if (rc != HV_OK)
		return rc;
	files->archive = hv_xasprintf("%s/%s", folder, basename(tail));
	files->folder = hv_xasprintf("%s.%" PRIx64 EXPORT_FOLDER_SUFFIX, files->archive, mono_us());
	return HV_OK;
}

enum hv_rc cmd_vm_export(struct cli *cli)
{
	_cleanup_message_ Hv__VmFiles *files = MESSAGE_NEW(vm_files);
	_cleanup_response_ Hv__ControlResponse *shown = NULL;
	enum hv_rc rc = name_archive(cli, cli->args[1], files);
	_cleanup_free_ char *summary = hv_xasprintf("export to %s", files->archive);
	_cleanup_free_ char *done = hv_xasprintf("exported to %s", files->archive);
	Hv__VmTask task = task_of(cli, "export", summary);

	if (rc == HV_OK)
		rc = cli_ask_vm(cli, false, false, &shown);
	if (rc == HV_OK)
		rc = write_check_latest(cli, task.name, "exported");
	if (rc != HV_OK)
		return rc;
	if (image_has_suffix(files->archive, strlen(files->archive), ".ova") ||
	    image_has_suffix(files->archive, strlen(files->archive), ".ovf"))
		cli_notice(cli, NOTICE_IMAGE_DOUBT,
			   "despite its name, %s will be no OVA or OVF: only " QUOTED_CMD(
			       "hvcluster vm import") " reads it. For another product, take the "
						      "qcow2 disks out with tar",
			   files->archive);
	if (shown->vm_show->vm->snapshots)
		cli_notice(cli, NOTICE_NOT_EXPORTED,
			   "the file gets the VM's present state, and none of its snapshots");
	files->tags = labels_tags_of(shown->vm_show->vm->tags, shown->vm_show->vm->n_tags);
	message_set(&files->notes, shown->vm_show->notes);
	task.node = shown->node; /* this host */
	task.claims = &files->archive;
	task.n_claims = 1;
	return cli_task(cli, &task, &files->base, done);
}

enum hv_rc cmd_vm_rename(struct cli *cli)
{
	_cleanup_free_ char *summary = hv_xasprintf("rename %s to %s", cli->args[0], cli->args[1]);
	_cleanup_free_ char *done = hv_xasprintf("renamed to %s", cli->args[1]);
	Hv__VmTask task = task_of(cli, "rename", summary);
	Hv__VmRename data = HV__VM_RENAME__INIT;
	enum hv_rc rc = cli_check_name(cli, "VM", cli->args[1]);

	data.name = (char *)cli->args[1];
	return rc == HV_OK ? cli_task(cli, &task, &data.base, done) : rc;
}

static void foresee_thin_clones(struct cli *cli)
{
	Hv__VmShowRequest query = HV__VM_SHOW_REQUEST__INIT;
	_cleanup_response_ Hv__ControlResponse *r = NULL;

	query.name = (char *)cli->args[0];
	if (dry_run_is_on() &&
	    cli_ask_list_quietly(cli, HV__CONTROL_REQUEST__BODY_VM_SHOW, &query.base, &r) ==
		HV_OK &&
	    r->vm_show->n_thin_clones)
		dry_run_obstacle(cli, HV_REFUSED, THIN_CLONE_HINT, THIN_CLONE_NEEDS,
				 r->vm_show->thin_clones[0], cli->args[0]);
}

enum hv_rc cmd_vm_template(struct cli *cli)
{
	bool undo = strcmp(cli->command->name, "untemplate") == 0;
	Hv__VmTask task =
	    task_of(cli, "template", undo ? "make it a VM again" : "make it a template");
	Hv__VmTemplate data = HV__VM_TEMPLATE__INIT;
	enum hv_rc rc = undo ? write_check_template(cli, task.name)
			     : write_check_latest(cli, task.name, "made a template");

	if (rc != HV_OK)
		return rc;
	if (undo) {
		foresee_thin_clones(cli);
		trash_warn_of_clones(cli, task.name);
	}
	data.undo = undo;
	return cli_task(cli, &task, &data.base, undo ? "made a VM again" : "made a template");
}

enum hv_rc cli_delete_vm(struct cli *cli)
{
	Hv__VmTask task = cli->options.delete_disks
			      ? task_of(cli, "delete", "remove with its disks")
			      : task_of(cli, "abandon", "remove without its disks");
	Hv__VmFiles files = HV__VM_FILES__INIT;
	enum hv_rc rc;

	files.stop_first = cli->options.stop_first;
	rc = cli->options.delete_disks ? write_check_template(cli, task.name) : HV_OK;
	return rc == HV_OK ? cli_task(cli, &task, &files.base, "removed") : rc;
}
