/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * incident.h - which alerts belong to the failure of hosts.
 *
 * PURE. An incident begins when a host is lost while some receiver asks for incidents. Its *steps* are
 * the alerts that follow from any such loss: the host is fenced and returns, and its VMs go down, come
 * up or find no place. Those receivers skip the steps, and get the messages of
 * resource/controller/alerts/incident_message.h instead. Every other alert reaches them at once, above all
 * a fence that has failed.
 *
 * The incident lasts while one of its VMs is down, so that their return is one message, too.
 */
#ifndef HV_RESOURCE_CONTROLLER_ALERTS_INCIDENT_H
#define HV_RESOURCE_CONTROLLER_ALERTS_INCIDENT_H

#include "resource/state/cluster_priv.h"

#define INCIDENT_CALM_US (30 * HV_US_PER_S) /* the alert about lost protection comes after 15 s */
#define INCIDENT_SUMMARY_US (300 * HV_US_PER_S)	  /* the longest that news waits for a summary */
#define INCIDENT_REMINDER_US (3600 * HV_US_PER_S) /* and a failure that was told before */

bool incidents_are_wanted(const struct cluster *c);
/* Marks and notes the steps among the alerts of this log entry. One may begin an incident. */
void incident_take_steps(struct cluster *c);
/* When the next summary is due; 0: none is. */
uint64_t incident_deadline_us(const struct cluster *c);

#endif
