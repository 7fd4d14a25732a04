/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Hosts that go down on purpose or by force, and hands off the whole cluster. */
#include "base/child.h"
#include "cli/await.h"
#include "cli/dry_run.h"
#include "cli/output/document.h"
#include "cli/output/format.h"
#include "proto/message.h"

#include <string.h>

#define AT_ONCE "%s is switched off at once, with all that runs on it"
#define JOINS_MS 15000 /* a host reports within 5 s, even if its libvirt is silent */

/* Is the node this host? --execute works only there. */
static enum hv_rc check_local(struct cli *cli)
{
	_cleanup_response_ Hv__ControlResponse *response = NULL;
	_cleanup_free_ char *hint = NULL;
	enum hv_rc rc = cli_ask_node(cli, &response);

	if (rc != HV_OK || response->node_show->node->self)
		return rc;
	hint = hv_xasprintf("ssh %s hvcluster host %s %s --execute", cli->args[0],
			    cli->command->name, cli->args[0]);
	return cli_fail(cli, HV_REFUSED, hint, OPT("--execute") " works on the host itself");
}

static enum hv_rc systemctl(struct cli *cli, const char *verb)
{
	const char *const argv[] = {"systemctl", verb, NULL};

	if (child_run(&(struct child_spec){.argv = argv}) != 0)
		return cli_fail(cli, HV_FAILED, NULL, "systemctl %s failed", verb);
	return HV_OK;
}

static enum hv_rc announce(struct cli *cli, bool reboot)
{
	Hv__Command command = HV__COMMAND__INIT;
	Hv__NodeShutdown down = HV__NODE_SHUTDOWN__INIT;
	enum hv_rc rc = cli->options.execute ? check_local(cli) : HV_OK;

	if (rc != HV_OK)
		return rc;
	down.node = (char *)cli->args[0];
	down.reboot = reboot;
	down.cancel = cli->options.cancel;
	command.body_case = HV__COMMAND__BODY_NODE_SHUTDOWN;
	command.node_shutdown = &down;
	/* The command always waits, because the result is that the host may go down. */
	cli->options.wait = !down.cancel;
	rc = cli_change(cli, &command, "show", down.cancel ? "stays" : "may go down now");
	if (rc != HV_OK || !cli->options.execute || down.cancel)
		return rc;
	document_flush(cli); /* the shutdown ends this program */
	fflush(cli->out.file);
	return systemctl(cli, reboot ? "reboot" : "poweroff");
}

enum hv_rc cmd_node_shutdown(struct cli *cli)
{
	return announce(cli, false);
}

enum hv_rc cmd_node_reboot(struct cli *cli)
{
	return announce(cli, true);
}

/* A host tells its boot when it has joined. */
static bool has_booted_since(struct cli *cli, const char *boot_id)
{
	_cleanup_await_ struct await a = {.cli = cli, .limit_ms = JOINS_MS};
	Hv__ControlRequest request = HV__CONTROL_REQUEST__INIT;
	Hv__NodeShowRequest query = HV__NODE_SHOW_REQUEST__INIT;

	request.body_case = HV__CONTROL_REQUEST__BODY_NODE_SHOW;
	request.node_show = &query;
	query.name = (char *)cli->args[0];
	while (cli_await(&a, &request) && a.answer->node_show->node) {
		const Hv__NodeInfo *n = a.answer->node_show->node;

		if (strcmp(n->state, "joining") != 0)
			return *boot_id && strcmp(n->boot_id, boot_id) != 0;
	}
	return false;
}

enum hv_rc cli_wait_fence(struct cli *cli, uint64_t op, const struct request_words *words,
			  Hv__ControlResponse **ret)
{
	_cleanup_response_ Hv__ControlResponse *before = NULL, *ended = NULL;
	enum hv_rc rc = cli_ask_node(cli, &before);

	if (rc == HV_OK)
		rc = cli_follow_op(cli, op, words, &ended);
	if (rc != HV_OK)
		return rc;
	if (ended->op->rc != HV_CANCELLED ||
	    !has_booted_since(cli, before->node_show->node->boot_id))
		return cli_wait_op(cli, op, words, ret);
	ended->op->rc = HV_OK;
	message_set(&ended->op->state, "done");
	message_set(&ended->op->text, "it was reset, and has booted again");
	if (!cli->options.json)
		out_printf(&cli->out, PLAIN, "%s: %s: %s\n", words->subject, words->done,
			   ended->op->text);
	*ret = steal_ptr(ended);
	return HV_OK;
}

enum hv_rc cmd_fence_node(struct cli *cli)
{
	_cleanup_free_ char *subject = hv_xasprintf("host %s", cli->args[0]);
	_cleanup_free_ char *look = hv_xasprintf("hvcluster host show %s", cli->args[0]);
	_cleanup_free_ char *hint = hv_xasprintf("hvcluster fence host %s --yes", cli->args[0]);
	const struct request_words words = {subject, "fenced", look, NULL, NULL};
	Hv__Command command = HV__COMMAND__INIT;
	Hv__NodeFence fence = HV__NODE_FENCE__INIT;
	enum hv_rc rc = cli_check_name(cli, "host", cli->args[0]);

	if (rc == HV_OK && !cli->options.yes && dry_run_is_on())
		dry_run_obstacle(cli, HV_USAGE, hint, AT_ONCE, cli->args[0]);
	else if (rc == HV_OK && !cli->options.yes)
		rc = cli_fail(cli, HV_USAGE, hint, AT_ONCE, cli->args[0]);
	if (rc != HV_OK)
		return rc;
	fence.node = (char *)cli->args[0];
	command.body_case = HV__COMMAND__BODY_NODE_FENCE;
	command.node_fence = &fence;
	return cli_command(cli, &command, &words);
}

static enum hv_rc set_arm(struct cli *cli, bool disarm, const char *done)
{
	const struct request_words words = {"the cluster", done, "hvcluster status", NULL, NULL};
	Hv__Command command = HV__COMMAND__INIT;
	Hv__Arm arm = HV__ARM__INIT;

	arm.disarm = disarm;
	arm.ignore = cli->options.ignore;
	command.body_case = HV__COMMAND__BODY_ARM;
	command.arm = &arm;
	return cli_command(cli, &command, &words);
}

enum hv_rc cmd_arm(struct cli *cli)
{
	return set_arm(cli, false, "armed");
}

enum hv_rc cmd_disarm(struct cli *cli)
{
	return set_arm(cli, true, "disarmed: nothing is fenced, started, stopped or moved");
}
