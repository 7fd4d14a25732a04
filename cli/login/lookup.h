/* SPDX-License-Identifier: GPL-2.0-or-later */
/* lookup.h - questions of commands to the directory's servers, which api-login asks. */
#ifndef HV_CLI_LOGIN_LOOKUP_H
#define HV_CLI_LOGIN_LOOKUP_H

#include "cli/cli.h"
#include "proto/api.pb-c.h"

/* Fetches the directory's settings with its password. Failures are reported. */
enum hv_rc lookup_settings(struct cli *cli, Hv__ControlResponse **ret);
/* `name` NULL only checks the settings. The caller frees the result, which may be a refusal. */
Hv__LoginResult *lookup_run(Hv__LoginDirectory *d, const char *name);
/* Reports the result's refusal, if it is one. */
enum hv_rc lookup_report(struct cli *cli, const Hv__LoginResult *result);
/* Both of these for one user. The caller frees *ret_settings and *ret, also after a failure. */
enum hv_rc lookup_user(struct cli *cli, const char *name, Hv__ControlResponse **ret_settings,
		       Hv__LoginResult **ret);
/* Warns of a grant to a primary group that does not count. Silent if it cannot ask. */
void lookup_warn_of_primary_group(struct cli *cli, const char *grantee);

#endif
