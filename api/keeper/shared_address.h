/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * shared_address.h - the cluster's address on this host.
 *
 * The address has a lifetime of seconds, so the kernel drops it if nobody renews it. It is deprecated
 * and has no subnet of its own, so it is never the source of this host's own connections.
 */
#ifndef HV_API_KEEPER_SHARED_ADDRESS_H
#define HV_API_KEEPER_SHARED_ADDRESS_H

#include "base/base.h"

/* Drops an address that a former api-keeper has left. */
void shared_address_init(void);
/*
 * `address` is "IP/PREFIX", or "". Call with each order. Raises CONDITION_API_ADDRESS, also on a host
 * that is not to hold it.
 */
void shared_address_keep(const char *address, bool holds);

#endif
