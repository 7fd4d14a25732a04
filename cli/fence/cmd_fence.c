/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cli/cli.h"
#include "cli/dry_run.h"
#include "cli/file.h"
#include "cli/output/format.h"
#include "cli/output/notice.h"
#include "cli/stored.h"
#include "fence/bmc_agent.h"
#include "proto/redact.h"
#include "cli/parse/values.h"

#include <jansson.h>
#include <string.h>
#include <sys/prctl.h>
#include <unistd.h>

/* ---------------------------------------------------------------- fence add */

/* Copies of the options that were given, so that the secrets can be overwritten. */
struct device {
	Hv__FenceAdd add;
	char *map_text;
	Hv__KeyValue maps[HV_MAX_NODES], *map[HV_MAX_NODES];
	Hv__KeyValue *options[HV_MAX_DEVICE_OPTIONS];
	Hv__KeyValue *secrets[HV_MAX_DEVICE_OPTIONS];
};

static void pair_free(Hv__KeyValue *pair)
{
	free(pair->key);
	secret_free(pair->value);
	free(pair);
}

static void device_done(struct device *d)
{
	for (size_t i = 0; i < d->add.n_options; i++)
		pair_free(d->options[i]);
	for (size_t i = 0; i < d->add.n_secrets; i++)
		pair_free(d->secrets[i]);
	free(d->map_text);
}

/* Takes `value` over. */
static void add_pair(Hv__KeyValue **list, size_t *n, const char *key, size_t key_len, char *value)
{
	Hv__KeyValue *pair = hv_xcalloc(1, sizeof(*pair));

	hv__key_value__init(pair);
	pair->key = hv_xstrndup(key, key_len);
	pair->value = value;
	list[(*n)++] = pair;
}

/* Long options of fence agents are written with '-' on the command line and '_' on standard input.
 */
static bool is_key(const char *key, size_t len)
{
	if (len == 0 || len > HV_NAME_MAX)
		return false;
	for (size_t i = 0; i < len; i++) {
		char c = key[i];

		if (!((c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') ||
		      c == '_' || c == '-'))
			return false;
	}
	return true;
}

static bool names_secret(const char *given)
{
	_cleanup_free_ char *key = hv_xstrndup(given, strcspn(given, "="));

	return name_suggests_secret(key);
}

static enum hv_rc add_option(struct cli *cli, struct device *d, const char *given)
{
	size_t len = strcspn(given, "=");
	const char *value = given + len + 1;

	if (!given[len] || !is_key(given, len))
		return cli_fail(cli, HV_BAD_INPUT, "-o ip=10.0.9.1",
				"-o takes KEY=VALUE, not " SUBJECT_CUT(80), given);
	if (names_secret(given) && (*value || !d->add.change))
		return cli_fail(
		    cli, HV_BAD_INPUT,
		    OPT("--secret-file") " password=FILE" COMMA_OR OPT(
			"--secret-stdin") " password",
		    "a password on the command line can be seen by every user of this host");
	if (strlen(value) > HV_OPTION_MAX)
		return cli_fail(cli, HV_TOO_LARGE, NULL,
				"the value of '%.*s' is longer than %d bytes", (int)len, given,
				HV_OPTION_MAX);
	if (strpbrk(value, "\r\n"))
		return cli_fail(cli, HV_BAD_INPUT, NULL,
				"the value of '%.*s' has a line's end in it", (int)len, given);
	add_pair(d->options, &d->add.n_options, given, len, hv_xstrdup(value));
	return HV_OK;
}

static enum hv_rc add_secret_file(struct cli *cli, struct device *d, const char *given)
{
	_cleanup_free_ char *warning = NULL, *why = NULL;
	size_t len = strcspn(given, "=");
	char *secret;
	enum hv_rc rc;

	if (!given[len] || !is_key(given, len))
		return cli_fail(cli, HV_BAD_INPUT, OPT("--secret-file") " password=/root/bmc1",
				OPT("--secret-file") " takes KEY=FILE, not " SUBJECT_CUT(80),
				given);
	rc = secret_from_file(given + len + 1, &secret, &warning, &why);
	if (rc != HV_OK)
		return cli_fail(cli, rc, "ls -l" COMMA_OR OPT("--secret-stdin KEY") " to type it",
				"%s", why);
	if (warning)
		cli_notice(cli, NOTICE_SECRET_EXPOSED, "%s", warning);
	add_pair(d->secrets, &d->add.n_secrets, given, len, secret);
	return HV_OK;
}

static enum hv_rc add_secret_stdin(struct cli *cli, struct device *d, const char *key)
{
	_cleanup_free_ char *prompt = hv_xasprintf("%s of %s: ", key, cli->args[cli->n_args - 1]),
			    *why = NULL;
	char *secret;
	enum hv_rc rc;

	if (!is_key(key, strlen(key)))
		return cli_fail(cli, HV_BAD_INPUT, OPT("--secret-stdin") " password",
				OPT("--secret-stdin") " takes a KEY, not " SUBJECT_CUT(80), key);
	rc = secret_from_stream(cli->in, cli->err.file, prompt, &secret, &why);
	if (rc != HV_OK)
		return cli_fail(cli, rc, OPT("--secret-file KEY=FILE"), "%s", why);
	add_pair(d->secrets, &d->add.n_secrets, key, strlen(key), secret);
	return HV_OK;
}

static enum hv_rc check_unique(struct cli *cli, Hv__KeyValue *const *pairs, size_t count)
{
	for (size_t i = 0; i < count; i++)
		for (size_t k = 0; k < i; k++)
			if (strcmp(pairs[i]->key, pairs[k]->key) == 0)
				return cli_fail(cli, HV_BAD_INPUT, SAME_COMMAND " with one of them",
						"the option " SUBJECT " is given twice",
						pairs[i]->key);
	return HV_OK;
}

static enum hv_rc read_device(struct cli *cli, struct device *d)
{
	const struct options *o = &cli->options;
	enum hv_rc rc = HV_OK;

	if (o->secret_stdin.count > 1 && !isatty(fileno(cli->in)))
		return cli_fail(cli, HV_USAGE, OPT("--secret-file KEY=FILE") " for the others",
				"standard input holds one secret only");
	if (o->secret_file.count + o->secret_stdin.count > HV_MAX_DEVICE_OPTIONS)
		return cli_fail(cli, HV_TOO_LARGE, NULL, "more than %d secrets",
				HV_MAX_DEVICE_OPTIONS);
	for (size_t i = 0; rc == HV_OK && i < o->option.count; i++)
		rc = add_option(cli, d, o->option.items[i]);
	for (size_t i = 0; rc == HV_OK && i < o->secret_file.count; i++)
		rc = add_secret_file(cli, d, o->secret_file.items[i]);
	for (size_t i = 0; rc == HV_OK && i < o->secret_stdin.count; i++)
		rc = add_secret_stdin(cli, d, o->secret_stdin.items[i]);
	if (rc == HV_OK)
		rc = check_unique(cli, d->options, d->add.n_options);
	return rc == HV_OK ? check_unique(cli, d->secrets, d->add.n_secrets) : rc;
}

/* The node and, if given, the device. */
static enum hv_rc check_names(struct cli *cli)
{
	enum hv_rc rc = cli->n_args > 0 ? cli_check_name(cli, "host", cli->args[0]) : HV_OK;

	if (rc == HV_OK && cli->n_args > 1)
		rc = cli_check_name(cli, "fence device", cli->args[1]);
	return rc;
}

static enum hv_rc device_command(struct cli *cli, const char *node, const char *device,
				 Hv__Command *command, const char *done)
{
	_cleanup_free_ char *subject =
	    hv_xasprintf("fence device %s%s%s", device, *node ? " of " : "", node);
	_cleanup_free_ char *look =
	    hv_xasprintf("hvcluster fence list%s%s", *node ? " " : "", node);
	const struct request_words words = {subject, done, look, NULL, NULL};

	return cli_command(cli, command, &words);
}

/* NODE=PLUG,NODE=PLUG */
static enum hv_rc read_map(struct cli *cli, struct device *d)
{
	char *at = NULL;

	d->map_text = hv_xstrdup(cli->options.map);
	d->add.map = d->map;
	for (char *word = strtok_r(d->map_text, ",", &at); word; word = strtok_r(NULL, ",", &at)) {
		char *plug = strchr(word, '=');
		enum hv_rc rc;

		if (!plug || !plug[1])
			return cli_fail(
			    cli, HV_BAD_INPUT, OPT("--map") " host1=3,host2=4",
			    OPT("--map") " takes HOST=PLUG,HOST=PLUG, not " SUBJECT_CUT(80), word);
		if (d->add.n_map == HV_MAX_NODES)
			return cli_fail(cli, HV_TOO_LARGE, NULL,
					"more than %d hosts in " OPT("--map"), HV_MAX_NODES);
		*plug++ = '\0';
		rc = cli_check_name(cli, "host", word);
		if (rc != HV_OK)
			return rc;
		hv__key_value__init(&d->maps[d->add.n_map]);
		d->maps[d->add.n_map].key = word;
		d->maps[d->add.n_map].value = plug;
		d->map[d->add.n_map] = &d->maps[d->add.n_map];
		d->add.n_map++;
	}
	return d->add.n_map ? HV_OK
			    : cli_fail(cli, HV_BAD_INPUT, OPT("--map") " host1=3,host2=4",
				       OPT("--map") " names no host");
}

static bool only_waits(const struct cli *cli, const char *usual)
{
	return value_is(cli->options.proof ? cli->options.proof : usual, "waited");
}

/* Reads the options that describe the device itself. */
static enum hv_rc read_attributes(struct cli *cli, struct device *d)
{
	const struct options *o = &cli->options;

	if (cli->n_args == 2 && o->map)
		return cli_fail(cli, HV_USAGE, "hvcluster fence add DEVICE --map HOST=PLUG,...",
				OPT("--map") " names the hosts already: leave HOST out");
	if (cli->n_args == 1 && !o->map)
		return cli_fail(cli, HV_USAGE, "hvcluster fence add HOST DEVICE --agent AGENT",
				"the host is missing: HOST, or " OPT("--map") " for several hosts");
	if (!o->agent)
		return cli_fail(cli, HV_USAGE,
				"ls /usr/sbin/fence_*, and " OPT("--agent") " with one of them",
				OPT("--agent") " is missing: name a fence agent");
	d->add.node = (char *)(o->map ? "" : cli->args[0]);
	d->add.device = (char *)cli->args[cli->n_args - 1];
	d->add.agent = (char *)o->agent;
	d->add.level = o->level ? o->level : 1;
	d->add.timeout_s = o->agent_timeout_s;
	d->add.delay_s = o->delay_s;
	d->add.delay_random_s = o->delay_random_s;
	d->add.unfence = o->unfence;
	if (o->map && read_map(cli, d) != HV_OK)
		return HV_BAD_INPUT;
	d->add.require_seen = value_is(o->require, "seen");
	d->add.waited = only_waits(cli, fence_agent_usual_proof(o->agent));
	return HV_OK;
}

static enum hv_rc send_device(struct cli *cli, struct device *d, const char *done)
{
	Hv__Command command = HV__COMMAND__INIT;
	enum hv_rc rc;

	/* Secrets are in memory from here on: no core file may have them. */
	prctl(PR_SET_DUMPABLE, 0);
	rc = read_device(cli, d);
	if (rc != HV_OK)
		return rc;
	d->add.options = d->options;
	d->add.secrets = d->secrets;
	command.body_case = HV__COMMAND__BODY_FENCE_ADD;
	command.fence_add = &d->add;
	rc = device_command(cli, d->add.node, d->add.device, &command, done);
	if (rc == HV_OK && !cli->options.json)
		out_printf(&cli->out, DIM, "  see if it works: hvcluster fence test %s\n",
			   cli->options.map ? "--all" : cli->args[0]);
	return rc;
}

enum hv_rc cmd_fence_add(struct cli *cli)
{
	_cleanup_(device_done) struct device d = {.add = HV__FENCE_ADD__INIT};
	enum hv_rc rc = check_names(cli);

	if (rc == HV_OK)
		rc = read_attributes(cli, &d);
	return rc == HV_OK ? send_device(cli, &d, "added") : rc;
}

enum hv_rc cmd_fence_level(struct cli *cli)
{
	const char *level = cli->args[1];
	_cleanup_free_ char *subject = hv_xasprintf("fence level %s of %s", level, cli->args[0]);
	_cleanup_free_ char *look = hv_xasprintf("hvcluster fence list %s", cli->args[0]);
	const struct request_words words = {subject, "set", look, NULL, NULL};
	Hv__Command command = HV__COMMAND__INIT;
	Hv__FenceLevel set = HV__FENCE_LEVEL__INIT;
	int64_t number = HV_MAX_FENCE_LEVELS + 1;
	enum hv_rc rc = cli_check_name(cli, "host", cli->args[0]);

	if (rc != HV_OK)
		return rc;
	if (!cli->options.require)
		return cli_fail(cli, HV_BAD_INPUT, "hvcluster help fence level",
				OPT("--require") " is missing: 'seen' or 'any'");
	set.seen = value_is(cli->options.require, "seen");
	if (strcmp(level, "watchdog") != 0 &&
	    !hv_parse_number(level, 1, HV_MAX_FENCE_LEVELS, &number))
		return cli_fail(cli, HV_BAD_INPUT, "hvcluster fence list",
				"a level is 1 to %d, or 'watchdog', not " SUBJECT_CUT(80),
				HV_MAX_FENCE_LEVELS, level);
	set.node = (char *)cli->args[0];
	set.level = (uint32_t)number;
	command.body_case = HV__COMMAND__BODY_FENCE_LEVEL;
	command.fence_level = &set;
	return cli_command(cli, &command, &words);
}

enum hv_rc cmd_fence_remove(struct cli *cli)
{
	Hv__Command command = HV__COMMAND__INIT;
	Hv__FenceRemove remove = HV__FENCE_REMOVE__INIT;
	enum hv_rc rc = check_names(cli);

	if (rc != HV_OK)
		return rc;
	remove.node = (char *)cli->args[0];
	remove.device = (char *)cli->args[1];
	command.body_case = HV__COMMAND__BODY_FENCE_REMOVE;
	command.fence_remove = &remove;
	return device_command(cli, cli->args[0], cli->args[1], &command, "removed");
}

/* ---------------------------------------------------------------- fence list */

enum hv_rc cli_ask_fence_devices(struct cli *cli, Hv__ControlResponse **ret)
{
	Hv__ControlRequest request = HV__CONTROL_REQUEST__INIT;
	Hv__FenceListRequest list = HV__FENCE_LIST_REQUEST__INIT;

	list.node = (char *)(cli->n_args ? cli->args[0] : "");
	request.body_case = HV__CONTROL_REQUEST__BODY_FENCE_LIST;
	request.fence_list = &list;
	return cli_ask(cli, &request, HV__CONTROL_RESPONSE__BODY_FENCE_LIST, ret);
}

enum hv_rc cmd_fence_list(struct cli *cli)
{
	_cleanup_response_ Hv__ControlResponse *response = NULL;
	const Hv__FenceListResponse *r;
	enum hv_rc rc = check_names(cli);

	if (rc == HV_OK)
		rc = cli_ask_fence_devices(cli, &response);
	if (rc != HV_OK)
		return rc;
	r = response->fence_list;
	if (cli->options.json) {
		json_show(cli, response, json_of(&r->base), false);
		return HV_OK;
	}
	show_stale(cli, response);
	show_devices(cli, r->devices, r->n_devices, 0);
	if (!r->n_devices && !r->n_watchdogs)
		out_printf(&cli->out, PLAIN,
			   "No fence devices. Add one: hvcluster help fence add\n");
	for (size_t i = 0; i < r->n_watchdogs; i++)
		out_printf(&cli->out, PLAIN, "%s\n", r->watchdogs[i]);
	for (size_t i = 0; i < r->n_unprotected; i++)
		out_printf(&cli->out, RED,
			   "%s has no fence device: if it is lost, its VMs wait for 'hvcluster "
			   "fence confirm %s'\n",
			   r->unprotected[i], r->unprotected[i]);
	return HV_OK;
}

/* ---------------------------------------------------------------- fence set */

static enum hv_rc change_device(struct cli *cli, const Hv__FenceDeviceInfo *old)
{
	_cleanup_(device_done) struct device d = {.add = HV__FENCE_ADD__INIT};
	const struct options *o = &cli->options;
	bool other_agent = o->agent && strcmp(o->agent, old->agent) != 0;

	d.add.waited =
	    only_waits(cli, other_agent ? fence_agent_usual_proof(o->agent) : old->proof);
	d.add.change = true;
	d.add.node = old->node;
	d.add.device = old->device;
	d.add.agent = other_agent ? (char *)o->agent : old->agent;
	d.add.level = o->level ? o->level : old->level;
	d.add.timeout_s = o->agent_timeout_s ? o->agent_timeout_s : old->timeout_s;
	d.add.delay_s = o->given[OPT_DELAY] ? o->delay_s : old->delay_s;
	d.add.delay_random_s = o->given[OPT_DELAY_RANDOM] ? o->delay_random_s : old->delay_random_s;
	d.add.unfence = old->unfence;
	return send_device(cli, &d, "changed");
}

enum hv_rc cmd_fence_set(struct cli *cli)
{
	_cleanup_response_ Hv__ControlResponse *response = NULL;
	enum hv_rc rc = check_names(cli);

	if (rc == HV_OK)
		rc = stored_check_options(cli);
	if (rc == HV_OK)
		rc = cli_ask_fence_devices(cli, &response);
	if (rc != HV_OK)
		return rc;
	for (size_t i = 0; i < response->fence_list->n_devices; i++)
		if (strcmp(response->fence_list->devices[i]->device, cli->args[1]) == 0)
			return change_device(cli, response->fence_list->devices[i]);
	return cli_fail(cli, HV_NOT_FOUND, "hvcluster fence list",
			"host " SUBJECT " has no fence device " SUBJECT, cli->args[0],
			cli->args[1]);
}

/* ---------------------------------------------------------------- fence test */

static enum hv_rc test_device(struct cli *cli, const char *node, const char *device)
{
	_cleanup_free_ char *subject = hv_xasprintf("fence device %s of %s", device, node);
	_cleanup_free_ char *look = hv_xasprintf(
	    CMD("hvcluster fence list %s") ", and the agent's options in its man page", node);
	const struct request_words words = {subject, "tested", look, NULL, NULL};
	Hv__Command command = HV__COMMAND__INIT;
	Hv__FenceTest test = HV__FENCE_TEST__INIT;

	test.node = (char *)node;
	test.device = (char *)device;
	command.body_case = HV__COMMAND__BODY_FENCE_TEST;
	command.fence_test = &test;
	return cli_command(cli, &command, &words);
}

/* Tests all devices; the first failure is the result. */
static enum hv_rc test_devices(struct cli *cli, const Hv__FenceListResponse *r)
{
	bool counts = cli->options.all && !cli->options.json && !dry_run_is_on();
	enum hv_rc rc, worst = HV_OK;
	size_t good = 0;

	for (size_t i = 0; i < r->n_devices; i++) {
		if (counts)
			out_printf(&cli->out, DIM, "%zu of %zu: ", i + 1, r->n_devices);
		fflush(cli->out.file);
		rc = test_device(cli, r->devices[i]->node, r->devices[i]->device);
		good += rc == HV_OK;
		if (worst == HV_OK)
			worst = rc;
	}
	if (counts)
		out_printf(&cli->out, good == r->n_devices ? GREEN : RED,
			   "%zu of %zu fence devices answer\n", good, r->n_devices);
	for (size_t i = 0; i < r->n_unprotected; i++)
		cli_notice(cli, NOTICE_NO_FENCING, "%s has no fence device", r->unprotected[i]);
	return worst;
}

enum hv_rc cmd_fence_test(struct cli *cli)
{
	_cleanup_response_ Hv__ControlResponse *response = NULL;
	enum hv_rc rc = check_names(cli);

	if (rc != HV_OK)
		return rc;
	if (cli->options.all != (cli->n_args == 0))
		return cli_fail(
		    cli, HV_USAGE, CMD("hvcluster fence test HOST") COMMA_OR OPT("--all"),
		    cli->options.all
			? OPT("--all") " tests the devices of every host: leave HOST out"
			: "HOST is missing, or " OPT("--all"));
	if (cli->n_args > 1)
		return test_device(cli, cli->args[0], cli->args[1]);
	rc = cli_ask_fence_devices(cli, &response);
	if (rc != HV_OK)
		return rc;
	if (!response->fence_list->n_devices)
		return cli_fail(cli, HV_NOT_FOUND, "hvcluster help fence add",
				cli->n_args ? "%s has no fence device"
					    : "there is no fence device%s",
				cli->n_args ? cli->args[0] : "");
	return test_devices(cli, response->fence_list);
}

/* ---------------------------------------------------------------- fence confirm */

static enum hv_rc ask_for_name(struct cli *cli, const char *node)
{
	char line[HV_NAME_MAX + 16];

	if (!isatty(fileno(cli->in))) {
		_cleanup_free_ char *hint = hv_xasprintf(
		    CMD("hvcluster fence confirm %s --yes") ", when you have seen that it is off",
		    node);

		if (!dry_run_is_on())
			return cli_fail(cli, HV_USAGE, hint, "there is no terminal to ask on");
		dry_run_obstacle(cli, HV_USAGE, hint, "there is no terminal to ask on");
	}
	if (dry_run_is_on())
		return HV_OK;
	out_printf(&cli->err, RED, "You are about to confirm that %s is switched off.\n", node);
	out_printf(&cli->err, PLAIN,
		   "The cluster then starts its VMs elsewhere, at once. If %s still runs, they run "
		   "twice and destroy\ntheir disks. Look at the machine itself: one that does not "
		   "answer may still run.\nType its name to go on: ",
		   node);
	fflush(cli->err.file);
	if (!fgets(line, sizeof(line), cli->in))
		line[0] = '\0';
	line[strcspn(line, "\n")] = '\0';
	if (strcmp(line, node) != 0)
		return cli_fail(cli, HV_CANCELLED, NULL, "that is not its name; nothing was done");
	return HV_OK;
}

enum hv_rc cmd_fence_confirm(struct cli *cli)
{
	_cleanup_free_ char *subject = hv_xasprintf("host %s", cli->args[0]);
	_cleanup_free_ char *look = hv_xasprintf("hvcluster host show %s", cli->args[0]);
	const struct request_words words = {subject, "confirmed to be off", look, NULL, NULL};
	Hv__Command command = HV__COMMAND__INIT;
	Hv__FenceConfirm confirm = HV__FENCE_CONFIRM__INIT;
	enum hv_rc rc = check_names(cli);

	if (rc == HV_OK && !cli->options.yes)
		rc = ask_for_name(cli, cli->args[0]);
	if (rc != HV_OK)
		return rc;
	confirm.node = (char *)cli->args[0];
	command.body_case = HV__COMMAND__BODY_FENCE_CONFIRM;
	command.fence_confirm = &confirm;
	return cli_command(cli, &command, &words);
}
