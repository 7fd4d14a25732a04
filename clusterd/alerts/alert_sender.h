/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * alert_sender.h - this host's part in alerting: announces its programs, calls those of which it is
 * the sender (resource/controller/alerts/alert_delivery.h), and proposes the results.
 *
 * No clock, no I/O. Level-triggered like executor.h. A result is kept until the state shows it, so
 * a change of membership alone repeats no call.
 */
#ifndef HV_CLUSTERD_ALERTS_ALERT_SENDER_H
#define HV_CLUSTERD_ALERTS_ALERT_SENDER_H

#include "resource/state/alert.h"

struct alert_names {
	char items[HV_MAX_ALERT_PROGRAMS][HV_NAME_MAX + 1]; /* ascending */
	size_t count;
};

struct alert_sender_ops {
	/* Starts a call, which alert_sender_finished() ends later. `slot` is below HV_MAX_ALERT_PROGRAMS. */
	void (*call)(void *user, size_t slot, const char *program, const struct alert *a);
	/* Returns the mark, or 0. `fence`: the entry must pass a barrier. */
	uint64_t (*propose)(void *user, const Hv__Event *ev, bool fence);
	bool (*pending)(void *user, uint64_t mark);
};

/* The owner sets the first four members and zeroes the rest. */
struct alert_sender {
	hv_node_id self;
	const struct alert_sender_ops *ops;
	void *user;
	struct alert_names installed;
	uint64_t announce_mark;
	struct alert_slot {
		char program[HV_NAME_MAX + 1]; /* "": the slot is free */
		uint64_t id, index;
		uint32_t tries;
		bool running;
		char problem[HV_TEXT_MAX];
		uint64_t mark;
	} slots[HV_MAX_ALERT_PROGRAMS];
};

/* Call only while this node may act. Returns the cluster time of the next retry, 0 for none. */
uint64_t alert_sender_reconcile(struct alert_sender *s, const struct cluster *c, uint64_t now_us);
/* `problem` is "" for success. */
void alert_sender_finished(struct alert_sender *s, size_t slot, const char *problem);

#endif
