/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The guests' addresses for lists: from their agents, else from the host's ARP table. Answers are
 * kept for a while, so that open pages do not keep the agents busy.
 */
#include "base/clock.h"
#include "base/text.h"
#include "hypervisor/definition/domain_guest.h"
#include "hypervisor/guest/agent.h"
#include "hypervisor/query/query.h"
#include "hypervisor/xml/live_xml.h"
#include "hypervisor/xml/tree.h"

#include <arpa/inet.h>
#include <pthread.h>
#include <strings.h>

#define FRESH_MS 20000
#define EMPTY_MS 5000	/* a guest that boots gets its address soon */
#define SILENT_MS 60000 /* a silent agent holds up other callers */
#define BUDGET_MS 3000	/* the next query goes on with the other guests */
#define ASK_S 1
#define ADDRESSES_MAX 16

struct known {
	struct known *next;
	uint64_t until_ms;
	Hv__VmAddresses *vm;
};

static pthread_mutex_t asking = PTHREAD_MUTEX_INITIALIZER, lock = PTHREAD_MUTEX_INITIALIZER;
static struct known *cache;

/* A guest may send anything, and scripts hand addresses to ssh. */
static void add_address(Hv__VmAddresses *vm, int family, const char *text)
{
	char clean[INET6_ADDRSTRLEN];
	struct in6_addr a;

	if (!text || vm->n_addresses == ADDRESSES_MAX || inet_pton(family, text, &a) != 1)
		return;
	if (family == AF_INET ? a.s6_addr[0] == 127 || !a.s6_addr[0] ||
				    (a.s6_addr[0] == 169 && a.s6_addr[1] == 254)
			      : IN6_IS_ADDR_LOOPBACK(&a) || IN6_IS_ADDR_LINKLOCAL(&a))
		return;
	inet_ntop(family, &a, clean, sizeof(clean));
	if (!texts_have(vm->addresses, vm->n_addresses, clean))
		MESSAGE_APPEND(vm, addresses, hv_xstrdup(clean));
}

/* Interfaces that the VM's definition does not have, such as docker0, come last. */
static void add_family(Hv__VmAddresses *vm, const json_t *interfaces, const char *xml, bool own,
		       int family)
{
	for (size_t i = 0; i < json_array_size(interfaces); i++) {
		const json_t *item = json_array_get(interfaces, i);
		const json_t *addresses = json_object_get(item, "ip-addresses");
		const char *mac = json_string_value(json_object_get(item, "hardware-address"));

		if (own != (xml && mac && strlen(mac) == 17 && strcasestr(xml, mac)))
			continue;
		for (size_t k = 0; k < json_array_size(addresses); k++)
			add_address(vm, family,
				    json_string_value(json_object_get(json_array_get(addresses, k),
								      "ip-address")));
	}
}

static void add_from_arp(virDomainPtr d, Hv__VmAddresses *vm)
{
	virDomainInterfacePtr *list = NULL;
	int n = virDomainInterfaceAddresses(d, &list, VIR_DOMAIN_INTERFACE_ADDRESSES_SRC_ARP, 0);

	for (int i = 0; i < n; i++) {
		for (unsigned k = 0; k < list[i]->naddrs; k++)
			add_address(vm, AF_INET, list[i]->addrs[k].addr);
		virDomainInterfaceFree(list[i]);
	}
	free(list);
}

/* libvirtd logs an error for each question to an agent that is not there. */
static bool agent_is_connected(const char *xml)
{
	_cleanup_doc_ xmlDocPtr doc = tree_read(xml);
	xmlNodePtr channel = domain_agent_channel(tree_section(doc, "devices"));

	return channel && !tree_is(channel, "target", "state", "disconnected");
}

static struct known *ask(virDomainPtr d, const char *uuid)
{
	_cleanup_free_ char *xml = live_xml(d, 0);
	uint64_t began_ms = mono_ms();
	json_auto_t *interfaces =
	    agent_is_connected(xml) ? agent_glance(d, "guest-network-get-interfaces", ASK_S) : NULL;
	bool silent = !interfaces && mono_ms() - began_ms >= ASK_S * 900ULL;
	struct known *k = hv_xcalloc(1, sizeof(*k));

	k->vm = MESSAGE_NEW(vm_addresses);
	message_set(&k->vm->uuid, uuid);
	for (int own = 1; own >= 0; own--) {
		add_family(k->vm, interfaces, xml, own, AF_INET);
		add_family(k->vm, interfaces, xml, own, AF_INET6);
	}
	if (!k->vm->n_addresses)
		add_from_arp(d, k->vm);
	k->until_ms = mono_ms() + (silent ? SILENT_MS : k->vm->n_addresses ? FRESH_MS : EMPTY_MS);
	return k;
}

/* Under `lock`. */
static struct known **link_of(const char *uuid)
{
	struct known **link = &cache;

	while (*link && strcmp((*link)->vm->uuid, uuid) != 0)
		link = &(*link)->next;
	return link;
}

/* Under `lock`. */
static void drop(struct known **link)
{
	struct known *k = *link;

	if (!k)
		return;
	*link = k->next;
	message_freep(&k->vm);
	free(k);
}

static void refresh(virDomainPtr d, const char *uuid)
{
	struct known *k;
	bool fresh;

	pthread_mutex_lock(&lock);
	k = *link_of(uuid);
	fresh = k && k->until_ms > mono_ms();
	pthread_mutex_unlock(&lock);
	if (fresh)
		return;
	k = ask(d, uuid);
	pthread_mutex_lock(&lock);
	drop(link_of(uuid));
	k->next = cache;
	cache = k;
	pthread_mutex_unlock(&lock);
}

/* One query asks at a time, so that a libvirt that hangs holds only one thread. */
static void refresh_all(struct query *q)
{
	uint64_t end_ms = mono_ms() + BUDGET_MS;
	virConnectPtr v = query_libvirt(q);
	virDomainPtr *domains = NULL;
	int n = v ? virConnectListAllDomains(v, &domains, VIR_CONNECT_LIST_DOMAINS_RUNNING) : 0;

	for (int i = 0; i < n; i++) {
		_cleanup_domain_ virDomainPtr d = domains[i];
		char uuid[VIR_UUID_STRING_BUFLEN];

		if (mono_ms() < end_ms && virDomainGetUUIDString(d, uuid) == 0 &&
		    (!*q->head->uuid || strcmp(q->head->uuid, uuid) == 0))
			refresh(d, uuid);
	}
	free(domains);
}

enum hv_rc query_addresses(struct query *q, const Hv__NoArguments *request _unused_,
			   Hv__HostAddresses *reply)
{
	struct timespec limit;

	clock_gettime(CLOCK_REALTIME, &limit);
	limit.tv_sec += ASK_S;
	if (pthread_mutex_timedlock(&asking, &limit) == 0) {
		refresh_all(q);
		pthread_mutex_unlock(&asking);
	}
	pthread_mutex_lock(&lock);
	for (struct known **link = &cache; *link;) {
		const Hv__VmAddresses *vm = (*link)->vm;

		if ((*link)->until_ms + SILENT_MS < mono_ms()) {
			drop(link);
			continue;
		}
		if (!*q->head->uuid || strcmp(q->head->uuid, vm->uuid) == 0) {
			Hv__VmAddresses *copy = MESSAGE_NEW(vm_addresses);

			message_set(&copy->uuid, vm->uuid);
			texts_set(&copy->addresses, &copy->n_addresses, vm->addresses,
				  vm->n_addresses);
			MESSAGE_APPEND(reply, vms, copy);
		}
		link = &(*link)->next;
	}
	pthread_mutex_unlock(&lock);
	return HV_OK;
}
