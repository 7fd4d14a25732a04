/* SPDX-License-Identifier: GPL-2.0-or-later */
/* keeper_call.h - starts, calls and replaces firewall-keeper. Blocks. */
#ifndef HV_HYPERVISOR_FIREWALL_KEEPER_CALL_H
#define HV_HYPERVISOR_FIREWALL_KEEPER_CALL_H

#include "base/base.h"
#include "proto/filter.pb-c.h"

/* For one thread. */
struct keeper {
	const char *socket;
	int process; /* a pidfd of the one that was called last, readable when it has ended; or -1 */
};

/*
 * NULL: see *ret_why. The caller frees either. A keeper that neither answers nor works is killed, which
 * leaves the plain table in force.
 */
Hv__FilterReply *keeper_call(struct keeper *k, const Hv__FilterCall *call, char **ret_why);
/* A call without a plan, which first starts a keeper if there is none, or only an outdated one. */
Hv__FilterReply *keeper_provide(struct keeper *k, char **ret_why);
/* Waits a moment for the end of a keeper that is ending, and closes `process`. */
void keeper_forget(struct keeper *k);
bool keeper_listens(const char *socket);

#endif
