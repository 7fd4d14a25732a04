/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * corosync_timers.h - the timers of corosync.conf with which a ring survives lost packets. PURE.
 *
 * By default corosync sends a lost token again only four times, and with a token of 1 s knet gives a
 * link up after one lost ping. One bad cable then stalls the ring until all watchdogs run out. So:
 *
 *   always         the token is sent again 20 times, but at most every 50 ms
 *   one link       a ping every 200 ms; the link is down after 3 s, and up again with the first answer
 *   several links  knet's defaults: it must give a dead link up, and take the next, within the token
 *
 * The token stays, and with it the time in which a dead host is noticed. An administrator's own values
 * stay where they do as well. The caller frees each result.
 */
#ifndef HV_SETUP_COROSYNC_TIMERS_H
#define HV_SETUP_COROSYNC_TIMERS_H

#include "setup/corosync_conf.h"

/* `r->base` with the timers for its token and its links. */
char *ring_timers_fit(const struct ring_conf *r);
/* Why a few lost packets break the ring; NULL: they do not. */
char *ring_timers_fragile(const struct ring_conf *r);
/* Why the failure of one of several links drops a host from the ring; NULL: it does not. */
char *ring_timers_slow(const struct ring_conf *r);

#endif
