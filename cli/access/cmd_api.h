/* SPDX-License-Identifier: GPL-2.0-or-later */
/* cmd_api.h - what the `api` commands share. */
#ifndef HV_CLI_ACCESS_CMD_API_H
#define HV_CLI_ACCESS_CMD_API_H

#include "cli/cli.h"

enum hv_rc api_ask(struct cli *cli, Hv__ControlResponse **ret);
/* The cluster's address without its prefix; "": it has none. The caller frees. */
char *api_shared_ip(const Hv__ApiSettings *s);
/* Without a path. The caller frees. */
char *api_url(const char *host, unsigned port);
/* Prints the URLs, the hosts and the CA. `changed`: for --json, of a command that changes; or NULL. */
void api_print(struct cli *cli, const Hv__ControlResponse *response, const bool *changed);

#endif
