/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Votes and what each loss would mean; the override when a majority is gone for good; the timers. */
#include "base/plural.h"
#include "base/text.h"
#include "cli/cli.h"
#include "cli/output/format.h"
#include "cli/output/notice.h"
#include "proto/phrases.h"

#include <ctype.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

static enum hv_rc ask_quorum(struct cli *cli, Hv__ControlResponse **ret)
{
	Hv__ControlRequest request = HV__CONTROL_REQUEST__INIT;
	Hv__QuorumRequest quorum = HV__QUORUM_REQUEST__INIT;

	request.body_case = HV__CONTROL_REQUEST__BODY_QUORUM;
	request.quorum = &quorum;
	return cli_ask(cli, &request, HV__CONTROL_RESPONSE__BODY_QUORUM, ret);
}

static void show_votes(const struct out *o, const Hv__QuorumResponse *q)
{
	out_printf(o, q->quorate ? GREEN : RED, "%s", q->quorate ? "Quorate" : "NOT QUORATE");
	out_printf(o, PLAIN, ": %u of %u vote%s", q->votes, q->votes_expected,
		   plural(q->votes_expected));
	if (q->quorate || q->votes < q->votes_needed)
		out_printf(o, PLAIN, ", %u needed", q->votes_needed);
	out_printf(o, PLAIN, "; mode %s\n", q->mode);
	if (strcmp(q->device_state, "standby") == 0)
		out_printf(o, PLAIN, "Quorum device: no vote while the number of hosts is odd\n");
	else if (*q->device)
		out_printf(o, strcmp(q->device_state, "votes") == 0 ? PLAIN : RED,
			   "Quorum device %s: %u vote%s, %s\n", q->device, q->device_votes,
			   q->device_votes == 1 ? "" : "s",
			   strcmp(q->device_state, "votes") == 0
			       ? "given to this part"
			       : "NOT GIVEN: can this host reach the witness?");
	if (*q->disk)
		out_printf(o, strcmp(q->disk_state, "failing") == 0 ? RED : PLAIN,
			   "Disk witness %s: %s%s%s\n", q->disk, q->disk_state,
			   *q->disk_text ? ", " : "", q->disk_text);
	if (*q->device_zone)
		out_printf(o, PLAIN, "The witness is in zone %s.\n", q->device_zone);
	if (codes_among(q->codes, CODE_OF_CLUSTER, q->may_lose_text))
		out_printf(o, q->may_lose ? PLAIN : RED, "The cluster %s.\n", q->may_lose_text);
	else if (*q->may_lose_text) /* it has its own subject */
		out_printf(o, RED, "%c%s.\n", toupper((unsigned char)*q->may_lose_text),
			   q->may_lose_text + 1);
}

static void show_voters(const struct out *o, const Hv__QuorumResponse *q)
{
	_cleanup_(table_done) struct table t = {0};

	table_init(&t, 0, "HOST|>VOTES|SEEN|IF IT WERE LOST");
	for (size_t i = 0; i < q->n_nodes; i++) {
		const Hv__QuorumNode *n = q->nodes[i];
		const Hv__QuorumLoss *loss = NULL;

		for (size_t k = 0; k < q->n_losses; k++)
			if (!q->losses[k]->device && strcmp(q->losses[k]->lost, n->name) == 0)
				loss = q->losses[k];
		table_cell(&t, PLAIN, "%s", n->name);
		table_cell(&t, PLAIN, "%u", n->votes);
		table_cell(&t, n->present ? PLAIN : RED, "%s",
			   n->present ? "yes"
			   : n->apart ? "apart"
				      : "no");
		table_cell(&t, loss && !loss->quorate ? RED : PLAIN, "%s", loss ? loss->text : "-");
	}
	for (size_t k = 0; k < q->n_losses; k++) {
		if (!q->losses[k]->device)
			continue;
		table_cell(&t, PLAIN, "%s", q->losses[k]->lost);
		table_cell(&t, PLAIN, "%u", q->device_votes);
		table_cell(&t, PLAIN, "yes");
		table_cell(&t, q->losses[k]->quorate ? PLAIN : RED, "%s", q->losses[k]->text);
	}
	table_print(&t, o);
}

static void show_way_out(const struct out *o, const Hv__QuorumResponse *q)
{
	if (q->step || q->can_force)
		fputc('\n', o->file);
	if (*q->waiting_text)
		out_printf(o, PLAIN, "This host decides nothing. %s\n", q->waiting_text);
	if (q->step)
		out_printf(o, PLAIN, "  try: %s\n", q->step->text);
	if (q->can_force && !q->ran_last)
		out_printf(o, PLAIN,
			   "If the missing hosts are gone for good: hvcluster help quorum force\n");
}

enum hv_rc cmd_quorum(struct cli *cli)
{
	_cleanup_response_ Hv__ControlResponse *response = NULL;
	enum hv_rc rc = ask_quorum(cli, &response);
	const Hv__QuorumResponse *q;

	if (rc != HV_OK)
		return rc;
	q = response->quorum;
	if (cli->options.json) {
		json_show(cli, response, json_of(&q->base), false);
		return HV_OK;
	}
	show_votes(&cli->out, q);
	fputc('\n', cli->out.file);
	show_voters(&cli->out, q);
	show_way_out(&cli->out, q);
	return HV_OK;
}

/* ---------------------------------------------------------------- force */

/* Explains the risk before anything is asked. */
static void say_risk(struct cli *cli, const Hv__QuorumResponse *q)
{
	const struct out *o = &cli->err;

	out_printf(o, RED,
		   "This part of the cluster has no quorum. You are about to make it go on without "
		   "one.\n");
	if (*q->waiting_text)
		out_printf(o, PLAIN, "%s\n", q->waiting_text);
	if (q->n_missing)
		out_printf(
		    o, PLAIN,
		    "The VMs of the hosts that are not seen are started here at once. If one "
		    "of them still runs,\n"
		    "or is switched on again with its old disk while these hosts are not "
		    "reached, VMs run twice\n"
		    "and destroy their disks. What the missing hosts decided last and this "
		    "part has not heard is lost.\n"
		    "Look at each machine: its power LED, its cable. Being silent is not "
		    "being off.\n");
	else
		out_printf(
		    o, PLAIN,
		    "It goes on with the log that this host holds; what only a lost log held "
		    "is gone.\n");
}

static enum hv_rc ask_for_each(struct cli *cli, const Hv__QuorumResponse *q)
{
	char line[HV_NAME_MAX + 16];

	if (!isatty(fileno(cli->in)))
		return cli_fail(
		    cli, HV_USAGE,
		    CMD("hvcluster quorum force --off HOST,... --yes") ", when you have seen that "
								       "each of them is off",
		    "there is no terminal to ask on");
	say_risk(cli, q);
	for (size_t i = 0; i < q->n_missing || i == 0; i++) {
		const char *word = q->n_missing ? q->missing[i] : "force";

		if (q->n_missing)
			out_printf(&cli->err, PLAIN,
				   "Have you seen that %s is off? Type its name: ", word);
		else
			out_printf(&cli->err, PLAIN, "Type '%s' to go on: ", word);
		fflush(cli->err.file);
		if (!fgets(line, sizeof(line), cli->in))
			line[0] = '\0';
		line[strcspn(line, "\n")] = '\0';
		if (strcmp(line, word) != 0)
			return cli_fail(cli, HV_CANCELLED, NULL,
					"that is not " SUBJECT "; nothing was done", word);
	}
	return HV_OK;
}

/* Reads --off a,b: the nodes that were seen to be off. The words point into `buf`. */
static size_t split_names(char *buf, char *names[HV_MAX_NODES])
{
	size_t n = 0;

	for (char *rest = buf, *word; n < HV_MAX_NODES && (word = strsep(&rest, ",")) != NULL;)
		if (*word)
			names[n++] = word;
	return n;
}

static enum hv_rc send_force(struct cli *cli, char **off, size_t n)
{
	_cleanup_response_ Hv__ControlResponse *response = NULL;
	Hv__ControlRequest request = HV__CONTROL_REQUEST__INIT;
	Hv__QuorumForceRequest force = HV__QUORUM_FORCE_REQUEST__INIT;
	enum hv_rc rc;

	force.off = off;
	force.n_off = n;
	request.body_case = HV__CONTROL_REQUEST__BODY_QUORUM_FORCE;
	request.quorum_force = &force;
	cli_notice(cli, NOTICE_WAITING, "waiting for the cluster to go on");
	rc = cli_ask(cli, &request, HV__CONTROL_RESPONSE__BODY_COMMAND, &response);
	if (rc != HV_OK)
		return rc;
	if (cli->options.json)
		json_show(cli, response, json_of(&response->command->base), false);
	else
		out_printf(
		    &cli->out, PLAIN,
		    "The cluster goes on. Remove the hosts that are gone for good, all at once: "
		    "hvcluster host remove HOST...\n"
		    "Should they come back: switch them on one by one, each when the one before "
		    "is online. Enough of them that see each\n"
		    "other before they see this part go on with what they knew, and "
		    "start the VMs a second time.\n");
	return HV_OK;
}

enum hv_rc cmd_quorum_force(struct cli *cli)
{
	_cleanup_response_ Hv__ControlResponse *response = NULL;
	_cleanup_free_ char *buf = NULL;
	char *off[HV_MAX_NODES];
	enum hv_rc rc = ask_quorum(cli, &response);
	const Hv__QuorumResponse *q;
	size_t n;

	if (rc != HV_OK)
		return rc;
	q = response->quorum;
	if (!q->can_force)
		return cli_fail(cli, HV_REFUSED,
				CMD("hvcluster quorum") "; " CMD("hvcluster status"), "%s",
				*q->force_text ? q->force_text : "there is no need for it here");
	if (cli->options.yes) {
		if (!q->ran_last && *q->waiting_text)
			cli_notice(cli, NOTICE_STALE, "%s", q->waiting_text);
		buf = hv_xstrdup(cli->options.off ? cli->options.off : "");
		n = split_names(buf, off);
		return send_force(cli, off, n);
	}
	rc = ask_for_each(cli, q);
	if (rc != HV_OK)
		return rc;
	return send_force(cli, q->missing, q->n_missing);
}

enum hv_rc cmd_quorum_tune(struct cli *cli)
{
	const struct request_words words = {"corosync's timers", "set", "hvcluster check", NULL,
					    NULL};
	Hv__Command command = HV__COMMAND__INIT;
	Hv__QuorumTune tune = HV__QUORUM_TUNE__INIT;

	command.body_case = HV__COMMAND__BODY_QUORUM_TUNE;
	command.quorum_tune = &tune;
	return cli_command(cli, &command, &words);
}
