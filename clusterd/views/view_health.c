/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The cluster's worst problem in one sentence, with the command that fixes or explains it. */
#include "clusterd/views/view_items.h"

#include "clusterd/views/view_condition.h"
#include "clusterd/views/view_guest.h"
#include "clusterd/views/view_now.h"
#include "clusterd/views/view_step.h"
#include "proto/message.h"
#include "resource/controller/fence/nfs_release.h"
#include "resource/state/roll.h"

#include <stdarg.h>
#include <string.h>

bool view_node_failed(const struct node *n)
{
	bool planned = n->leaving != NODE_STAYS || n->admin == NODE_MAINTENANCE || n->in_transit;

	if (n->state == NODE_FENCING)
		return true;
	if (n->state == NODE_LOST)
		return !planned || (n->owned.count && !n->frozen);
	return n->state == NODE_OFFLINE && n->configured && !planned;
}

bool view_vm_is_down(const struct vm *vm)
{
	return vm->state == VM_FAILED || vm->state == VM_BLOCKED ||
	       (vm->downtime.ongoing && !vm->downtime.ongoing->planned);
}

bool view_vm_needs_attention(const struct vm *vm)
{
	bool up = vm->state == VM_RUNNING || (vm->state == VM_PAUSED && vm->want_paused);
	bool first_try = vm->state == VM_STARTING && !vm->attempts && !vm->recover_from &&
			 vm->reason.code != REASON_UNKNOWN && !view_vm_is_down(vm);

	return vm->intent == INTENT_STARTED ? !up && !first_try : vm->state != VM_STOPPED;
}

/*
 * Worst first. The problem's object, if it has one, is the command's argument. The step is the usual
 * one, for the host that is the object; next_step() knows the others.
 */
/* clang-format off */
#define PROBLEM_LIST(X) \
	X(NO_QUORUM,       "no-quorum",       "error",   "quorum",        NEXT_LOOK) \
	X(INACTIVE,        "inactive",        "error",   "quorum",        NEXT_LOOK) \
	X(FENCING_FAILED,  "fencing-failed",  "error",   "fence confirm", NEXT_CONFIRM) \
	X(SITE_DOWN,       "site-down",       "warning", "",              NEXT_WAIT) \
	X(SITE_HELD,       "site-held",       "warning", "startup",       NEXT_STARTUP) \
	X(LOST_DISARMED,   "lost-disarmed",   "error",   "arm",           NEXT_ARM) \
	X(NODE_LOST,       "node-lost",       "error",   "node show",     NEXT_WAIT) \
	X(VM_DOWN,         "vm-down",         "error",   "vm explain",    NEXT_LOOK) \
	X(APART,           "node-fault",      "error",   "node show",     NEXT_LOOK) \
	X(NO_LIBVIRT,      "node-fault",      "error",   "node show",     NEXT_LIBVIRTD) \
	X(NODE_FAULT,      "node-fault",      "error",   "node show",     NEXT_LOOK) \
	X(NO_LOG,          "node-fault",      "error",   "node show",     NEXT_DISK) \
	X(STORAGE,         "storage",         "error",   "storage",       NEXT_LOOK) \
	X(CONDITION,       "condition",       "error",   "node show",     NEXT_LOOK) \
	X(DISARMED,        "disarmed",        "warning", "arm",           NEXT_ARM) \
	X(NODE_OFFLINE,    "node-offline",    "warning", "node show",     NEXT_BRING_BACK) \
	X(REBOOTS,         "node-offline",    "warning", "roll status",   NEXT_WAIT) \
	X(QUARANTINED,     "quarantined",     "warning", "node release",  NEXT_RELEASE) \
	X(UNPROTECTED,     "unprotected",     "warning", "check",         NEXT_LOOK) \
	X(DRAINING,        "draining",        "warning", "node show",     NEXT_WAIT) \
	X(DRAINED,         "drained",         "warning", "node resume",   NEXT_RESUME) \
	X(ROLLED,          "drained",         "warning", "roll status",   NEXT_WAIT) \
	X(WARNINGS,        "warnings",        "warning", "",              NEXT_NONE) \
	X(NONE,            "ok",              "ok",      "",              NEXT_NONE)
/* clang-format on */

enum problem {
#define X(name, ...) PROBLEM_##name,
	PROBLEM_LIST(X)
#undef X
};

static const struct {
	const char *code, *severity, *command;
	enum next_code step;
} problems[] = {
#define X(name, ...) {__VA_ARGS__},
    PROBLEM_LIST(X)
#undef X
};

struct worst {
	enum problem problem;
	const char *object;
	char *text;
};

_printf_(4, 5) static void found(struct worst *w, enum problem problem, const char *object,
				 const char *fmt, ...)
{
	va_list ap;

	if (w->text && problem >= w->problem)
		return;
	free(w->text);
	va_start(ap, fmt);
	*w = (struct worst){problem, object, hv_xvasprintf(fmt, ap)};
	va_end(ap);
}

static bool fencing_has_failed(const struct node *n)
{
	enum reason_code code = n->reason.code;

	return code == REASON_NO_FENCE_DEVICE || code == REASON_FENCE_FAILED ||
	       code == REASON_NOT_SEEN_OFF || code == REASON_TIME_NO_PROOF ||
	       code == REASON_NOT_ITS_DEVICE;
}

static void check_lost_node(const struct view *v, const struct node *n, struct worst *w)
{
	if (cluster_arm(v->c) != ARMED)
		found(w, PROBLEM_LOST_DISARMED, "",
		      "Host %s is lost, and the disarmed cluster does not fence it.", n->name);
	else if (fencing_has_failed(n))
		found(w, PROBLEM_FENCING_FAILED, n->name,
		      "Host %s is lost and could not be fenced: make sure that it is off, and only "
		      "then confirm that.",
		      n->name);
	else
		found(w, PROBLEM_NODE_LOST, n->name, "Host %s is lost and %s.", n->name,
		      n->state == NODE_FENCING ? "is being fenced" : "not yet proven off");
}

static bool fails_on_others(const struct cluster *c, const struct node *n, const char *place)
{
	struct storage_trouble bad;

	for (size_t i = 0; i < cluster_node_count(c); i++) {
		const struct node *other = cluster_node_at(c, i);

		if (other != n && other->state == NODE_ONLINE &&
		    view_storage_trouble(c, other, 1, &bad) && strcmp(bad.place, place) == 0)
			return true;
	}
	return false;
}

static bool has_its_turn(const struct roll *r, const struct node *n)
{
	return n->admin == NODE_MAINTENANCE && r->state == ROLL_RUNNING && r->at < r->n_hosts &&
	       r->hosts[r->at].node == n->id;
}

static void check_online_node(const struct cluster *c, const struct node *n, struct worst *w)
{
	const struct roll *r = cluster_roll(c);
	const char *name = n->name;
	struct storage_trouble bad;
	const struct operation *release = nfs_release_holding(c, n);

	if (!n->hypervisor_ok)
		found(w, PROBLEM_NO_LIBVIRT, name, "libvirt on %s does not answer.", name);
	if (release)
		found(w, PROBLEM_NODE_FAULT, name,
		      "Host %s gets no VMs until %s has released its former NFS locks, or is "
		      "proven off.",
		      name, node_name(c, release->node));
	else if (n->nfs_held)
		found(w, PROBLEM_NODE_FAULT, name,
		      "Host %s gets no VMs for one NFS lease: the release of its locks has failed.",
		      name);
	if (n->log_lost_us)
		found(w, PROBLEM_NO_LOG, name, "Host %s cannot write the cluster's log.", name);
	if (view_storage_trouble(c, n, 1, &bad))
		found(w, PROBLEM_STORAGE, "", "Storage %s cannot be used on %s.", bad.place,
		      fails_on_others(c, n, bad.place) ? "several hosts" : name);
	if (n->quarantined)
		found(w, PROBLEM_QUARANTINED, name, "Host %s was fenced too often and gets no VMs.",
		      name);
	if (n->admin == NODE_DRAINING)
		found(w, PROBLEM_DRAINING, name, "Host %s is being drained.", name);
	if (has_its_turn(r, n))
		found(w, PROBLEM_ROLLED, "", "Host %s is drained for a %s.", name,
		      r->drill.order ? "drill" : "roll");
	else if (n->admin == NODE_MAINTENANCE)
		found(w, PROBLEM_DRAINED, name, "Host %s is drained and gets no VMs.", name);
}

static void check_apart_node(const struct view *v, const struct node *n, struct worst *w)
{
	const char *guests = node_is_spared(n) ? n->reason.text : NULL;

	found(w, PROBLEM_APART, n->name, "Host %s is apart, because %s%s%s.%s", n->name,
	      n->in_ring || !n->apart.leased ? "its clusterd does not answer"
					     : "it has left corosync's ring",
	      guests ? ": " : "", guests ? guests : "",
	      n->barrier ? " Nothing is decided until it is back or fenced." : "");
}

static void check_node(const struct view *v, const struct node *n, struct worst *w)
{
	const struct roll *r = cluster_roll(v->c);

	if (n->state == NODE_ONLINE)
		check_online_node(v->c, n, w);
	else if (n->state == NODE_MANAGER_DOWN)
		check_apart_node(v, n, w);
	else if (n->state != NODE_OFFLINE && view_node_failed(n))
		check_lost_node(v, n, w);
	else if (has_its_turn(r, n) && !r->drill.order)
		found(w, PROBLEM_REBOOTS, "", "Host %s is away for the rolling update (%u of %zu).",
		      n->name, r->at + 1, r->n_hosts);
	else if (n->configured)
		found(w, PROBLEM_NODE_OFFLINE, n->name, "Host %s is %s.", n->name,
		      n->state == NODE_JOINING ? "joining"
		      : view_is_apart(v, n)    ? "apart, and has no VMs"
					       : "offline");
}

static void check_vms(const struct view *v, uint32_t down, struct worst *w)
{
	for (size_t i = 0; down && i < cluster_vm_count(v->c); i++) {
		const struct vm *vm = cluster_vm_at(v->c, i);

		if (!view_vm_is_down(vm) && !view_vm_is_dead(v, vm))
			continue;
		if (down == 1)
			found(w, PROBLEM_VM_DOWN, vm->name, "VM %s is down.", vm->name);
		else
			found(w, PROBLEM_VM_DOWN, vm->name, "%u VMs are down, among them %s.", down,
			      vm->name);
		return;
	}
}

static void check_membership(const struct view *v, const Hv__StatusResponse *s, struct worst *w)
{
	_cleanup_free_ char *waiting = view_waiting_text(v);
	const char *space = waiting ? " " : "", *whom = waiting ? waiting : "";

	if (view_is_stalled(v) && view_self_is_apart(v))
		found(w, s->quorate ? PROBLEM_INACTIVE : PROBLEM_NO_QUORUM, "", "%s",
		      v->status->leads_alone
			  ? "Nothing is decided: corosync does not work on this, the last host."
			  : "This host is apart: the cluster may go on without it.");
	else if (!s->quorate && s->votes < s->votes_needed)
		found(w, PROBLEM_NO_QUORUM, "",
		      "This host has no quorum: it sees %u of the %u votes needed.%s%s", s->votes,
		      s->votes_needed, space, whom);
	else if (!s->quorate)
		found(w, PROBLEM_NO_QUORUM, "", "This host has no quorum.%s%s", space, whom);
	else if (!s->active)
		found(w, PROBLEM_INACTIVE, "", "This host does not take part in the cluster.%s%s",
		      space, whom);
}

static void check_cluster(const struct view *v, const Hv__StatusResponse *s, struct worst *w)
{
	check_membership(v, s, w);
	if (cluster_site(v->c)->phase == SITE_HELD)
		found(w, PROBLEM_SITE_HELD, "",
		      "The site was shut down, and its VMs wait to be started.");
	else if (site_text(v->c))
		found(w, PROBLEM_SITE_DOWN, "", "No VM is started: %s.", site_text(v->c));
	if (cluster_arm(v->c) != ARMED)
		found(w, PROBLEM_DISARMED, "",
		      "The cluster is disarmed: nothing is fenced, started or moved.");
	if (s->n_unprotected && s->protected_total)
		found(w, PROBLEM_UNPROTECTED, "",
		      "%u VM%s not protected against the loss of a host.", s->unprotected_total,
		      s->unprotected_total == 1 ? " is" : "s are");
	if (!s->vms_protected && !s->protection_pending)
		found(w, PROBLEM_UNPROTECTED, "",
		      "VMs are not protected against the loss of a host.");
	if (s->n_warnings)
		found(w, PROBLEM_WARNINGS, "", "The cluster works, with %zu warning%s.",
		      s->n_warnings, s->n_warnings == 1 ? "" : "s");
	found(w, PROBLEM_NONE, "", "All hosts are online, and no VM has failed.");
}

/* A host that starts has faults of its configuration for seconds. It reports those that last. */
static bool has_lasted(const struct cluster *c, const Hv__Condition *it)
{
	const struct node *n = cluster_node_by_name(c, it->node);

	return !setup_condition_has_code(it->code) || (n && node_has_condition(n, it->code));
}

/* The host that is apart, and that keeps the VM down; NULL: none. */
static const struct node *apart_holding(const struct view *v, const struct vm *vm)
{
	for (size_t i = 0; i < cluster_node_count(v->c); i++) {
		const struct node *n = cluster_node_at(v->c, i);

		if (n->state == NODE_MANAGER_DOWN && (n->barrier || n->id == vm->node))
			return n;
	}
	return NULL;
}

/* `arm` is refused behind a barrier, which only the return of a lost host or its proof lifts. */
static struct next_step step_to_arm(const struct view *v)
{
	for (size_t i = 0; i < cluster_node_count(v->c); i++)
		if (cluster_node_at(v->c, i)->barrier)
			return (struct next_step){NEXT_BRING_BACK, cluster_node_at(v->c, i)->id};
	return (struct next_step){NEXT_ARM, 0};
}

/* NEXT_LOOK: a member takes VMs. */
static struct next_step step_to_resume(const struct view *v)
{
	struct next_step step = {NEXT_LOOK, 0};

	for (size_t i = cluster_node_count(v->c); i-- > 0;) {
		const struct node *n = cluster_node_at(v->c, i);

		if (n->state == NODE_ONLINE && n->admin == NODE_ACTIVE)
			return (struct next_step){NEXT_LOOK, 0};
		if (n->state == NODE_ONLINE)
			step = (struct next_step){NEXT_RESUME, n->id};
	}
	return step;
}

/* A host without libvirt can neither start a VM nor say what became of it. */
static struct next_step step_for_vm(const struct view *v)
{
	if (cluster_arm(v->c) != ARMED && cluster_arm(v->c) != ARMING)
		return step_to_arm(v);
	for (size_t i = 0; i < cluster_node_count(v->c); i++) {
		const struct node *n = cluster_node_at(v->c, i);

		if (n->state == NODE_ONLINE && !n->hypervisor_ok)
			return (struct next_step){NEXT_LIBVIRTD, n->id};
	}
	return step_to_resume(v);
}

static struct next_step next_step(const struct view *v, const struct worst *w)
{
	const struct vm *vm =
	    w->problem == PROBLEM_VM_DOWN ? cluster_vm_by_name(v->c, w->object) : NULL;
	const struct node *n = vm ? apart_holding(v, vm) : cluster_node_by_name(v->c, w->object);
	struct next_step usual = {problems[w->problem].step, n ? n->id : 0};

	if (!v->current)
		return view_step_to_rejoin(v);
	if (usual.code == NEXT_ARM)
		return step_to_arm(v);
	if (vm && !n)
		return step_for_vm(v);
	if (!n || w->problem == PROBLEM_FENCING_FAILED)
		return usual;
	if (view_is_apart(v, n))
		return view_step_for_apart(v, n->id);
	if (n->state == NODE_JOINING && w->problem == PROBLEM_NODE_OFFLINE)
		usual.code = NEXT_WAIT;
	else if (w->problem == PROBLEM_NODE_LOST && n->braked)
		usual.code = NEXT_FENCE;
	else if (w->problem == PROBLEM_NODE_LOST && n->witness && view_hears_only_on_disk(v, n->id))
		usual.code = NEXT_RECONNECT; /* before the disk witness decides the tie */
	return usual;
}

Hv__Health *view_health(const struct view *v, const Hv__StatusResponse *s)
{
	Hv__Health *health = MESSAGE_NEW(health);
	struct worst w = {0};

	check_cluster(v, s, &w);
	for (size_t i = 0; i < cluster_node_count(v->c); i++)
		check_node(v, cluster_node_at(v->c, i), &w);
	for (struct condition_walk at = {0}; view_next_condition(v, &at);)
		if (condition_is_error(&at.it) && has_lasted(v->c, &at.it))
			found(&w, PROBLEM_CONDITION, at.it.node, "On %s %s.", at.it.node,
			      at.it.text);
	check_vms(v, s->vms_down, &w);
	health->severity = view_str(problems[w.problem].severity);
	health->code = view_str(problems[w.problem].code);
	health->text = w.text;
	health->verb = view_str(problems[w.problem].command);
	health->object = view_str(w.object);
	/* Programs compare `verb`, so it keeps the group's former name. */
	if (strncmp(health->verb, "node ", strlen("node ")) == 0)
		health->command =
		    hv_xasprintf("hvcluster host %s%s%s", health->verb + strlen("node "),
				 *w.object ? " " : "", w.object);
	else if (*health->verb)
		health->command =
		    hv_xasprintf("hvcluster %s%s%s", health->verb, *w.object ? " " : "", w.object);
	health->step = view_step(v, next_step(v, &w), health->command);
	return health;
}
