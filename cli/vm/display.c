/* SPDX-License-Identifier: GPL-2.0-or-later */
/* `vm display`. A VNC session cannot move to another QEMU, so the viewer connects again itself. */
#include "base/frame_io.h"
#include "base/pump.h"
#include "cli/vm/retry.h"

#include <errno.h>
#include <jansson.h>
#include <poll.h>
#include <sys/socket.h>
#include <unistd.h>

struct viewer {
	int in; /* -1: it has ended */
	FILE *out;
};

static enum hv_rc ask(struct cli *cli, enum query_number kind, struct host_replies *ret)
{
	const struct host_query query = {.kind = kind, .vm = cli->args[0], .quiet = true};

	host_replies_done(ret);
	return cli_query_one(cli, &query, ret);
}

/* Checking first keeps tries that cannot succeed out of the audit trail. */
static enum hv_rc connect_screen(struct cli *cli, struct host_replies *ret)
{
	struct retry retry = {0};
	enum hv_rc rc;

	do {
		rc = ask(cli, HV_QUERY_DISPLAY_CHECK, ret);
		if (rc != HV_OK)
			continue;
		rc = ask(cli, HV_QUERY_DISPLAY, ret);
		if (rc != HV_TRY_AGAIN)
			return rc;
	} while (cli->options.wait && retry_after(&retry, ret, rc));
	return rc;
}

/* Other processes may share the standard input, so it is not made non-blocking. */
static ssize_t read_viewer(void *viewer, void *data, size_t len)
{
	const struct viewer *v = viewer;

	if (ferror(v->out))
		return 0;
	if (poll(&(struct pollfd){.fd = v->in, .events = POLLIN}, 1, 0) > 0)
		return read(v->in, data, len);
	errno = EAGAIN;
	return -1;
}

/* A viewer that does not read holds up this process alone. */
static ssize_t write_viewer(void *viewer, const void *data, size_t len)
{
	const struct viewer *v = viewer;

	return fwrite(data, 1, len, v->out) == len && fflush(v->out) == 0 ? (ssize_t)len : 0;
}

static void copy_streams(int host, int in, FILE *out)
{
	struct viewer v = {in, out};
	struct pump pump = {
	    .a = {.fd = host}, .b = {in, read_viewer, write_viewer, &v}, .stall_ms = FRAME_SEND_MS};

	if (fflush(out) != 0 || pump_run(&pump) == PUMP_A_ENDED)
		return;
	/* The host ends the stream when it has the last input. */
	shutdown(host, SHUT_WR);
	pump.b.fd = v.in = -1;
	pump_run(&pump);
}

enum hv_rc cmd_vm_display(struct cli *cli)
{
	_cleanup_replies_ struct host_replies r = {0};
	enum hv_rc rc = cli_check_name(cli, "VM", cli->args[0]);

	if (rc != HV_OK)
		return rc;
	if (isatty(fileno(cli->out.file)))
		return cli_fail(
		    cli, HV_USAGE,
		    CMD("hvcluster help vm display") OR_ELSE "the tab Screen in Cockpit",
		    "this command speaks VNC to a viewer, and its output is a terminal");
	if (connect_screen(cli, &r) != HV_OK)
		return cli_query_report(cli, &r);
	if (cli->options.json)
		json_show(cli, r.response,
			  json_pack("{s:s,s:s}", "vm", cli->args[0], "node", r.at[0].node), true);
	copy_streams(r.stream, fileno(cli->in), cli->out.file);
	return HV_OK;
}
