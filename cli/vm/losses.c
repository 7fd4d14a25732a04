/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The data that each DESTROYS command loses (cli/confirm.h). A disk or snapshot that does not exist
 * is no loss: the command then refuses by itself.
 */
#include "base/plural.h"
#include "cli/confirm.h"
#include "cli/output/format.h"
#include "cli/trash/trash.h"

#include <string.h>

static enum hv_rc ask_about_vm(struct cli *cli, int body, Hv__ControlResponse **ret)
{
	enum hv_rc rc = cli_check_name(cli, "VM", cli->args[0]);

	return rc == HV_OK ? cli_ask_typed(cli, body, ret) : rc;
}

static void add_snapshots_and_copy(struct cli *cli, struct loss *loss)
{
	Hv__VmShowRequest query = HV__VM_SHOW_REQUEST__INIT;
	_cleanup_response_ Hv__ControlResponse *r = NULL;
	const Hv__VmShowResponse *show;

	query.name = (char *)cli->args[0];
	if (cli_ask_list_quietly(cli, HV__CONTROL_REQUEST__BODY_VM_SHOW, &query.base, &r) != HV_OK)
		return;
	show = r->vm_show;
	if (show->vm && show->vm->snapshots)
		loss_add(loss, "  its %u snapshot%s", show->vm->snapshots,
			 plural(show->vm->snapshots));
	if (show->replica && !*show->replica->site)
		loss_add(loss, "  its replica and old disks on other hosts");
}

enum hv_rc loss_of_vm(struct cli *cli, struct loss *loss)
{
	_cleanup_response_ Hv__ControlResponse *r = NULL;
	enum hv_rc rc;

	if (!cli->options.delete_disks && cli->options.abandon) {
		loss->word = cli->args[0];
		loss_add(
		    loss,
		    "VM %s is removed. Its disks stay, but can never become complete: all that the "
		    "guest has written since the restore is lost.",
		    cli->args[0]);
	}
	if (!cli->options.delete_disks)
		return HV_OK;
	rc = ask_about_vm(cli, HV__CONTROL_REQUEST__BODY_DISK_LIST, &r);
	if (rc != HV_OK)
		return rc;
	if (cli->options.purge)
		trash_warn_of_clones(cli, cli->args[0]);
	loss->word = cli->args[0];
	loss_add(loss,
		 "VM %s is removed. Its own files are %s, with all data on them:", cli->args[0],
		 trash_fate(cli));
	for (size_t i = 0; i < r->disk_list->n_disks; i++) {
		const Hv__DiskInfo *d = r->disk_list->disks[i];

		if (d->own_file)
			loss_add(loss, "  %s: %s", d->target, d->source);
	}
	add_snapshots_and_copy(cli, loss);
	loss_add(loss, "  its firmware settings, TPM state and saved memory, if it has any");
	return HV_OK;
}

enum hv_rc loss_of_disk(struct cli *cli, struct loss *loss)
{
	_cleanup_response_ Hv__ControlResponse *r = NULL;
	enum hv_rc rc;

	if (!cli->options.delete_file)
		return HV_OK;
	rc = ask_about_vm(cli, HV__CONTROL_REQUEST__BODY_DISK_LIST, &r);
	for (size_t i = 0; rc == HV_OK && i < r->disk_list->n_disks; i++) {
		const Hv__DiskInfo *d = r->disk_list->disks[i];

		if (strcasecmp(d->target, cli->args[1]) == 0 && *d->source)
			loss_add(loss, "Disk %s of VM %s is %s, with all data on it: %s", d->target,
				 cli->args[0], trash_fate(cli), d->source);
	}
	return rc;
}

static bool is_typed(const struct cli *cli, const char *word)
{
	for (size_t i = 1; i < cli->n_args; i++)
		if (strcmp(cli->args[i], word) == 0)
			return true;
	return false;
}

enum hv_rc loss_of_firmware(struct cli *cli, struct loss *loss)
{
	_cleanup_response_ Hv__ControlResponse *r = NULL;
	bool bios = is_typed(cli, "firmware=bios"), no_tpm = is_typed(cli, "tpm=off");
	bool on = is_typed(cli, "secure_boot=on"), off = is_typed(cli, "secure_boot=off");
	enum hv_rc rc = bios || no_tpm || on || off ? cli_ask_vm(cli, false, false, &r) : HV_OK;
	const Hv__VmShowResponse *now = r ? r->vm_show : NULL;

	if (rc != HV_OK || !now)
		return rc;
	if (strcmp(now->firmware, "uefi") == 0 && (bios || (now->secure_boot ? off : on)))
		loss_add(loss,
			 "The UEFI settings of VM %s are deleted, with its boot entries and "
			 "enrolled keys.%s",
			 cli->args[0],
			 *now->tpm ? " BitLocker and the like will ask for their recovery key."
				   : "");
	if (no_tpm && *now->tpm)
		loss_add(loss,
			 "VM %s loses its TPM. The guest cannot use the keys in it, such as "
			 "BitLocker's, and new backups and replicas lack them.",
			 cli->args[0]);
	if (loss->text && *now->vm->node)
		return cli_fail(
		    cli, HV_REFUSED, "hvcluster vm stop VM --wait",
		    "firmware and TPM cannot change while the VM runs: stop the VM first");
	return HV_OK;
}

enum hv_rc loss_of_memory(struct cli *cli, struct loss *loss)
{
	_cleanup_response_ Hv__ControlResponse *r = NULL;
	enum hv_rc rc = cli_ask_vm(cli, false, false, &r);

	if (rc == HV_OK && strcmp(r->vm_show->vm->state, "saved") == 0)
		loss_add(loss,
			 "The saved memory of VM %s is deleted. All that the guest had not written "
			 "to its disks is lost.",
			 cli->args[0]);
	return rc;
}

enum hv_rc loss_of_overlay(struct cli *cli, struct loss *loss)
{
	_cleanup_response_ Hv__ControlResponse *r = NULL;
	enum hv_rc rc = cli_ask_vm(cli, true, false, &r);

	if (rc != HV_OK || *r->vm_show->vm->node)
		return rc;
	if (*r->vm_show->vm->reason)
		loss_add(loss, "VM %s: %s", cli->args[0], r->vm_show->vm->reason);
	loss_add(loss, "All that the guest wrote to %s is lost when the VM starts.",
		 strcmp(cli->args[1], "none") == 0 ? "an overlay"
		 : strcmp(cli->args[1], "latest") == 0
		     ? "other branches than the latest"
		     : "other files than those that you have named");
	if (strstr(r->vm_show->xml, "<genid"))
		loss_add(loss,
			 "The VM keeps its generation ID, so a domain controller does not notice "
			 "that it has gone back in time.");
	return HV_OK;
}

/* ---- snapshots */

static const Hv__VmSnapshotInfo *snapshot_named(const Hv__VmSnapshotsResponse *list,
						const char *name)
{
	for (size_t i = 0; i < list->n_snapshots; i++)
		if (strcmp(list->snapshots[i]->name, name) == 0)
			return list->snapshots[i];
	return NULL;
}

enum hv_rc loss_of_present(struct cli *cli, struct loss *loss)
{
	_cleanup_response_ Hv__ControlResponse *r = NULL;
	enum hv_rc rc = ask_about_vm(cli, HV__CONTROL_REQUEST__BODY_VM_SNAPSHOTS, &r);
	const Hv__VmSnapshotInfo *latest;
	char ago[FORMAT_LEN];

	if (rc != HV_OK || !snapshot_named(r->vm_snapshots, cli->args[1]))
		return rc;
	latest = snapshot_named(r->vm_snapshots, r->vm_snapshots->current);
	loss_add(loss, "VM %s is switched off and goes back to snapshot %s.", cli->args[0],
		 cli->args[1]);
	if (latest)
		loss_add(loss, "All changes on top of snapshot %s (taken %s) are lost.",
			 latest->name, format_ago(ago, latest->wall_ms, format_now_ms()));
	else
		loss_add(loss, "All changes that no snapshot holds are lost.");
	if (!cli->options.purge && trash_days(cli) > 0)
		loss_add(loss, "The present state is %s.", trash_fate(cli));
	return HV_OK;
}

enum hv_rc loss_of_snapshots(struct cli *cli, struct loss *loss)
{
	_cleanup_response_ Hv__ControlResponse *r = NULL;
	char ago[FORMAT_LEN];
	enum hv_rc rc;

	if (cli->options.all == (cli->args[1] != NULL))
		return HV_OK;
	rc = ask_about_vm(cli, HV__CONTROL_REQUEST__BODY_VM_SNAPSHOTS, &r);
	for (size_t i = 0; rc == HV_OK && i < r->vm_snapshots->n_snapshots; i++) {
		const Hv__VmSnapshotInfo *s = r->vm_snapshots->snapshots[i];

		if (!cli->options.all && strcmp(s->name, cli->args[1]) != 0)
			continue;
		if (!loss->text)
			loss_add(loss, "VM %s keeps its present state, and can never go back to:",
				 cli->args[0]);
		loss_add(loss, "  snapshot %s, taken %s", s->name,
			 format_ago(ago, s->wall_ms, format_now_ms()));
	}
	return rc;
}
