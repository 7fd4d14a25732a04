/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * view_step.h - the one step that `status` advises.
 *
 * A step removes one obstacle. If there are more, the next `status` names the next step. Programs
 * match on the codes, so these are only added to.
 */
#ifndef HV_CLUSTERD_VIEWS_VIEW_STEP_H
#define HV_CLUSTERD_VIEWS_VIEW_STEP_H

#include "clusterd/views/views.h"

/* clang-format off */
/* name, code, and the order, in which each '@' stands for the host. Without one, the health's command is the step. */
#define NEXT_STEP_LIST(X) \
	X(NONE,       "",                 NULL) \
	X(LOOK,       "look",             NULL) \
	X(WAIT,       "wait",             NULL) \
	X(ARM,        "arm",              "hvcluster arm") \
	X(STARTUP,    "startup",          NULL) \
	X(RESUME,     "resume",           "hvcluster host resume @") \
	X(RELEASE,    "release",          NULL) \
	X(CLUSTERD,   "restart-clusterd", "on @: systemctl restart clusterd") \
	X(COROSYNC,   "restart-corosync", "on @: systemctl restart corosync") \
	X(LIBVIRTD,   "restart-libvirtd", "on @: systemctl restart libvirtd") \
	X(UPGRADE,    "upgrade",          "on @: install the other hosts' release, and restart clusterd") \
	X(DISK,       "repair-disk",      "on @: repair the disk of /var/lib/hvcluster or make room there, and restart clusterd") \
	X(NETWORK,    "repair-network",   "repair the network of corosync's links to @") \
	X(RECONNECT,  "reconnect",        "repair the network of corosync's links to @; if it has no fault, on @: systemctl restart corosync hvcluster-lease") \
	X(WITNESS,    "repair-witness",   "start corosync-qnetd on the witness and corosync-qdevice on @, or repair the network between them") \
	X(BRING_BACK, "bring-back",       "switch @ on; if it runs, check its network, corosync and clusterd") \
	X(FENCE,      "fence",            "if @ is really dead: hvcluster fence host @ --yes") \
	X(CONFIRM,    "confirm-off",      "switch @ off by hand, and only then: hvcluster fence confirm @") \
	X(FORCE,      "force-quorum",     "if @ is off, and was not forced itself since: hvcluster quorum force")
/* clang-format on */

enum next_code {
#define X(name, ...) NEXT_##name,
	NEXT_STEP_LIST(X)
#undef X
};

struct next_step {
	enum next_code code;
	hv_node_id host; /* 0: none */
};

/* For a host that is not current. */
struct next_step view_step_to_rejoin(const struct view *v);
/* Without probes, a cut network and a stopped corosync look the same. */
bool view_hears_only_on_disk(const struct view *v, hv_node_id id);
/* For another host that is apart. */
struct next_step view_step_for_apart(const struct view *v, hv_node_id id);
/* `command` (may be "") is the text of a step that has no order of its own. */
Hv__NextStep *view_step(const struct view *v, struct next_step step, const char *command);

/* Sentences on the hosts that a stalled one waits for, and whether it ran last; NULL: none. The caller frees. */
char *view_waiting_text(const struct view *v);

#endif
