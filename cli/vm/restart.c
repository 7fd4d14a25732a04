/* SPDX-License-Identifier: GPL-2.0-or-later */
/* vm restart: a stop and a start, which apply the changes that wait for a VM's next start. */
#include "base/child.h"
#include "base/file.h"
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

struct restart {
	struct cli *cli;
	const char *host;
	struct request_words words;
	uint64_t op; /* of the stop */
};

/* Not cli_command(): its document, and its warnings of lost protection, would be about half the work. */
static enum hv_rc begin_stop(struct restart *r)
{
	_cleanup_response_ Hv__ControlResponse *accepted = NULL;
	Hv__Command command = HV__COMMAND__INIT;
	Hv__VmStop body = HV__VM_STOP__INIT;
	enum hv_rc rc;

	body.name = (char *)r->cli->args[0];
	body.reason = (char *)"for a restart";
	body.timeout_s = r->cli->options.grace_s;
	command.body_case = HV__COMMAND__BODY_VM_STOP;
	command.vm_stop = &body;
	rc = cli_send(r->cli, &command, &r->words, &accepted);
	r->op = accepted ? accepted->command->op : 0;
	return rc;
}

static enum hv_rc await_stop(const struct restart *r)
{
	_cleanup_response_ Hv__ControlResponse *ended = NULL;

	return r->op ? cli_wait_op(r->cli, r->op, &r->words, &ended) : HV_OK;
}

static enum hv_rc start(const struct restart *r)
{
	enum hv_rc rc;

	r->cli->options.on = still_fits(r->cli, r->host) ? r->host : NULL;
	rc = cmd_vm_start(r->cli);
	r->cli->options.on = NULL;
	return rc;
}

/* The guard, a child: finishes the restart if its input ends, as it does when the command dies. */
static int guard_run(void *user)
{
	const struct restart *r = user;
	enum hv_rc rc;
	char byte;

	signal(SIGHUP, SIG_IGN);
	signal(SIGTERM, SIG_IGN);
	fd_read_all(STDIN_FILENO, &byte, 1);
	client_init(&r->cli->client);
	r->cli->options.timeout_s = 0;
	rc = await_stop(r);
	/* A stop that has run out of time may still succeed. */
	return (rc != HV_OK && rc != HV_TIMEOUT) || start(r) != HV_OK;
}

static enum hv_rc finish_guarded(struct restart *r)
{
	int ends[2] = {-1, -1};
	bool piped = pipe2(ends, O_CLOEXEC) == 0;
	_cleanup_close_ int input = ends[0], lifeline = ends[1];
	/* Declared last, so that the guard is killed before its input ends. */
	_cleanup_child_ struct child *guard =
	    piped ? child_start(&(struct child_spec){.function = guard_run,
						     .user = r,
						     .in = input,
						     .out = CHILD_NOTHING,
						     .err = CHILD_NOTHING,
						     .flags = CHILD_GROUP})
		  : NULL;
	const char *name = r->cli->args[0];
	enum hv_rc rc = await_stop(r);

	if (rc == HV_OK)
		return start(r);
	if (rc == HV_TIMEOUT && guard && !child_start_error(guard)) {
		child_detach(steal_ptr(guard));
		cli_notice(r->cli, NOTICE_VM_STATE, "%s starts again once it has stopped", name);
	} else {
		cli_notice(r->cli, NOTICE_PARTLY_DONE, "once %s has stopped, it stays stopped",
			   name);
		cli_advise(r->cli, "hvcluster vm start %s", name);
	}
	return rc;
}

enum hv_rc cmd_vm_restart(struct cli *cli)
{
	_cleanup_free_ char *subject = hv_xasprintf("vm %s", cli->args[0]), *host = NULL;
	_cleanup_free_ char *look = hv_xasprintf("hvcluster vm explain %s", cli->args[0]);
	enum hv_rc rc = check_running(cli, &host);
	struct restart r = {cli, host, {subject, "stopped", look, NULL, NULL}, 0};

	if (!host || rc != HV_OK)
		return rc;
	cli->options.wait = true;
	rc = begin_stop(&r);
	return rc == HV_OK ? finish_guarded(&r) : rc;
}
