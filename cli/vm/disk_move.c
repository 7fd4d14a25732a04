/* SPDX-License-Identifier: GPL-2.0-or-later */
/* `disk move`, and `storage drain`, which is one such move for each VM. */
#include "cli/capture.h"
#include "cli/notice.h"
#include "cli/path_word.h"
#include "cli/usage.h"
#include "cli/vm/task.h"
#include "proto/diskmove.pb-c.h"
#include "proto/message.h"
#include "cli/values.h"

#include <jansson.h>
#include <string.h>

#define BANDWIDTH_MIN (64 << 10)

/* A word without a slash is a storage's name. */
static enum hv_rc read_request(struct cli *cli, const char *to, Hv__DiskMove *move)
{
	move->to = strchr(to, '/') || *to == '.' ? path_word_absolute(to) : hv_xstrdup(to);
	move->keep_old = cli->options.keep_old;
	move->force = cli->options.force;
	move->bytes_per_s = value_bytes(cli->options.bandwidth);
	if (move->bytes_per_s && move->bytes_per_s < BANDWIDTH_MIN)
		return cli_fail(cli, HV_BAD_INPUT, "--bandwidth 50M, or 0 for no limit",
				"--bandwidth: the least is 64K");
	return HV_OK;
}

static enum hv_rc send_move(struct cli *cli, const char *vm, const Hv__DiskMove *move)
{
	_cleanup_free_ char *summary =
	    *move->from ? hv_xasprintf("storage drain %s --to %s", move->from, move->to)
			: hv_xasprintf("disk move %s %s", cli->args[1], move->to);
	Hv__VmTask task = HV__VM_TASK__INIT;

	task.name = (char *)vm;
	task.kind = (char *)"move";
	task.summary = summary;
	return cli_task(cli, &task, &move->base, "moved");
}

/* Each host has a local storage's path, and a stopped VM is listed without a host. */
static void name_disk_host(struct cli *cli)
{
	_cleanup_response_ Hv__ControlResponse *r = NULL;
	Hv__VmShowRequest query = HV__VM_SHOW_REQUEST__INIT;
	const Hv__VmInfo *vm;

	query.name = (char *)cli->args[0];
	if (cli_ask_list_quietly(cli, HV__CONTROL_REQUEST__BODY_VM_SHOW, &query.base, &r) != HV_OK)
		return;
	vm = r->vm_show->vm;
	if (vm && *vm->disk_host && !*vm->node)
		out_printf(&cli->out, PLAIN, "vm %s: its local disks are on %s\n", vm->name,
			   vm->disk_host);
}

enum hv_rc cmd_disk_move(struct cli *cli)
{
	_cleanup_message_ Hv__DiskMove *move = MESSAGE_NEW(disk_move);
	enum hv_rc rc = cli_check_name(cli, "disk", cli->args[1]);

	if (strcmp(cli->args[1], "all") != 0)
		message_set(&move->device, cli->args[1]);
	if (rc == HV_OK)
		rc = read_request(cli, cli->args[2], move);
	if (rc == HV_OK)
		rc = send_move(cli, cli->args[0], move);
	if (rc == HV_OK && cli->options.wait && !cli->options.json)
		name_disk_host(cli);
	return rc;
}

/* ---- storage drain */

/* With --json the move's own document is caught, so that the drain prints only one. */
static enum hv_rc drain_vm(struct cli *cli, const Hv__DiskMove *move, Hv__DrainedVm *vm)
{
	const char *text = "its move has not succeeded", *hint = "";
	json_auto_t *document = json_pack("{so}", "name", json_text(vm->name));
	const bool json = cli->options.json;
	struct capture capture;
	enum hv_rc rc;

	if (json)
		capture_begin(cli, &capture);
	rc = send_move(cli, vm->name, move);
	if (json)
		capture_end(cli, &capture, document);
	json_unpack(document, "{s:{s:s,s:s}}", "error", "text", &text, "hint", &hint);
	vm->moved = rc == HV_OK;
	if (rc != HV_OK) {
		message_set(&vm->refusal, text);
		message_set(&vm->hint, hint);
	}
	return rc;
}

/* Returns the result that has ended the drain early, or HV_OK. */
static enum hv_rc drain_all(struct cli *cli, const Hv__DiskMove *move,
			    const Hv__StorageDrainResponse *plan)
{
	for (size_t i = 0; i < plan->n_vms; i++) {
		Hv__DrainedVm *vm = plan->vms[i];
		enum hv_rc rc = vm->n_moves && !*vm->refusal ? drain_vm(cli, move, vm) : HV_OK;

		if (rc == HV_CANCELLED || rc == HV_TIMEOUT || rc == HV_NO_DAEMON ||
		    rc == HV_NO_QUORUM || rc == HV_NOT_PERMITTED || rc == HV_UNCERTAIN)
			return rc;
	}
	return HV_OK;
}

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

/* Only a host sees the backing files that images name, and VMs may have come meanwhile. */
static bool is_still_used(struct cli *cli, const char *storage)
{
	_cleanup_usage_ struct usage u = {.error = ""};
	const Hv__StorageUsage *figures;

	usage_ask(cli, NULL, storage, &u);
	figures = usage_of_storage(u.figures, storage);
	if (!figures)
		cli_notice(cli, NOTICE_NOT_CHECKED,
			   "it is not known whether disks elsewhere have backing files "
			   "in that storage: see LAYERS in 'hvcluster disk list'");
	return figures && figures->used_bytes;
}

static enum hv_rc report(struct cli *cli, const Hv__ControlResponse *response, enum hv_rc rc)
{
	const Hv__StorageDrainResponse *plan = response->storage_drain;
	const char *name = cli->args[0];
	_cleanup_free_ char *look = hv_xasprintf("hvcluster storage show %s", name);
	json_auto_t *document = json_of(&plan->base);
	bool dry = cli->options.dry_run;
	size_t left = 0;

	for (size_t i = 0; i < plan->n_vms; i++) {
		const Hv__DrainedVm *vm = plan->vms[i];

		left += vm->n_stays || *vm->refusal || (!dry && !vm->moved);
		if (!cli->options.json)
			show_vm(cli, vm);
		if (dry && *vm->warning && !*vm->refusal)
			cli_notice(cli, NOTICE_COMMAND_WARNING, "vm %s: %s", vm->name, vm->warning);
	}
	if (dry && left)
		cli->exit_status = hv_rc_exit_status(HV_HELD);
	cli->json_extra = document;
	if (!dry && left)
		rc = cli_fail(cli, rc ? rc : HV_HELD, "remove the causes, and repeat the command",
			      "storage %s: not drained: it keeps files of %zu of its %zu VMs", name,
			      left, plan->n_vms);
	else if (!dry && is_still_used(cli, name))
		rc = cli_fail(
		    cli, HV_HELD, look,
		    "storage %s: not drained: VMs still need files in it, such as snapshots, "
		    "or backing files of disks that are elsewhere",
		    name);
	else if (cli->options.json)
		json_show(cli, response, json_object(), false);
	else if (dry)
		out_printf(&cli->out, PLAIN, "storage %s: %zu of its %zu VMs would leave it\n",
			   name, plan->n_vms - left, plan->n_vms);
	else
		out_printf(&cli->out, PLAIN, "storage %s: drained\n", name);
	cli->json_extra = NULL;
	return rc;
}

enum hv_rc cmd_storage_drain(struct cli *cli)
{
	_cleanup_message_ Hv__DiskMove *move = MESSAGE_NEW(disk_move);
	_cleanup_response_ Hv__ControlResponse *response = NULL;
	Hv__StorageDrainRequest request = HV__STORAGE_DRAIN_REQUEST__INIT;
	enum hv_rc rc;

	if (!cli->options.to)
		return cli_fail(cli, HV_USAGE, "hvcluster help storage drain",
				"'storage drain' needs --to STORAGE");
	rc = cli_check_name(cli, "storage", cli->args[0]);
	if (rc == HV_OK)
		rc = read_request(cli, cli->options.to, move);
	if (rc != HV_OK)
		return rc;
	message_set(&move->from, cli->args[0]);
	request.storage = move->from;
	request.to = move->to;
	request.force = move->force;
	rc = cli_ask_list(cli, HV__CONTROL_REQUEST__BODY_STORAGE_DRAIN, &request.base, &response);
	if (rc != HV_OK)
		return rc;
	return report(cli, response,
		      cli->options.dry_run ? HV_OK : drain_all(cli, move, response->storage_drain));
}
