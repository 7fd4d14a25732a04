/* SPDX-License-Identifier: GPL-2.0-or-later */
/* join_call.h - one request to the join server, and what all of its answers need. */
#ifndef HV_SETUP_JOIN_CALL_H
#define HV_SETUP_JOIN_CALL_H

#include "base/client.h"
#include "pki/files.h"
#include "proto/control.pb-c.h"
#include "setup/corosync_conf.h"
#include "setup/join_answer.h"

#define ASK_MS 10000

struct call {
	struct join_wire *wire;
	const struct join_place *place;
	struct client client;
	Hv__JoinResponse response;
	char *text, *hint; /* which it points to */
	_Bool sent;
	bool removing; /* the node that the host replaces may still be in the list */
};

static inline void call_response_freep(Hv__ControlResponse **r)
{
	if (*r)
		hv__control_response__free_unpacked(*r, NULL);
}
#define _cleanup_response_ _cleanup_(call_response_freep)

/* Makes the response a refusal, and returns `rc`. The functions below do so when they fail. */
enum hv_rc call_refuse(struct call *c, enum hv_rc rc, const char *hint, const char *fmt, ...)
    _printf_(4, 5);
/* Asks clusterd, whose refusals are handed on in its own words. */
enum hv_rc call_ask(struct call *c, Hv__ControlRequest *request, int ms, Hv__ControlResponse **ret);
enum hv_rc call_read_text(struct call *c, const char *path, gnutls_datum_t *ret);
enum hv_rc call_read_conf(struct call *c, struct ring_conf *ret);

#endif
