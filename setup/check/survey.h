/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * survey.h - collects the facts of all hosts for `hvcluster check`.
 *
 * clusterd gives the plan (hosts, addresses, storage). All hosts are asked at the same time, the
 * others through their join servers, in three rounds:
 *
 *   own     Each host describes itself, and writes a marker file into each storage folder.
 *   peers   Each host probes each other host, and looks for the others' markers.
 *   clean   Each host removes its markers.
 *
 * A host that fails in one round is not asked again. judge.h makes findings of the result.
 */
#ifndef HV_SETUP_CHECK_SURVEY_H
#define HV_SETUP_CHECK_SURVEY_H

#include "setup/check/judge.h"

/* Borrows and completes the plan. `ask_others` false: only this host measures. */
void survey_run(Hv__CheckPlan *plan, bool ask_others, struct survey *ret);
void survey_done(struct survey *s);

#endif
