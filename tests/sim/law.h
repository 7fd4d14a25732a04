/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * law.h - `hvsim law`: each standing state of a degraded cluster, crossed with each next event.
 *
 * A case is a cluster and its steps, and its name says all of it: bmc/fenced:2/clusterd-crash:1. A pair
 * is a state and an event. A sequence has five steps of either kind. Beside I1 and I2 these must hold:
 *
 * G1 a working guest stops only if its own host has failed, or by a row of the exceptions, whose
 *    warning `status` gave before the step.
 * G2 the cluster mends by itself what it has promised to: a crashed guest, a protected guest whose host
 *    is lost, and its decisions after the restart of a daemon.
 * G3 `status` on every host agrees with the truth a minute after the step.
 * G4 `what-if` was right about a lost host and a failed storage, or has said why it cannot know.
 * G5 all guests work when the advice of `status` has been followed, by its codes.
 *
 * The truth is the rack's: power, cables, processes and QEMUs.
 */
#ifndef HV_TESTS_SIM_LAW_H
#define HV_TESTS_SIM_LAW_H

#include "tests/sim/sim.h"

/* Exit status. */
int law_main(int argc, char **argv);
/* As sim_run(), for the case with this number in o->law. */
bool law_run(uint64_t number, const struct sim_options *o, struct sim_result *ret);

#endif
