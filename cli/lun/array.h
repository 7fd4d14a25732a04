/* SPDX-License-Identifier: GPL-2.0-or-later */
/* array.h - what the commands about arrays have in common. Failures are reported. */
#ifndef HV_CLI_LUN_ARRAY_H
#define HV_CLI_LUN_ARRAY_H

#include "cli/query.h"

/* As the cluster spells it, with the port. Malloc'ed. NULL: it is no IP address. */
char *array_portal_normalize(const char *typed);
/* The arrays, with each host's state of their portals. With `waits` the hosts first try the latest change. */
enum hv_rc array_states(struct cli *cli, bool waits, Hv__ControlResponse **ret);
/* NULL: there is none. */
Hv__ArrayItem *array_item(const Hv__ArrayList *list, const char *name);
bool portal_is(const Hv__PortalState *state, const char *word);
/* A refusal at one of the former portals where no host is connected now; or NULL. Sessions prove nothing: they keep the former secret. */
const Hv__PortalState *array_refusal(const Hv__ArrayItem *item, const Hv__ArrayAdd *former);
/* Warns of hosts with the same initiator name. */
void array_warn_of_initiators(struct cli *cli, const Hv__ArrayList *list);

#endif
