/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * alert_call.h - one call of an alert program, as a child process that the main loop watches.
 *
 * The program gets the alert in HVCLUSTER_* variables and as JSON on standard input
 * (doc/reference/monitoring.md). Exit status 0 means delivered.
 */
#ifndef HV_CLUSTERD_ALERTS_ALERT_CALL_H
#define HV_CLUSTERD_ALERTS_ALERT_CALL_H

#include "proto/proxy.h"
#include "resource/state/alert.h"

#include <qb/qbloop.h>

struct alert_call_spec {
	const char *path;
	const struct alert_receiver *receiver; /* for alert-send, after the JSON; else NULL */
	const Hv__Proxy *proxy;		       /* for alert-send; may be NULL */
	const struct alert *alert;
	const char *cluster, *sender; /* names */
	uint32_t timeout_ms;	      /* then the program's process group is killed */
	/* Called once, from the loop; must free the call. `problem` is "" for success. */
	void (*done)(void *user, const char *problem);
	void *user;
};

struct alert_call;
struct alert_call *alert_call_start(qb_loop_t *loop, const struct alert_call_spec *spec);
/* For `done`: the recipients that alert-send could not reach beside others; else NULL. */
const char *alert_call_refused(const struct alert_call *call);
/* Kills a program that still runs, and does not wait for it. */
void alert_call_free(struct alert_call *call);

#endif
