/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Upgrades: how far they are, the restart of a host's clusterd as the new release, and the end. */
#include "base/child.h"
#include "base/file.h"
#include "cli/await.h"
#include "cli/confirm.h"
#include "cli/maintenance/cmd_roll.h"
#include "cli/output/format.h"
#include "cli/trash/trash.h"
#include "proto/phrases.h"
#include "resource/state/level.h"

#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#define SYSTEMCTL_MS 60000
#define VERSION_MS 60000
#define BACK_MS 60000 /* until clusterd takes part, or says for whom it waits */

static void show_upgrade(const struct out *o, const Hv__UpgradeResponse *u)
{
	_cleanup_(table_done) struct table t = {0};

	out_printf(o, BOLD, "The cluster has level %u: ", u->level);
	out_printf(o, PLAIN, "%s.\n\n", u->text);
	table_init(&t, 0, "HOST|VERSION|>LEVEL|MISSING");
	for (size_t i = 0; i < u->n_hosts; i++) {
		const Hv__UpgradeHost *h = u->hosts[i];

		table_cell(&t, PLAIN, "%s", h->name);
		table_cell(&t, PLAIN, "%s", *h->version ? h->version : "-");
		table_cell(&t, PLAIN, "%u", h->level);
		table_cell(&t, YELLOW, "%s", h->missing);
	}
	table_print(&t, o);
}

enum hv_rc cmd_upgrade(struct cli *cli)
{
	_cleanup_response_ Hv__ControlResponse *response = NULL;
	Hv__ControlRequest request = HV__CONTROL_REQUEST__INIT;
	Hv__UpgradeRequest upgrade = HV__UPGRADE_REQUEST__INIT;
	enum hv_rc rc;

	request.body_case = HV__CONTROL_REQUEST__BODY_UPGRADE;
	request.upgrade = &upgrade;
	rc = cli_ask(cli, &request, HV__CONTROL_RESPONSE__BODY_UPGRADE, &response);
	if (rc != HV_OK)
		return rc;
	if (cli->options.json) {
		json_show(cli, response, json_of(&response->upgrade->base), false);
		return HV_OK;
	}
	show_stale(cli, response);
	show_upgrade(&cli->out, response->upgrade);
	if (response->upgrade->level >= gate_level(GATE_TRASH))
		trash_offer(cli);
	return HV_OK;
}

enum hv_rc cmd_upgrade_finish(struct cli *cli)
{
	const struct request_words words = {"the upgrade", "finished", "hvcluster upgrade", NULL,
					    NULL};
	Hv__Command command = HV__COMMAND__INIT;
	Hv__UpgradeFinish finish = HV__UPGRADE_FINISH__INIT;
	enum hv_rc rc;

	command.body_case = HV__COMMAND__BODY_UPGRADE_FINISH;
	command.upgrade_finish = &finish;
	rc = cli_command(cli, &command, &words);
	if (rc == HV_OK && !cli->options.json)
		trash_offer(cli);
	return rc;
}

/* It takes a word, because a "y" may have been typed ahead during the long wait. */
enum hv_rc upgrade_offer_finish(struct cli *cli)
{
	_cleanup_response_ Hv__ControlResponse *response = NULL;
	Hv__ControlRequest request = HV__CONTROL_REQUEST__INIT;
	Hv__UpgradeRequest upgrade = HV__UPGRADE_REQUEST__INIT;

	request.body_case = HV__CONTROL_REQUEST__BODY_UPGRADE;
	request.upgrade = &upgrade;
	if (!confirm_is_possible(cli) || geteuid() != 0 ||
	    cli_ask(cli, &request, HV__CONTROL_RESPONSE__BODY_UPGRADE, &response) != HV_OK ||
	    response->stale || !response->upgrade->ends_in_ms)
		return HV_OK;
	out_printf(&cli->out, PLAIN, "\nThe cluster has level %u: %s.\n", response->upgrade->level,
		   response->upgrade->text);
	if (!confirm_offer(cli,
			   "Finish the upgrade now? No host can go back to the former release "
			   "afterwards. Enter leaves it for later.\n",
			   "finish"))
		return HV_OK;
	return cmd_upgrade_finish(cli);
}

/* ---------------------------------------------------------------- may it be restarted? */

static bool says_disarmed(const Hv__StatusResponse *s)
{
	for (size_t i = 0; i < s->n_warnings; i++)
		if (phrases_is_disarmed(s->warnings[i]))
			return true;
	return false;
}

static const char *quorum_loss(const Hv__SettingsResponse *s)
{
	for (size_t i = 0; i < s->n_settings; i++)
		if (strcmp(s->settings[i]->key, "quorum_loss") == 0)
			return s->settings[i]->value;
	return "";
}

/*
 * The release of level 1 and this one do not work together: until most hosts are upgraded, some are
 * not part of the cluster. An armed cluster would fence them; with quorum_loss the former release
 * stops its VMs even while disarmed.
 */
static enum hv_rc check_former(struct cli *cli, const Hv__StatusResponse *s)
{
	_cleanup_response_ Hv__ControlResponse *response = NULL;
	Hv__ControlRequest request = HV__CONTROL_REQUEST__INIT;
	Hv__SettingsRequest settings = HV__SETTINGS_REQUEST__INIT;
	const char *loss;
	enum hv_rc rc;

	if (!says_disarmed(s))
		return cli_fail(
		    cli, HV_REFUSED, "hvcluster disarm",
		    "hvcluster %s runs here, which does not work together with later releases: "
		    "while the cluster is armed, each host that is upgraded would be fenced",
		    s->version);
	request.body_case = HV__CONTROL_REQUEST__BODY_SETTINGS;
	request.settings = &settings;
	rc = cli_ask(cli, &request, HV__CONTROL_RESPONSE__BODY_SETTINGS, &response);
	if (rc != HV_OK)
		return rc;
	loss = quorum_loss(response->settings);
	if (strcmp(loss, "stop") == 0 || strcmp(loss, "self-fence") == 0)
		return cli_fail(
		    cli, HV_REFUSED, "hvcluster settings set quorum_loss freeze",
		    "with quorum_loss=%s hosts that wait for their upgrade would stop their "
		    "VMs",
		    loss);
	return HV_OK;
}

/* The level of the clusterd that is installed in the place of the running one; 0: not known. */
static unsigned installed_level(pid_t pid)
{
	_cleanup_free_ char *path = hv_xasprintf("/proc/%d/cmdline", (int)pid);
	char program[4096] = "", text[256] = "";
	const char *const argv[] = {program, "--version", NULL};

	if (file_peek(path, program, sizeof(program)) <= 0 ||
	    child_ask(argv, VERSION_MS, text, sizeof(text)) != 0 || !*text)
		return 0;
	return phrases_level(text);
}

/*
 * A clusterd that has just started does not lead without a majority, unless the one before has left
 * it the note of a last host. Release 0.19.0 and older leave none.
 */
static bool would_not_come_back(const Hv__StatusResponse *s)
{
	uint32_t votes = 0, total = 0, members = 0;

	for (size_t i = 0; i < s->n_nodes; i++) {
		const Hv__NodeInfo *n = s->nodes[i];
		bool member = strcmp(n->state, "online") == 0 || strcmp(n->state, "joining") == 0;

		members += member;
		votes += member ? n->votes : 0;
		total += n->votes;
	}
	return s->active && !s->last_host && members == 1 && 2 * votes <= total && total;
}

static enum hv_rc check(struct cli *cli, const Hv__StatusResponse *s, pid_t pid)
{
	unsigned installed = installed_level(pid);

	if (!installed)
		return cli_fail(cli, HV_REFUSED,
				SHELL_CMD("clusterd --version") "; then " SAME_COMMAND " again",
				"the installed clusterd has failed to tell its level, or took too "
				"long; nothing was restarted");
	if (installed < s->feature || installed < 2)
		return cli_fail(cli, HV_REFUSED, "install the release of the other hosts",
				"the installed clusterd speaks level %u, and the cluster has level "
				"%u: it could not take part, and this host would be fenced",
				installed, s->feature);
	if (would_not_come_back(s))
		return cli_fail(cli, HV_REFUSED,
				"bring another host back; then " SAME_COMMAND " again",
				"this host is the only member, and its clusterd (%s) would not "
				"come back as the cluster: the VMs could be reset, and would stay "
				"down. Nothing was restarted",
				s->version);
	return s->level ? HV_OK : check_former(cli, s);
}

/* ---------------------------------------------------------------- restarting it */

static int systemctl(const char *verb, const char *unit)
{
	return child_run(
	    &(struct child_spec){.argv = (const char *const[]){"systemctl", verb, unit, NULL},
				 .in = CHILD_NOTHING,
				 .out = STDERR_FILENO,
				 .timeout_ms = SYSTEMCTL_MS});
}

/* If systemd has not started clusterd, its supervisor starts it again when it ends. */
static enum hv_rc restart(struct cli *cli, pid_t pid)
{
	if (access("/run/systemd/system", F_OK) == 0 && systemctl("is-active", "clusterd") == 0) {
		systemctl("daemon-reload", NULL);
		return systemctl("restart", "clusterd") == 0
			   ? HV_OK
			   : cli_fail(cli, HV_FAILED, SHELL_CMD("journalctl -u clusterd"),
				      "systemctl restart clusterd failed");
	}
	return kill(pid, SIGTERM) == 0
		   ? HV_OK
		   : cli_fail(cli, HV_FAILED, NULL, "clusterd (process %d) cannot be told to end",
			      (int)pid);
}

/* Waits until the new clusterd takes part, or says for whom it waits. */
static enum hv_rc await_restart(struct cli *cli, pid_t old)
{
	_cleanup_await_ struct await a = {.cli = cli,
					  .limit_ms = BACK_MS,
					  .takes_stale = true,
					  .takes_refusals = true,
					  .daemon_starts = true};
	Hv__ControlRequest request = HV__CONTROL_REQUEST__INIT;
	Hv__StatusRequest status = HV__STATUS_REQUEST__INIT;

	request.body_case = HV__CONTROL_REQUEST__BODY_STATUS;
	request.status = &status;
	while (cli_await(&a, &request)) {
		const Hv__StatusResponse *s = a.answer->status;

		if (client_daemon(&cli->client) != old &&
		    a.answer->body_case == HV__CONTROL_RESPONSE__BODY_STATUS &&
		    (s->active || s->n_awaited)) {
			out_printf(&cli->out, PLAIN, "hvcluster %s runs here%s%s.\n", s->version,
				   s->active ? " and takes part" : "; it ",
				   s->active ? "" : s->local_reason);
			return HV_OK;
		}
		client_done(&cli->client);
	}
	return cli_fail(cli, HV_UNCERTAIN, "hvcluster status",
			"clusterd was restarted and does not take part yet");
}

enum hv_rc cmd_upgrade_restart(struct cli *cli)
{
	_cleanup_response_ Hv__ControlResponse *response = NULL;
	Hv__ControlRequest request = HV__CONTROL_REQUEST__INIT;
	Hv__StatusRequest status = HV__STATUS_REQUEST__INIT;
	pid_t pid;
	enum hv_rc rc;

	request.body_case = HV__CONTROL_REQUEST__BODY_STATUS;
	request.status = &status;
	rc = cli_ask(cli, &request, HV__CONTROL_RESPONSE__BODY_STATUS, &response);
	if (rc != HV_OK)
		return rc;
	pid = client_daemon(&cli->client);
	rc = check(cli, response->status, pid);
	if (rc == HV_OK)
		rc = restart(cli, pid);
	client_done(&cli->client);
	return rc == HV_OK ? await_restart(cli, pid) : rc;
}
