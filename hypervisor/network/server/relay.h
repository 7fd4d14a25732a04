/* SPDX-License-Identifier: GPL-2.0-or-later */
/* relay.h - carries dnsmasq's questions from its namespace to the host's name servers, and to nothing else. */
#ifndef HV_HYPERVISOR_NETWORK_SERVER_RELAY_H
#define HV_HYPERVISOR_NETWORK_SERVER_RELAY_H

#include "base/base.h"

#include <pwd.h>

/*
 * Call it within the server's namespace. It listens there, and forks a process of this user in the namespace `host`,
 * which ends with the caller. False: errno.
 */
bool relay_start(int host, const struct passwd *user);

#endif
