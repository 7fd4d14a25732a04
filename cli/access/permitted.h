/* SPDX-License-Identifier: GPL-2.0-or-later */
/* permitted.h - the role that a command line needs, and its check before any work. */
#ifndef HV_CLI_ACCESS_PERMITTED_H
#define HV_CLI_ACCESS_PERMITTED_H

#include "cli/access/caller.h"

/* By the role on the cluster; and by that or the best grant. `kind` is one of the row's. */
bool permitted_by_role(const struct caller *who, const struct request_kind *kind);
bool permitted_row(const struct caller *who, const struct command *c,
		   const struct request_kind *kind);
/* The key by_grant of the status: the commands that only a grant allows, with their options and keys. */
struct json_t *permitted_by_grant(const Hv__StatusResponse *s);

/* The least role for the command with a value of this form (types.h), or with this option. */
enum role permitted_form_role(const struct command *c, const char *form);
enum role permitted_option_role(const struct command *c, enum option_id id);
/* The request that decides about the command line as it was typed. */
const struct request_kind *permitted_line_request(const struct cli *cli);
/* The least role for the command line as it was typed. */
enum role permitted_line_role(const struct cli *cli);
/* A refusal was reported. clusterd checks each request again. */
enum hv_rc permitted_check(struct cli *cli);
/* The check for a user who is not root. */
enum hv_rc permitted_check_user(struct cli *cli);

#endif
