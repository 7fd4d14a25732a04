/* SPDX-License-Identifier: GPL-2.0-or-later */
/* way.h - lets a command, and the program curl, take the daemons' way to a server (proto/proxy.h). */
#ifndef HV_CLI_PROXY_WAY_H
#define HV_CLI_PROXY_WAY_H

#include "cli/cli.h"
#include "proto/proxy.h"

/* For curl's --write-out. The URL is the last one of the redirections. */
#define PROXY_WRITE_OUT "%{http_connect} %{http_code} %{url_effective}"

/* NULL: clusterd does not tell, as one of an earlier release. Reports nothing. The caller frees. */
Hv__ProxyAccess *proxy_way(struct cli *cli);
/*
 * The input for 'curl --config -', which keeps the password out of the process list. With `url` the
 * way is decided here. With NULL curl gets the exceptions, and decides again at each redirection.
 * `proxy` may be NULL. The caller frees.
 */
char *proxy_curl_config(const Hv__Proxy *proxy, const char *url);
/* Reads what PROXY_WRITE_OUT has printed. *ret_url is malloc'ed, and empty if the line has none. */
struct proxy_outcome proxy_curl_outcome(const char *line, int exit_status, char **ret_url);

#endif
