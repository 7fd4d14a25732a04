/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "hypervisor/running/devices.h"

#include "base/clock.h"
#include "hypervisor/definition/changes.h"
#include "hypervisor/xml/live_xml.h"

#include <stdatomic.h>
#include <string.h>

/* A VM as the latest look found it. */
struct seen {
	char uuid[HV_UUID_LEN + 1];
	int id; /* libvirt's id of this run */
	char *xml, *devices;
	unsigned round;
};

struct devices {
	struct pool_task task; /* first */
	qb_loop_t *loop;
	struct mailbox *mailbox;
	struct pool *pool;
	struct conn *conn;
	devices_fn tell;
	void *user;
	bool looking, given_up, again;
	bool outdated; /* the reports of the look in progress are dropped */
	atomic_bool forget;
	uint64_t began_us;
	qb_loop_timer_handle timer;
	uint64_t due_us;
	/* used by the look in progress */
	struct seen *seen;
	size_t count, cap;
	unsigned round;
};

static struct devices *the_one; /* for jobs on other threads */

/* ---- telling, from any thread */

struct news {
	char uuid[HV_UUID_LEN + 1];
	char *devices;
	bool of_look;
};

static void deliver(void *data)
{
	struct news *n = data;

	if (!n->of_look || !the_one->outdated)
		the_one->tell(n->uuid, n->devices, the_one->user);
	free(n->devices);
	free(n);
}

static void post(const char *uuid, const char *devices, bool of_look)
{
	struct news *n = hv_xcalloc(1, sizeof(*n));

	memcpy(n->uuid, uuid, sizeof(n->uuid));
	n->devices = hv_xstrdup(devices);
	n->of_look = of_look;
	mailbox_post(the_one->mailbox, deliver, n);
}

/* ---- looking, on a worker */

static struct seen *seen_of(struct devices *d, const char *uuid)
{
	struct seen *s;

	for (size_t i = 0; i < d->count; i++)
		if (strcmp(d->seen[i].uuid, uuid) == 0)
			return &d->seen[i];
	if (d->count == d->cap) {
		d->cap = d->cap ? 2 * d->cap : 16;
		d->seen = hv_xrealloc(d->seen, d->cap, sizeof(*d->seen));
	}
	s = &d->seen[d->count++];
	*s = (struct seen){.id = -1};
	memcpy(s->uuid, uuid, sizeof(s->uuid));
	return s;
}

/*
 * The XML of the running domain: for a domain that is also defined, the inactive XML is the
 * definition.
 */
char *devices_xml(virDomainPtr dom)
{
	return live_xml(dom, virDomainIsPersistent(dom) == 1 ? VIR_DOMAIN_XML_MIGRATABLE
							     : VIR_DOMAIN_XML_INACTIVE);
}

static void look_at(struct devices *d, virDomainPtr dom)
{
	char uuid[VIR_UUID_STRING_BUFLEN];
	_cleanup_free_ char *xml = devices_xml(dom);
	_cleanup_free_ char *devices = NULL;
	struct seen *s;
	int id = (int)virDomainGetID(dom);
	bool same_run;

	if (!xml || virDomainGetUUIDString(dom, uuid) != 0)
		return;
	s = seen_of(d, uuid);
	same_run = s->id == id;
	s->round = d->round;
	if (same_run && s->xml && strcmp(s->xml, xml) == 0)
		return;
	s->id = id;
	devices = definition_devices(xml);
	free(s->xml);
	s->xml = steal_ptr(xml);
	if (!devices || (same_run && s->devices && strcmp(s->devices, devices) == 0))
		return;
	post(uuid, devices, true);
	free(s->devices);
	s->devices = steal_ptr(devices);
}

/* Drops the VMs that this look has not found. */
static void drop_others(struct devices *d)
{
	size_t kept = 0;

	for (size_t i = 0; i < d->count; i++) {
		if (d->seen[i].round == d->round) {
			d->seen[kept++] = d->seen[i];
			continue;
		}
		free(d->seen[i].xml);
		free(d->seen[i].devices);
	}
	d->count = kept;
}

static void look_run(struct pool_task *task)
{
	struct devices *d = (struct devices *)task;
	_cleanup_lease_ struct conn_lease lease = {0};
	virDomainPtr *all = NULL;
	int n;

	conn_lease(d->conn, &lease);
	d->round++;
	if (atomic_exchange(&d->forget, false))
		drop_others(d);
	n = lease.v ? virConnectListAllDomains(lease.v, &all, VIR_CONNECT_LIST_DOMAINS_ACTIVE) : -1;
	for (int i = 0; i < n; i++) {
		look_at(d, all[i]);
		virDomainFree(all[i]);
	}
	free(all);
	if (n >= 0)
		drop_others(d);
}

static char *devices_read(virDomainPtr dom)
{
	_cleanup_free_ char *xml = devices_xml(dom);

	return xml ? definition_devices(xml) : NULL;
}

void devices_tell_now(virDomainPtr dom)
{
	char uuid[VIR_UUID_STRING_BUFLEN];
	_cleanup_free_ char *devices = devices_read(dom);

	if (the_one && devices && virDomainGetUUIDString(dom, uuid) == 0)
		post(uuid, devices, false);
}

/* ---- when */

static void on_due(void *data);

static void arm(struct devices *d, uint32_t ms)
{
	uint64_t due_us = mono_us() + ms * HV_US_PER_MS;

	if (d->timer && d->due_us <= due_us)
		return;
	if (d->timer)
		qb_loop_timer_del(d->loop, d->timer);
	d->due_us = due_us;
	qb_loop_timer_add(d->loop, QB_LOOP_LOW, ms * 1000000ULL, d, on_due, &d->timer);
}

static void look_done(struct pool_task *task)
{
	struct devices *d = (struct devices *)task;

	d->looking = false;
	if (d->again)
		arm(d, DEVICES_SOON_MS);
}

static void on_due(void *data)
{
	struct devices *d = data;
	uint64_t now = mono_us();

	d->timer = 0;
	arm(d, DEVICES_EVERY_MS);
	if (d->looking) {
		d->again = true;
		if (!d->given_up && now - d->began_us > DEVICES_GIVE_UP_MS * HV_US_PER_MS) {
			d->given_up = true;
			d->looking = !pool_give_up(d->pool, &d->task);
		}
		return;
	}
	d->looking = true;
	if (d->outdated)
		atomic_store(&d->forget, true);
	d->given_up = d->again = d->outdated = false;
	d->began_us = now;
	pool_submit(d->pool, &d->task);
}

struct devices *devices_new(qb_loop_t *loop, struct mailbox *mailbox, struct pool *pool,
			    devices_fn tell, void *user)
{
	struct devices *d = hv_xcalloc(1, sizeof(*d));

	d->task.run = look_run;
	d->task.done = look_done;
	d->loop = loop;
	d->mailbox = mailbox;
	d->pool = pool;
	d->tell = tell;
	d->user = user;
	the_one = d;
	return d;
}

void devices_use(struct devices *d, struct conn *conn)
{
	d->conn = conn;
	arm(d, DEVICES_SOON_MS);
}

void devices_soon(struct devices *d)
{
	arm(d, DEVICES_SOON_MS);
}

void devices_outdated(struct devices *d, const char *uuid)
{
	d->tell(uuid, "", d->user);
	d->outdated = true;
	devices_soon(d);
}

void devices_tell_all(struct devices *d)
{
	atomic_store(&d->forget, true);
	devices_soon(d);
}
