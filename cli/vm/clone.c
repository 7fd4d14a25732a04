/* SPDX-License-Identifier: GPL-2.0-or-later */
/* vm clone. */
#include "cli/access/projects.h"
#include "cli/vm/new_vm.h"
#include "cli/vm/write_check.h"
#include "proto/guest_os.h"
#include "cli/output/notice.h"

#include <string.h>

static Hv__ClonedSnapshot *snapshot_of(const Hv__VmSnapshotInfo *info)
{
	Hv__ClonedSnapshot *s = MESSAGE_NEW(cloned_snapshot);

	message_set(&s->name, info->name);
	message_set(&s->definition_file, info->definition_file);
	message_set(&s->definition_hash, info->definition_hash);
	for (size_t i = 0; i < info->n_disks; i++) {
		Hv__NewFile *disk = MESSAGE_NEW(new_file);

		message_set(&disk->name, info->disks[i]->target);
		message_set(&disk->source, info->disks[i]->file);
		message_set(&disk->source_format, info->disks[i]->format);
		MESSAGE_APPEND(s, disks, disk);
	}
	return s;
}

static enum hv_rc read_snapshot(struct cli *cli, Hv__VmSpec *spec)
{
	_cleanup_free_ char *list = hv_xasprintf("hvcluster vm snapshot list %s", cli->args[0]);
	_cleanup_response_ Hv__ControlResponse *r = NULL;
	Hv__VmSnapshotsRequest query = HV__VM_SNAPSHOTS_REQUEST__INIT;
	enum hv_rc rc;

	query.vm = (char *)cli->args[0];
	rc = cli_ask_list(cli, HV__CONTROL_REQUEST__BODY_VM_SNAPSHOTS, &query.base, &r);
	if (rc != HV_OK)
		return rc;
	for (size_t i = 0; i < r->vm_snapshots->n_snapshots; i++)
		if (strcmp(r->vm_snapshots->snapshots[i]->name, cli->options.snapshot) == 0) {
			spec->snapshot = snapshot_of(r->vm_snapshots->snapshots[i]);
			return HV_OK;
		}
	return cli_fail(cli, HV_NOT_FOUND, list, "VM " SUBJECT " has no snapshot " SUBJECT_CUT(64),
			cli->args[0], cli->options.snapshot);
}

static enum hv_rc read_original(struct cli *cli, Hv__VmSpec *spec)
{
	const struct options *o = &cli->options;
	_cleanup_response_ Hv__ControlResponse *r = NULL;
	const Hv__VmInfo *vm;
	enum hv_rc rc;

	if (o->live && o->snapshot)
		return cli_fail(cli, HV_USAGE, "leave one of them out",
				OPT("--live") " excludes " OPT("--snapshot"));
	rc = cli_ask_vm(cli, true, false, &r);
	if (rc != HV_OK)
		return rc;
	vm = r->vm_show->vm;
	if (strcmp(vm->state, "running") == 0 && !o->live && !o->snapshot && !o->dry_run)
		return cli_fail(cli, HV_REFUSED, SAME_WITH("--live") ", or stop the VM",
				"VM " SUBJECT " is running, not stopped", vm->name);
	message_set(&spec->source_xml, r->vm_show->xml);
	if (guest_os_find(r->vm_show->os))
		message_set(&spec->os, r->vm_show->os);
	spec->thin = strcmp(vm->state, "template") == 0 && !o->full;
	spec->live = o->live && *vm->node;
	return o->snapshot ? read_snapshot(cli, spec) : HV_OK;
}

static enum hv_rc read_resources(struct cli *cli, Hv__VmSpec *spec)
{
	const struct options *o = &cli->options;
	enum hv_rc rc = HV_OK;

	spec->vcpus = o->vcpus;
	spec->max_vcpus = o->max_vcpus;
	if (o->memory_size)
		rc = new_vm_mib(cli, "--memory", o->memory_size, NEW_VM_MEMORY_MIN_MIB,
				&spec->memory_mib);
	if (rc == HV_OK && o->max_memory)
		rc = new_vm_mib(cli, "--max-memory", o->max_memory, NEW_VM_MEMORY_MIN_MIB,
				&spec->max_memory_mib);
	return rc;
}

/* With addresses alone the clone keeps the original's user data. */
static enum hv_rc read_user_data(struct cli *cli, Hv__VmSpec *spec)
{
	return cloud_init_is_given(&cli->options) ? cloud_init_read(cli, spec) : HV_OK;
}

enum hv_rc cmd_vm_clone(struct cli *cli)
{
	static enum hv_rc (*const readers[])(struct cli *, Hv__VmSpec *) = {
	    read_resources, new_vm_disk_sizes, cloud_network_read, read_original, read_user_data};
	const struct new_vm vm = {"clone", "cloned", cli->args[0], .start = cli->options.start};
	_cleanup_message_ Hv__VmSpec *spec = MESSAGE_NEW(vm_spec);
	_cleanup_choice_ struct project_choice choice = {0};
	enum hv_rc rc = new_vm_name(cli, cli->args[1], spec);

	for (size_t i = 0; rc == HV_OK && i < ARRAY_SIZE(readers); i++)
		rc = readers[i](cli, spec);
	if (rc == HV_OK)
		rc = new_vm_clone_project(cli, spec, &choice);
	if (rc == HV_OK)
		rc = new_vm_clone_storage(cli, spec);
	if (rc == HV_OK && !cli->options.snapshot)
		rc = write_check_latest(cli, cli->args[0], "cloned");
	return rc == HV_OK ? new_vm_begin(cli, &vm, spec) : rc;
}
