/* SPDX-License-Identifier: GPL-2.0-or-later */
/* vm restart: a stop and a start, which apply the changes that wait for a VM's next start. */
#include "cli/cli.h"
#include "cli/notice.h"

#include <signal.h>
#include <string.h>

/* The caller frees *ret_host. */
static enum hv_rc check_running(struct cli *cli, char **ret_host)
{
	_cleanup_response_ Hv__ControlResponse *r = NULL;
	_cleanup_free_ char *hint = NULL;
	enum hv_rc rc = cli_ask_vm(cli, false, false, &r);
	const Hv__VmInfo *vm = rc == HV_OK ? r->vm_show->vm : NULL;

	if (!vm)
		return rc;
	*ret_host = hv_xstrdup(vm->node);
	if (strcmp(vm->state, "running") == 0 && strcmp(vm->intent, "started") == 0)
		return HV_OK;
	hint = hv_xasprintf("hvcluster vm %s %s",
			    strcmp(vm->state, "stopped") == 0 ? "start" : "explain", vm->name);
	return cli_fail(cli, HV_REFUSED, hint, "VM '%s' is %s; only a running VM is restarted",
			vm->name, strcmp(vm->state, "running") == 0 ? "about to stop" : vm->state);
}

/* Not cli_command(): its document, and its warnings of lost protection, would be about half the work. */
static enum hv_rc stop(struct cli *cli)
{
	_cleanup_free_ char *subject = hv_xasprintf("vm %s", cli->args[0]);
	_cleanup_free_ char *look = hv_xasprintf("hvcluster vm explain %s", cli->args[0]);
	_cleanup_response_ Hv__ControlResponse *accepted = NULL, *ended = NULL;
	const struct request_words words = {subject, "stopped", look, NULL, NULL};
	Hv__Command command = HV__COMMAND__INIT;
	Hv__VmStop body = HV__VM_STOP__INIT;
	enum hv_rc rc;

	body.name = (char *)cli->args[0];
	body.reason = (char *)"for a restart";
	body.timeout_s = cli->options.grace_s;
	command.body_case = HV__COMMAND__BODY_VM_STOP;
	command.vm_stop = &body;
	rc = cli_send(cli, &command, &words, &accepted);
	if (!accepted || !accepted->command->op)
		return rc;
	rc = cli_wait_op(cli, accepted->command->op, &words, &ended);
	if (rc != HV_OK) {
		cli_notice(cli, NOTICE_PARTLY_DONE, "once %s has stopped, it stays stopped",
			   body.name);
		cli_advise(cli, "hvcluster vm start %s", body.name);
	}
	return rc;
}

/* The host may be drained by now, or too small for the changed VM. */
static bool still_fits(struct cli *cli, const char *host)
{
	Hv__VmShowRequest query = HV__VM_SHOW_REQUEST__INIT;
	_cleanup_response_ Hv__ControlResponse *r = NULL;

	query.name = (char *)cli->args[0];
	query.explain = true;
	if (cli_ask_list_quietly(cli, HV__CONTROL_REQUEST__BODY_VM_SHOW, &query.base, &r) != HV_OK)
		return false;
	for (size_t i = 0; i < r->vm_show->n_placement; i++)
		if (strcmp(r->vm_show->placement[i]->node, host) == 0)
			return r->vm_show->placement[i]->fits;
	return false;
}

enum hv_rc cmd_vm_restart(struct cli *cli)
{
	_cleanup_free_ char *host = NULL;
	enum hv_rc rc = check_running(cli, &host);

	if (!host || rc != HV_OK)
		return rc;
	/* A lost terminal must not leave the VM stopped. */
	signal(SIGHUP, SIG_IGN);
	signal(SIGPIPE, SIG_IGN);
	cli->options.wait = true;
	rc = stop(cli);
	if (rc != HV_OK)
		return rc;
	cli->options.on = still_fits(cli, host) ? host : NULL;
	rc = cmd_vm_start(cli);
	cli->options.on = NULL;
	return rc;
}
