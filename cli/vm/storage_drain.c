/* SPDX-License-Identifier: GPL-2.0-or-later */
/* `storage drain`: asks for the plan, begins the cluster's operation, and tells what came of each VM. */
#include "cli/vm/storage_drain.h"

#include "base/clock.h"
#include "base/plural.h"
#include "cli/dry_run.h"
#include "cli/output/notice.h"
#include "cli/storage/room_left.h"
#include "cli/storage/usage.h"
#include "cli/trash/trash.h"
#include "cli/vm/disk_move.h"
#include "cli/vm/write_check.h"
#include "proto/message.h"

#include <jansson.h>
#include <string.h>

#define LOOK_MS 30000 /* a failing storage must not hold up its own drain for each VM */

static void show_vm(struct cli *cli, const Hv__DrainedVm *vm)
{
	if (*vm->refusal)
		out_printf(&cli->out, YELLOW, "vm %s: stays: %s%s%s\n", vm->name, vm->refusal,
			   *vm->hint ? "; try: " : "", vm->hint);
	for (size_t i = 0; cli->options.dry_run && !*vm->refusal && i < vm->n_moves; i++)
		out_printf(&cli->out, PLAIN, "vm %s: would move %s\n", vm->name, vm->moves[i]);
	for (size_t i = 0; i < vm->n_stays; i++)
		out_printf(&cli->out, YELLOW, "vm %s: stays: %s\n", vm->name, vm->stays[i]);
}

void storage_drain_show_staying(struct cli *cli, const Hv__StorageDrainInfo *drain)
{
	for (size_t i = 0; i < drain->n_vms; i++)
		show_vm(cli, drain->vms[i]);
	if (*drain->remarks)
		out_printf(&cli->out, PLAIN, "%s\n", drain->remarks);
	if (drain->staying > drain->n_vms)
		out_printf(&cli->out, YELLOW, "%zu more VMs stay: a dry run names them\n",
			   drain->staying - drain->n_vms);
}

/* ---- from the plan to the result */

static const Hv__DrainedVm *vm_named(Hv__DrainedVm *const *vms, size_t count, const char *name)
{
	for (size_t i = 0; i < count; i++)
		if (strcmp(vms[i]->name, name) == 0)
			return vms[i];
	return NULL;
}

/* `now`: a new plan, if the operation does not name all VMs that stay; else NULL. */
static void take_result(Hv__DrainedVm *vm, const Hv__StorageDrainInfo *drain,
			const Hv__StorageDrainResponse *now)
{
	const Hv__DrainedVm *stays = vm_named(drain->vms, drain->n_vms, vm->name);

	if (strcmp(vm->name, drain->reached) > 0)
		return;
	if (!stays && now)
		stays = vm_named(now->vms, now->n_vms, vm->name);
	vm->moved = !stays || stays->moved;
	message_set(&vm->refusal, stays ? stays->refusal : "");
	message_set(&vm->hint, stays ? stays->hint : "");
	while (!stays && vm->n_stays) /* its cause was removed in time */
		free(vm->stays[--vm->n_stays]);
	if (stays && stays->n_stays && !vm->n_stays)
		MESSAGE_APPEND(vm, stays, hv_xstrdup(stays->stays[0]));
}

static void take_results(struct cli *cli, Hv__StorageDrainRequest *request,
			 Hv__StorageDrainResponse *plan, const Hv__OpInfo *op)
{
	const Hv__StorageDrainInfo *drain = op->storage_drain;
	_cleanup_response_ Hv__ControlResponse *again = NULL;
	const Hv__StorageDrainResponse *now = NULL;

	if (!drain)
		return;
	request->after = (char *)"";
	if (drain->staying > drain->n_vms &&
	    cli_ask_list_quietly(cli, HV__CONTROL_REQUEST__BODY_STORAGE_DRAIN, &request->base,
				 &again) != HV_OK)
		return;
	if (again)
		now = again->storage_drain;
	for (size_t i = 0; i < plan->n_vms; i++)
		take_result(plan->vms[i], drain, now);
	/* VMs that came meanwhile. */
	for (size_t i = 0; i < drain->n_vms; i++)
		if (!vm_named(plan->vms, plan->n_vms, drain->vms[i]->name))
			MESSAGE_APPEND(plan, vms, message_copy(&drain->vms[i]->base));
}

/* Only a host sees the backing files that images name, and VMs may have come meanwhile. */
static bool is_still_used(struct cli *cli, const char *storage)
{
	_cleanup_usage_ struct usage u = {.error = ""};
	const Hv__StorageUsage *figures;

	usage_ask(cli, NULL, storage, &u);
	figures = usage_of_storage(u.figures, storage);
	if (!figures)
		cli_notice(cli, NOTICE_NOT_CHECKED,
			   "it is not known whether disks elsewhere have backing files in that "
			   "storage: see LAYERS in " QUOTED_CMD("hvcluster disk list"));
	return figures && figures->used_bytes;
}

void storage_drain_warn_of_rest(struct cli *cli, const Hv__OpInfo *op)
{
	if (op->storage_drain && strcmp(op->state, "done") == 0 &&
	    is_still_used(cli, op->storage_drain->storage))
		cli_notice(cli, NOTICE_PARTLY_DONE,
			   "storage %s is not empty: VMs need files in it, such as backing files "
			   "of disks that are elsewhere",
			   op->storage_drain->storage);
}

/* The command is held. Returns its refusal. */
static enum hv_rc try_drain(struct cli *cli, const Hv__StorageDrainResponse *plan, const char *to)
{
	_cleanup_free_ char **names = hv_xcalloc(plan->n_vms + 1, sizeof(*names));
	struct moved_disks moved = {names, .from = cli->args[0], .target = to};

	for (size_t i = 0; i < plan->n_vms; i++)
		if (plan->vms[i]->n_moves && !*plan->vms[i]->refusal)
			names[moved.n_vms++] = plan->vms[i]->name;
	room_for_moved_disks(cli, moved);
	return dry_run_try(cli, NULL, (struct plan_trial){.tells_obstacles = true});
}

/* `op` has ended; NULL: this is a dry run. */
static enum hv_rc report(struct cli *cli, const Hv__ControlResponse *response, const char *to,
			 const Hv__OpInfo *op)
{
	const Hv__StorageDrainResponse *plan = response->storage_drain;
	const char *name = cli->args[0], *repeat = "remove the causes, and repeat the command";
	_cleanup_free_ char *look = hv_xasprintf("hvcluster storage show %s", name);
	json_auto_t *document = json_of(&plan->base);
	enum hv_rc rc = op ? (enum hv_rc)op->rc : HV_OK;
	size_t left = 0;

	for (size_t i = 0; i < plan->n_vms; i++) {
		const Hv__DrainedVm *vm = plan->vms[i];

		left += vm->n_stays || *vm->refusal || (op && !vm->moved);
		if (!cli->options.json && vm->moved)
			out_printf(&cli->out, PLAIN, "vm %s: moved\n", vm->name);
		if (!cli->options.json)
			show_vm(cli, vm);
	}
	if (op && op->storage_drain && *op->storage_drain->remarks && !cli->options.json)
		out_printf(&cli->out, PLAIN, "%s\n", op->storage_drain->remarks);
	if (!op && left)
		cli->exit_status = hv_rc_exit_status(HV_HELD);
	if (!op)
		dry_run_ends(cli, try_drain(cli, plan, to));
	cli->json_extra = document;
	if (op && left)
		rc = cli_fail(cli, rc ? rc : HV_HELD, repeat,
			      "storage %s: not drained: it keeps files of %zu of its %zu VM%s",
			      name, left, plan->n_vms, plural(plan->n_vms));
	else if (rc != HV_OK)
		rc = cli_fail(cli, rc, repeat, "storage %s: not drained: %s", name, op->text);
	else if (op && is_still_used(cli, name))
		rc = cli_fail(
		    cli, HV_HELD, look,
		    "storage %s: not drained: VMs still need files in it, such as snapshots, "
		    "or backing files of disks that are elsewhere",
		    name);
	else if (cli->options.json)
		json_show(cli, response, json_object(), false);
	else if (!op)
		out_printf(&cli->out, PLAIN, "storage %s: %zu of its %zu VM%s would leave it\n",
			   name, plan->n_vms - left, plan->n_vms, plural(plan->n_vms));
	else
		out_printf(&cli->out, PLAIN, "storage %s: drained\n", name);
	cli->json_extra = NULL;
	return rc;
}

/* ---- the command */

static void tell_warnings(struct cli *cli, const Hv__StorageDrainResponse *plan)
{
	for (size_t i = 0; i < plan->n_vms; i++)
		if (*plan->vms[i]->warning && !*plan->vms[i]->refusal)
			cli_notice(cli, NOTICE_COMMAND_WARNING, "vm %s: %s", plan->vms[i]->name,
				   plan->vms[i]->warning);
}

/* The plan does not see the files. In a real drain the host gives the refusal (need_question.c). */
static void find_old_bases(struct cli *cli, Hv__StorageDrainResponse *plan)
{
	const uint64_t end_ms = mono_ms() + LOOK_MS;

	for (size_t i = 0; i < plan->n_vms; i++) {
		Hv__DrainedVm *vm = plan->vms[i];
		_cleanup_free_ char *found = NULL;

		if (!cli->options.dry_run && mono_ms() > end_ms) {
			cli_notice(cli, NOTICE_NOT_CHECKED,
				   "from VM %s on, the disks were not searched for newer images",
				   vm->name);
			return;
		}
		if (!*vm->refusal && vm->n_moves)
			found = write_check_newer_image(cli, vm->name);
		if (found && !write_check_image_forbids(cli, vm->name)) {
			write_check_warn_of_image(cli, vm->name, found);
		} else if (found && cli->options.dry_run) {
			message_set(&vm->refusal, found);
			message_set(
			    &vm->hint,
			    "give the VM that image with 'hvcluster vm edit', or delete it");
		}
	}
}

/* *ret stays NULL unless the operation was waited for, and has ended. */
static enum hv_rc send_drain(struct cli *cli, const Hv__DiskMove *move, Hv__ControlResponse **ret)
{
	_cleanup_free_ char *subject = hv_xasprintf("storage %s", cli->args[0]);
	const struct request_words words = {subject, "drained", "hvcluster op list", NULL, NULL};
	_cleanup_response_ Hv__ControlResponse *sent = NULL;
	Hv__StorageDrain drain = HV__STORAGE_DRAIN__INIT;
	Hv__Command command = HV__COMMAND__INIT;
	enum hv_rc rc;

	drain.storage = (char *)cli->args[0];
	drain.to = move->to;
	drain.keep_old = move->keep_old;
	drain.bytes_per_s = move->bytes_per_s;
	drain.force = move->force;
	command.body_case = HV__COMMAND__BODY_STORAGE_DRAIN;
	command.storage_drain = &drain;
	if (!cli->options.wait)
		return cli_command(cli, &command, &words);
	rc = cli_send(cli, &command, &words, &sent);
	return sent ? cli_follow_op(cli, sent->command->op, &words, ret) : rc;
}

enum hv_rc cmd_storage_drain(struct cli *cli)
{
	_cleanup_message_ Hv__DiskMove *move = MESSAGE_NEW(disk_move);
	_cleanup_response_ Hv__ControlResponse *planned = NULL, *ended = NULL;
	Hv__StorageDrainRequest request = HV__STORAGE_DRAIN_REQUEST__INIT;
	enum hv_rc rc;

	if (!cli->options.to)
		return cli_fail(cli, HV_USAGE, "hvcluster help storage drain",
				"'storage drain' needs " OPT("--to") " STORAGE");
	rc = cli_check_name(cli, "storage", cli->args[0]);
	if (rc == HV_OK)
		rc = disk_move_read_options(cli, cli->options.to, move);
	if (rc != HV_OK)
		return rc;
	request.storage = (char *)cli->args[0];
	request.to = move->to;
	request.force = move->force;
	rc = cli_ask_list(cli, HV__CONTROL_REQUEST__BODY_STORAGE_DRAIN, &request.base, &planned);
	if (rc != HV_OK)
		return rc;
	find_old_bases(cli, planned->storage_drain);
	tell_warnings(cli, planned->storage_drain);
	if (!move->keep_old)
		trash_warn_of_drain(cli, cli->args[0]);
	rc = send_drain(cli, move, &ended);
	if (rc == HV_TRIED)
		return report(cli, planned, move->to, NULL);
	if (!ended)
		return rc;
	take_results(cli, &request, planned->storage_drain, ended->op);
	return report(cli, planned, move->to, ended->op);
}
