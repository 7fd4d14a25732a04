/* SPDX-License-Identifier: GPL-2.0-or-later */
/* dial.h - finds a host of another site that answers a request (proto/sitewire.proto). */
#ifndef HV_SETUP_SITE_DIAL_H
#define HV_SETUP_SITE_DIAL_H

#include "proto/sitewire.pb-c.h"
#include "setup/join_wire.h"

#define SITE_PORT 5421
#define SITE_VERSION 1
#define SITE_ANSWER_MS 15000 /* for a page of a word, on a slow line that rounds fill */

/*
 * Sends the request, and returns the answer or one that says why there is none. Never NULL; the caller
 * frees. HV_TRY_AGAIN: another host may do better.
 */
Hv__SiteResponse *site_call(struct join_wire *w, Hv__SiteRequest *request);

/*
 * site_call() to one host after the other, as their connections come about: a dead host delays the next
 * by a moment only. A peer without `hosts` is known by its CA alone. If the answer is HV_OK, *ret_wire
 * is the connection that has brought it.
 */
Hv__SiteResponse *site_dial(const Hv__ReplicaPeer *peer, Hv__SiteRequest *request,
			    struct join_wire **ret_wire);

/* A response with that result. */
Hv__SiteResponse *site_failure(enum hv_rc rc, const char *fmt, ...) _printf_(2, 3);

#endif
