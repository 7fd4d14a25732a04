/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The checks of a host copy that need the VM's XML. */
#include "clusterd/requests/host_copy.h"

#include "clusterd/requests/command_plan.h"
#include "clusterd/requests/prepare_replica.h"
#include "clusterd/requests/vm_xml.h"
#include "hypervisor/definition/kept.h"
#include "resource/placement/copy_takeover.h"
#include "resource/placement/fitness.h"
#include "resource/placement/local_disks.h"
#include "resource/state/level.h"

static char *files_fault(const struct cluster *c, const char *xml)
{
	_cleanup_kept_ struct kept_list kept = {0};

	kept_read(xml, strlen(xml), &kept);
	for (size_t i = 0; i < kept.count; i++) {
		const struct kept *k = &kept.at[i];
		bool written = (k->kind == KEPT_DISK && k->use != KEPT_READ_ONLY) ||
			       (k->kind == KEPT_NVRAM && !k->local);

		if (k->kind == KEPT_BASE && !gate_open(c, GATE_COPY_LAYERS))
			return hv_xasprintf("it lies on %.200s, which the replica would lack",
					    k->name);
		if (written && (*k->name != '/' || !local_path(c, k->name)))
			return hv_xasprintf(
			    "%.200s is not on local storage, and would be newer than "
			    "the replica after a failover",
			    k->name);
	}
	return replica_disks_fault(c, xml, NULL, 0);
}

enum hv_rc prepare_copy_definition(const struct cluster *c, const char *xml,
				   struct command_plan *plan)
{
	_cleanup_free_ char *fault = files_fault(c, xml);

	if (!fault)
		return HV_OK;
	plan->text = hv_xasprintf("such a VM cannot have a replica on a host: %s", fault);
	plan->hint =
	    "qcow2 disks, all on local storage; see " QUOTED_CMD("hvcluster help disk move");
	return HV_REFUSED;
}

char *copy_settings_warning(const struct cluster *c, const struct vm *vm,
			    const Hv__ReplicaSettings *s)
{
	uint32_t least_s = copy_least_loss_s(
	    c, fitness_disk_host(vm), s->interval_s ? s->interval_s : REPLICA_INTERVAL_MIN_S);

	if (s->max_loss_s >= least_s)
		return NULL;
	return hv_xasprintf(
	    "the VM %s wait for a decision when its host fails. To protect it, accept "
	    "a loss of at least %u s: 'hvcluster replica set %s --max-loss TIME'",
	    s->max_loss_s ? "may" : "will", least_s, vm->name);
}

/* A revert or a merge makes any layer of a snapshot the VM's disk again. */
static enum hv_rc check_snapshots(const struct cluster *c, const struct vm *vm,
				  struct command_plan *plan)
{
	for (size_t i = 0; i < vm->snapshots.n_files; i++) {
		const struct snapshot_file *f = &vm->snapshots.files[i];

		if (!f->format || (strcmp(f->format, "qcow2") == 0 && local_path(c, f->path)))
			continue;
		command_plan_text(plan,
				  "VM " SUBJECT
				  " cannot have a replica on a host: its snapshots have " TYPED(
				      "%.200s") ", which is no qcow2 file on local storage",
				  vm->name, f->path);
		command_plan_hint(plan, "hvcluster vm snapshot remove %s --all --wait", vm->name);
		return HV_REFUSED;
	}
	if (vm->snapshots.n_items)
		command_plan_warn(plan, hv_xstrdup(COPY_SNAPSHOTS_WARNING));
	return HV_OK;
}

enum hv_rc prepare_copy_add(const struct cluster *c, const struct vm *vm,
			    const Hv__ReplicaSettings *s, struct command_plan *plan)
{
	_cleanup_free_ char *xml = NULL;
	enum hv_rc rc;
	size_t len;

	if (!gate_open(c, GATE_HOST_COPY)) {
		plan->text = hv_xasprintf("%s need level %u", gate_what(GATE_HOST_COPY),
					  gate_level(GATE_HOST_COPY));
		plan->hint = "hvcluster upgrade";
		return HV_REFUSED;
	}
	if (!local_place(c, vm) || (vm->snapshots.n_files && !gate_open(c, GATE_COPY_LAYERS)))
		return HV_OK; /* the brain refuses it */
	if (!vm_xml(vm, &xml, &len, &plan->text))
		return HV_BAD_XML;
	plan->warning = copy_settings_warning(c, vm, s);
	if (vm->nvram_move.from)
		command_plan_warn(plan,
				  hv_xstrdup("its NVRAM no longer follows its disks by itself: "
					     "repeat 'hvcluster disk move' while it is stopped"));
	rc = prepare_copy_definition(c, xml, plan);
	return rc == HV_OK ? check_snapshots(c, vm, plan) : rc;
}

static const struct vm *user_of_old_disks(const struct cluster *c, const struct vm *owner)
{
	_cleanup_free_ char *folder = hv_xasprintf("/" OLD_DISKS_FOLDER "%s-", owner->uuid);

	for (size_t i = 0; i < cluster_vm_count(c); i++) {
		const struct vm *vm = cluster_vm_at(c, i);

		if (strstr((const char *)vm->xml->data, folder) ||
		    (vm->changes && strstr((const char *)vm->changes->data, folder)))
			return vm;
	}
	return NULL;
}

enum hv_rc prepare_copy_discard(const struct cluster *c, const Hv__ReplicaSwitch *cmd,
				struct command_plan *plan)
{
	for (size_t i = 0; i < cmd->n_vms; i++) {
		const struct vm *vm = cluster_vm_by_name(c, cmd->vms[i]);
		const struct vm *user = vm && vm->copy ? user_of_old_disks(c, vm) : NULL;

		if (!user)
			continue;
		command_plan_text(plan, "VM " SUBJECT " uses an old disk of VM " SUBJECT,
				  user->name, vm->name);
		plan->hint = CMD("hvcluster disk remove") COMMA_OR CMD("hvcluster disk move");
		return HV_REFUSED;
	}
	return HV_OK;
}
