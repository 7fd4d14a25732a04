/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "hypervisor/firewall/survey.h"

#include "base/clock.h"
#include "base/condition.h"
#include "base/text.h"
#include "base/thread.h"
#include "hypervisor/firewall/firewall.h"
#include "hypervisor/firewall/taps.h"
#include "hypervisor/xml/libvirt_doc.h"
#include "hypervisor/xml/live_xml.h"
#include "proto/message.h"

#include <poll.h>

#define AGAIN_MS 500
#define OVERDUE_US (20 * HV_US_PER_S)
#define SINGLES_MAX 32 /* beyond that all guests are looked at */

struct wishes {
	char uuids[SINGLES_MAX][HV_UUID_LEN + 1];
	size_t count;
	bool all;
};

static struct {
	pthread_mutex_t lock;
	struct wishes wishes;
	uint64_t busy_us; /* since when the thread has finished no survey; 0: there is no thread */
} inbox = {.lock = PTHREAD_MUTEX_INITIALIZER};

/* These return false if libvirt has not answered. */
static bool look_at(virDomainPtr d)
{
	_cleanup_message_ Hv__FilterRecord *found = MESSAGE_NEW(filter_record);
	_cleanup_free_ char *xml = live_xml(d, 0), *obstacle = NULL;
	_cleanup_doc_ xmlDocPtr doc = libvirt_doc_read(xml);
	char uuid[VIR_UUID_STRING_BUFLEN];

	if (!doc || virDomainGetUUIDString(d, uuid) != 0)
		return virGetLastErrorCode() == VIR_ERR_NO_DOMAIN;
	if (!*tree_get(xmlDocGetRootElement(doc), NULL, "id")) /* it is only defined */
		return true;
	TREE_NAMED (nic, tree_section(doc, "devices"), "interface") {
		_cleanup_free_ char *why = NULL;
		_cleanup_message_ Hv__FilterTap *tap = tap_of(NULL, nic, uuid, &why);

		if (tap)
			tap->index = tap_index(tap->name);
		if (tap && tap->index)
			MESSAGE_APPEND(found, taps, steal_ptr(tap));
		if (!obstacle)
			obstacle = steal_ptr(why);
	}
	firewall_put_taps(found->taps, found->n_taps);
	condition_set(CONDITION_UNFILTERED, virDomainGetName(d),
		      firewall_filters(uuid) ? obstacle : NULL);
	condition_stamp(CONDITION_UNFILTERED, virDomainGetName(d), mono_us());
	return true;
}

static bool look_at_one(virConnectPtr v, const char *uuid)
{
	_cleanup_domain_ virDomainPtr d = virDomainLookupByUUIDString(v, uuid);

	return d ? look_at(d) : virGetLastErrorCode() == VIR_ERR_NO_DOMAIN;
}

static bool is_older(const char *vm _unused_, uint64_t stamp, const void *began_us)
{
	return stamp < *(const uint64_t *)began_us;
}

static bool look_at_all(virConnectPtr v)
{
	const uint64_t began_us = mono_us();
	_cleanup_free_ virDomainPtr *all = NULL;
	const int count = virConnectListAllDomains(v, &all, VIR_CONNECT_LIST_DOMAINS_ACTIVE);
	bool whole = count >= 0;

	for (int i = 0; i < count; i++) {
		whole &= look_at(all[i]);
		virDomainFree(all[i]);
	}
	if (whole) {
		condition_clear_if(CONDITION_UNFILTERED, is_older, &began_us);
		firewall_surveyed();
	}
	return whole;
}

static bool fulfil(struct conn *conn, const struct wishes *w)
{
	_cleanup_lease_ struct conn_lease lease = {0};
	bool whole = true;

	conn_lease(conn, &lease);
	if (!lease.v || w->all)
		return lease.v && look_at_all(lease.v);
	for (size_t i = 0; i < w->count; i++)
		whole &= look_at_one(lease.v, w->uuids[i]);
	return whole;
}

static void *run(void *conn)
{
	for (;;) {
		struct wishes w;

		pthread_mutex_lock(&inbox.lock);
		w = inbox.wishes;
		inbox.wishes = (struct wishes){0};
		inbox.busy_us = w.all || w.count ? mono_us() : 0;
		pthread_mutex_unlock(&inbox.lock);
		if (!w.all && !w.count)
			return NULL;
		for (; firewall_is_on() && !fulfil(conn, &w); w.all = true)
			poll(NULL, 0, AGAIN_MS);
	}
}

void filter_survey_soon(struct conn *conn, const char *uuid)
{
	struct wishes *w = &inbox.wishes;

	if (!firewall_is_on()) {
		condition_clear(CONDITION_UNFILTERED, NULL);
		return;
	}
	pthread_mutex_lock(&inbox.lock);
	if (!uuid || w->count == SINGLES_MAX)
		w->all = true;
	else if (!w->count || strcmp(w->uuids[w->count - 1], uuid) != 0)
		snprintf(w->uuids[w->count++], sizeof(*w->uuids), "%s", uuid);
	if (!inbox.busy_us && thread_start(run, conn))
		inbox.busy_us = mono_us();
	pthread_mutex_unlock(&inbox.lock);
}

bool filter_survey_is_due(void)
{
	bool is_due;

	pthread_mutex_lock(&inbox.lock);
	is_due = inbox.busy_us;
	pthread_mutex_unlock(&inbox.lock);
	return is_due;
}

void filter_survey_check(void)
{
	bool overdue;

	pthread_mutex_lock(&inbox.lock);
	overdue = inbox.busy_us && mono_us() - inbox.busy_us > OVERDUE_US;
	pthread_mutex_unlock(&inbox.lock);
	condition_set(
	    CONDITION_FIREWALL_UNLOADED, "libvirt",
	    overdue ? "it does not answer, so a running VM does not get its first group or guard"
		    : NULL);
}

/* The VM goes on even without its rules, as it would have at the source; a condition says so. */
void filter_survey_before_resume(virConnectPtr v, const char *uuid)
{
	if (firewall_filters(uuid) && !firewall_has_admitted(uuid) && look_at_one(v, uuid))
		free(firewall_await());
}
