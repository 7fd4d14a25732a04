/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The shutdown of all hosts, and the start after it. */
#include "cli/await.h"
#include "cli/confirm.h"
#include "cli/dry_run.h"
#include "cli/output/fault.h"
#include "cli/output/notice.h"
#include "cli/vm/bulk.h"

#include <jansson.h>
#include <string.h>

#define LOOK "hvcluster vm list"

enum hv_rc loss_of_site(struct cli *cli, struct loss *loss)
{
	(void)cli;
	loss_add(loss, "All VMs are shut down, and all hosts of the cluster are powered off.");
	return HV_OK;
}

static void put_names(struct cli *cli, const char *heading, const json_t *names)
{
	out_printf(&cli->out, PLAIN, "%s:%s", heading, json_array_size(names) ? "" : " none");
	for (size_t i = 0; i < json_array_size(names); i++)
		out_printf(&cli->out, PLAIN, "%s %s", i ? "," : "",
			   json_string_value(json_array_get(names, i)));
	out_printf(&cli->out, PLAIN, "\n");
}

static void warn_of_apart_host(struct cli *cli, const Hv__StatusResponse *s, const Hv__NodeInfo *n)
{
	if (s->active && !s->deciding) {
		cli_obstacle(cli, "if that cannot wait: systemctl poweroff, on all hosts at once",
			     "the shutdown would be refused: nothing is decided while %s is apart",
			     n->name);
		cli->exit_status = hv_rc_exit_status(HV_REFUSED);
	} else if (n->vms) {
		cli_notice(cli, NOTICE_COMMAND_WARNING,
			   "%s is apart. Unless clusterd runs there, its guests are not shut down, "
			   "and its watchdog resets it",
			   n->name);
	}
}

static enum hv_rc shutdown_dry_run(struct cli *cli, const Hv__Command *command)
{
	_cleanup_response_ Hv__ControlResponse *status = NULL, *list = NULL;
	json_auto_t *vms = json_array(), *nodes = json_array();
	enum hv_rc rc = cli_ask_typed(cli, HV__CONTROL_REQUEST__BODY_STATUS, &status);

	if (rc == HV_OK)
		rc = vm_list_selected(cli, NULL, &list);
	if (rc != HV_OK)
		return rc;
	for (size_t i = 0; i < list->vm_list->n_vms; i++)
		if (*list->vm_list->vms[i]->node)
			json_array_append_new(vms, json_text(list->vm_list->vms[i]->name));
	for (size_t i = 0; i < status->status->n_nodes; i++)
		json_array_append_new(nodes, json_text(status->status->nodes[i]->name));
	for (size_t i = 0; i < status->status->n_nodes; i++)
		if (status->status->nodes[i]->apart)
			warn_of_apart_host(cli, status->status, status->status->nodes[i]);
	if (!cli->options.json) {
		show_stale(cli, list);
		put_names(cli, "VMs that would be shut down", vms);
		put_names(cli, "Hosts that would then power off, if they are online", nodes);
	}
	rc =
	    dry_run_try(cli, command,
			(struct plan_trial){.as_view = true, .tells_obstacles = !cli->exit_status});
	if (cli->options.json)
		json_show(cli, list, json_pack("{sO sO}", "vms", vms, "nodes", nodes), false);
	else
		out_printf(&cli->out, PLAIN, "Nothing was changed.\n");
	return dry_run_ends(cli, rc);
}

enum hv_rc cmd_shutdown(struct cli *cli)
{
	const struct request_words words = {
	    .subject = "the site",
	    .done = "shut down: the guests have stopped, and the hosts power off",
	    .look = "hvcluster status",
	    .accepted = "will be shut down: the guests stop, then the hosts power off",
	    .failed = "not shut down completely"};
	Hv__Command command = HV__COMMAND__INIT;
	Hv__SiteShutdown down = HV__SITE_SHUTDOWN__INIT;
	enum hv_rc rc;

	down.hold = cli->options.hold;
	command.body_case = HV__COMMAND__BODY_SITE_SHUTDOWN;
	command.site_shutdown = &down;
	if (cli->options.dry_run)
		return shutdown_dry_run(cli, &command);
	if (!cli->options.yes && !confirm_is_possible(cli))
		return cli_fail(cli, HV_USAGE, SAME_WITH("--yes"),
				NO_TERMINAL "nothing was shut down");
	rc = cli_command(cli, &command, &words);
	if ((rc == HV_NO_QUORUM || rc == HV_TRY_AGAIN) && !cli->options.json)
		out_text(&cli->err, PLAIN,
			 "'systemctl poweroff' on each host shuts its guests down without the "
			 "cluster.\n");
	return rc;
}

static uint32_t vms_in(const Hv__StatusResponse *s, const char *state)
{
	for (size_t i = 0; i < s->n_vm_states; i++)
		if (strcmp(s->vm_states[i]->name, state) == 0)
			return s->vm_states[i]->count;
	return 0;
}

/* A guest that still stops for a shutdown that was called off starts afterwards. */
static bool starts_are_due(const Hv__StatusResponse *s)
{
	return strncmp(s->arm, "disarmed", strlen("disarmed")) != 0 &&
	       vms_in(s, "pending") + vms_in(s, "starting") + vms_in(s, "stopping") > 0;
}

/* The startup is no operation: the VMs start by the usual rules. `ret` is the last status. */
static enum hv_rc wait_for_starts(struct cli *cli, Hv__ControlResponse **ret)
{
	_cleanup_await_ struct await a = {
	    .cli = cli, .what = "the site is up, but its VMs", .hint = LOOK};
	uint32_t down;
	Hv__ControlRequest request = HV__CONTROL_REQUEST__INIT;
	Hv__StatusRequest query = HV__STATUS_REQUEST__INIT;

	request.body_case = HV__CONTROL_REQUEST__BODY_STATUS;
	request.status = &query;
	do {
		if (!cli_await(&a, &request))
			return await_fail(&a,
					  "the site is up, and VMs are still starting after %u s",
					  cli->options.timeout_s);
	} while (starts_are_due(a.answer->status));
	*ret = steal_ptr(a.answer);
	down = vms_in((*ret)->status, "failed") + vms_in((*ret)->status, "blocked") +
	       vms_in((*ret)->status, "recovering") + vms_in((*ret)->status, "frozen");
	return down ? cli_fail(cli, HV_FAILED, LOOK, "the site is up, but %u VM%s could not start",
			       down, down == 1 ? "" : "s")
		    : HV_OK;
}

static enum hv_rc start_and_wait(struct cli *cli, Hv__Command *command,
				 const struct request_words *words)
{
	_cleanup_response_ Hv__ControlResponse *accepted = NULL, *last = NULL;
	enum hv_rc rc = cli_send(cli, command, words, &accepted);
	uint32_t running;

	if (!accepted)
		return rc;
	if (*accepted->command->warning)
		cli_notice(cli, NOTICE_COMMAND_WARNING, "%s: %s", words->subject,
			   accepted->command->warning);
	rc = wait_for_starts(cli, &last);
	if (rc != HV_OK || !last)
		return rc;
	running = vms_in(last->status, "running");
	if (cli->options.json)
		json_show(cli, last, json_of(&accepted->command->base), false);
	else
		out_printf(&cli->out, PLAIN, "the site: up, %u %s\n", running,
			   running == 1 ? "VM runs" : "VMs run");
	return HV_OK;
}

enum hv_rc cmd_startup(struct cli *cli)
{
	const struct request_words words = {"the site", "up", "hvcluster status", NULL, NULL};
	Hv__Command command = HV__COMMAND__INIT;
	Hv__SiteStartup up = HV__SITE_STARTUP__INIT;

	command.body_case = HV__COMMAND__BODY_SITE_STARTUP;
	command.site_startup = &up;
	return cli->options.wait ? start_and_wait(cli, &command, &words)
				 : cli_command(cli, &command, &words);
}
