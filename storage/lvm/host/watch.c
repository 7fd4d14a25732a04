/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The guests that have volumes on a shared LUN, and when each is looked at (growth.c).
 *
 * Each look has a thread of its own, so that growth waits neither for a job nor for another guest.
 */
#include "storage/lvm/host/lun_host.h"

#include "base/clock.h"
#include "base/condition.h"
#include "base/text.h"
#include "proto/message.h"
#include "storage/guest_path.h"

#include <poll.h>
#include <sys/eventfd.h>
#include <unistd.h>

#define SOON_MS 1000
#define ROUND_MS 60000	 /* makes up for lost events */
#define PASSING_MS 10000 /* a new server, or a migration's end, is no condition */
#define LOOKS_MAX 4	 /* at a time, beside those that are urgent or slow */
#define AHEAD_FACTOR 4
#define AHEAD_MAX 4096

struct guest {
	struct guest *next;
	char uuid[HV_UUID_LEN + 1];
	char **storages;
	size_t n_storages;
	uint64_t due_ms, pinned_until_ms, seen_ms;
	uint64_t looking_ms; /* since when; 0: no look is under way */
	bool urgent, starved;
	bool has_starved; /* since its last migration began */
	unsigned ahead;
	/* The look's own: */
	char name[HV_NAME_MAX + 1];
	uint64_t failing_ms;
};

static struct {
	pthread_mutex_t lock;
	struct guest *guests;
	struct conn *conn;
	int wake; /* -1: the thread does not run */
	atomic_bool must_list;
} watch = {.lock = PTHREAD_MUTEX_INITIALIZER, .wake = -1};

/* ---- the table; with the lock */

static struct guest *find(const char *uuid)
{
	struct guest *g = watch.guests;

	while (g && strcmp(g->uuid, uuid) != 0)
		g = g->next;
	return g;
}

static struct guest *ensure(const char *uuid)
{
	struct guest *g = find(uuid);

	if (!g) {
		g = hv_xcalloc(1, sizeof(*g));
		snprintf(g->uuid, sizeof(g->uuid), "%s", uuid);
		g->due_ms = mono_ms() + SOON_MS;
		g->ahead = 1;
		g->next = watch.guests;
		watch.guests = g;
	}
	g->seen_ms = mono_ms();
	return g;
}

static void look_in(struct guest *g, uint64_t ms)
{
	if (g->due_ms > mono_ms() + ms)
		g->due_ms = mono_ms() + ms;
	eventfd_write(watch.wake, 1);
}

static void drop(struct guest *g)
{
	struct guest **at = &watch.guests;

	while (*at != g)
		at = &(*at)->next;
	*at = g->next;
	texts_set(&g->storages, &g->n_storages, NULL, 0);
	free(g->storages);
	free(g);
}

/* ---- looks */

static void grow(struct guest *g, struct growth *growth)
{
	_cleanup_lease_ struct conn_lease lease = {0};
	_cleanup_domain_ virDomainPtr d = NULL;
	int state, reason;

	conn_lease(watch.conn, &lease);
	d = lease.v ? virDomainLookupByUUIDString(lease.v, g->uuid) : NULL;
	if (!d || virDomainGetState(d, &state, &reason, 0) != 0) {
		growth->unarmed = !lease.v || virGetLastErrorCode() != VIR_ERR_NO_DOMAIN;
	} else if (state == VIR_DOMAIN_PAUSED && (reason == VIR_DOMAIN_PAUSED_MIGRATION ||
						  reason == VIR_DOMAIN_PAUSED_STARTING_UP)) {
		growth->unarmed = true;
	} else if (state != VIR_DOMAIN_SHUTOFF) {
		if (!g->failing_ms) /* a raised condition keeps its subject */
			snprintf(g->name, sizeof(g->name), "%s", virDomainGetName(d));
		lun_grow(d, growth);
	}
}

static void report(struct guest *g, const struct growth *growth)
{
	if (growth->rc == HV_OK) {
		if (g->failing_ms)
			condition_clear(CONDITION_CANNOT_GROW, g->name);
		g->failing_ms = 0;
		return;
	}
	if (!g->failing_ms)
		g->failing_ms = g->looking_ms;
	if (growth->rc == HV_NO_CAPACITY || mono_ms() - g->failing_ms >= PASSING_MS)
		condition_set(CONDITION_CANNOT_GROW, g->name, growth->why);
}

/* A guest that has ended stays for a round, so that its last job finds its storages. */
static void *look(void *guest)
{
	struct growth growth = {.limit_ms = PASSING_MS};
	struct guest *g = guest;

	grow(g, &growth);
	report(g, &growth);
	pthread_mutex_lock(&watch.lock);
	g->starved = growth.starved;
	g->has_starved |= growth.starved;
	g->looking_ms = 0;
	look_in(g, growth.unarmed || mono_ms() < g->pinned_until_ms ? SOON_MS : ROUND_MS);
	if (!growth.unarmed && (!g->n_storages || mono_ms() - g->seen_ms > 2ULL * ROUND_MS))
		drop(g);
	pthread_mutex_unlock(&watch.lock);
	return NULL;
}

static void begin_looks(void)
{
	uint64_t now = mono_ms();
	unsigned looks = 0;

	for (const struct guest *g = watch.guests; g; g = g->next)
		looks += g->looking_ms && now - g->looking_ms < SOON_MS;
	for (struct guest *g = watch.guests; g; g = g->next) {
		if (g->looking_ms || g->due_ms > now || (looks >= LOOKS_MAX && !g->urgent))
			continue;
		g->looking_ms = now;
		if (!thread_start(look, g)) {
			g->looking_ms = 0;
			return;
		}
		g->due_ms = UINT64_MAX;
		g->urgent = false;
		looks++;
	}
}

/* The guests of an earlier hypervisord, and the events that were lost with libvirtd. */
static bool find_guests(void)
{
	_cleanup_lease_ struct conn_lease lease = {0};
	_cleanup_free_ virDomainPtr *all = NULL;
	int count;

	if (access(LUN_RUN, F_OK) != 0)
		return true;
	conn_lease(watch.conn, &lease);
	count =
	    lease.v ? virConnectListAllDomains(lease.v, &all, VIR_CONNECT_LIST_DOMAINS_ACTIVE) : -1;
	pthread_mutex_lock(&watch.lock);
	for (int i = 0; i < count; i++) {
		char uuid[VIR_UUID_STRING_BUFLEN];

		if (virDomainGetUUIDString(all[i], uuid) == 0)
			look_in(ensure(uuid), 0);
		virDomainFree(all[i]);
	}
	pthread_mutex_unlock(&watch.lock);
	return count >= 0;
}

static void *run(void *unused)
{
	for (;;) {
		bool idle;

		if (atomic_exchange(&watch.must_list, false) && !find_guests())
			watch.must_list = true;
		pthread_mutex_lock(&watch.lock);
		begin_looks();
		idle = !watch.guests && !watch.must_list;
		pthread_mutex_unlock(&watch.lock);
		poll(&(struct pollfd){.fd = watch.wake, .events = POLLIN}, 1, idle ? -1 : SOON_MS);
		eventfd_read(watch.wake, &(eventfd_t){0});
	}
	return NULL;
}

void lun_libvirt_up(struct conn *c)
{
	pthread_mutex_lock(&watch.lock);
	watch.must_list = true;
	if (!watch.conn) {
		watch.conn = c;
		watch.wake = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
		hv_assert(watch.wake >= 0 && thread_start(run, NULL));
	}
	eventfd_write(watch.wake, 1);
	pthread_mutex_unlock(&watch.lock);
}

/* ---- thresholds */

struct crossing {
	char uuid[VIR_UUID_STRING_BUFLEN];
	char *file;
	uint64_t used_bytes;
};

static void crossing_end(struct crossing *c)
{
	struct guest *g;

	pthread_mutex_lock(&watch.lock);
	g = ensure(c->uuid);
	g->urgent = true;
	look_in(g, 0);
	pthread_mutex_unlock(&watch.lock);
	free(c->file);
	free(c);
}

/* Before the look, because libvirt may be busy with the VM. */
static void *grow_at_once(void *crossing)
{
	struct crossing *c = crossing;

	lun_grow_file(c->uuid, c->file, c->used_bytes);
	crossing_end(c);
	return NULL;
}

/* libvirt reports a top twice: as "vda", and as "vda[1]". */
static void on_threshold(virConnectPtr v, virDomainPtr d, const char *disk, const char *path,
			 unsigned long long threshold, unsigned long long excess, void *unused)
{
	struct crossing *c;

	if (!path || !text_starts(path, LUN_DEVICES) || !strchr(disk, '['))
		return;
	c = hv_xcalloc(1, sizeof(*c));
	virDomainGetUUIDString(d, c->uuid);
	c->file = guest_paths_to_files(hv_xstrdup(path));
	c->used_bytes = threshold + excess;
	if (!thread_start(grow_at_once, c))
		crossing_end(c);
}

void lun_listen(virConnectPtr events)
{
	virConnectDomainEventRegisterAny(events, NULL, VIR_DOMAIN_EVENT_ID_BLOCK_THRESHOLD,
					 VIR_DOMAIN_EVENT_CALLBACK(on_threshold), NULL, NULL);
}

/* ---- for jobs */

void lun_watch(const char *uuid, const char *file, bool pins)
{
	_cleanup_free_ char *storage = lun_storage_of(file);
	struct guest *g;

	if (!storage)
		return;
	pthread_mutex_lock(&watch.lock);
	g = ensure(uuid);
	if (!texts_have(g->storages, g->n_storages, storage))
		MESSAGE_APPEND(g, storages, steal_ptr(storage));
	if (pins)
		g->pinned_until_ms = mono_ms() + LUN_PIN_S * 1000ULL;
	look_in(g, pins ? SOON_MS : ROUND_MS);
	pthread_mutex_unlock(&watch.lock);
}

bool lun_is_watched(const char *uuid)
{
	bool found;

	pthread_mutex_lock(&watch.lock);
	found = find(uuid);
	pthread_mutex_unlock(&watch.lock);
	return found;
}

void lun_vm_changed(const char *uuid)
{
	struct guest *g;

	pthread_mutex_lock(&watch.lock);
	g = find(uuid);
	if (g)
		look_in(g, 0);
	pthread_mutex_unlock(&watch.lock);
}

void lun_unpin(const char *uuid, unsigned limit_ms)
{
	Hv__LunCall call = HV__LUN_CALL__INIT;
	_cleanup_free_ char **storages = NULL;
	size_t count = 0;
	struct guest *g;

	pthread_mutex_lock(&watch.lock);
	g = find(uuid);
	if (g) {
		texts_set(&storages, &count, g->storages, g->n_storages);
		look_in(g, g->pinned_until_ms ? 0 : ROUND_MS);
		g->pinned_until_ms = 0;
	}
	pthread_mutex_unlock(&watch.lock);
	call.verb = LUN_CALL(UNPIN);
	call.vm = (char *)uuid;
	for (size_t i = 0; i < count; i++) {
		hv__lun_reply__free_unpacked(lun_call_within(storages[i], &call, limit_ms), NULL);
		free(storages[i]);
	}
}

unsigned lun_departure_begins(const char *uuid)
{
	struct guest *g;
	unsigned ahead;

	pthread_mutex_lock(&watch.lock);
	g = ensure(uuid);
	if (g->has_starved && g->ahead < AHEAD_MAX)
		g->ahead *= AHEAD_FACTOR;
	g->has_starved = false;
	ahead = g->ahead;
	pthread_mutex_unlock(&watch.lock);
	return ahead;
}

/* Tells of each look's finding once. */
char *lun_departure_obstacle(const char *uuid)
{
	bool starved = false;
	struct guest *g;

	pthread_mutex_lock(&watch.lock);
	g = find(uuid);
	if (g) {
		starved = g->starved;
		g->starved = false;
	}
	pthread_mutex_unlock(&watch.lock);
	return starved ? hv_xstrdup("the guest has nearly filled a thin volume, which cannot grow "
				    "during a migration: the next try gets more room")
		       : NULL;
}
