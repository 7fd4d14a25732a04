/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cli/recover/plan.h"

#include "base/clock.h"
#include "cli/output/progress.h"
#include "cli/config_backup/restore_replica.h"

void recovered_done(struct recovered_vm *vm)
{
	free(vm->name);
	free(vm->uuid);
	free(vm->failure);
	free(vm->doubt);
	free((void *)vm->newer);
	json_decref(vm->host_uses);
	remains_done(&vm->remains);
	message_freep(&vm->found);
	buffer_done(&vm->remark);
}

void recovery_done(struct recovery *r)
{
	for (size_t i = 0; i < r->n_vms; i++)
		recovered_done(&r->vms[i]);
	inventory_done(&r->found);
	free(r->clusters);
	free(r->own_id);
	json_decref(r->absent);
	json_decref(r->unmounted);
	free(r->vms);
	restore_plan_done(&r->config);
	json_decref(r->hosts);
	json_decref(r->losses);
	message_freep(&r->storages);
	message_freep(&r->backup);
	snapshot_done(&r->now);
	*r = (struct recovery){.cli = r->cli, .source = r->source, .told = r->told};
}

void recovery_drop_command(struct recovery *r, size_t at)
{
	Hv__Backup *b = r->backup;

	message_freep(&b->commands[at]);
	memmove((void *)(b->commands + at), (void *)(b->commands + at + 1),
		(--b->n_commands - at) * sizeof(void *));
}

struct recovered_vm *recovery_find(const struct recovery *r, const char *name)
{
	for (size_t i = 0; i < r->n_vms; i++)
		if (r->vms[i].is_wanted && strcmp(r->vms[i].name, name) == 0)
			return &r->vms[i];
	return NULL;
}

static void look_at_vms(struct recovery *r)
{
	Hv__OpInfo looked = HV__OP_INFO__INIT;
	struct progress progress;

	looked.total = (uint32_t)r->n_vms;
	progress_begin(&progress, &r->cli->err, true, mono_ms());
	for (; looked.done < looked.total; looked.done++) {
		struct recovered_vm *vm = &r->vms[looked.done];

		progress_show(&progress, "planning", &looked, mono_ms());
		if (vm->action == RECOVER_RESTORE)
			recovered_read(r, vm);
		if (vm->action == RECOVER_RESTORE)
			recovered_find_disks(r, vm);
		recovered_name_passed(r, vm);
		/* What has kept an earlier run from starting it keeps this one, too. */
		if (vm->action <= RECOVER_KEEP || recovered_starts(vm))
			recovered_doubt(r, vm);
	}
	progress_end(&progress);
}

/* The operation starts the VMs, replicas are among the losses, and only surviving disks go on filling. */
static bool is_sent(const struct recovery *r, const Hv__Command *cmd)
{
	const struct recovered_vm *vm =
	    IS_COMMAND(cmd, VM_ADD)    ? recovery_find(r, cmd->vm_add->name)
	    : IS_COMMAND(cmd, VM_TASK) ? recovery_find(r, cmd->vm_task->name)
				       : NULL;

	if (vm)
		return IS_COMMAND(cmd, VM_ADD) ? vm->add == cmd->vm_add
					       : vm->action == RECOVER_KEEP;
	return !IS_COMMAND(cmd, VM_START) && !IS_COMMAND(cmd, REPLICA_ADD);
}

struct copy_question {
	const struct recovery *r;
	struct copy_search search;
};

/* A replica's state that is older than the VM's record is left from a time before a handback. */
static char *find_copy(void *user, const Hv__VmAdd *add, bool *unknown)
{
	struct copy_question *q = user;
	const struct recovered_vm *vm = recovery_find(q->r, add->name);
	Hv__Backup dated = *q->r->backup;
	char *found;

	if (vm && vm->definition == DEFINED_BY_RECORD && vm->record->kind == STATE_DISKS)
		dated.wall_ms = vm->record->wall_ms;
	q->search.backup = &dated;
	found = restore_find_copy(&q->search, add, unknown);
	q->search.backup = NULL;
	return found;
}

static void plan_configuration(struct recovery *r)
{
	struct copy_question search = {.r = r};
	const struct restore_options options = {
	    .same_fencing = r->cli->options.same_fencing, .find_copy = find_copy, .user = &search};

	for (size_t i = r->backup->n_commands; i-- > 0;)
		if (!is_sent(r, r->backup->commands[i]))
			recovery_drop_command(r, i);
	restore_plan_init(&r->config, r->backup, r->now.c, &options);
	for (size_t i = 0; i < r->config.n_steps; i++) {
		const struct restore_step *step = &r->config.steps[i];

		if (step->action == RESTORE_SKIP ||
		    (step->action == RESTORE_KEEP && !IS_COMMAND(step->command, VM_ADD)) ||
		    (step->action == RESTORE_ADD && step->partial))
			recovery_loses_step(r, step, step->remark);
		if (step->closed)
			recovery_loses(r, step->object, "hvcluster firewall add", "%s",
				       step->closed);
	}
}

/* Only a start looks for overlays that are newer than the configuration (resource/controller/vm/overlay.h). */
static void name_doubts(struct recovery *r)
{
	for (const struct recovered_vm *vm = r->vms; vm < r->vms + r->n_vms; vm++) {
		const struct vm *now = cluster_vm(r->now.c, vm->uuid);

		if ((vm->action == RECOVER_KEEP ||
		     (vm->action == RECOVER_RESTORE &&
		      remains_count(&vm->remains, REMNANT_KIND(DISK), REMNANT(PRESENT)))) &&
		    !vm->is_template && !recovered_starts(vm) && (!now || now->find_overlays) &&
		    !recovered_is_settled(vm) && !vm->doubt && r->source->target)
			recovered_loses(r, vm, "hvcluster vm overlay @ none",
					"its backups wait until it starts, or you say that it has "
					"no later snapshot");
	}
}

/* A new VM may run there already (resource/controller/vm/whereabouts.h). */
static void name_absent_hosts(struct recovery *r)
{
	for (size_t i = 0; r->n_vms && i < cluster_node_count(r->now.c); i++) {
		const struct node *n = cluster_node_at(r->now.c, i);
		_cleanup_free_ char *object = hv_xasprintf("host %s", n->name);
		_cleanup_free_ char *command = hv_xasprintf(
		    "bring it back, or if it is off: hvcluster fence confirm %s", n->name);

		if (n->configured && n->state != NODE_ONLINE)
			recovery_loses(
			    r, object, command,
			    "is not online: unless it is proven off, restores and starts "
			    "wait for it");
	}
}

static enum hv_rc plan_once(struct recovery *r)
{
	bool if_lost = r->cli->options.if_lost;
	enum hv_rc rc;

	recovery_done(r);
	rc = snapshot_fetch(r->cli, &r->now);
	if (rc != HV_OK)
		return rc;
	r->backup = message_copy(&r->source->backup->base);
	r->hosts = json_object();
	r->losses = json_array();
	rc = if_lost ? HV_OK : recovery_rename_hosts(r);
	if (rc != HV_OK)
		return rc;
	recovery_find_storages(r);
	rc = recovery_search(r);
	if (rc != HV_OK)
		return rc;
	recovery_list_vms(r);
	look_at_vms(r);
	if (if_lost) {
		losses_since_backup(r);
		return HV_OK;
	}
	recovery_find_bases(r);
	if (r->source->target)
		recovery_fit_target(r);
	losses_of_backup(r, r->backup);
	plan_configuration(r);
	recovery_place(r);
	name_doubts(r);
	name_absent_hosts(r);
	for (size_t i = 0; i < r->n_vms; i++)
		recovered_list_newer(r, &r->vms[i]);
	return HV_OK;
}

/* Counting a disk's data reads all its trees, so it is done only if the sizes do not fit. */
enum hv_rc recovery_plan(struct recovery *r)
{
	enum hv_rc rc = plan_once(r);

	if (rc != HV_OK || !r->lacks_room || r->source->measured)
		return rc;
	stored_measure(r->source);
	return plan_once(r);
}
