/* SPDX-License-Identifier: GPL-2.0-or-later */
/* `disk move` and `disk compact`. */
#include "cli/vm/disk_move.h"

#include "cli/parse/path_word.h"
#include "cli/storage/room_left.h"
#include "cli/vm/task.h"
#include "cli/vm/write_check.h"
#include "proto/message.h"
#include "cli/trash/trash.h"
#include "cli/parse/values.h"

#include <string.h>

#define BANDWIDTH_MIN (64 << 10)

enum hv_rc disk_move_read_options(struct cli *cli, const char *to, Hv__DiskMove *move)
{
	move->to = strchr(to, '/') || *to == '.' ? path_word_absolute(to) : hv_xstrdup(to);
	move->keep_old = cli->options.keep_old;
	move->force = cli->options.force;
	move->bytes_per_s = value_bytes(cli->options.bandwidth);
	if (move->bytes_per_s && move->bytes_per_s < BANDWIDTH_MIN)
		return cli_fail(cli, HV_BAD_INPUT, OPT("--bandwidth") " 50M, or 0 for no limit",
				OPT("--bandwidth") ": the least is 64K");
	return HV_OK;
}

static enum hv_rc send_move(struct cli *cli, const char *vm, const Hv__DiskMove *move)
{
	_cleanup_free_ char *summary =
	    move->compacts ? hv_xasprintf("disk compact %s", cli->args[1])
			   : hv_xasprintf("disk move %s %s", cli->args[1], move->to);
	Hv__VmTask task = HV__VM_TASK__INIT;

	task.name = (char *)vm;
	task.kind = (char *)"move";
	task.summary = summary;
	return cli_task(cli, &task, &move->base, move->compacts ? "compacted" : "moved");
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
		rc = disk_move_read_options(cli, cli->args[2], move);
	if (rc == HV_OK)
		rc = write_check_latest(cli, cli->args[0], "moved");
	if (rc == HV_OK && !move->keep_old)
		trash_warn_of_base(cli, cli->args[0], *move->device ? move->device : NULL,
				   "when its disk moves");
	if (rc == HV_OK)
		rc = send_move(cli, cli->args[0], move);
	if (rc == HV_TRIED)
		room_for_moved_disks(cli, (struct moved_disks){(char **)cli->args, 1,
							       *move->device ? move->device : NULL,
							       .target = move->to});
	if (rc == HV_OK && cli->options.wait && !cli->options.json)
		name_disk_host(cli);
	return rc;
}

enum hv_rc cmd_disk_compact(struct cli *cli)
{
	_cleanup_message_ Hv__DiskMove *move = MESSAGE_NEW(disk_move);
	enum hv_rc rc = cli_check_name(cli, "disk", cli->args[1]);

	message_set(&move->device, cli->args[1]);
	move->compacts = true;
	if (rc == HV_OK)
		rc = disk_move_read_options(cli, "", move);
	if (rc == HV_OK)
		rc = write_check_latest(cli, cli->args[0], "compacted");
	if (rc != HV_OK)
		return rc;
	trash_warn_of_base(cli, cli->args[0], move->device, "when its disk is compacted");
	return send_move(cli, cli->args[0], move);
}
