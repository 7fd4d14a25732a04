/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "hypervisor/network/networks.h"

#include "base/clock.h"
#include "base/condition.h"
#include "base/thread.h"
#include "hypervisor/network/guest_ports.h"
#include "hypervisor/network/network_judge.h"
#include "hypervisor/network/private_bridge.h"
#include "hypervisor/network/vlan_bridge.h"
#include "hypervisor/tell.h"
#include "hypervisor/xml/xpath.h"
#include "proto/message.h"
#include "proto/network_name.h"
#include "proto/phrases.h"

#include <poll.h>
#include <sys/eventfd.h>

#define FRESH_US HV_US_PER_S /* many VMs that start together share a pass */
#define SETTLE_MS 500	     /* ifup and a VM's start are many changes */

/* From the main loop, which must never wait for a pass. */
static struct {
	pthread_mutex_t lock;
	int wake;	      /* an eventfd */
	Hv__HvNetworks *news; /* NULL: the keeper has taken them */
	bool has_thread;
	struct guest_keeper guests;
	struct link *link;
	void (*tell)(const char *cut_off, const char *lacking, void *user);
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

		if (!l->own || !(text_starts(l->name, "hv-") || text_starts(l->name, "hv.")))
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

static Hv__NetworkSight *judge_private(const Hv__NetworkAdd *net, const char *failure,
				       bool *ret_unlinked)
{
	const Hv__Underlay *underlay = keeper.wanted->underlay;
	Hv__NetworkSight *sight = network_judge(&keeper.links, net, keeper.wanted->node);
	_cleanup_free_ char *no_link = underlay_fault(&keeper.links, underlay);
	_cleanup_free_ char *too_large = underlay_mtu_fault(&keeper.links, underlay, net->mtu);

	if (!private_bridge_is_ready(&keeper.links, keeper.wanted, net)) {
		message_set(&sight->problem, failure ? failure : "its interfaces are being made");
	} else if (no_link) {
		message_set(&sight->problem, no_link);
		*ret_unlinked = true;
	}
	message_set(&sight->warning, too_large ? too_large : "");
	return sight;
}

static void keep_all(void)
{
	_cleanup_free_ char *failure = private_bridges_keep(&keeper.links, keeper.wanted);
	_cleanup_free_ char *too_large = NULL;

	keeper.has_leftovers |= failure != NULL;
	keeper.seen = MESSAGE_NEW(host_networks);
	for (size_t i = 0; i < keeper.wanted->n_networks; i++) {
		const Hv__NetworkAdd *net = keeper.wanted->networks[i];
		Hv__NetworkSight *sight = net->is_private
					      ? judge_private(net, failure, &keeper.unlinked[i])
					      : keep(&keeper.links, net, &keeper.unlinked[i]);

		if (*sight->warning && !too_large)
			too_large = hv_xasprintf("network %s: %s", net->name, sight->warning);
		MESSAGE_APPEND(keeper.seen, sights, sight);
	}
	condition_set(CONDITION_UNDERLAY_MTU, "", too_large);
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

/* Two lines: the guests that are cut off, and the networks that the host lacks. */
static void on_lacking(void *lines)
{
	char *lacking = lines;
	const char *cut_off = strsep(&lacking, "\n");

	inbox.tell(cut_off, lacking, inbox.user);
	free(lines);
}

static void tell(void)
{
	_cleanup_free_ char *text = hv_xasprintf("%s\n%s", keeper.cut_off ? keeper.cut_off : "",
						 keeper.lacking ? keeper.lacking : "");

	if (strcmp(text, keeper.told ? keeper.told : "\n") != 0)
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
	keeper.seen = NULL;
	free(keeper.unlinked);
	keeper.unlinked = hv_xcalloc(count + 1, sizeof(*keeper.unlinked));
	if (!failure)
		keep_all();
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
		   const char *state_dir,
		   void (*changed)(const char *cut_off, const char *lacking, void *user),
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
	pthread_mutex_lock(&inbox.lock);
	message_freep(&inbox.news);
	inbox.news = message_copy(&networks->base);
	pthread_mutex_unlock(&inbox.lock);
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
	if (!net && keeper.wanted && network_bridge_is_private(bridge))
		obstacle = hv_xasprintf(
		    "the private network of bridge %s was removed, or is another cluster's",
		    bridge);
	else if (!net && needs_link)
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

uint32_t networks_private_mtu(const char *bridge)
{
	Hv__NetworkAdd *const *net;
	uint32_t mtu;

	pthread_mutex_lock(&keeper.lock);
	take_news();
	net = wanted_on(bridge);
	mtu = net ? (*net)->mtu : 0;
	if (net && !keeper.seen_us) /* a new network's bridge is about to be used */
		pass();
	pthread_mutex_unlock(&keeper.lock);
	return mtu;
}

Hv__HvNetworks *networks_look(Hv__HostNetworks **ret_seen)
{
	Hv__HvNetworks *wanted = NULL;

	pthread_mutex_lock(&keeper.lock);
	take_news();
	if (keeper.wanted) {
		pass();
		wanted = message_copy(&keeper.wanted->base);
		*ret_seen = keeper.seen ? message_copy(&keeper.seen->base) : NULL;
	}
	pthread_mutex_unlock(&keeper.lock);
	return wanted;
}
