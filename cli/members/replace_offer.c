/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cli/members/replace_offer.h"

#include "cli/members/setting_up.h"
#include "cli/output/notice.h"
#include "cli/parse/values.h"

#include <string.h>
#include <unistd.h>

#define CHOOSE SAME_WITH("--fence-devices") " keep" COMMA_OR OPT("--fence-devices") " drop"

/* The question has no default: an outlet reports "on" whichever machine is plugged in. */
static enum hv_rc ask_keep(struct cli *cli, const char *first, bool *ret_keep)
{
	char line[16];

	if (cli->options.yes || cli->options.json || !isatty(fileno(cli->in)))
		return cli_fail(cli, HV_USAGE, CHOOSE,
				"%s has fence devices that may fit this machine, such as %s; "
				"nothing was changed",
				cli->args[0], first);
	do {
		fputs("\nKeep the offered devices? They must switch off this machine. [y/n] ",
		      cli->err.file);
		fflush(cli->err.file);
		if (!fgets(line, sizeof(line), cli->in))
			return cli_fail(cli, HV_CANCELLED, NULL, "nothing was changed");
	} while (!strchr("yYnN", *line));
	*ret_keep = *line == 'y' || *line == 'Y';
	return HV_OK;
}

enum hv_rc replace_offer(struct cli *cli, const Hv__JoinResponse *r, bool *ret_keep_devices)
{
	const char *choice = cli->options.fence_devices;
	bool keep = value_is(choice, "keep");
	const char *fate = !choice ? "offered"
			   : keep  ? "kept; it counts once it has reported this host as on"
				   : "dropped";

	if (!cli->options.json)
		fputc('\n', cli->out.file);
	setup_line(cli, "replaces",
		   "%s, which leaves the cluster for good; this host takes its place in rules",
		   cli->args[0]);
	for (size_t i = 0; i < r->n_bmcs; i++)
		setup_line(cli, "old BMC", "%s: dropped", r->bmcs[i]);
	for (size_t i = 0; i < r->n_other_devices; i++)
		setup_line(cli, "fence device", "%s: %s", r->other_devices[i], fate);
	if (*r->warning)
		cli_notice(cli, NOTICE_COMMAND_WARNING, "%s", r->warning);
	if (r->n_other_devices && !choice)
		return ask_keep(cli, r->other_devices[0], ret_keep_devices);
	*ret_keep_devices = keep;
	return HV_OK;
}
