/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * what_if.h - what the cluster would do: the one forecast, made by the real brain (rehearsal.h).
 *
 * PURE. Each question decodes a copy of the state, so it is not for the main loop. Work that is
 * under way is finished first, and is not part of the answer. The exceptions are a loss of hosts,
 * which does not wait, and a drain that runs already.
 */
#ifndef HV_RESOURCE_FORECAST_WHAT_IF_H
#define HV_RESOURCE_FORECAST_WHAT_IF_H

#include "proto/control.pb-c.h"
#include "resource/brain.h"
#include "proto/wording.h"

/* The parts that are given happen in this order, each when the former has settled. */
struct what_if_question {
	const Hv__Event *const *events; /* commands and the like; time and origin are filled in */
	size_t n_events;
	const char *storage;	 /* the place of a storage that fails with errors */
	hv_node_id storage_node; /* only there; 0: on all hosts */
	const hv_node_id *lose;	 /* hosts that lose their power at once */
	size_t n_lose;
	bool dead_bmcs;	   /* those hosts' BMCs lose their power, too */
	const char *zone;  /* its fence devices and storages fail, too; `lose` has its hosts */
	bool keeps_quorum; /* also without a majority of the hosts' votes: a witness, or two_node */
	bool loses_quorum; /* also with such a majority: the votes of a silent witness are missed */
	bool proven; /* ask about places alone: armed, with quorum, and the lost hosts proven off */
	bool
	    tries_unfit; /* as a last resort, like the cluster: the caller asks such a host afresh */
	const Hv__MoveObstacles *obstacles; /* that only hosts can see; may be NULL */
	uint64_t detect_us;		    /* until corosync notices a loss */
	uint64_t now_us; /* the cluster's time; 0: that of the state's latest event */
};

enum what_if_change {
	WHAT_IF_STARTED,   /* it did not run, or its host is lost */
	WHAT_IF_MIGRATED,  /* live */
	WHAT_IF_RESTARTED, /* stopped or saved, and started again */
	WHAT_IF_STOPPED,   /* as asked */
	WHAT_IF_DOWN,	   /* it is meant to run, and does not */
	WHAT_IF_STUCK,	   /* it stays on a host that is drained, or where its storage fails */
};
struct what_if_vm {
	char *name;
	enum what_if_change change;
	hv_node_id from, to;
	char *why, *remedy; /* DOWN and STUCK */
	bool lacks_room;    /* DOWN: more memory, processors or active hosts would help */
	uint64_t after_us;  /* when its last operation ends */
};
struct what_if_fence {
	hv_node_id node;
	char *how; /* the device, or "watchdog"; NULL: no proof can be had */
	uint64_t after_us;
};
struct what_if {
	enum hv_rc rc; /* of a command that is refused; nothing else is filled in then */
	char *refusal, *hint;
	Hv__Wording *wording; /* of both; may be NULL */
	bool quorum_lost;
	struct what_if_fence *fences; /* not those hosts on which nothing depends */
	size_t n_fences;
	struct what_if_vm *vms; /* those that change, ascending name */
	size_t n_vms;
	uint64_t duration_us;
	bool measured;	       /* all times are this cluster's own (pace.h) */
	struct cluster *after; /* the state at the end, for names and further questions */
};

/* `state` is of brain_encode(). */
struct what_if *what_if_ask(const struct image *state, const struct what_if_question *q);
void what_if_free(struct what_if *w);

#endif
