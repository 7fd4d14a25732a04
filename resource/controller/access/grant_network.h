/* SPDX-License-Identifier: GPL-2.0-or-later */
/* grant_network.h - which private networks an owner may add and remove. PURE. */
#ifndef HV_RESOURCE_CONTROLLER_ACCESS_GRANT_NETWORK_H
#define HV_RESOURCE_CONTROLLER_ACCESS_GRANT_NETWORK_H

#include "resource/controller/access/grant_check.h"

/* For NETWORK_ADD and NETWORK_REMOVE. */
struct answer grant_check_network(const struct rights *r, const Hv__Command *cmd);

#endif
