/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * alert_service.h - alerts in the daemon: reads the folder of programs, and connects
 * alert_sender.h with alert_call.h.
 *
 * A host that cannot act (no quorum, no corosync) cannot agree on a sender. After `inactive_ms` it
 * calls its own programs and the receivers that it knows once, with an alert of id 0.
 */
#ifndef HV_CLUSTERD_ALERTS_ALERT_SERVICE_H
#define HV_CLUSTERD_ALERTS_ALERT_SERVICE_H

#include "quorum/nodelist.h"
#include "resource/state/cluster.h"

#include <qb/qbloop.h>

#define ALERT_TIMEOUT_MS 30000
#define ALERT_INACTIVE_MS 30000

struct alert_service_ops {
	uint64_t (*propose)(void *user, const Hv__Event *ev, bool fence); /* mark, or 0 */
	bool (*pending)(void *user, uint64_t mark);
	void (*wake)(void *user);		      /* asks for alert_service_reconcile() */
	const char *(*inactive)(void *user);	      /* why this node cannot act; NULL: it can */
	const struct cluster *(*cluster)(void *user); /* the latest known state; NULL: none */
};
/* The pointers are kept. */
struct alert_service_config {
	const char *folder;
	const struct nodelist *list;
	uint32_t timeout_ms, inactive_ms;
	const char *hypervisord; /* alert-send lies beside it */
};

struct alert_service;
struct alert_service *alert_service_new(qb_loop_t *loop, const struct alert_service_config *config,
					const struct alert_service_ops *ops, void *user);
void alert_service_free(struct alert_service *s);
/* Reads the folder now, which otherwise happens every two seconds. True: the programs have changed. */
bool alert_service_scan(struct alert_service *s);
/* As alert_sender_reconcile(). */
uint64_t alert_service_reconcile(struct alert_service *s, const struct cluster *c, uint64_t now_us);

#endif
