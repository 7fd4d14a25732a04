/* SPDX-License-Identifier: GPL-2.0-or-later */
/* `host power on` and `host power status`. */
#include "base/text.h"
#include "cli/cli.h"
#include "fence/bmc_agent.h"
#include "proto/phrases.h"

#include <jansson.h>
#include <string.h>

enum hv_rc cmd_host_power_on(struct cli *cli)
{
	Hv__Command command = HV__COMMAND__INIT;
	Hv__NodePowerOn on = HV__NODE_POWER_ON__INIT;

	on.node = (char *)cli->args[0];
	command.body_case = HV__COMMAND__BODY_NODE_POWER_ON;
	command.node_power_on = &on;
	return cli_change(cli, &command, "show", "switched on");
}

enum power { POWER_UNKNOWN, POWER_ON, POWER_OFF };
static const char *const power_words[] = {"unknown", "on", "off"};

struct answers {
	json_t *devices;
	enum power bmc;
	uint32_t
	    levels[ARRAY_SIZE(power_words)]; /* a bit for each level with a device that says so */
	char *failure;			     /* the latest */
};

static void answers_done(struct answers *a)
{
	json_decref(a->devices);
	free(a->failure);
}

static enum power power_of_test(const Hv__OpInfo *test)
{
	if (test->rc != HV_OK)
		return POWER_UNKNOWN;
	if (codes_among(test->codes, CODE_POWER_ON, test->text))
		return POWER_ON;
	return codes_among(test->codes, CODE_POWER_OFF, test->text) ? POWER_OFF : POWER_UNKNOWN;
}

static void take_answer(struct cli *cli, const Hv__FenceDeviceInfo *d, const Hv__OpInfo *test,
			struct answers *a)
{
	enum power power = power_of_test(test);

	json_array_append_new(a->devices,
			      json_pack("{so ss so}", "device", json_text(d->device), "power",
					power_words[power], "text", json_text(test->text)));
	a->levels[power] |= 1U << (d->level % 32);
	if (a->bmc == POWER_UNKNOWN && fence_agent_is_bmc(d->agent))
		a->bmc = power;
	if (power == POWER_UNKNOWN)
		text_set(&a->failure, test->text);
	if (!cli->options.json)
		out_printf(&cli->out, DIM, "device %s: %s\n", d->device,
			   power == POWER_UNKNOWN ? test->text : power_words[power]);
}

/* A device's failure is an answer, too. */
static enum hv_rc ask_device(struct cli *cli, const Hv__FenceDeviceInfo *d, struct answers *a)
{
	_cleanup_free_ char *subject = hv_xasprintf("fence device %s of %s", d->device, d->node);
	const struct request_words words = {subject, "asked", "hvcluster fence list", NULL, NULL};
	_cleanup_response_ Hv__ControlResponse *sent = NULL, *ended = NULL;
	Hv__Command command = HV__COMMAND__INIT;
	Hv__FenceTest test = HV__FENCE_TEST__INIT;
	enum hv_rc rc;

	test.node = d->node;
	test.device = d->device;
	command.body_case = HV__COMMAND__BODY_FENCE_TEST;
	command.fence_test = &test;
	rc = cli_send(cli, &command, &words, &sent);
	if (sent)
		rc = cli_follow_op(cli, sent->command->op, &words, &ended);
	if (ended)
		take_answer(cli, d, ended->op, a);
	return rc;
}

/* As for fencing, a host is off when all outlets of one level are. */
static enum power power_of_host(const struct answers *a)
{
	if (a->bmc != POWER_UNKNOWN)
		return a->bmc;
	if (a->levels[POWER_OFF] & ~a->levels[POWER_ON] & ~a->levels[POWER_UNKNOWN])
		return POWER_OFF;
	return a->levels[POWER_ON] && !(a->levels[POWER_UNKNOWN] & ~a->levels[POWER_ON])
		   ? POWER_ON
		   : POWER_UNKNOWN;
}

enum hv_rc cmd_host_power_status(struct cli *cli)
{
	_cleanup_(answers_done) struct answers a = {.devices = json_array()};
	_cleanup_response_ Hv__ControlResponse *list = NULL;
	const char *host = cli->args[0];
	enum hv_rc rc = cli_check_name(cli, "host", host);
	enum power power;

	if (rc == HV_OK)
		rc = cli_ask_fence_devices(cli, &list);
	for (size_t i = 0; rc == HV_OK && i < list->fence_list->n_devices; i++)
		if (fence_agent_switches_power(list->fence_list->devices[i]->agent))
			rc = ask_device(cli, list->fence_list->devices[i], &a);
	if (rc != HV_OK)
		return rc;
	if (!json_array_size(a.devices))
		return cli_fail(
		    cli, HV_NOT_FOUND, "hvcluster fence list",
		    "host " SUBJECT " has no fence device that is known to switch its power", host);
	power = power_of_host(&a);
	if (power == POWER_UNKNOWN)
		return cli_fail(cli, HV_AGENT_FAILED, "hvcluster fence list",
				"the power of %s is not known: %s", host,
				a.failure ? a.failure : "");
	if (cli->options.json)
		json_show(cli, list,
			  json_pack("{ss ss sO}", "node", host, "power", power_words[power],
				    "devices", a.devices),
			  false);
	else
		out_printf(&cli->out, PLAIN, "host %s: %s\n", host, power_words[power]);
	return HV_OK;
}
