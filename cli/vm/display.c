/* SPDX-License-Identifier: GPL-2.0-or-later */
/* `vm display`. A VNC session cannot move to another QEMU, so the viewer connects again itself. */
#include "base/frame_io.h"
#include "cli/vm/retry.h"

#include <jansson.h>
#include <poll.h>
#include <sys/socket.h>
#include <unistd.h>

#define CHUNK 65536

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

/* Until either side ends. A viewer that does not read holds up this process alone. */
static void copy_streams(int host, int in, FILE *out)
{
	struct pollfd ends[] = {{.fd = host, .events = POLLIN}, {.fd = in, .events = POLLIN}};
	char data[CHUNK];

	while (fflush(out) == 0 && poll(ends, ARRAY_SIZE(ends), -1) > 0) {
		ssize_t n;

		if (ends[0].revents) {
			n = read(host, data, sizeof(data));
			if (n <= 0 || fwrite(data, 1, (size_t)n, out) != (size_t)n)
				return;
		}
		if (!ends[1].revents)
			continue;
		n = read(in, data, sizeof(data));
		if (n > 0 && socket_send(host, data, (size_t)n, FRAME_SEND_MS))
			continue;
		/* The host ends the stream when it has the last input. */
		shutdown(host, SHUT_WR);
		ends[1].fd = -1;
	}
}

enum hv_rc cmd_vm_display(struct cli *cli)
{
	_cleanup_replies_ struct host_replies r = {0};
	enum hv_rc rc = cli_check_name(cli, "VM", cli->args[0]);

	if (rc != HV_OK)
		return rc;
	if (isatty(fileno(cli->out.file)))
		return cli_fail(
		    cli, HV_USAGE, "hvcluster help vm display; or the tab Screen in Cockpit",
		    "this command speaks VNC to a viewer, and its output is a terminal");
	if (connect_screen(cli, &r) != HV_OK)
		return cli_query_report(cli, &r);
	if (cli->options.json)
		json_show(cli, r.response,
			  json_pack("{s:s,s:s}", "vm", cli->args[0], "node", r.at[0].node), true);
	copy_streams(r.stream, fileno(cli->in), cli->out.file);
	return HV_OK;
}
