/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * views.h - the cluster's state as answers to clients: reads, never writes, decides nothing.
 *
 * No clock, no I/O. Each function fills the body of `r`, a response whose strings and arrays are
 * malloc'ed (hv__control_response__free_unpacked() frees it), or returns a code with r->text and
 * r->hint set. An answer stays below VIEW_BYTES packed: lists are cut there and say so. Secrets of
 * fence devices never appear; their names do.
 */
#ifndef HV_CLUSTERD_VIEWS_VIEWS_H
#define HV_CLUSTERD_VIEWS_VIEWS_H

#include "clusterd/process/loop_watch.h"
#include "clusterd/requests/progress.h"
#include "clusterd/views/seen.h"
#include "proto/request_list.h"
#include "proto/control.pb-c.h"
#include "quorum/forecast.h"
#include "quorum/nodelist.h"
#include "quorum/view.h"
#include "resource/brain.h"
#include "proto/wording.h"

#define VIEW_BYTES (HV_IPC_MAX - 8192)

/* Without this setting there is never a quorum. */
#define VIEW_NO_VOTEQUORUM                                                                         \
	"corosync.conf names no provider of quorum: add 'provider: corosync_votequorum' to its "   \
	"section quorum on every host, and restart corosync"

struct view {
	const struct cluster *c;
	const struct rl_status *status;
	const struct progress *progress;
	hv_node_id self;
	enum role role;	   /* of the client that asks */
	bool guest_admin;  /* known for `status`, and for queries that need the right */
	const char *actor; /* its name for the audit trail (access.h) */
	const struct access_token *token; /* of a remote caller; else NULL */
	const struct rights *rights;	  /* likewise (resource/state/rights.h) */
	bool
	    current; /* this node is part of the active cluster, and its state is the present one */
	uint32_t (*records_pending)(const void *daemon); /* as in StatusResponse; may be NULL */
	const void *daemon;
	bool last_host;	   /* of two, and the next clusterd would go on alone (lease/last_host.h) */
	bool out_of_touch; /* it may have been left out, and not know yet: its heartbeat is late */
	uint64_t now_us;
	const char *cluster_name;
	const char *boot_id; /* of this host */
	/* corosync's node list; NULL: not known. The state may be older. */
	const struct nodelist *list;
	struct seen seen;
	const struct loop_turns *turns; /* of this daemon's loop; NULL: not measured */
	const char *local_reason;	/* why this node is not current; NULL: it is */
	const char *const *warnings;	/* of this node; those of the cluster are added */
	size_t n_warnings;
	/* This node's, which the state lacks during an upgrade or without quorum; NULL: not known. */
	const Hv__Conditions *conditions;
	struct kept_cache *kept; /* kept_cache.h; NULL: there is none */
	/* The latest forecast, for requests that show it; NULL: none. Fresh: it holds for `c`. */
	const struct protection *protection;
	bool protection_fresh;
	bool protection_recent; /* only VMs and loads have changed since, and it is being renewed */
	bool protection_failed; /* the latest run has, so there is no forecast */
	uint32_t witness;	/* the disk witness that this host offers to be bound to */
};

static inline bool view_hears(const struct view *v, hv_node_id node)
{
	return node_set_has(&v->seen.heard, node);
}

#define VIEW_STILL_HEARD                                                                           \
	"host '%s' still sends probes, or writes to the disk witness: it is not off, and its VMs " \
	"may run"

/* view_status() and its like, one for each ANSWER row: `req` may be NULL where the request is
 * empty. */
#define VIEW(body, name, type, ...)                                                                \
	enum hv_rc view_##name(const struct view *v, const Hv__##type *req, Hv__ControlResponse *r);
#define NO_VIEW(...)
REQUEST_LIST(VIEW, NO_VIEW)
#undef VIEW
#undef NO_VIEW
enum hv_rc view_op(const struct view *v, hv_op_id id, Hv__ControlResponse *r);
enum hv_rc view_events(const struct view *v, const Hv__EventsRequest *req, Hv__ControlResponse *r);
/* How many nodes may be lost, whichever they are; *ret_text is the sentence (malloc'ed). */
uint32_t view_may_lose(const struct view *v, char **ret_text);
/* Would the others go on if these nodes were lost at once? */
bool view_keeps_quorum(const struct view *v, const hv_node_id *lost, size_t count);
/* view_may_lose() if all nodes were up and a witness voted; `without`: a node that is removed, or 0. */
uint32_t view_may_lose_at_best(const struct view *v, hv_node_id without);

/*
 * Returns `rc` and sets the texts of `r`; `text` is formatted, `hint` is used as it is and may be
 * NULL.
 */
enum hv_rc view_fail(Hv__ControlResponse *r, enum hv_rc rc, const char *hint, const char *fmt, ...)
    _printf_(4, 5);
/* view_fail() with the refusal of the brain or of a plan, whose hint may be worded itself. */
enum hv_rc view_pass_on(Hv__ControlResponse *r, enum hv_rc rc, const char *hint, const char *text,
			const Hv__Wording *wording);
/* Changes whenever a client that waits for the operation has to be told something. */
uint64_t view_op_fingerprint(const struct view *v, hv_op_id id, bool *ret_ended);

/*
 * hvcluster's own share of a failover, in µs: from the moment the membership change reached
 * clusterd until the VM of `vms[which]` ran, without the time in which the fence agent ran or
 * libvirt started a VM.
 */
uint64_t view_own_share_us(const struct failover *f, uint64_t until_us);

#endif
