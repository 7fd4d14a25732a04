/* SPDX-License-Identifier: GPL-2.0-or-later */
/* `alert test`: raises a test alert and waits for each program's result. */
#include "base/clock.h"
#include "cli/cli.h"
#include "cli/steady.h"

#include <string.h>
#include <unistd.h>

#define WAIT_US (70 * HV_US_PER_S) /* two calls that run into their timeout */
#define POLL_US (100 * HV_US_PER_MS)

enum outcome { WAITING, DELIVERED, FAILED };

struct test {
	const Hv__AlertListResponse *before;
	uint64_t id; /* of the test alert, or of a later one */
};

static enum outcome outcome_of(const struct test *t, const Hv__AlertListResponse *now,
			       const Hv__AlertProgramInfo *p)
{
	uint64_t errors_before = 0;

	for (size_t i = 0; i < t->before->n_programs; i++)
		if (strcmp(t->before->programs[i]->name, p->name) == 0)
			errors_before = t->before->programs[i]->errors;
	if (!*p->sender || (*p->problem && p->errors > errors_before))
		return FAILED;
	return now->last_id - p->waiting >= t->id ? DELIVERED : WAITING;
}

static const Hv__AlertProgramInfo *
find_outcome(const struct test *t, const Hv__AlertListResponse *now, enum outcome outcome)
{
	for (size_t i = 0; i < now->n_programs; i++)
		if (outcome_of(t, now, now->programs[i]) == outcome)
			return now->programs[i];
	return NULL;
}

static enum hv_rc report(struct cli *cli, const struct test *t, const Hv__ControlResponse *response)
{
	const Hv__AlertListResponse *now = response->alert_list;
	const Hv__AlertProgramInfo *failed = find_outcome(t, now, FAILED);
	const Hv__AlertProgramInfo *waiting = find_outcome(t, now, WAITING);

	for (size_t i = 0; i < now->n_programs && !cli->options.json; i++)
		if (outcome_of(t, now, now->programs[i]) == DELIVERED)
			out_printf(&cli->out, PLAIN, "%s: delivered by %s\n",
				   now->programs[i]->name, now->programs[i]->sender);
	if (failed)
		return cli_fail(cli, HV_FAILED, "hvcluster alert list",
				"alert program %s failed %s", failed->name,
				*failed->sender ? failed->problem
						: "because no host that is online has it");
	if (waiting)
		return cli_fail(cli, HV_TIMEOUT, "hvcluster alert list",
				"alert program %s is still busy with earlier alerts",
				waiting->name);
	if (cli->options.json)
		json_show(cli, response, json_of(&now->base), false);
	return HV_OK;
}

static enum hv_rc await_results(struct cli *cli, struct test *t)
{
	Hv__ControlRequest request = HV__CONTROL_REQUEST__INIT;
	Hv__AlertListRequest query = HV__ALERT_LIST_REQUEST__INIT;

	request.body_case = HV__CONTROL_REQUEST__BODY_ALERT_LIST;
	request.alert_list = &query;
	for (uint64_t until_us = mono_us() + WAIT_US;; usleep(POLL_US)) {
		_cleanup_response_ Hv__ControlResponse *now = NULL;
		enum hv_rc rc = steady_look(cli, &request, HV__CONTROL_RESPONSE__BODY_ALERT_LIST,
					    "the test alert", until_us / HV_US_PER_MS, &now);

		if (rc != HV_OK)
			return rc;
		if (!t->id)
			t->id = now->alert_list->last_id;
		if (!find_outcome(t, now->alert_list, WAITING) || mono_us() >= until_us)
			return report(cli, t, now);
	}
}

enum hv_rc cmd_alert_test(struct cli *cli)
{
	_cleanup_response_ Hv__ControlResponse *before = NULL, *accepted = NULL;
	Hv__ControlRequest request = HV__CONTROL_REQUEST__INIT;
	Hv__Command command = HV__COMMAND__INIT;
	Hv__AlertTest test = HV__ALERT_TEST__INIT;
	enum hv_rc rc = cli_ask_typed(cli, HV__CONTROL_REQUEST__BODY_ALERT_LIST, &before);

	command.body_case = HV__COMMAND__BODY_ALERT_TEST;
	command.alert_test = &test;
	request.body_case = HV__CONTROL_REQUEST__BODY_COMMAND;
	request.command = &command;
	if (rc == HV_OK)
		rc = cli_ask(cli, &request, HV__CONTROL_RESPONSE__BODY_COMMAND, &accepted);
	return rc == HV_OK ? await_results(cli, &(struct test){.before = before->alert_list}) : rc;
}
