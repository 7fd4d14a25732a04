/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * incident_message.h - the messages of an incident (resource/controller/alerts/incident.h).
 *
 * PURE. They are alerts in the ordinary queue, so they outlive their sender as any other. A loss of
 * hosts is announced in the step that has seen it. The summary follows when nothing has been fenced
 * or started for INCIDENT_CALM_US, and at the latest INCIDENT_SUMMARY_US after its first step. If VMs
 * are still down then, their later steps get further summaries.
 */
#ifndef HV_RESOURCE_CONTROLLER_ALERTS_INCIDENT_MESSAGE_H
#define HV_RESOURCE_CONTROLLER_ALERTS_INCIDENT_MESSAGE_H

#include "resource/controller/alerts/incident.h"

/* Call after everything that can raise an alert, and before alert_settle(). */
void incident_settle(struct cluster *c);

#endif
