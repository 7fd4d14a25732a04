/* SPDX-License-Identifier: GPL-2.0-or-later */
/* redfish.h - Redfish's service root, which clients read before they log in. Workers do the rest. */
#ifndef HV_API_DAEMON_REDFISH_H
#define HV_API_DAEMON_REDFISH_H

#include "api/daemon/connection.h"

/* False: the request is for something else. */
bool redfish_answer_root(struct connection *c);

#endif
