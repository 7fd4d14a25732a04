/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * feeder.h - opens, feeds and closes this host's watchdog, and tells the cluster how it does.
 *
 * No clock, no I/O: times come in, the device is behind ops; the simulator runs it as it is. Rules:
 *
 *   - The device is opened and fed while the lease is valid (fence/selfguard.h) and this node
 *     is current: then the view of its epoch is committed, and the other nodes count a later loss
 *     from after that view.
 *   - Behind a barrier, a node that is bound to a disk witness counts as not current. It feeds by
 *     the witness's lease.
 *   - Feeding goes on for network_outage_s after the lease, current or not.
 *   - The figures follow that setting and corosync's token, in the order of fence/timing.h.
 *   - A restarted clusterd finds the device running. Opening feeds it once, so it is opened only if
 *     feeding is allowed by the record that the process before left in /run: a clusterd that
 *     crashes again and again does not feed for ever. The record's figures stay in use until
 *     the new process has changed them in that order.
 *   - The device is closed while watchdogs are not in force (disarmed, quorum_loss=ignore, a
 *     shutdown that ends the quorum). The state has forgotten its figures by then. A device that
 *     cannot be closed is fed until watchdogs are in force again, whatever the lease: no node takes
 *     it for a proof.
 *   - Before the device is closed for good (feeder_retire()) the state forgets its figures, too.
 *
 * The device is fed at every quarter of its timeout. feeder_look() is called more often, because a
 * heartbeat extends the lease only when it is seen to be back.
 */
#ifndef HV_CLUSTERD_FENCE_WATCHDOG_FEEDER_H
#define HV_CLUSTERD_FENCE_WATCHDOG_FEEDER_H

#include "fence/selfguard.h"
#include "fence/timing.h"
#include "resource/state/cluster.h"

struct feeder;
/* The record that a process leaves for the next one. */
struct feeder_record {
	uint64_t from_us;  /* when the lease began; 0: the device is closed */
	uint32_t asked_ms; /* the timeout that the device was asked for */
	uint32_t lease_ms, outage_ms;
};
struct feeder_ops {
	/*
	 * Opens the device, which feeds it, and sets its timeout; *ret_ms is the timeout that the
	 * driver chose. False: it cannot be opened now.
	 */
	bool (*open)(void *user, uint32_t asked_ms, uint32_t *ret_ms);
	/* Sets the open device's timeout, which feeds it. Returns the driver's choice; 0: unknown. */
	uint32_t (*retime)(void *user, uint32_t asked_ms);
	void (*feed)(void *user);
	/* False: the device cannot be stopped. */
	bool (*close)(void *user);
	void (*record)(void *user, const struct feeder_record *r); /* by CLOCK_MONOTONIC */
	uint64_t (*propose)(void *user, const Hv__Event *ev);	   /* as intake.h */
	bool (*pending)(void *user, uint64_t mark);
};
struct feeder_config {
	struct timing timing;
	uint64_t token_us, left_us; /* fence/selfguard.h */
	bool both_go_on;	    /* two_node without a witness */
};
struct feeder_now {
	uint64_t now_us, suspended_us; /* both read for this call */
	bool current;		       /* this node may act (driver_current()) */
	uint64_t heartbeat_back_us;    /* rl_status() */
	bool starves; /* a drill waits for the reset: nothing may feed the device */
	/* the disk witness (clusterd/fence/lease/binding.h) */
	bool bound, witnessed; /* the latter: lease_is_witnessed() */
	uint32_t offer;
};

struct feeder *feeder_new(const struct feeder_config *cfg, const struct feeder_ops *ops,
			  void *user);
void feeder_free(struct feeder *f); /* leaves the device as it is */
/* corosync has read another node list. */
void feeder_set_both_go_on(struct feeder *f, bool both_go_on);
/* A quorum device was added or removed. With timeouts beyond TIMING_LONGEST_MS the watchdog is no proof. */
void feeder_set_device_ms(struct feeder *f, uint32_t device_ms);
/* corosync's token or consensus was changed. */
void feeder_set_timeouts(struct feeder *f, uint64_t token_us, uint64_t left_us);
/* The lease and the device's timeout that fit corosync's timeouts now. */
void feeder_set_figures(struct feeder *f, uint32_t lease_ms, uint32_t watchdog_ms);
/* The figures in use; and those that will be, as far as the device can hold the wanted ones. */
struct timing feeder_figures(const struct feeder *f);
struct timing feeder_goal(const struct feeder *f);
void feeder_set_self(struct feeder *f, hv_node_id self, uint64_t incarnation);
/* At the start, with the record of the process before, in this process's CLOCK_MONOTONIC. */
void feeder_resume(struct feeder *f, const struct feeder_record *r, uint64_t now_us);
/* lease-keeper has kept the device open, with these figures, and has passed it on. That fed nothing. */
void feeder_adopt(struct feeder *f, const struct feeder_record *r, uint32_t watchdog_ms);
/*
 * Feeds the device, and proposes its figures. Returns when to call again, 0: when something
 * changes.
 */
uint64_t feeder_look(struct feeder *f, const struct cluster *c, const struct feeder_now *now);
/* Asks the cluster to forget the watchdog, and then closes the device. */
void feeder_retire(struct feeder *f, bool retire);
/*
 * Closes the device without asking. Only for a host that is going down with no VM of the cluster on
 * it, right before clusterd ends: that is all that a reset would prove. The device stays open while
 * the node has a task step that writes: the others would repeat it, and it may hang in the kernel.
 */
void feeder_give_up(struct feeder *f, const struct cluster *c);
bool feeder_is_open(const struct feeder *f);
/* May figures that were proposed still reach the log? */
bool feeder_is_telling(const struct feeder *f);
enum feeder_trouble {
	FEEDER_WELL,
	FEEDER_STUCK,  /* the device cannot be stopped */
	FEEDER_HUNGRY, /* the lease ended a while ago */
	FEEDER_CLOSED, /* the device cannot be opened */
};
enum feeder_trouble feeder_trouble(const struct feeder *f);

#endif
