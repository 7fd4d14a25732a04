/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Carries a plan out: the configuration from here, and the disks and starts as an operation of the cluster. */
#include "cli/recover/plan.h"

#include "base/clock.h"
#include "cli/backups/restore_many.h"
#include "cli/config_backup/cmd_restore.h"
#include "cli/output/notice.h"
#include "resource/controller/admission.h"

#define SETTLE_MS 30000

/* The options that `backups restore` would have. */
static struct many many_of(struct cli *cli)
{
	const struct options *o = &cli->options;

	return (struct many){.cli = cli,
			     .typed = {.json = o->json,
				       .parallel = o->parallel,
				       .bandwidth = o->bandwidth,
				       .off = o->off,
				       .off_elsewhere = o->off_elsewhere,
				       .replace = true,
				       .stop_first = true,
				       .delete_snapshots = true}};
}

enum hv_rc recovery_await_earlier(struct cli *cli)
{
	_cleanup_(many_done) struct many m = many_of(cli);
	const struct options typed = cli->options;
	bool complete = false;
	enum hv_rc rc = many_find_recovery(&m, &complete);

	if (rc != HV_OK || !complete)
		return rc;
	cli_notice(
	    cli, NOTICE_WAITING,
	    "a recovery is in progress as operation %llu; what it leaves is planned afterwards",
	    (unsigned long long)m.op);
	rc = many_run(&m);
	cli->options = typed;
	return rc;
}

/* ---- the configuration */

enum phase { MOUNTS, BEFORE_VMS, AFTER_VMS };

/* On fewer hosts the setting `survive` would refuse starts that the plan has promised. */
static bool is_due(const struct restore_step *step, enum phase phase)
{
	const Hv__Command *cmd = step->command;
	bool is_last = admission_is_setting(cmd);

	return phase == MOUNTS ? IS_COMMAND(cmd, STORAGE_ADD) : is_last == (phase == AFTER_VMS);
}

static enum hv_rc send_steps(struct recovery *r, enum phase phase)
{
	for (size_t i = 0; i < r->config.n_steps; i++) {
		struct restore_step *step = &r->config.steps[i];
		enum hv_rc rc;

		if (step->action != RESTORE_ADD || !is_due(step, phase))
			continue;
		rc = restore_send_step(r->cli, step, &(bool){false});
		if (restore_was_interrupted(rc))
			return cli_fail(r->cli, rc, AGAIN, "the recovery was interrupted");
		if (rc == HV_OK)
			continue;
		step->action = RESTORE_SKIP;
		r->was_refused = true;
		recovery_loses_step(r, step, "the cluster has refused it");
	}
	return HV_OK;
}

static enum hv_rc restore_configuration(struct recovery *r)
{
	enum hv_rc rc = HV_OK;

	if (r->searches_later) {
		rc = send_steps(r, MOUNTS);
		if (rc != HV_OK)
			return rc;
		remains_await_storages(r->cli, 0);
		rc = recovery_plan(r);
		if (rc == HV_OK && r->awaits_mount)
			rc = cli_fail(r->cli, HV_REFUSED,
				      QUOTED_CMD("hvcluster storage add") ", then " AGAIN,
				      "a storage with disks could not be added");
		if (rc == HV_OK)
			rc = recovery_check_word(r);
		if (rc == HV_OK && !r->cli->options.json)
			recovery_show(r);
		if (rc == HV_OK)
			recovery_tell_newer(r);
	}
	if (rc == HV_OK)
		rc = send_steps(r, BEFORE_VMS);
	if (rc == HV_OK)
		remains_await_storages(r->cli, 0);
	return rc;
}

/* ---- the VMs */

/* Its backups need not wait for a start. A refusal only leaves them waiting. */
static void settle(const struct recovery *r, const struct recovered_vm *vm)
{
	_cleanup_response_ Hv__ControlResponse *response = NULL;
	Hv__ControlRequest request = HV__CONTROL_REQUEST__INIT;
	Hv__Command cmd = HV__COMMAND__INIT;
	Hv__VmOverlay none = HV__VM_OVERLAY__INIT;

	none.name = vm->name;
	cmd.body_case = HV__COMMAND__BODY_VM_OVERLAY;
	cmd.vm_overlay = &none;
	request.version = HV_IPC_VERSION;
	request.body_case = HV__CONTROL_REQUEST__BODY_COMMAND;
	request.command = &cmd;
	client_ask(&r->cli->client, r->cli->service, &request, SETTLE_MS, &response);
}

/* The firmware's state lies beside the first disk, and has survived with that. */
static bool keeps_first_disk(const struct recovered_vm *vm)
{
	for (size_t i = 0; !vm->goes_back && i < vm->remains.count; i++)
		if (vm->remains.files[i]->kind == REMNANT_KIND(DISK))
			return vm->remains.files[i]->state == REMNANT(PRESENT);
	return false;
}

/* A storage may have come back since the plan, with newer data. So a recovery deletes no disk. */
static void keep_old_files(Hv__Replacement *r)
{
	while (r->n_old_files)
		free(r->old_files[--r->n_old_files]);
}

static void plan_restore(struct many *m, struct many_vm *item, const struct recovered_vm *vm,
			 const char *spare)
{
	struct option_list *disks = &m->cli->options.disks;
	struct many_turn turn;
	enum hv_rc rc;

	item->point = hv_xstrdup(vm->stored->point->id);
	item->point_wall_ms = point_wall_ms(vm->stored->point);
	item->bytes = vm->stored->point->bytes;
	item->replaces = true;
	item->restore.found = vm->found;
	many_turn_begin(m, item, &turn);
	for (; keeps_first_disk(vm) && disks->count < vm->found->n_disks &&
	       disks->count < ARRAY_SIZE(disks->items);
	     disks->count++)
		disks->items[disks->count] = vm->found->disks[disks->count];
	m->cli->options.new_storage = vm->to_spare ? spare : NULL;
	m->shared.places->keeps = !vm->to_spare;
	rc = restore_prepare(m->cli, &m->shared, &item->restore);
	many_turn_end(m, item, &turn, rc);
	if (rc != HV_OK)
		return;
	keep_old_files(item->restore.answer->plan->files->replacement);
	message_set(&item->restore.answer->plan->files->restore_run, m->run);
}

static const char *target_name(const struct many *m, const Hv__BackupTarget *source)
{
	const Hv__BackupTargetsResponse *list = m->lookup.targets->backup_targets;

	for (size_t i = 0; i < list->n_targets; i++)
		if (strcmp(list->targets[i]->location, source->location) == 0 &&
		    list->targets[i]->as_of_wall_ms / 1000 == source->as_of_s)
			return list->targets[i]->name;
	return NULL;
}

static void add_item(const struct recovery *r, struct many *m, const struct recovered_vm *vm,
		     const char *spare)
{
	const Hv__VmInfo *present = lookup_vm(&m->lookup, vm->uuid);
	const char *target = r->source->target ? target_name(m, r->source->target) : NULL;
	struct many_vm *item = many_add(m, present ? present->name : vm->name, vm->uuid);

	item->host = vm->host;
	item->after = vm->base && vm->base->action == RECOVER_RESTORE ? vm->base->uuid : NULL;
	item->wants_start = recovered_starts(vm);
	if (vm->action != RECOVER_RESTORE) {
		item->stage = MANY_RESTORED;
	} else if (!target) {
		many_end(
		    item, HV_NOT_FOUND,
		    "the cluster has not taken the target: see 'hvcluster backups target add'");
	} else {
		item->target = hv_xstrdup(target);
		plan_restore(m, item, vm, spare);
	}
}

static void take_outcome(struct recovery *r, struct recovered_vm *vm, const struct many_vm *item)
{
	if (item->rc == HV_OK && (item->runs || !recovered_starts(vm)))
		return;
	vm->failure = hv_xstrdup(item->remark ? item->remark : "it was not started");
	recovered_loses(r, vm, "hvcluster vm explain @, then " AGAIN, "%s", vm->failure);
}

static enum hv_rc restore_vms(struct recovery *r, struct many *m, const char *spare)
{
	enum hv_rc rc = restore_read_options(r->cli, &m->shared);

	if (rc == HV_OK)
		rc = lookup_targets(r->cli, &m->lookup);
	if (rc == HV_OK)
		rc = lookup_vms(r->cli, &m->lookup);
	if (rc != HV_OK)
		return rc;
	for (const struct recovered_vm *vm = r->vms; vm < r->vms + r->n_vms; vm++)
		if (recovered_is_settled(vm) && lookup_vm(&m->lookup, vm->uuid))
			settle(r, vm);
	for (size_t turn = 1; turn <= r->n_vms; turn++)
		for (const struct recovered_vm *vm = r->vms; vm < r->vms + r->n_vms; vm++)
			if (vm->turn == turn &&
			    (vm->action == RECOVER_RESTORE || recovered_starts(vm)))
				add_item(r, m, vm, spare);
	rc = many_run(m);
	for (size_t i = 0; rc == HV_OK && i < m->n_vms; i++)
		for (struct recovered_vm *vm = r->vms; vm < r->vms + r->n_vms; vm++)
			if (strcmp(vm->uuid, m->vms[i]->uuid) == 0)
				take_outcome(r, vm, m->vms[i]);
	return rc;
}

enum hv_rc recovery_run(struct recovery *r)
{
	_cleanup_(many_done) struct many m = many_of(r->cli);
	const struct options typed = r->cli->options;
	enum hv_rc rc;

	m.run_wall_ms = wall_ms();
	m.run = hv_xasprintf(RECOVERY_RUN "%llu-%llu", (unsigned long long)r->source->last_s,
			     (unsigned long long)m.run_wall_ms);
	rc = many_begin_recovery(&m);
	if (rc == HV_OK)
		rc = restore_configuration(r);
	if (rc == HV_OK) {
		r->cli->options = m.typed;
		rc = restore_vms(r, &m, typed.new_storage);
		r->cli->options = typed;
		r->carried_out = true;
	}
	if (rc != HV_OK && rc != HV_CANCELLED && m.op)
		cli_notice(r->cli, NOTICE_PARTLY_DONE,
			   "all backup jobs rest until the recovery has ended: repeat the command, "
			   "or give it up with " QUOTED_CMD("hvcluster op cancel %llu"),
			   (unsigned long long)m.op);
	return rc == HV_OK ? send_steps(r, AFTER_VMS) : rc;
}
