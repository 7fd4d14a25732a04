/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * drill.h - a roll of one host that tests a failover in place of an update.
 *
 * PURE. Up to DRAINED, and from RESUMING on, it is the roll of roll.h. Between them:
 *
 *   STAGING -> CONFIRMING -> STRIKING -> RECOVERING -> RETURNING -> CLEANING
 *
 * The host stays in maintenance throughout, so it gets no VM but the drill's. A fault before STRIKING
 * leads to CLEANING, a later one to RETURNING. The first fault is the drill's result.
 *
 * By device, the host is fenced as by `fence node`. By watchdog, it stops feeding and stays a member:
 * if the watchdog does not fire, the host never leaves, and time gives no false proof.
 */
#ifndef HV_RESOURCE_CONTROLLER_MAINTENANCE_DRILL_H
#define HV_RESOURCE_CONTROLLER_MAINTENANCE_DRILL_H

#include "resource/controller/maintenance/roll.h"

#define DRILL_ACTOR "the drill"
#define DRILL_VM_MIB 64	  /* with one vCPU */
#define DRILL_PHASE_S 600 /* the VMs are tiny, and a dead host's locks end within minutes */

/* After each roll_settle(). */
void drill_settle(struct cluster *c);
/* Of a step in the drill's own phases. */
void drill_result(struct cluster *c, struct operation *op, const Hv__OpResult *res);

/* ---- drill_fence.c */
void drill_fault(struct cluster *c, enum hv_rc rc, const char *fmt, ...) _printf_(3, 4);
void drill_call_off(struct cluster *c, struct node *n);
/* Is the host away, or being taken away, for a drill? No brake counts it then. */
bool drill_has_struck(const struct cluster *c, const struct node *n);
/* Is only the watchdog to prove the host off? */
bool drill_spares_devices(const struct cluster *c, const struct node *n);
void drill_device_failed(struct cluster *c, struct node *n, const char *device, const char *text);

/* ---- admin_drill.c */
/* Why the host must not be taken away; NULL: it may. The caller frees. */
char *drill_objection(const struct cluster *c, const struct node *n, const struct drill *d);

/* ---- drill_vms.c */
/* Makes the VMs and starts them on the host. True: all that could be made run there. */
bool drill_vms_stage(struct cluster *c, const struct node *n);
/* Stops and deletes them, also after the roll's end. */
void drill_vms_tidy(struct cluster *c);
/* The first that is still to be deleted; NULL: none. */
const struct vm *drill_vm_left(const struct cluster *c);
/* The drill's way has counted as done while the host ran on. It proves nothing until a drill passes. */
void drill_disprove(struct cluster *c, struct node *n);
bool drill_distrusts(const struct cluster *c, const struct node *n, enum drill_way way);

#endif
