/* SPDX-License-Identifier: GPL-2.0-or-later */
/* task.h - begins a VM task from the command line. */
#ifndef HV_CLI_VM_TASK_H
#define HV_CLI_VM_TASK_H

#include "cli/cli.h"

/*
 * Packs `data` (may be NULL) into `task` and sends it, with --wait and --json as for every command.
 * `done` says the result in the past tense: "cloned".
 */
enum hv_rc cli_task(struct cli *cli, Hv__VmTask *task, const ProtobufCMessage *data,
		    const char *done);
/* The same for a restore in place of another site's VM, which is taken over first. */
enum hv_rc cli_task_with_failover(struct cli *cli, const Hv__VmTask *task,
				  const ProtobufCMessage *data, const char *done);

#endif
