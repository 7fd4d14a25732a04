/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "hypervisor/network/networks.h"

#include "base/clock.h"
#include "base/thread.h"
#include "hypervisor/network/guest_ports.h"
#include "hypervisor/network/network_judge.h"
#include "hypervisor/network/vlan_bridge.h"
#include "hypervisor/query/query.h"
#include "hypervisor/tell.h"
#include "hypervisor/xml/xpath.h"
#include "proto/network_name.h"
#include "proto/phrases.h"

#include <poll.h>
#include <sys/eventfd.h>

#define FRESH_US HV_US_PER_S /* many VMs that start together share a pass */
#define SETTLE_MS 500	     /* ifup and a VM's start are many changes */
#define INTERFACES_MAX 256

/* From the main loop, which must never wait for a pass. */
static struct {
	pthread_mutex_t lock;
	int wake;	      /* an eventfd */
	Hv__HvNetworks *news; /* NULL: the keeper has taken them */
	bool has_thread;
	struct guest_keeper guests;
	struct link *link;
	void (*tell)(const char *lacking, void *user);
	void *user;
} inbox = {.lock = PTHREAD_MUTEX_INITIALIZER, .wake = -1};

static struct {
	pthread_mutex_t lock;	 /* held during a pass */
	Hv__HvNetworks *wanted;	 /* NULL: clusterd has not said, so nothing is removed */
	Hv__HostNetworks *seen;	 /* a sight for each of `wanted`; NULL: ip has failed */
	uint64_t seen_us;	 /* 0: a pass is due */
	bool has_leftovers;	 /* bridges of former networks, with guests on them */
	struct host_links links; /* as the last pass found them */
	bool *unlinked;		 /* for each sight: its only problem is the link */
	char *lacking, *cut_off; /* sentences about networks and about guests; NULL: none */
	char *told;
} keeper = {.lock = PTHREAD_MUTEX_INITIALIZER};

/* ---- a pass, under keeper.lock */

static void take_news(void)
{
	Hv__HvNetworks *news;

	pthread_mutex_lock(&inbox.lock);
	news = steal_ptr(inbox.news);
	pthread_mutex_unlock(&inbox.lock);
	if (!news)
		return;
	message_freep(&keeper.wanted);
	keeper.wanted = news;
	keeper.seen_us = 0;
}

/* NULL: the bridge is no named network. */
static Hv__NetworkAdd *const *wanted_on(const char *bridge)
{
	for (size_t i = 0; keeper.wanted && i < keeper.wanted->n_networks; i++) {
		_cleanup_free_ char *its = network_bridge_of(keeper.wanted->networks[i]);

		if (strcmp(its, bridge) == 0)
			return &keeper.wanted->networks[i];
	}
	return NULL;
}

/* Returns whether an interface was removed. */
static bool remove_former(const struct host_links *links)
{
	bool removed = false;

	keeper.has_leftovers = false;
	for (const struct host_link *l = links->at; l < links->at + links->count; l++) {
		_cleanup_free_ char *bridge = NULL;
		Hv__NetworkAdd *const *net;

		if (!l->own || strncmp(l->name, "hv", 2) != 0 || !l->name[2])
			continue;
		bridge = hv_xasprintf("hv-%s", l->name + strlen("hv-"));
		net = wanted_on(bridge);
		if (net && network_is_for(*net, keeper.wanted->node))
			continue;
		if (strcmp(l->name, bridge) == 0 || !host_link_named(links, bridge))
			removed |= vlan_bridge_remove(links, bridge);
		keeper.has_leftovers = true;
	}
	return removed;
}

static Hv__NetworkSight *keep(const struct host_links *links, const Hv__NetworkAdd *net,
			      bool *ret_unlinked)
{
	const char *node = keeper.wanted->node;
	Hv__NetworkSight *sight = network_judge(links, net, node);
	_cleanup_free_ char *bridge = network_bridge_of(net), *failure = NULL;

	if (net->vlan && sight->conflict)
		vlan_bridge_disconnect(links, bridge);
	if (*sight->problem)
		return sight;
	if (net->vlan)
		failure = vlan_bridge_make(links, bridge, net->vlan, network_uplink_on(net, node));
	if (!failure) {
		failure = network_link_fault(links, net, node);
		*ret_unlinked = failure != NULL;
	}
	if (failure)
		message_set(&sight->problem, failure);
	return sight;
}

static char *lacking_text(void)
{
	const Hv__NetworkSight *first = NULL;
	size_t count = 0;

	for (size_t i = 0; i < keeper.seen->n_sights; i++) {
		if (!*keeper.seen->sights[i]->problem ||
		    !network_is_for(keeper.wanted->networks[i], keeper.wanted->node))
			continue;
		first = count++ ? first : keeper.seen->sights[i];
	}
	if (count > 1)
		return hv_xasprintf(PHRASE_LACKS_NETWORK
				    " %s (%s), and %zu more: 'hvcluster network list'",
				    first->name, first->problem, count - 1);
	return first ? hv_xasprintf(PHRASE_LACKS_NETWORK " %s: %s", first->name, first->problem)
		     : NULL;
}

static void on_lacking(void *text)
{
	inbox.tell(text, inbox.user);
	free(text);
}

static void tell(void)
{
	_cleanup_free_ char *text = hv_xasprintf("%s%s%s", keeper.cut_off ? keeper.cut_off : "",
						 keeper.cut_off && keeper.lacking ? "; " : "",
						 keeper.lacking ? keeper.lacking : "");

	if (strcmp(text, keeper.told ? keeper.told : "") != 0)
		mailbox_post(inbox.guests.mailbox, on_lacking, hv_xstrdup(text));
	text_set(&keeper.told, text);
}

static void pass(void)
{
	struct host_links links = {0};
	_cleanup_free_ char *failure = host_links_read(&links);
	const size_t count = keeper.wanted->n_networks;

	if (!failure && remove_former(&links)) {
		host_links_done(&links);
		failure = host_links_read(&links);
	}
	host_links_done(&keeper.links);
	keeper.links = links;
	message_freep(&keeper.seen);
	keeper.seen = failure ? NULL : MESSAGE_NEW(host_networks);
	free(keeper.unlinked);
	keeper.unlinked = hv_xcalloc(count + 1, sizeof(*keeper.unlinked));
	for (size_t i = 0; !failure && i < count; i++)
		MESSAGE_APPEND(keeper.seen, sights,
			       keep(&links, keeper.wanted->networks[i], &keeper.unlinked[i]));
	keeper.seen_us = mono_us();
	free(keeper.lacking);
	keeper.lacking = failure ? NULL : lacking_text();
	if (failure && count)
		keeper.lacking = hv_xasprintf("its networks cannot be checked: %s", failure);
	tell();
}

/* ---- the thread */

/* Returns whether an interface may have changed. News from clusterd do not wait. */
static bool await_change(int watch)
{
	struct pollfd fds[] = {{.fd = inbox.wake, .events = POLLIN},
			       {.fd = watch, .events = POLLIN}};
	eventfd_t news;

	poll(fds, ARRAY_SIZE(fds), NETWORKS_EVERY_S * 1000);
	if (fds[1].revents) {
		poll(fds, 1, SETTLE_MS);
		host_links_watch_clear(watch);
	}
	eventfd_read(inbox.wake, &news);
	return fds[1].revents || watch < 0;
}

static void on_cut_off(void *data)
{
	_cleanup_message_ Hv__HvCutOff *guests = data;
	Hv__HvFitness news = HV__HV_FITNESS__INIT;
	static bool told_none;

	news.cut_off = guests;
	if (guests->n_vms || !told_none)
		tell_fitness(inbox.link, &news);
	told_none = !guests->n_vms;
}

static void *run(void *data _unused_)
{
	const int watch = host_links_watch();

	for (bool changed = true;; changed = await_change(watch)) {
		char *cut_off = NULL;
		Hv__HvCutOff *guests;
		bool amiss;

		pthread_mutex_lock(&keeper.lock);
		take_news();
		if (changed || !keeper.seen_us || keeper.wanted->n_networks || keeper.has_leftovers)
			pass();
		amiss = guest_ports_any_amiss(&keeper.links);
		pthread_mutex_unlock(&keeper.lock);

		/* Without the lock, because libvirt may hang. */
		guests = amiss ? guest_ports_reconnect(&inbox.guests, &cut_off)
			       : MESSAGE_NEW(hv_cut_off);
		if (!guests)
			continue;
		mailbox_post(inbox.guests.mailbox, on_cut_off, guests);
		pthread_mutex_lock(&keeper.lock);
		free(keeper.cut_off);
		keeper.cut_off = cut_off;
		tell();
		pthread_mutex_unlock(&keeper.lock);
	}
	return NULL;
}

void networks_init(struct mailbox *mailbox, struct conn *conn, struct link *link,
		   const char *state_dir, void (*changed)(const char *lacking, void *user),
		   void *user)
{
	inbox.wake = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
	inbox.guests = (struct guest_keeper){mailbox, conn, state_dir};
	inbox.link = link;
	inbox.tell = changed;
	inbox.user = user;
}

void networks_want(const Hv__HvNetworks *networks)
{
	ProtobufCBinaryData packed = message_pack(&networks->base);

	pthread_mutex_lock(&inbox.lock);
	message_freep(&inbox.news);
	inbox.news = message_unpack(&hv__hv_networks__descriptor, packed);
	hv_assert(inbox.news);
	pthread_mutex_unlock(&inbox.lock);
	free(packed.data);
	eventfd_write(inbox.wake, 1);
	if (!inbox.has_thread)
		inbox.has_thread = thread_start(run, NULL);
}

/* ---- questions */

/* Each change of a link brings a pass soon, so only a refusal is worth one now. */
static char *unnamed_link_fault(const char *bridge)
{
	char *fault = bridge_link_fault(&keeper.links, bridge);

	if (!fault || mono_us() - keeper.seen_us <= FRESH_US)
		return fault;
	free(fault);
	pass();
	return bridge_link_fault(&keeper.links, bridge);
}

static char *obstacle_of(const char *bridge, bool needs_link)
{
	const Hv__NetworkSight *sight = NULL;
	Hv__NetworkAdd *const *net;
	char *obstacle = NULL;

	pthread_mutex_lock(&keeper.lock);
	take_news();
	net = wanted_on(bridge);
	if (net && (!keeper.seen_us || mono_us() - keeper.seen_us > FRESH_US))
		pass();
	if (net && keeper.seen)
		sight = keeper.seen->sights[net - keeper.wanted->networks];
	if (sight && *sight->problem &&
	    (needs_link || !keeper.unlinked[net - keeper.wanted->networks]))
		obstacle = hv_xasprintf("network %s: %s", sight->name, sight->problem);
	if (!net && needs_link)
		obstacle = unnamed_link_fault(bridge);
	pthread_mutex_unlock(&keeper.lock);
	return obstacle;
}

char *networks_obstacle(const char *bridge)
{
	return obstacle_of(bridge, true);
}

char *networks_obstacle_of_vm(const char *xml)
{
	_cleanup_doc_ xmlDocPtr doc = tree_read(xml);
	_cleanup_values_ struct xpath_values bridges = xpath_all(doc, XPATH_BRIDGES);
	char *obstacle = NULL;

	for (size_t i = 0; !obstacle && i < bridges.count; i++)
		obstacle = obstacle_of(bridges.at[i], false);
	return obstacle;
}

bool networks_lack_only_link(const char *bridge)
{
	_cleanup_free_ char *any = obstacle_of(bridge, true), *other = obstacle_of(bridge, false);

	return any && !other;
}

bool networks_exclude(const char *bridge)
{
	Hv__NetworkAdd *const *net;
	bool excludes;

	pthread_mutex_lock(&keeper.lock);
	net = wanted_on(bridge);
	excludes = net && !network_is_for(*net, keeper.wanted->node);
	pthread_mutex_unlock(&keeper.lock);
	return excludes;
}

char *networks_advice(const char *name)
{
	_cleanup_free_ char *bridge = NULL;

	pthread_mutex_lock(&keeper.lock);
	for (size_t i = 0; keeper.wanted && i < keeper.wanted->n_networks; i++)
		if (!bridge && strcmp(keeper.wanted->networks[i]->name, name) == 0)
			bridge = network_bridge_of(keeper.wanted->networks[i]);
	pthread_mutex_unlock(&keeper.lock);
	if (!bridge || strcmp(bridge, name) == 0)
		return NULL;
	return hv_xasprintf(
	    "the definition must name network %s by its bridge, %s ('nic set' does)", name, bridge);
}

/* NULL: the interface is of no use for a network. */
static const char *kind_shown(const struct host_links *links, const struct host_link *l)
{
	const struct host_link *master = host_link_named(links, l->master);

	if (l->own || !l->ethernet || (master && strcmp(master->kind, "bridge") != 0))
		return NULL;
	if (strcmp(l->kind, "bridge") == 0 || strcmp(l->kind, "bond") == 0 || l->vlan)
		return l->kind;
	return !*l->kind || (!master && strcmp(l->kind, "veth") == 0) ? "adapter" : NULL;
}

static void add_interfaces(const struct host_links *links, Hv__HostNetworks *reply)
{
	for (size_t i = 0; i < links->count && reply->n_interfaces < INTERFACES_MAX; i++) {
		const char *kind = kind_shown(links, &links->at[i]);
		Hv__HostInterface *item;

		if (!kind || !hv_name_valid(links->at[i].name))
			continue;
		item = MESSAGE_NEW(host_interface);
		item->name = hv_xstrdup(links->at[i].name);
		item->kind = hv_xstrdup(kind);
		MESSAGE_APPEND(reply, interfaces, item);
	}
}

static Hv__NetworkSight *judge_planned(const struct host_links *links, const Hv__NetworkAdd *net)
{
	Hv__NetworkSight *sight = network_judge_planned(links, net, keeper.wanted->node);
	_cleanup_free_ char *lack =
	    net->vlan && !*sight->problem && network_is_for(net, keeper.wanted->node)
		? vlan_kernel_lack()
		: NULL;

	if (lack)
		message_set(&sight->problem, lack);
	return sight;
}

static enum hv_rc answer(struct query *q, const Hv__NetworkAdd *planned, Hv__HostNetworks *reply)
{
	_cleanup_links_ struct host_links links = {0};
	_cleanup_free_ char *failure = NULL;

	take_news();
	if (!keeper.wanted)
		return query_fail(q, HV_TRY_AGAIN, NULL, "it has not joined the cluster yet");
	pass();
	failure = host_links_read(&links);
	if (failure)
		return query_fail(q, HV_FAILED, NULL, "%s", failure);
	add_interfaces(&links, reply);
	if (planned) {
		MESSAGE_APPEND(reply, sights, judge_planned(&links, planned));
		return HV_OK;
	}
	for (size_t i = 0; keeper.seen && i < keeper.seen->n_sights; i++) {
		Hv__NetworkSight *sight = MESSAGE_NEW(network_sight);

		sight->name = hv_xstrdup(keeper.seen->sights[i]->name);
		sight->problem = hv_xstrdup(keeper.seen->sights[i]->problem);
		sight->conflict = keeper.seen->sights[i]->conflict;
		sight->mtu = keeper.seen->sights[i]->mtu;
		MESSAGE_APPEND(reply, sights, sight);
	}
	return HV_OK;
}

enum hv_rc query_networks(struct query *q, const Hv__NetworkQuery *request, Hv__HostNetworks *reply)
{
	enum hv_rc rc;

	if (request->planned && !hv_name_valid(request->planned->name))
		return query_fail(q, HV_BAD_INPUT, NULL, "that is no name for a network");
	pthread_mutex_lock(&keeper.lock);
	rc = answer(q, request->planned, reply);
	pthread_mutex_unlock(&keeper.lock);
	return rc;
}
