/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * fence_trust.h - is a fence device really that of its host?
 *
 * PURE. An address may be mistyped, and a host that replaces another may inherit its BMC: such a
 * device says "off" of a host that runs. So a device can prove its host off only if its latest clear
 * answer about that host, while it was a member, was "on" (enum fence_said). A new device is asked at
 * once, and each one again after its host has booted; errors and time-outs change nothing.
 *
 * "Off" may be true: the host's power was cut a moment ago, and corosync has not noticed yet. So the
 * host itself is told to run the same test. If it answers, it was alive after the "off", and the
 * device counts as none until it says "on". If it is lost instead, the "off" is forgotten.
 *
 * Two hosts whose BMCs are swapped both get "on". Most BMCs also tell the UUID of the machine that
 * they are in (fence_machine.h). Where they do not, another member than the victim loses its
 * power: if one vanishes while a host is being fenced, that fence proves nothing. When it is known
 * what became of that member the host is fenced again, and now its device has to find it on. Nor is
 * "off already" a proof while the host is a member, or if a third host has left since the device last
 * said "on": so all devices are asked again when one has left. Where the device cannot prove it, the host
 * is switched on: if it was off, it boots and comes back; if it does not, an administrator has to look.
 *
 * The test boot is needless if each device of the level has told the host's own, unique UUID together with its
 * "off". An earlier answer does not count, because the address may have passed to another BMC since.
 *
 * (Can a proof be committed before the wrong host is seen to vanish? One that is off stops corosync's
 * token, and the proof is sent after the device has said "off".)
 *
 * A level counts only if all of its devices do: a host with two power supplies is off when both are.
 */
#ifndef HV_RESOURCE_CONTROLLER_FENCE_FENCE_TRUST_H
#define HV_RESOURCE_CONTROLLER_FENCE_FENCE_TRUST_H

#include "resource/state/cluster_priv.h"

/* Do all devices of this level count, and is there one? Does any level? */
bool fence_trusts_level(const struct node *n, uint32_t level);
bool fence_trusts_any(const struct node *n);
/* The device was just added to this node: it counts when it has said "on". */
void fence_trust_new(struct cluster *c, struct node *n, struct fence_device *d);
/* The host has booted, and may be another one, or was unfenced: its devices are asked again, soon. */
void fence_trust_ask_anew(struct cluster *c, struct node *n);
/* The host reports its UUID. No device has confirmed one that differs from the stored one. */
void fence_trust_host_uuid(struct cluster *c, struct node *n, const char *uuid);
/* The host was away: its answer says nothing about an earlier "off" any more. */
void fence_trust_break(struct cluster *c, struct node *n);
/* When the device should be asked, other than in its turn; 0: there is no need. */
uint64_t fence_trust_asks_us(const struct cluster *c, const struct node *n,
			     const struct fence_device *d);
/*
 * A test of the device has ended. True: its answer was "off" of a member, or it is in another host's
 * machine. Then the test has failed, and *ret_text (the caller frees) says so.
 */
bool fence_trust_answer(struct cluster *c, struct node *n, struct fence_device *d,
			const struct operation *op, const Hv__OpResult *res, char **ret_text);
/* A member has just vanished: fences that are under way prove nothing. */
void fence_trust_vanished(struct cluster *c, const struct node *gone);
/* The member that had vanished was not switched off by anybody. */
void fence_trust_cleared(struct cluster *c, const struct node *gone);
/* The member that had vanished is off, and nobody knows which device did that. */
void fence_trust_settled(struct cluster *c, const struct node *gone);
/* Does the proof of another host wait for this one's? */
bool fence_trust_waits_for(const struct cluster *c, const struct node *gone);
/* A device of the present level says "off". False: it is in another host's machine. */
bool fence_trust_saw_off(struct cluster *c, struct node *n, struct fence_device *d,
			 const Hv__OpResult *res);
/* The device has switched its host off, which it had found `before`. False: it may be another one. */
bool fence_trust_proves(struct cluster *c, struct node *n, struct fence_device *d,
			Hv__Power before);

/* "On" is enough for a fence, which has no choice. A drill needs the UUID, or a fence that has worked. */
bool fence_trust_is_own(const struct cluster *c, const struct node *n,
			const struct fence_device *d);
/* The devices of this level have switched their running host off, or were caught not doing so. */
void fence_trust_took_host(struct cluster *c, struct node *n, uint32_t level, bool took);

#endif
