/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * alert_delivery.h - decides which host calls each alert program, and what follows from a call.
 *
 * PURE. Hosts announce their programs; the same name on several hosts is one program. Its sender
 * changes only when that host leaves, loses the program or has a call fail. An alert stays queued
 * until a result is committed, so the next sender repeats what a lost one may have delivered.
 */
#ifndef HV_RESOURCE_CONTROLLER_ALERTS_ALERT_DELIVERY_H
#define HV_RESOURCE_CONTROLLER_ALERTS_ALERT_DELIVERY_H

#include "resource/state/cluster_priv.h"

#define ALERT_TRIES 6 /* 2, 8, 32, 128 and 512 s apart; then the alert is dropped */

void alert_programs_announced(struct cluster *c, hv_node_id node, const Hv__AlertPrograms *ev);
/* Harmless if applied twice, as entries that pass a barrier must be. */
void alert_result(struct cluster *c, hv_node_id node, const Hv__AlertResult *ev);
void alert_settle(struct cluster *c);

#endif
