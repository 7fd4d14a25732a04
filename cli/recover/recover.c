/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cli/cli.h"

enum hv_rc cmd_recover(struct cli *cli)
{
	return cli_fail(cli, HV_REFUSED, "hvcluster config restore", "this is not available yet");
}
