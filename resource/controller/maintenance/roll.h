/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * roll.h - updates the hosts one after the other.
 *
 * PURE. Every host is checked first. Then, for each:
 *
 *   WAITING -> FORECASTING -> DRAINING -> DRAINED -> UPDATING -> VERIFYING -> RESUMING
 *      ^            |            |          | ^  \      |           ^
 *      +------------+------------+----------+ +---\-----+           |
 *              a host is in trouble      reboot    +-> REBOOTING ---+
 *
 * The host itself carries out three kinds of steps (clusterd/maintenance/roll_step.h), which outlive its
 * clusterd and its reboot: ROLL_CHECK (program, quorum, forecast), ROLL_UPDATE and ROLL_REBOOT. None
 * begins while any host is in trouble (roll_obstacle()); the roll waits for that up to host_timeout_s.
 *
 * A failure stops the roll. Its host is resumed if nothing was done to it, or if all that was done
 * has ended well. Otherwise it stays in maintenance: its update program may still be at work.
 * If so (node.update_open), the program may restart corosync at any time, so no roll counts on that
 * host's vote until the host has passed a check or an administrator has resumed it.
 */
#ifndef HV_RESOURCE_CONTROLLER_MAINTENANCE_ROLL_H
#define HV_RESOURCE_CONTROLLER_MAINTENANCE_ROLL_H

#include "resource/controller/answer.h"

/* Starts, or starts again, with the host whose turn it is. There is room for its operation. */
void roll_run(struct cluster *c, const char *actor);
void roll_settle(struct cluster *c);
void roll_result(struct cluster *c, struct operation *op, const Hv__OpResult *res);
/* Stops a running roll at once, so that it can be continued. */
void roll_stop(struct cluster *c, enum hv_rc rc, const char *cause);
/* Ends a running or stopped roll. The first call lets an update or reboot in progress finish. */
void roll_cancel(struct cluster *c, const char *actor);
/* The turn of the current host is over. */
void roll_next(struct cluster *c, enum roll_outcome outcome);
void roll_set_update_open(struct cluster *c, struct node *n, bool open);
uint64_t roll_deadline_us(const struct cluster *c);

/* ---- for the phases of a drill (drill.h) */
void roll_enter(struct cluster *c, enum roll_phase phase, uint32_t limit_s);
void roll_begin_step(struct cluster *c, enum op_kind kind, uint32_t timeout_s);
/* Returns its host; NULL: the result does not count. */
struct node *roll_step_ended(struct cluster *c, struct operation *op, const Hv__OpResult *res);
bool roll_is_late(const struct cluster *c);
/* Has the condition held for so long? */
bool roll_lasts(struct cluster *c, bool condition, uint32_t seconds);
void roll_resume_host(struct cluster *c, struct node *n);

/* ---- admin_roll.c */
/* Replaces the latest roll by a new one, which does not run yet; or refuses. */
struct answer roll_prepare(struct cluster *c, const Hv__Roll *cmd);
/* An administrator drains the node, so the roll leaves it in maintenance. */
void roll_drain_asked(struct cluster *c, const struct node *n);
/* An administrator resumes the node. Refused while the roll works on it. */
struct answer roll_resume_asked(struct cluster *c, struct node *n);

/* ---- roll_query.c. The caller frees each text. */
bool roll_is_step(const struct operation *op);
/* Why no host may go down now; NULL: all are well. */
char *roll_obstacle(const struct cluster *c);
/* The fault that keeps the current host from being as healthy as before; NULL: none. */
char *roll_unhealthy(const struct cluster *c, const struct node *n);
/* A VM that the roll has shut down does not run yet, although its host is resumed; NULL: none. */
char *roll_unstarted(const struct cluster *c, const struct node *n);
/* A VM that went down during the roll has failed to start on a host that is done; NULL: none has. */
char *roll_failed_start(const struct cluster *c);
/* Such a VM whose start may still fail; NULL: none. */
char *roll_starting(const struct cluster *c);
/* Remembers what the current host lacks already, which is then no fault. */
void roll_note_health(struct cluster *c, const struct node *n);
/* Must the quorum hold without this host, too, because its update program may still run? */
bool roll_doubts_vote(const struct cluster *c, const struct node *n);
/* Has the roll changed any host? */
bool roll_has_acted(const struct roll *r);
/* A sentence on the step of a running roll, or on the end of the latest one. */
char *roll_text(const struct cluster *c);
/* How to go on after the roll's end; NULL: there is nothing to do. */
char *roll_hint(const struct cluster *c);
/* Why it is a risk to resume this node; NULL: no roll has left it in doubt. */
char *roll_resume_warning(const struct cluster *c, const char *node);
/* For brain_check(): NULL, or what is broken (static). */
const char *roll_broken(const struct cluster *c);

#endif
