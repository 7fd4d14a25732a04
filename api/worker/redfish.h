/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * redfish.h - each VM as a ComputerSystem of DMTF's Redfish, with its power only.
 *
 * fence_redfish ignores every HTTP status. It takes the PowerState "Off" as off and any other as on,
 * and fails without one. So "Off" is said only for VmInfo.proven_off, and no error has a PowerState.
 */
#ifndef HV_API_WORKER_REDFISH_H
#define HV_API_WORKER_REDFISH_H

#include "api/worker/call.h"

#define REDFISH_RESET "ComputerSystem.Reset"

bool call_is_redfish(const struct call *call);
void redfish_answer(struct call *call);

/* ---- redfish_documents.c. No I/O. */
struct json_t *redfish_system(const Hv__VmInfo *vm);
/* `uuids` is an array. `skip` is the query's $skip; negative: it has none. */
struct json_t *redfish_systems(const struct json_t *uuids, int64_t skip);
/* Of an error's document, which it takes. */
struct json_t *redfish_error(struct json_t *document);

struct reset_type {
	const char *name;
	const char *verb, *options[2]; /* of the `vm` command */
	bool proves_off;
};
/* NULL: there is none. */
const struct reset_type *redfish_reset_type(const char *name);

#endif
