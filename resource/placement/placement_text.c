/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Why a node takes a VM or does not, in words. */
#include "base/plural.h"
#include "resource/placement/fitness.h"
#include "resource/placement/local_disks.h"
#include "resource/placement/placement.h"
#include "resource/placement/rule.h"
#include "resource/placement/storage.h"
#include "resource/state/device.h"
#include "resource/state/level.h"
#include "resource/state/vm_memory.h"
#include "resource/state/level.h"

#include <stdio.h>

#define UNKNOWN_DEVICE "it asks for a device that the cluster lacks: "
#define NAMED_HOSTS 3

static const char *fit_cause(enum fit fit)
{
	switch (fit) {
	case FIT_OK:
		return "fits";
	case FIT_BUSY:
		return "busy";
	case FIT_AVOIDED:
		return "it failed there";
	case FIT_HERE:
		return "where it is";
	case FIT_OFFLINE:
		return "not online";
	case FIT_DRAINED:
		return "drained";
	case FIT_QUARANTINED:
		return "in quarantine";
	case FIT_NO_LOG:
		return "it cannot write the log";
	case FIT_BAD_LINK:
		return "it loses packets";
	case FIT_UNFENCED:
		return "not unfenced yet";
	case FIT_HYPERVISOR:
		return "libvirt does not answer";
	case FIT_STORAGE:
		return "its storage cannot be used there";
	case FIT_UNFIT:
		return "it cannot start there";
	case FIT_PINNED:
		return "a named device needs a restart, which only live_migration=off allows";
	case FIT_STOCK:
		return "not enough devices or huge pages for it and the VMs that come with it";
	case FIT_MEMORY:
		return "not enough memory";
	case FIT_CPU:
		return "not enough processors";
	case FIT_RULE:
		return "a rule";
	case FIT_NEEDS:
	case FIT_TURN:
		break;
	}
	return "";
}

/* How it fits each node, in the nodes' order. */
struct fits {
	enum fit fit[HV_MAX_NODES];
	bool any[FIT_NODE_LAST + 1];
};

static void fits_of(const struct cluster *c, const struct vm *vm, bool migrate, struct fits *ret)
{
	*ret = (struct fits){0};
	for (size_t i = 0; i < c->n_nodes; i++) {
		ret->fit[i] = placement_fit(c, vm, c->nodes[i], migrate);
		ret->any[ret->fit[i]] = true;
	}
}

/* Text that grows and is cut off at its end. */
struct text {
	char *buf;
	size_t len;
};

static void put(struct text *t, const char *s)
{
	size_t n = strlen(s);

	if (n > HV_TEXT_MAX - t->len)
		n = HV_TEXT_MAX - t->len;
	memcpy(t->buf + t->len, s, n);
	t->len += n;
	t->buf[t->len] = '\0';
}

struct hosts {
	const struct node *at[HV_MAX_NODES];
	size_t count;
};

/* "host1, host2", or "host1, host2, host3 and 12 more". `vm explain` has a line for each. */
static void put_hosts(struct text *t, const struct cluster *c, const struct hosts *hosts)
{
	bool many = hosts->count > NAMED_HOSTS + 1 && gate_open(c, GATE_PLAIN_WORDS);
	char rest[40];

	for (size_t i = 0; i < (many ? NAMED_HOSTS : hosts->count); i++) {
		put(t, i ? ", " : "");
		put(t, hosts->at[i]->name);
	}
	snprintf(rest, sizeof(rest), " and %zu more", many ? hosts->count - NAMED_HOSTS : 0);
	put(t, many ? rest : "");
}

/* "; CAUSE: host1, host2": the nodes that fit like this, and that this rule forbids, if one is
 * given. */
static void put_nodes(struct text *t, const struct cluster *c, const struct vm *vm, bool migrate,
		      const struct fits *fits, enum fit fit, const struct rule *rule,
		      const char *cause)
{
	struct hosts hosts = {0};

	for (size_t i = 0; i < c->n_nodes; i++)
		if (fits->fit[i] == fit &&
		    (!rule || placement_rule(c, vm, c->nodes[i], migrate) == rule))
			hosts.at[hosts.count++] = c->nodes[i];
	if (!hosts.count)
		return;
	put(t, t->len ? "; " : "");
	put(t, cause);
	put(t, ": ");
	put_hosts(t, c, &hosts);
}

/* "host1 is drained", "host1, host2 are not online" */
static void put_state(struct text *t, const struct cluster *c, const struct fits *fits,
		      enum fit fit)
{
	struct hosts hosts = {0};

	for (size_t i = 0; i < c->n_nodes; i++)
		if (fits->fit[i] == fit)
			hosts.at[hosts.count++] = c->nodes[i];
	put(t, t->len ? "; " : "");
	put_hosts(t, c, &hosts);
	put(t, hosts.count == 1 ? " is " : " are ");
	put(t, fit_cause(fit));
}

/* The member of a rule `apart` that is on the host or on its way there; NULL: none. */
static const struct vm *rival_on(const struct rule *r, const struct vm *vm, hv_node_id id)
{
	for (size_t i = 0; r && r->kind == HV__RULE_KIND__RULE_APART && i < r->n_vms; i++)
		if (r->members[i] != vm &&
		    (r->members[i]->node == id || vm_goes_to(r->members[i]) == id))
			return r->members[i];
	return NULL;
}

/* "host3 has app2 (rule spread)" for each such host, which is taken out of `fits`. */
static void put_rivals(struct text *t, const struct cluster *c, const struct vm *vm, bool migrate,
		       struct fits *fits)
{
	for (size_t i = 0; i < c->n_nodes; i++) {
		const struct node *n = c->nodes[i];
		const struct rule *r =
		    fits->fit[i] == FIT_RULE ? placement_rule(c, vm, n, migrate) : NULL;
		const struct vm *rival = rival_on(r, vm, n->id);
		_cleanup_free_ char *text = NULL;

		if (!r || !rival)
			continue;
		text = hv_xasprintf("%s%s has %s (rule %s)", t->len ? "; " : "", n->name,
				    rival->name, r->name);
		put(t, text);
		fits->fit[i] = FIT_OK;
	}
}

/* Each rule that keeps it from some node, with those nodes. */
static void put_rules(struct text *t, const struct cluster *c, const struct vm *vm, bool migrate,
		      const struct fits *fits)
{
	char cause[HV_NAME_MAX + 24];

	for (size_t i = 0; i < c->n_rules; i++) {
		snprintf(cause, sizeof(cause), "%srule %s",
			 gate_open(c, GATE_PLAIN_CAUSES) ? "barred by " : "", c->rules[i]->name);
		put_nodes(t, c, vm, migrate, fits, FIT_RULE, c->rules[i], cause);
	}
}

/* Names each obstacle, and takes its node out of `fits`. */
static void put_obstacles(struct text *t, const struct cluster *c, const struct vm *vm,
			  struct fits *fits)
{
	for (size_t i = 0; vm->node && i < c->n_nodes; i++) {
		const char *obstacle = vm_obstacle(vm, c->nodes[i]->id);

		if (fits->fit[i] != FIT_AVOIDED || !obstacle)
			continue;
		put(t, t->len ? "; " : "");
		put(t, c->nodes[i]->name);
		put(t, ": ");
		put(t, obstacle);
		fits->fit[i] = FIT_OK;
	}
}

/* "host2, host3: OBSTACLE" for each obstacle of unfit nodes, which are taken out of `fits`. */
static void put_unfit(struct text *t, const struct cluster *c, const struct vm *vm, bool migrate,
		      struct fits *fits)
{
	char why[FITNESS_WHY_SIZE], other[FITNESS_WHY_SIZE];

	for (size_t i = 0; i < c->n_nodes; i++) {
		struct hosts hosts = {0};

		if (fits->fit[i] != FIT_UNFIT)
			continue;
		fitness_bar(c, vm, c->nodes[i], migrate, why);
		put(t, t->len ? "; " : "");
		for (size_t k = i; k < c->n_nodes; k++) {
			if (fits->fit[k] != FIT_UNFIT ||
			    fitness_bar(c, vm, c->nodes[k], migrate, other) == BAR_NONE ||
			    strcmp(why, other) != 0)
				continue;
			hosts.at[hosts.count++] = c->nodes[k];
			fits->fit[k] = FIT_OK;
		}
		put_hosts(t, c, &hosts);
		put(t, ": ");
		put(t, why);
	}
}

static void describe_unfit(const struct cluster *c, const struct vm *vm, const struct node *n,
			   char *buf, size_t len)
{
	char why[FITNESS_WHY_SIZE] = "";

	fitness_bar(c, vm, n,
		    vm->node &&
			(local_place(c, vm) || fitness_bar(c, vm, n, true, NULL) == BAR_VENDOR),
		    why);
	snprintf(buf, len, "%s", why);
}

static void describe_storage(const struct cluster *c, const struct vm *vm, const struct node *n,
			     char *buf, size_t len)
{
	const char *why = "", *place = storage_lacking_group(c, vm, n, &why);

	snprintf(buf, len, "storage %.120s cannot be used there: %.120s", place ? place : "?", why);
}

static void describe_avoided(const struct vm *vm, const struct node *n, char *buf, size_t len)
{
	const char *obstacle = vm->node ? vm_obstacle(vm, n->id) : NULL;

	if (obstacle)
		snprintf(buf, len, "%s", obstacle);
	else
		snprintf(buf, len, "its %s failed there; other hosts are tried first",
			 vm->node ? "migration" : "start");
}

static void cause_of(const struct vm *vm, enum fit fit, char *buf, size_t len)
{
	if (fit == FIT_STOCK && vm_needs_stock(vm) && !vm->group)
		snprintf(
		    buf, len, "not enough %s%s%s%s", vm->pages == PAGES_HUGE ? "huge pages" : "",
		    vm->pages == PAGES_HUGE && vm->devices ? " or " : "",
		    vm->devices ? "free units of device " : "", vm->devices ? vm->devices : "");
	else if (fit == FIT_MEMORY)
		snprintf(buf, len, "%s for %llu MiB", fit_cause(fit),
			 (unsigned long long)vm_guaranteed_mib(vm));
	else if (fit == FIT_CPU)
		snprintf(buf, len, "%s for %u vCPU%s", fit_cause(fit), vm->vcpus,
			 plural(vm->vcpus));
	else
		snprintf(buf, len, "%s", fit_cause(fit));
}

char *placement_unknown_device(const struct cluster *c, const struct vm *vm)
{
	EACH_TAG (name, vm->devices) {
		device_wish_split(name, 1);
		if (!cluster_device(c, name))
			return hv_xstrdup(name);
	}
	return NULL;
}

char *placement_why_none(const struct cluster *c, const struct vm *vm, bool migrate)
{
	_cleanup_free_ char *unknown = placement_unknown_device(c, vm);
	struct text t = {.buf = hv_xcalloc(1, HV_TEXT_MAX + 1)};
	bool plain = gate_open(c, GATE_PLAIN_CAUSES);
	struct fits fits;
	char cause[128];

	if (unknown) {
		put(&t, UNKNOWN_DEVICE);
		put(&t, unknown);
		return t.buf;
	}
	fits_of(c, vm, migrate, &fits);
	put_obstacles(&t, c, vm, &fits);
	put_unfit(&t, c, vm, migrate, &fits);
	if (plain)
		put_rivals(&t, c, vm, migrate, &fits);
	if (fits.any[FIT_RULE])
		put_rules(&t, c, vm, migrate, &fits);
	for (enum fit fit = FIT_BUSY; fit <= FIT_NODE_LAST; fit++) {
		if (fit == FIT_RULE || !fits.any[fit])
			continue;
		cause_of(vm, fit, cause, sizeof(cause));
		if (plain && (fit == FIT_OFFLINE || fit == FIT_DRAINED || fit == FIT_QUARANTINED))
			put_state(&t, c, &fits, fit);
		else
			put_nodes(&t, c, vm, migrate, &fits, fit, NULL, cause);
	}
	if (c->n_nodes == 0)
		put(&t, WITH_HOST(c, "there is no ", ""));
	return t.buf;
}

static void describe_rule(const struct cluster *c, const struct vm *vm, const struct node *n,
			  char *buf, size_t len)
{
	const struct rule *r = placement_rule(c, vm, n, vm->node != 0);

	if (!r) /* it would be allowed as a start, or only as a move */
		r = placement_rule(c, vm, n, vm->node == 0);
	snprintf(buf, len, "rule %s (%s) forbids it", r ? r->name : "?",
		 r ? rule_kind_name(r->kind) : "?");
}

static void describe_memory(const struct vm *vm, const struct node *n, char *buf, size_t len)
{
	unsigned long long need = vm_guaranteed_mib(vm), huge = n->huge_mib, all = n->mem_mib;
	int64_t pages = placement_pages_free(n, vm->pages);

	if (pages >= (int64_t)vm_guaranteed_mib(vm))
		snprintf(buf, len, "not enough memory: needs %llu MiB, %llu of %llu MiB free", need,
			 (unsigned long long)placement_free_mib(n), all);
	else if (vm->pages == PAGES_HUGE)
		snprintf(buf, len, "not enough huge pages: needs %llu MiB, %lld of %llu MiB free",
			 need, (long long)(pages > 0 ? pages : 0), huge);
	else
		snprintf(buf, len,
			 "not enough memory: needs %llu MiB, %lld of %llu MiB free, as %llu MiB "
			 "are reserved for huge pages",
			 need, (long long)(pages > 0 ? pages : 0), all, huge);
}

static void describe_stock(const struct cluster *c, const struct vm *vm, const struct node *n,
			   enum fit fit, char *buf, size_t len)
{
	struct stock_load needs = {0};
	const struct named_device *d;
	const struct stock *s;
	long long left, all;
	char size[32] = "";

	stock_load_add(&needs, vm, +1);
	s = stock_lacking(n, &needs);
	if (!s || fit == FIT_PINNED) {
		snprintf(buf, len, "%s", fit_cause(fit));
		return;
	}
	d = cluster_device_of_kind(c, s->kind);
	left = stock_free(n, s->kind) > 0 ? stock_free(n, s->kind) : 0;
	all = stock_total(n, s->kind);
	if (s->kind > HV_PAGE_DEFAULT)
		snprintf(size, sizeof(size), " of %u MiB", s->kind / 1024);
	if (d)
		snprintf(buf, len, "not enough units of device %s: needs %d, %lld of %lld free",
			 d->name, s->amount, left, all);
	else if (s->kind & STOCK_DEVICE)
		snprintf(buf, len, UNKNOWN_DEVICE "%s", vm->devices);
	else
		snprintf(buf, len, "not enough huge pages%s: needs %d MiB, %lld of %lld MiB free",
			 size, s->amount, left, all);
}

static const char *why_drained(const struct node *n)
{
	if (n->blocks_growth)
		return "being emptied, because it keeps a LUN's lock";
	return n->in_transit		   ? "joining the cluster, or leaving it for good"
	       : n->leaving != NODE_STAYS  ? "about to go down"
	       : n->admin == NODE_DRAINING ? "being drained"
					   : "in maintenance";
}

static const char *unfence_text(const struct node *n)
{
	return n->nfs_held ? "the release of its former NFS locks must end first"
			   : "its fence device must do that first";
}

static void describe_room(const struct cluster *c, const struct vm *vm, const struct node *n,
			  enum fit fit, char *buf, size_t len)
{
	unsigned long long mem_free = placement_free_mib(n);

	snprintf(buf, len, "%llu of %llu MiB free, %u vCPU%s on %u CPU%s, %u VM%s%s", mem_free,
		 (unsigned long long)n->mem_mib, n->vcpus_used, plural(n->vcpus_used), n->cpus,
		 plural(n->cpus), n->vm_count, plural(n->vm_count),
		 fit != FIT_BUSY	     ? ""
		 : storage_awaited(c, vm, n) ? "; it has yet to show the storage"
					     : "; busy with other starts now");
}

void placement_describe(const struct cluster *c, const struct vm *vm, const struct node *n,
			enum fit fit, char *buf, size_t len)
{
	switch (fit) {
	case FIT_OK:
	case FIT_BUSY:
		describe_room(c, vm, n, fit, buf, len);
		return;
	case FIT_AVOIDED:
		describe_avoided(vm, n, buf, len);
		return;
	case FIT_HERE:
		snprintf(buf, len, "it is on this host");
		return;
	case FIT_OFFLINE:
		snprintf(buf, len, "the host is %s", node_state_name(n->state));
		return;
	case FIT_DRAINED:
		snprintf(buf, len, "the host is %s", why_drained(n));
		return;
	case FIT_QUARANTINED:
		snprintf(buf, len,
			 "the host is in quarantine: fenced too often; 'hvcluster host release %s'",
			 n->name);
		return;
	case FIT_NO_LOG:
		snprintf(buf, len,
			 "the host cannot write the cluster's log: see 'hvcluster status'");
		return;
	case FIT_BAD_LINK:
		snprintf(buf, len, "the host loses packets: see 'hvcluster status'");
		return;
	case FIT_UNFENCED:
		snprintf(buf, len, "the host is not unfenced yet: %s", unfence_text(n));
		return;
	case FIT_HYPERVISOR:
		snprintf(buf, len, "libvirt on this host does not answer: %.80s",
			 n->health_text ? n->health_text : "no cause given");
		return;
	case FIT_STORAGE:
		describe_storage(c, vm, n, buf, len);
		return;
	case FIT_UNFIT:
		describe_unfit(c, vm, n, buf, len);
		return;
	case FIT_PINNED:
	case FIT_STOCK:
		describe_stock(c, vm, n, fit, buf, len);
		return;
	case FIT_MEMORY:
		describe_memory(vm, n, buf, len);
		return;
	case FIT_CPU:
		snprintf(buf, len,
			 "not enough processors: needs %u vCPU%s, has %u on %u CPU%s, and each CPU "
			 "may have %u",
			 vm->vcpus, plural(vm->vcpus), n->vcpus_used, n->cpus, plural(n->cpus),
			 c->tuning.vcpus_per_cpu);
		return;
	case FIT_RULE:
		describe_rule(c, vm, n, buf, len);
		return;
	case FIT_NEEDS:
	case FIT_TURN:
		break;
	}
	snprintf(buf, len, "waits for another VM");
}
