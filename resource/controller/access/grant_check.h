/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * grant_check.h - judges a command that only a grant allows (Command.grantee). PURE.
 *
 * clusterd asks before it proposes the command, and the brain again at its turn: the grant may have ended,
 * or the name may have changed hands. What needs domain XML is judged in clusterd/grants/ alone.
 */
#ifndef HV_RESOURCE_CONTROLLER_ACCESS_GRANT_CHECK_H
#define HV_RESOURCE_CONTROLLER_ACCESS_GRANT_CHECK_H

#include "resource/controller/answer.h"
#include "resource/state/rights.h"

/* Accepts any command without a grantee. */
struct answer grant_check(const struct cluster *c, const Hv__Command *cmd);
/* After such a command: a copy does not inherit a priority, unless from a template. */
void grant_settle(struct cluster *c, const Hv__Command *cmd);

/* A VM that the caller does not know answers as one that does not exist. */
struct answer grant_check_vm(const struct rights *r, const char *name, enum role needed);
/* Has the cluster backed the VM up to this target? */
bool grant_target_has(const struct vm *vm, const char *target);
struct answer answer_not_granted(const char *fmt, ...) _printf_(1, 2);

#endif
