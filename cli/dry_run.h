/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * dry_run.h - the option --dry-run, which each row that changes the cluster has.
 *
 * The command runs as always, but sends nothing that writes: base/client.h refuses it. cli_send() holds
 * its Command back and returns HV_TRIED, which ends the command as a failure would. Then clusterd tries
 * all that were held back, and the obstacles and effects are printed. So most commands need no code.
 *
 * A row that lists OPT_DRY_RUN prints a *plan* of its own, and asks for the trial with dry_run_try().
 */
#ifndef HV_CLI_DRY_RUN_H
#define HV_CLI_DRY_RUN_H

#include "cli/cli.h"

/* Does the row change the cluster, a host or a guest? */
bool command_changes(const struct command *c);
/* Why such a row has no dry run; NULL: it has one, or changes nothing. */
const char *command_lacks_dry_run(const struct command *c);

/* Calls `run`, as a dry run if the command line has the option. */
enum hv_rc dry_run_around(struct cli *cli, enum hv_rc (*run)(struct cli *cli));
/* Is a dry run under way, also that of a command which runs this one? */
bool dry_run_is_on(void);

/* For cli_send() and cli_ask(). Copies the command, and returns HV_TRIED. */
enum hv_rc dry_run_hold(const Hv__Command *command);
/* Around a step that further commands follow: HV_TRIED becomes HV_OK. */
static inline enum hv_rc dry_run_go_on(enum hv_rc rc)
{
	return rc == HV_TRIED ? HV_OK : rc;
}
/* The commands that are held from now on do not wait for each other's work. */
void dry_run_at_once(void);
/* From now on the dry runs of inner commands hand their commands to this one, and try nothing. */
void dry_run_collect(void);
size_t dry_run_held(void);
/* Call before any write that is no request to clusterd. HV_TRIED: the dry run ends here. */
enum hv_rc dry_run_before_write(void);
/*
 * Also in a real command, before a write that only makes sense if a later command is accepted. Tries that command, or a
 * stand-in, and fails as it would if the state of its objects forbids it. A trial that cannot be had is no obstacle.
 */
enum hv_rc dry_run_check_later(struct cli *cli, const Hv__Command *command);
/* The real command would fail with `rc` here, but the dry run goes on. */
void dry_run_obstacle(struct cli *cli, enum hv_rc rc, const char *hint, const char *fmt, ...)
    _printf_(4, 5);
/* An effect that only the command knows, from the hosts or its files. It is copied and worded. */
void dry_run_effect(const Hv__Effect *effect);

struct plan_trial {
	bool as_view; /* also for a viewer, and without a quorum (VIEWER_TRIES in request_list.h) */
	bool tells_obstacles; /* else the plan has them already */
	bool
	    warns; /* effects beyond what was asked are also notices of --json, as they have been */
	bool incomplete; /* of several: some commands are missing, so no obstacle is certain */
	const Hv__MoveObstacles *obstacles; /* that only hosts can see; may be NULL */
};
/*
 * For a plan: tries the held commands and `command`, which may be NULL, and prints their effects.
 * Returns the code of the first obstacle, or HV_OK. A trial that cannot be had gives only a notice.
 */
enum hv_rc dry_run_try(struct cli *cli, const Hv__Command *command, struct plan_trial how);
/* Before an incomplete trial: tells the obstacles of the first `count` held commands, and returns the first code. */
enum hv_rc dry_run_try_first(struct cli *cli, size_t count, struct plan_trial how);
/* Before that: the trial lacks a part of the command, so these topics (effect_list.h) are not computed. */
void dry_run_unknown(uint32_t topics);
/* Makes `refusal` the exit status, unless the plan has set one. Returns HV_OK. */
enum hv_rc dry_run_ends(struct cli *cli, enum hv_rc refusal);
/* The same for a plan whose last line and document only say whether the command would be refused. */
enum hv_rc dry_run_close(struct cli *cli, const Hv__ControlResponse *response, enum hv_rc refusal);

#endif
