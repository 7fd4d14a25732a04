/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * no_change.h - was the cluster already as a command asks? Scripts read that as `changed`.
 *
 * PURE. No decision depends on it. Only commands that may be repeated are looked at; all others count
 * as a change.
 */
#ifndef HV_RESOURCE_CONTROLLER_NO_CHANGE_H
#define HV_RESOURCE_CONTROLLER_NO_CHANGE_H

#include "resource/state/cluster.h"

/* A hash of the settings of the object that the command adds or replaces; 0: there is none. */
uint64_t command_object_hash(const struct cluster *c, const Hv__Command *cmd);
/*
 * Call it right after the command's handler, whose journal lines begin with `first_line`.
 * `former_hash` is command_object_hash() from before the handler.
 */
bool command_made_no_change(const struct cluster *c, const Hv__Command *cmd, uint64_t first_line,
			    uint64_t former_hash);

#endif
