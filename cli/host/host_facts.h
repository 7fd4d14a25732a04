/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * host_facts.h - the machine and its software in `host show`. As with the statistics, a host that
 * does not answer costs a moment at most, and never makes the command fail.
 */
#ifndef HV_CLI_HOST_HOST_FACTS_H
#define HV_CLI_HOST_HOST_FACTS_H

#include "cli/cli.h"

void host_facts_show(struct cli *cli, const Hv__NodeInfo *host);
/* JSON's null if the host does not answer. */
struct json_t *host_facts_json(struct cli *cli, const Hv__NodeInfo *host);

#endif
