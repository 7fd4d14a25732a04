/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * action_lines.h - the archive's lines for one step of the brain: one for each action.
 *
 * An action is a command, an operation that the cluster begins by itself, or the end of a VM that
 * nobody asked for. The steps of an action get no line, but each VM that a drain moves does. The
 * lines follow from the state alone, so all hosts make the same, also when they replay the log.
 */
#ifndef HV_CLUSTERD_ARCHIVE_ACTION_LINES_H
#define HV_CLUSTERD_ARCHIVE_ACTION_LINES_H

#include "proto/archive.pb-c.h"
#include "resource/brain.h"

/* `c` is the state after the step. The caller frees. */
Hv__ActionLines *action_lines_of(const struct cluster *c, const Hv__Event *ev,
				 const struct action_list *actions);

#endif
