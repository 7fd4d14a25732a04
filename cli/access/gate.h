/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * gate.h - judges a caller's command line (caller.h) after it is parsed, and before it does anything.
 * doc/internals/api.md has the threats.
 *
 * The gate refuses by default: what has no type and role is for administrators. It replaces each name
 * of a file by a stand-in (stand_in.h), so no command opens a file of this host by a caller's word.
 */
#ifndef HV_CLI_ACCESS_GATE_H
#define HV_CLI_ACCESS_GATE_H

#include "cli/access/caller.h"
#include "cli/parse/types.h"

/* Is it open to callers at all? Rows that work on one host's own files are not. */
bool gate_admits(const struct command *command);
/* Does it change something, in the cluster or in a guest? */
bool gate_changes(const struct request_kind *sends);
/* The type of the file that a value of this form may name; NULL: there is none. */
const struct type *gate_file_type(const char *form);

#define GATE_ROLE_HINT "another token, or ask an administrator"
/* Why the caller may not do `what`, which sends this; NULL: it may. The caller frees. */
char *gate_role_fault(const struct caller *caller, const char *what,
		      const struct request_kind *sends);
/* A refusal was reported. The caller drops the new stand-ins after the command. */
enum hv_rc gate_check(struct cli *cli);

#endif
