/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * api_holder.h - chooses the host that has the cluster's address. PURE.
 *
 * Every host serves the API, so two holders harm no data, and a new one waits for no fence. Each
 * move ends the clients' connections, so a holder stays for as long as no other host is better.
 * One that is drained stays until the drain's operation has ended.
 */
#ifndef HV_RESOURCE_CONTROLLER_ACCESS_API_HOLDER_H
#define HV_RESOURCE_CONTROLLER_ACCESS_API_HOLDER_H

#include "resource/state/cluster.h"

void api_holder_settle(struct cluster *c);
/* Is the host online, and does the API work there, with the cluster's address? */
bool api_holder_can_serve(const struct cluster *c, hv_node_id id);

#endif
