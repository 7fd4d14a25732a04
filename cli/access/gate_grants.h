/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * gate_grants.h - the gate (gate.h) for a line that the caller's role on the cluster does not allow.
 *
 * The gate has only the caller's highest grant. clusterd checks the VM and the project's lists.
 */
#ifndef HV_CLI_ACCESS_GATE_GRANTS_H
#define HV_CLI_ACCESS_GATE_GRANTS_H

#include "cli/access/caller.h"

/* Could one of his grants allow the request? A member without any still gets his empty lists. */
bool gate_grants_reach(const struct caller *caller, const struct request_kind *sends);
bool gate_grants_option(enum option_id id);
/* A refusal was reported. */
enum hv_rc gate_grants_check(struct cli *cli);
/* `form` may be NULL; `what` names the word or option. */
enum hv_rc gate_grants_value(struct cli *cli, const char *what, const char *form, const char *text);

#endif
