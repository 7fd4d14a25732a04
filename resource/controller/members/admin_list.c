/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Hosts that join and leave for good: administrators' requests. list_change.h carries them out. */
#include "base/text.h"
#include "resource/controller/admin.h"
#include "resource/controller/admin_device.h"
#include "resource/controller/members/list_address.h"
#include "resource/controller/members/list_change.h"
#include "resource/controller/members/list_timers.h"
#include "resource/controller/node_machine.h"
#include "resource/controller/members/node_replace.h"
#include "resource/controller/maintenance/node_shutdown.h"
#include "resource/controller/members/quorum_device.h"
#include "resource/placement/local_disks.h"
#include "resource/state/journal.h"
#include "resource/state/level.h"

#include <stdio.h>

#define NEW_TOKEN "hvcluster token"

/* ---- the present corosync.conf */

static void set_addresses(struct node *n, char **from, size_t count)
{
	for (size_t i = 0; i < n->n_addresses; i++)
		free(n->addresses[i]);
	free(n->addresses);
	n->addresses = count ? hv_xcalloc(count, sizeof(char *)) : NULL;
	n->n_addresses = count;
	for (size_t i = 0; i < count; i++)
		n->addresses[i] = hv_xstrdup(from[i]);
}

/* Is this the list that corosync has? */
static bool is_loaded(const struct cluster *c, const Hv__RingText *ring)
{
	size_t configured = 0;

	for (size_t i = 0; i < c->n_nodes; i++)
		configured += c->nodes[i]->configured;
	for (size_t i = 0; i < ring->n_nodes; i++) {
		const struct node *n = cluster_node(c, ring->nodes[i]->id);

		if (!n || !n->configured || strcmp(n->name, ring->nodes[i]->name) != 0 ||
		    n->votes != ring->nodes[i]->votes)
			return false;
	}
	return configured == ring->n_nodes;
}

static const Hv__RingNode *named_in(const Hv__RingText *ring, hv_node_id id)
{
	for (size_t i = 0; i < ring->n_nodes; i++)
		if (ring->nodes[i]->id == id)
			return ring->nodes[i];
	return NULL;
}

/* It may have been edited since the cluster changed it last: each change begins with what is there. */
static struct answer take_ring(struct cluster *c, const Hv__RingText *ring)
{
	struct host_list *l = &c->list;

	if (!ring)
		return answer_no(HV_BAD_INPUT, NULL, "the request has no corosync.conf in it");
	if (!is_loaded(c, ring))
		return answer_no(HV_REFUSED,
				 "corosync-cfgtool -R, with the same corosync.conf on every host",
				 "corosync.conf on the host that was asked lists other hosts than "
				 "corosync has read");
	if (ring->version && ring->version < l->version)
		return answer_no(HV_TRY_AGAIN, SAME_COMMAND " on another host",
				 "corosync.conf on the host that was asked is out of date: "
				 "config_version is %u, the cluster has %u",
				 ring->version, l->version);
	free(l->base);
	l->base = hv_xstrdup(ring->rest);
	l->device = ring->device;
	l->version = ring->version > l->version ? ring->version : l->version;
	l->loaded = l->version;
	for (size_t i = 0; i < c->n_nodes; i++) {
		struct node *n = c->nodes[i];
		const Hv__RingNode *in = named_in(ring, n->id);

		n->listed = in;
		n->list_votes = in ? in->votes : 0;
		n->list_version = in ? l->version : 0;
		set_addresses(n, in ? in->addresses : NULL, in ? in->n_addresses : 0);
		l->last_id = n->id > l->last_id ? n->id : l->last_id;
		node_touch(c, n);
	}
	return answer_ok(0);
}

static struct answer refuse_busy(const struct cluster *c)
{
	_cleanup_free_ char *text = list_text(c);

	return answer_no(HV_BUSY, "hvcluster host list",
			 "the node list is being changed already: %s", text ? text : "");
}

/*
 * An empty host that is apart counts as offline, but runs: another list would end its lease, and its
 * watchdog would reset it. A change that has begun does not wait for it, as it may be the cause.
 */
static const struct node *out_of_reach(const struct cluster *c)
{
	for (size_t i = 0; i < c->n_nodes; i++) {
		const struct node *n = c->nodes[i];

		if (n->listed && n->apart.leased && n->leaving == NODE_STAYS)
			return n;
	}
	return list_out_of_reach(c);
}

static struct answer refuse_out_of_reach(const struct node *n)
{
	char hint[128];

	if (n->state == NODE_OFFLINE && !n->in_ring)
		return answer_no(
		    HV_TRY_AGAIN, "start corosync and clusterd there, or switch it off",
		    "host " SUBJECT
		    " is apart, outside of corosync's ring: it could not get the new node list",
		    n->name);
	if (n->state == NODE_OFFLINE) {
		snprintf(hint, sizeof(hint), "on %s: systemctl start clusterd", n->name);
		return answer_no(HV_TRY_AGAIN, hint,
				 "corosync runs on host " SUBJECT
				 " and clusterd does not: it could not get the new node list",
				 n->name);
	}
	snprintf(hint, sizeof(hint), "hvcluster host show %s", n->name);
	return answer_no(HV_TRY_AGAIN, hint,
			 "host " SUBJECT
			 " is %s: the node list is changed when it is online or proven off",
			 n->name, node_state_name(n->state));
}

struct leavers {
	struct node *at[HV_MAX_NODES];
	size_t count;
};

static bool is_among(const struct leavers *leavers, const struct node *n)
{
	for (size_t i = 0; i < leavers->count; i++)
		if (leavers->at[i] == n)
			return true;
	return false;
}

/* Of the other hosts that have a vote, more than half must be there. */
static bool others_go_on(const struct cluster *c, const struct leavers *leavers)
{
	uint32_t votes = 0, online = 0;

	for (size_t i = 0; i < c->n_nodes; i++) {
		if (!c->nodes[i]->configured || is_among(leavers, c->nodes[i]))
			continue;
		votes += c->nodes[i]->votes;
		online += c->nodes[i]->state == NODE_ONLINE ? c->nodes[i]->votes : 0;
	}
	return 2 * online > votes;
}

/* After `quorum force`: corosync counts the dead hosts again when it reads a list that still has them. */
static struct answer refuse_no_quorum(const struct cluster *c, const struct node *n)
{
	_cleanup_buffer_ struct buffer off = {0}, hint = {0};

	for (size_t i = 0; i < c->n_nodes && gate_open(c, GATE_LEAVE_TOGETHER); i++)
		if (c->nodes[i]->configured && c->nodes[i]->state == NODE_OFFLINE)
			buffer_join(&off, " ", "%s", c->nodes[i]->name);
	if (n->state == NODE_OFFLINE && off.data && strchr(off.data, ' '))
		buffer_printf(&hint, "if they are gone for good: " CMD("hvcluster host remove %s"),
			      off.data);
	return answer_no(
	    HV_REFUSED, hint.data ? hint.data : "hvcluster quorum",
	    "without host " SUBJECT
	    " the cluster would have no quorum: more than half of the other hosts must be online",
	    n->name);
}

struct answer admin_list_prepare(struct cluster *c, const Hv__RingText *ring)
{
	return c->list.change == LIST_STILL ? take_ring(c, ring) : refuse_busy(c);
}

/* ---- tokens */

static void token_free(struct join_token *t)
{
	free(t->id);
	free(t->secret);
	free(t->host);
	free(t->key);
}

static void token_drop(struct host_list *l, size_t at)
{
	token_free(&l->tokens[at]);
	l->n_tokens--;
	memmove(l->tokens + at, l->tokens + at + 1, (l->n_tokens - at) * sizeof(*l->tokens));
	l->tokens[l->n_tokens] = (struct join_token){0};
}

/* Room for one more: the oldest that is of no use any more goes. */
static bool make_room(struct cluster *c)
{
	struct host_list *l = &c->list;

	for (size_t i = 0; l->n_tokens == HV_MAX_TOKENS && i < l->n_tokens; i++)
		if ((l->tokens[i].key || l->tokens[i].until_us <= c->now_us) &&
		    l->change == LIST_STILL)
			token_drop(l, i);
	return l->n_tokens < HV_MAX_TOKENS;
}

static struct join_token *token_find(struct host_list *l, const char *id)
{
	for (size_t i = 0; i < l->n_tokens; i++)
		if (strcmp(l->tokens[i].id, id) == 0)
			return &l->tokens[i];
	return NULL;
}

struct answer admin_token_add(struct cluster *c, const char *actor, const Hv__TokenAdd *cmd)
{
	struct host_list *l = &c->list;
	_cleanup_free_ char *cause = hv_xasprintf("requested by %s", actor);
	struct answer a = l->change == LIST_STILL ? take_ring(c, cmd->ring) : answer_ok(0);

	if (a.rc != HV_OK)
		return a;
	if (token_find(l, cmd->id))
		return answer_no(HV_EXISTS, NEW_TOKEN, "there is a token of that id already");
	if (!make_room(c))
		return answer_no(HV_LIMIT, NULL,
				 "%u tokens are valid already: use one of them, or wait until one "
				 "has expired",
				 HV_MAX_TOKENS);
	l->tokens[l->n_tokens++] =
	    (struct join_token){.id = hv_xstrdup(cmd->id),
				.secret = hex_of(cmd->secret_hash.data, cmd->secret_hash.len),
				.until_us = c->now_us + cmd->valid_s * HV_US_PER_S};
	journal(c, SEV_NOTICE, "token", cmd->id, "", "valid", cause);
	return answer_ok(0);
}

/* `again`: the host is in the list by this token. Its time counts until then. */
static struct answer check_token(const struct cluster *c, const struct join_token *t,
				 const Hv__NodeJoin *cmd, bool again)
{
	_cleanup_free_ char *secret = hex_of(cmd->secret_hash.data, cmd->secret_hash.len),
			    *key = hex_of(cmd->key_hash.data, cmd->key_hash.len);
	uint64_t late_s =
	    t && t->until_us < c->now_us ? (c->now_us - t->until_us) / HV_US_PER_S : 0;

	if (!t || strcmp(t->secret, secret) != 0)
		return answer_no(HV_NOT_FOUND, NEW_TOKEN, "this cluster does not know the token");
	if (t->key && strcmp(t->key, key) != 0)
		return answer_no(HV_REFUSED, NEW_TOKEN,
				 "the token was used by host " SUBJECT " already", t->host);
	if (t->until_us <= c->now_us && !again)
		return answer_no(HV_REFUSED, NEW_TOKEN, "the token expired %llu min %llu s ago",
				 (unsigned long long)(late_s / 60),
				 (unsigned long long)(late_s % 60));
	return answer_ok(0);
}

/* ---- join */

static bool is_used(const struct node *n, const char *address)
{
	for (size_t i = 0; i < n->n_addresses; i++)
		if (*address && strcmp(n->addresses[i], address) == 0)
			return true;
	return false;
}

/* `old`: the node that the host replaces, or NULL. */
static struct answer check_host(const struct cluster *c, const Hv__NodeJoin *cmd,
				const struct node *old)
{
	size_t listed = 0;

	for (size_t i = 0; i < c->n_nodes; i++) {
		const struct node *n = c->nodes[i];

		if (!n->listed && strcmp(n->name, cmd->name) == 0 && n->state != NODE_OFFLINE)
			return answer_no(HV_REFUSED, "hvcluster host list",
					 "the former host " SUBJECT
					 " is %s: it must be proven off first",
					 n->name, node_state_name(n->state));
		if (!n->listed || n == old)
			continue;
		listed++;
		if (strcmp(n->name, cmd->name) == 0)
			return answer_no(HV_EXISTS, "hvcluster host list",
					 "the cluster has a host " SUBJECT
					 " already: give this one another name, or use " QUOTED_CMD(
					     "hvcluster host replace"),
					 n->name);
		for (size_t k = 0; k < cmd->n_addresses; k++)
			if (is_used(n, cmd->addresses[k]))
				return answer_no(HV_EXISTS, "hvcluster host list",
						 "address %s belongs to host " SUBJECT,
						 cmd->addresses[k], n->name);
		if (n->n_addresses != cmd->n_addresses)
			return answer_no(
			    HV_BAD_INPUT, NULL,
			    "the cluster's hosts have %zu addresses each, this one has "
			    "%zu: corosync needs the same number on every host",
			    n->n_addresses, cmd->n_addresses);
	}
	if (listed >= HV_MAX_NODES)
		return answer_no(HV_LIMIT, "hvcluster host list", "a cluster has at most %u hosts",
				 HV_MAX_NODES);
	return answer_ok(0);
}

/* The name's former host is only remembered: what was known of it is not true of the new one. */
static void forget_namesake(struct cluster *c, const char *name)
{
	struct node *n = node_find_name(c, name);

	if (!n)
		return;
	while (n->n_devices)
		fence_device_free(n->devices[--n->n_devices]);
	free(steal_ptr(n->replaces));
	free(n->name);
	n->name = hv_xasprintf("node%u", n->id);
	node_touch(c, n);
	nodes_forget_gone(c);
}

/* A new id, also for a name that was here before: that host's log has forgotten its promises. */
static void add_host(struct cluster *c, const char *actor, const Hv__NodeJoin *cmd,
		     struct node *old)
{
	struct node *n = node_make(c, ++c->list.last_id);

	hv_assert(n);
	n->listed = true; /* or forget_namesake() would forget this node, too */
	if (old)
		node_replace_pass_on(c, old, n, cmd);
	forget_namesake(c, cmd->name);
	free(n->name);
	n->name = hv_xstrdup(cmd->name);
	set_addresses(n, cmd->addresses, cmd->n_addresses);
	list_join(c, n, actor);
}

static struct answer may_join(const struct cluster *c, const Hv__NodeJoin *cmd, struct node *old)
{
	const struct node *off = list_pair_member_off(c);
	struct answer a = old ? node_replace_check(old) : answer_ok(0);

	if (a.rc == HV_OK)
		a = check_host(c, cmd, old);
	if (a.rc != HV_OK)
		return a;
	if (out_of_reach(c))
		return refuse_out_of_reach(out_of_reach(c));
	if (!(old && old->listed) && quorum_device_blocks_join(c))
		return answer_no(HV_TRY_AGAIN, "start or remove the hosts that are off",
				 "the quorum depends on the witness, which would withdraw its vote "
				 "if a host joined now");
	if (old && old->listed && !others_go_on(c, &(struct leavers){{old}, 1}))
		return refuse_no_quorum(c, old);
	if (off && off != old)
		return answer_no(
		    HV_REFUSED,
		    "start that host; if it is gone for good: " CMD("hvcluster host replace"),
		    "host " SUBJECT " is off: a cluster of two needs both hosts to admit a third",
		    off->name);
	if (c->n_nodes == HV_MAX_NODES)
		return answer_no(HV_LIMIT, "hvcluster host list",
				 "the cluster remembers %u hosts: " QUOTED_CMD(
				     "hvcluster host remove") " forgets one",
				 HV_MAX_NODES);
	return a;
}

struct answer admin_node_join(struct cluster *c, const char *actor, const Hv__NodeJoin *cmd)
{
	struct host_list *l = &c->list;
	struct join_token *t = token_find(l, cmd->token);
	const struct node *n = node_find_name(c, cmd->name);
	struct node *old = *cmd->replaces ? node_replace_find(c, cmd->replaces) : NULL;
	bool again = t && t->key && strcmp(t->host, cmd->name) == 0 && n && n->listed;
	struct answer a = check_token(c, t, cmd, again);
	/* `actor` is only the join server. The token's own event names the user who made it. */
	_cleanup_free_ char *asker = hv_xasprintf("%s with token %s", cmd->name, cmd->token);

	if (a.rc != HV_OK || again)
		return a;
	if (*cmd->replaces && !old)
		return answer_no_node(cmd->replaces);
	if (old && old->replaces && l->change == LIST_LEAVE && l->node == old->id)
		return a; /* the first half of the replacement is in progress */
	if (l->change != LIST_STILL)
		return refuse_busy(c);
	a = take_ring(c, cmd->ring);
	if (a.rc == HV_OK)
		a = may_join(c, cmd, old);
	if (a.rc != HV_OK || cmd->dry_run)
		return a;
	if (old && old->listed) {
		free(old->replaces);
		old->replaces = hv_xstrdup(cmd->replaces);
		list_leave(c, old, asker);
	} else {
		add_host(c, asker, cmd, old);
	}
	free(t->host);
	free(t->key);
	t->host = hv_xstrdup(cmd->name);
	t->key = hex_of(cmd->key_hash.data, cmd->key_hash.len);
	return a;
}

/* ---- another address */

static struct answer may_readdress(const struct cluster *c, const struct node *n,
				   const Hv__NodeAddress *cmd)
{
	const struct node *absent = n->listed ? list_address_absent(c) : n;

	if (absent)
		return answer_no(HV_REFUSED, "hvcluster host list",
				 "host " SUBJECT
				 " is %s: all hosts must be online for an address change",
				 absent->name, node_state_name(absent->state));
	if (n->n_addresses == LIST_LINKS)
		return answer_no(
		    HV_LIMIT, NULL,
		    "an address change needs a spare link, and corosync's last link is in use");
	for (size_t i = 0; i < c->n_nodes; i++) {
		const struct node *other = c->nodes[i];

		if (!other->listed)
			continue;
		if (other->n_addresses != n->n_addresses || cmd->link >= other->n_addresses ||
		    !*other->addresses[cmd->link])
			return answer_no(
			    HV_BAD_INPUT, "corosync-cfgtool -s",
			    "the cluster has no such link: corosync.conf has no ring%u_addr",
			    cmd->link);
		if (is_used(other, cmd->address))
			return answer_no(HV_EXISTS, "corosync-cfgtool -n",
					 "address %s belongs to host " SUBJECT, cmd->address,
					 other->name);
	}
	return answer_ok(0);
}

struct answer admin_node_address(struct cluster *c, const char *actor, const Hv__NodeAddress *cmd)
{
	const struct host_list *l = &c->list;
	struct node *n = node_find_name(c, cmd->node);
	struct answer a;

	if (!n)
		return answer_no_node(cmd->node);
	if (l->change == LIST_ADDRESS && l->node == n->id && l->link == cmd->link &&
	    strcmp(l->new_address, cmd->address) == 0)
		return answer_ok(l->request);
	if (l->change != LIST_STILL)
		return refuse_busy(c);
	a = take_ring(c, cmd->ring);
	if (a.rc != HV_OK ||
	    (cmd->link < n->n_addresses && strcmp(n->addresses[cmd->link], cmd->address) == 0))
		return a;
	a = may_readdress(c, n, cmd);
	return a.rc == HV_OK ? answer_ok(list_readdress(c, n, cmd, actor)) : a;
}

/* ---- timers */

static struct answer tune_again(struct cluster *c, const char *actor, const Hv__QuorumTune *cmd)
{
	Hv__RingText ring = *cmd->ring;
	struct answer a;

	/* The versions that failed may have reached no file. */
	if (ring.version < c->list.version)
		ring.version = c->list.version;
	a = take_ring(c, &ring);
	if (a.rc != HV_OK)
		return a;
	list_timers_again(c, cmd->rest, actor);
	return answer_ok(c->list.request);
}

struct answer admin_quorum_tune(struct cluster *c, const char *actor, const Hv__QuorumTune *cmd)
{
	const struct node *absent;
	struct answer a;

	if (list_timers_stuck(c) && cmd->ring)
		return tune_again(c, actor, cmd);
	if (c->list.change == LIST_TIMERS)
		return answer_ok(c->list.request);
	a = admin_list_prepare(c, cmd->ring);
	if (a.rc != HV_OK)
		return a;
	/* corosync would not let it in with its older file. */
	absent = quorum_device_absent_node(c);
	if (absent)
		return answer_no(
		    HV_TRY_AGAIN,
		    "start that host; if it is gone for good: " CMD("hvcluster host remove"),
		    "host " SUBJECT
		    " is %s: the timers are changed only while all hosts are online",
		    absent->name, node_state_name(absent->state));
	return answer_ok(list_timers_begin(c, cmd->rest, actor));
}

/* ---- leave */

/* corosync has forgotten it already: its fence devices and its name are all that is left. */
static struct answer forget(struct cluster *c, struct node *n, const char *actor)
{
	_cleanup_free_ char *cause = hv_xasprintf("requested by %s", actor);

	journal(c, SEV_NOTICE, "node", n->name, node_state_name(n->state), "forgotten", cause);
	named_devices_remove_host(c, n->name);
	while (n->n_devices)
		fence_device_free(n->devices[--n->n_devices]);
	free(steal_ptr(n->replaces));
	node_shutdown_thaw(c, n, false);
	node_touch(c, n);
	return answer_ok(0); /* nodes_forget_gone() does the rest */
}

static struct answer may_leave(const struct cluster *c, const struct node *n,
			       const struct leavers *all)
{
	const struct node *other = out_of_reach(c);
	char hint[128];

	if (n->state == NODE_LOST || n->state == NODE_FENCING) {
		snprintf(hint, sizeof(hint), "hvcluster fence confirm %s", n->name);
		return answer_no(HV_REFUSED, hint,
				 "host " SUBJECT " is %s: it can be removed when it is proven off",
				 n->name, node_state_name(n->state));
	}
	if (rules_need_node(c, n->id))
		return answer_no(HV_REFUSED, "hvcluster rule list",
				 "a hard rule allows only host " SUBJECT
				 " for its VMs: change it first",
				 n->name);
	if (!others_go_on(c, all))
		return refuse_no_quorum(c, n);
	return other ? refuse_out_of_reach(other) : answer_ok(0);
}

/* A drain leaves stopped VMs where they are. A dead host's disks cannot be saved by waiting. */
static struct answer check_local_disks(const struct cluster *c, const struct node *n)
{
	for (size_t i = 0; i < c->vms.count; i++) {
		const struct vm *vm = c->vms.items[i];

		if (vm->copy && (vm->copy->host == n->id || vm->copy->former.host == n->id) &&
		    node_is_member(n))
			return answer_no(HV_REFUSED,
					 CMD("hvcluster replica move VM HOST --wait")
					     COMMA_OR CMD("hvcluster replica remove VM --wait"),
					 "%s keeps the replica of VM " SUBJECT, n->name, vm->name);
		if (vm->copy && vm->copy->host == n->id &&
		    vm->copy->former.host == vm->copy->source && vm->copy->rounds.settings.paused)
			return answer_no(
			    HV_REFUSED, "check the guest, then " CMD("hvcluster replica resume VM"),
			    "VM " SUBJECT
			    " runs on disks rescued from %s, and would lose its replica",
			    vm->name, n->name);
		if (local_host(c, vm) == n)
			return answer_no(HV_REFUSED,
					 CMD("hvcluster vm migrate VM --wait") ", or remove the VM",
					 "%s has the only copy of the local disks of VM " SUBJECT,
					 n->name, vm->name);
	}
	return answer_ok(0);
}

/* `names`: "host2,host3". */
static struct answer find_leavers(struct cluster *c, const char *names, struct leavers *ret)
{
	for (const char *at = names, *end = at; *end; at = end + 1) {
		_cleanup_free_ char *name = hv_xstrndup(at, strcspn(at, ","));
		struct node *n = node_find_name(c, name);

		end = at + strlen(name);
		if (!n)
			return answer_no_node(name);
		if (is_among(ret, n))
			return answer_no(HV_BAD_INPUT, NULL, "host " SUBJECT " is named twice",
					 name);
		if (!n->configured)
			return answer_no(HV_REFUSED, "remove it alone",
					 "host " SUBJECT " is no longer in corosync.conf", name);
		if (node_is_member(n) || n->in_ring)
			return answer_no(
			    HV_REFUSED, "remove it alone",
			    "host " SUBJECT
			    " is not off: only hosts that are off are removed together",
			    name);
		ret->at[ret->count++] = n;
	}
	return answer_ok(0);
}

static struct answer remove_together(struct cluster *c, const char *actor,
				     const Hv__NodeRemove *cmd)
{
	struct leavers all = {0};
	struct answer a = find_leavers(c, cmd->node, &all);

	if (a.rc == HV_OK)
		a = admin_list_prepare(c, cmd->ring);
	for (size_t i = 0; a.rc == HV_OK && i < all.count; i++) {
		a = check_local_disks(c, all.at[i]);
		if (a.rc == HV_OK)
			a = may_leave(c, all.at[i], &all);
	}
	return a.rc == HV_OK ? answer_ok(list_leave_together(c, all.at, all.count, actor)) : a;
}

struct answer admin_node_remove(struct cluster *c, const char *actor, const Hv__NodeRemove *cmd)
{
	struct host_list *l = &c->list;
	struct node *n = node_find_name(c, cmd->node);
	struct answer a;

	if (!n && strchr(cmd->node, ',') && gate_open(c, GATE_LEAVE_TOGETHER))
		return remove_together(c, actor, cmd);
	if (!n)
		return answer_no_node(cmd->node);
	if (l->change == LIST_LEAVE && l->node == n->id)
		return answer_ok(l->request);
	if (l->change != LIST_STILL)
		return refuse_busy(c);
	if (!n->configured && n->state == NODE_OFFLINE && !rules_need_node(c, n->id))
		return forget(c, n, actor);
	a = check_local_disks(c, n);
	if (a.rc == HV_OK)
		a = take_ring(c, cmd->ring);
	if (a.rc == HV_OK)
		a = may_leave(c, n, &(struct leavers){{n}, 1});
	return a.rc == HV_OK ? answer_ok(list_leave(c, n, actor)) : a;
}
