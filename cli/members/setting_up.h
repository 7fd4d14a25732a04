/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * setting_up.h - what `init` and `join` share: choosing, saying and doing what makes this host a
 * member (setup/member.h). Failures are said before they return.
 */
#ifndef HV_CLI_MEMBERS_SETTING_UP_H
#define HV_CLI_MEMBERS_SETTING_UP_H

#include "cli/cli.h"
#include "setup/member.h"

/* Root, on a host with systemd that no other cluster software manages? */
enum hv_rc setup_allowed(struct cli *cli);
/* Fills in the host's name, its addresses and its watchdog: what was typed, else what is there
 * already, else a good guess. */
enum hv_rc setup_choose(struct cli *cli, struct member *m);
enum hv_rc setup_choose_watchdog(struct cli *cli, struct member *m);
/* Print one line of the plan before set-up, such as "  watchdog     softdog: ...". */
void setup_line(struct cli *cli, const char *what, const char *fmt, ...) _printf_(3, 4);
/* The lines for what setup_choose() has chosen. */
void setup_describe(struct cli *cli, const struct member *m);
void setup_describe_watchdog(struct cli *cli, const struct watchdog_device *w);
/* Asks whether to go on, unless --yes was given. */
enum hv_rc setup_confirm(struct cli *cli);
/* Runs the steps. A failure names the step, and `again`: the command that continues. */
enum hv_rc setup_run(struct cli *cli, const struct member *m, const struct member_step *steps,
		     const char *again);
/* Does this host take part in the cluster, with a vote? */
bool setup_takes_part(struct cli *cli);
/* Waits until this host takes part in the cluster, with a vote. Then reports faults of its setup. */
enum hv_rc setup_await(struct cli *cli);
/* Do VMs survive the loss of a host now? If not: what is missing, and the command. `wait`: for a
 * few seconds, because the cluster hears of a new watchdog or vote a moment later. */
void setup_say_protection(struct cli *cli, bool wait);
/* The command that makes a fence device of this host's BMC, if it has one. */
void setup_offer_bmc(struct cli *cli, const struct member *m);

/* ---- init_local.c */
extern const char init_local_steps[]; /* finish --local in a cluster that runs */
void init_describe_storage(struct cli *cli);
enum hv_rc init_add_local_storage(struct cli *cli);
void init_offer_local_storage(struct cli *cli);

/* ---- cmd_adopt.c: init --adopt */
enum hv_rc setup_adopt(struct cli *cli);

/* ---- cmd_token.c. The caller frees both. */
enum hv_rc setup_make_token(struct cli *cli, char **ret_address, char **ret_token);
void setup_say_token(struct cli *cli, const char *address, const char *token);

#endif
