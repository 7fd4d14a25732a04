/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * trial.h - tries commands on a copy of the state, beside a second copy that does not get them.
 *
 * PURE, and not for the main loop. The first command meets the state as it is, with all work under
 * way, so the brain answers it as it would answer the real one. Then both copies settle (rehearsal.h),
 * and resource/effects/ compares them.
 */
#ifndef HV_RESOURCE_FORECAST_TRIAL_H
#define HV_RESOURCE_FORECAST_TRIAL_H

#include "resource/forecast/rehearsal.h"

/* The work on one VM that the state at the end no longer shows. */
struct trial_work {
	char uuid[HV_UUID_LEN + 1];
	uint32_t boots;	      /* starts, resets and reboots */
	uint32_t saves;	      /* each makes one of the starts a resume */
	hv_node_id failed_on; /* the host of its first start that has failed; 0: none has */
};

struct trial_copy {
	struct rehearsal r;
	struct set work; /* by uuid */
};

struct trial {
	struct trial_copy without, with;
	const struct image *state;
	const Hv__HostFindings *findings;
	uint64_t now_us;
	bool isolated; /* `with` has stopped the work that a rehearsal cannot answer */
	bool changed;  /* by a command that was accepted */
	const Hv__Command **accepted; /* borrowed */
	size_t n_accepted;
};

/* Borrows `state`, `obstacles` and `findings`. The last two may be NULL. `t` must not move. */
void trial_begin(struct trial *t, const struct image *state, uint64_t now_us,
		 const Hv__MoveObstacles *obstacles, const Hv__HostFindings *findings);
/* Gives the brain a prepared command. False: it is refused, and all obstacles are added to `answer`. */
bool trial_command(struct trial *t, const Hv__Command *cmd, hv_node_id proposer,
		   Hv__TryResponse *answer);
/* Adds the obstacles that can be seen in a command whose preparation was refused. */
void trial_unprepared(struct trial *t, const Hv__Command *cmd, Hv__TryResponse *answer);
/* Lets the commands so far take effect, before another one. */
void trial_go_on(struct trial *t);
/* Settles both copies. No command may follow. */
void trial_settle(struct trial *t);
struct trial_work trial_work_on(const struct trial_copy *copy, const char *uuid);
/* Does the new VM of `with` run without having been started, because its guest ran already? */
bool trial_adopts(const struct trial *t, const struct vm *vm);
void trial_done(struct trial *t);

/* Adds an obstacle, unless the answer has its text. `hint` and `wording` may be NULL. */
void trial_add_obstacle(Hv__TryResponse *answer, enum hv_rc rc, const char *text, const char *hint,
			const Hv__Wording *wording);

#endif
