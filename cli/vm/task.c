/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cli/vm/task.h"

#include "proto/message.h"

static enum hv_rc send_task(struct cli *cli, const Hv__VmTask *task, const ProtobufCMessage *data,
			    const char *done, bool fails_over)
{
	size_t len = data ? protobuf_c_message_get_packed_size(data) : 0;
	_cleanup_free_ uint8_t *bytes = hv_xcalloc(1, len + 1);
	_cleanup_free_ char *subject = hv_xasprintf("vm %s", task->name);
	_cleanup_free_ char *look = hv_xasprintf("hvcluster vm show %s", task->name);
	_cleanup_free_ char *summary = hv_xstrndup(task->summary, HV_TEXT_MAX / 2);
	const struct request_words words = {
	    subject, done, task->create ? "hvcluster events -n 20" : look, NULL, NULL};
	Hv__Command command = HV__COMMAND__INIT;
	Hv__ReplicaRestore restore = HV__REPLICA_RESTORE__INIT;
	Hv__VmTask packed = *task;
	enum hv_rc rc = cli_check_name(cli, "VM", task->name);

	if (rc != HV_OK)
		return rc;
	if (data)
		protobuf_c_message_pack(data, bytes);
	hv_text_flatten(summary);
	packed.summary = summary;
	packed.purge = cli->options.purge;
	packed.data = (ProtobufCBinaryData){len, bytes};
	if (cli->task_held) {
		*cli->task_held = message_copy(&packed.base);
		return HV_OK;
	}
	command.body_case = HV__COMMAND__BODY_VM_TASK;
	command.vm_task = &packed;
	if (fails_over) {
		restore.replace = &packed;
		restore.force = cli->options.force;
		command.body_case = HV__COMMAND__BODY_REPLICA_RESTORE;
		command.replica_restore = &restore;
	}
	return cli_command(cli, &command, &words);
}

enum hv_rc cli_task(struct cli *cli, Hv__VmTask *task, const ProtobufCMessage *data,
		    const char *done)
{
	return send_task(cli, task, data, done, false);
}

enum hv_rc cli_task_with_failover(struct cli *cli, const Hv__VmTask *task,
				  const ProtobufCMessage *data, const char *done)
{
	return send_task(cli, task, data, done, true);
}
