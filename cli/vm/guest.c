/* SPDX-License-Identifier: GPL-2.0-or-later */
/* `vm info`, `vm time` and `vm exec`. The VM's host has cleaned the guest's text. */
#include "cli/file.h"
#include "cli/output/format.h"
#include "cli/output/notice.h"
#include "cli/query.h"

#include <jansson.h>
#include <string.h>
#include <unistd.h>

#define EXEC_TIMEOUT_S 60
#define EXEC_INPUT_MAX 65536
#define USER_REQUEST_MAX 3800 /* clusterd takes 4 KiB from users other than root */
#define FULL_PERCENT 90

static enum hv_rc ask_guest(struct cli *cli, enum query_number kind, struct host_replies *ret)
{
	return cli_query_one(cli, &(struct host_query){.kind = kind, .vm = cli->args[0]}, ret);
}

/* Takes `object`. */
static enum hv_rc show_json(struct cli *cli, const struct host_replies *r, json_t *object)
{
	json_object_set_new(object, "vm", json_string(cli->args[0]));
	json_object_set_new(object, "node", json_string(r->at[0].node));
	json_show(cli, r->response, object, false);
	return HV_OK;
}

/* ---- vm info */

static void show_field(const struct out *o, const char *label, const char *value)
{
	if (*value)
		out_printf(o, PLAIN, "  %-10s %s\n", label, value);
}

static void show_table(const struct out *o, struct table *t)
{
	if (table_rows(t)) {
		fputc('\n', o->file);
		table_print(t, o);
	}
	table_done(t);
}

static void show_interfaces(const struct out *o, const Hv__GuestInfo *info)
{
	struct table t;

	table_init(&t, 2, "INTERFACE|MAC|ADDRESS");
	for (size_t i = 0; i < info->n_interfaces; i++) {
		const Hv__GuestInterface *interface = info->interfaces[i];

		for (size_t k = 0; k == 0 || k < interface->n_addresses; k++) {
			table_cell(&t, PLAIN, "%s", k ? "" : interface->name);
			table_cell(&t, PLAIN, "%s", k ? "" : interface->mac);
			table_cell(&t, PLAIN, "%s",
				   interface->n_addresses ? interface->addresses[k] : "-");
		}
	}
	show_table(o, &t);
}

static void show_filesystems(const struct out *o, const Hv__GuestInfo *info)
{
	struct table t;

	table_init(&t, 2, "FILE SYSTEM|TYPE|DEVICE|>USED|>FULL");
	for (size_t i = 0; i < info->n_filesystems; i++) {
		const Hv__GuestFilesystem *fs = info->filesystems[i];
		double percent =
		    fs->total_bytes ? 100 * (double)fs->used_bytes / (double)fs->total_bytes : 0;
		char used[FORMAT_LEN];

		table_cell(&t, PLAIN, "%s", fs->mountpoint);
		table_cell(&t, PLAIN, "%s", fs->type);
		table_cell(&t, PLAIN, "%s", fs->device);
		table_cell(&t, PLAIN, "%s",
			   format_mib_of(used, fs->used_bytes >> 20, fs->total_bytes >> 20));
		table_cell(&t, percent >= FULL_PERCENT ? RED : PLAIN, "%.0f %%", percent);
	}
	show_table(o, &t);
}

enum hv_rc cmd_vm_info(struct cli *cli)
{
	_cleanup_replies_ struct host_replies r = {0};
	enum hv_rc rc = ask_guest(cli, HV_QUERY_GUEST_INFO, &r);
	const Hv__GuestInfo *info = r.at[0].body;
	const struct out *o = &cli->out;

	if (rc != HV_OK)
		return rc;
	if (cli->options.json)
		return show_json(cli, &r, json_of(&info->base));
	out_printf(o, BOLD, "%s", cli->args[0]);
	out_printf(o, PLAIN, " on %s, as its guest reports\n", r.at[0].node);
	show_field(o, "host name", info->hostname);
	show_field(o, "system", info->os);
	show_field(o, "kernel", info->kernel);
	show_field(o, "machine", info->machine);
	show_field(o, "time zone", info->timezone);
	show_field(o, "agent", info->agent_version);
	show_interfaces(o, info);
	show_filesystems(o, info);
	if (info->truncated)
		cli_notice(cli, NOTICE_TRUNCATED,
			   "the guest's lists are too long to be shown in full");
	for (size_t i = 0; i < info->n_refused; i++)
		cli_notice(cli, NOTICE_GUEST_REFUSES,
			   "the agent refuses %s: it is old or restricted, or the guest is frozen",
			   info->refused[i]);
	return HV_OK;
}

/* ---- vm time */

enum hv_rc cmd_vm_time(struct cli *cli)
{
	_cleanup_replies_ struct host_replies r = {0};
	enum hv_rc rc =
	    ask_guest(cli, cli->options.sync ? HV_QUERY_GUEST_TIME_SYNC : HV_QUERY_GUEST_TIME, &r);
	const Hv__GuestTime *t = r.at[0].body;
	char moment[FORMAT_LEN], offset[FORMAT_LEN];

	if (rc != HV_OK)
		return rc;
	if (cli->options.json)
		return show_json(cli, &r, json_of(&t->base));
	out_printf(&cli->out, PLAIN, "vm %s: the guest's clock %s %s, %s %s %s\n", cli->args[0],
		   cli->options.sync ? "is set to" : "shows",
		   format_moment(moment, t->guest_wall_ms, t->host_wall_ms),
		   format_duration(offset, (uint64_t)llabs(t->ahead_ms)),
		   t->ahead_ms > 0 ? "ahead of" : "behind", r.at[0].node);
	return HV_OK;
}

/* ---- vm exec */

static enum hv_rc show_result(struct cli *cli, const struct host_replies *r)
{
	const Hv__GuestExecResult *result = r->at[0].body;
	uint32_t status = result->signal ? 128 + result->signal : result->exit_status;

	if (cli->options.exit_status)
		cli->exit_status = status > 255 ? 255 : (int)status; /* Windows has 32 bits */
	if (cli->options.json) {
		show_json(cli, r, json_of(&result->base));
		return result->exit_status ? HV_FAILED : HV_OK;
	}
	out_text(&cli->out, PLAIN, result->output);
	fflush(cli->out.file);
	out_text(&cli->err, PLAIN, result->error_output);
	if (result->truncated)
		cli_notice(cli, NOTICE_TRUNCATED, "the output is truncated");
	if (!result->exit_status || cli->options.exit_status)
		return HV_OK;
	return cli_fail(cli, HV_FAILED, NULL, "vm %s: " TYPED("%s") " ended with %s %u",
			cli->args[0], cli->args[1], result->signal ? "signal" : "exit status",
			result->signal ? result->signal : result->exit_status);
}

enum hv_rc cmd_vm_exec(struct cli *cli)
{
	_cleanup_replies_ struct host_replies r = {0};
	_cleanup_free_ char *input = NULL, *why = NULL;
	Hv__GuestExec exec = HV__GUEST_EXEC__INIT;
	struct host_query query = {
	    .kind = HV_QUERY_GUEST_EXEC, .request = &exec.base, .vm = cli->args[0]};
	enum hv_rc rc = HV_OK;

	if (cli->options.input)
		rc = file_read_bytes(cli->options.input, cli->in, EXEC_INPUT_MAX, &input,
				     &exec.input.len, &why);
	if (rc != HV_OK)
		return cli_fail(cli, rc, "hvcluster help vm exec", "%s", why);
	exec.input.data = (uint8_t *)input;
	exec.argv = (char **)cli->args + 1;
	exec.n_argv = cli->n_args - 1;
	exec.timeout_s = cli->options.timeout_s ? cli->options.timeout_s : EXEC_TIMEOUT_S;
	if (geteuid() != 0 && hv__guest_exec__get_packed_size(&exec) > USER_REQUEST_MAX)
		return cli_fail(cli, HV_TOO_LARGE, SAME_COMMAND " as root",
				"command and input are larger than %d bytes", USER_REQUEST_MAX);
	query.timeout_ms = 1000 * (exec.timeout_s + GUEST_EXEC_MARGIN_S + QUERY_CONNECT_S);
	rc = cli_query_one(cli, &query, &r);
	return rc == HV_OK ? show_result(cli, &r) : rc;
}
