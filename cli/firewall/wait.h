/* SPDX-License-Identifier: GPL-2.0-or-later */
/* wait.h - --wait of firewall add and set, which have no operation. */
#ifndef HV_CLI_FIREWALL_WAIT_H
#define HV_CLI_FIREWALL_WAIT_H

#include "cli/cli.h"

/* Returns when the hosts have the rules of this entry of the log in force, or reports the first that has not. */
enum hv_rc firewall_wait(struct cli *cli, uint64_t index, const char *subject);

#endif
