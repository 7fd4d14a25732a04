/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "hypervisor/host/stock_watch.h"

#include "base/clock.h"
#include "base/condition.h"
#include "base/file.h"
#include "base/text.h"
#include "base/thread.h"
#include "hypervisor/compat/named_devices.h"
#include "hypervisor/compat/unit_failures.h"
#include "hypervisor/definition/huge_pages.h"
#include "hypervisor/running/permit.h"
#include "hypervisor/xml/live_xml.h"
#include "proto/message.h"

#include <glob.h>
#include <poll.h>
#include <stdatomic.h>
#include <sys/eventfd.h>

#define USUAL_PAGE_KIB 2048

static int wake = -1;		    /* an eventfd */
static struct stock_count counting; /* the thread's */
static Hv__HostStock *_Atomic news;

/* ---- huge pages */

static uint64_t less(uint64_t a, uint64_t b)
{
	return a > b ? a - b : 0;
}

static uint64_t pages_in(const char *folder, const char *name)
{
	_cleanup_free_ char *text = device_attribute(folder, name);
	uint64_t pages = strtoull(text, NULL, 10);

	return pages < UINT32_MAX ? pages : UINT32_MAX;
}

/* A program's pages are reserved, and still free, until it touches them. */
static uint64_t pages_used(const char *folder)
{
	uint64_t all = pages_in(folder, "nr_hugepages") + pages_in(folder, "resv_hugepages");

	return less(all, pages_in(folder, "free_hugepages"));
}

static uint64_t guest_pages(const struct stock_count *c, virDomainPtr d, uint64_t kib,
			    bool is_default)
{
	_cleanup_free_ char *xml = live_xml(d, 0);
	_cleanup_doc_ xmlDocPtr doc = xml && strstr(xml, "<hugepages") ? tree_read(xml) : NULL;
	uint32_t size = doc ? domain_page_kib(doc) : 0;
	char uuid[VIR_UUID_STRING_BUFLEN] = "";

	virDomainGetUUIDString(d, uuid);
	if (!doc || (size == HV_PAGE_DEFAULT ? !is_default : size && size != kib) ||
	    permit_is_managed(c->state_dir, uuid) == PERMIT_NO)
		return 0;
	return virDomainGetMaxMemory(d) / kib;
}

/*
 * The pages of other programs, and of guests outside the cluster. Use is read before and after the
 * guests, so that one which starts or stops meanwhile is not taken for another program.
 */
static uint64_t foreign_pages(struct stock_count *c, const char *folder, uint64_t kib,
			      bool is_default)
{
	_cleanup_free_ virDomainPtr *guests = NULL;
	uint64_t before = pages_used(folder), after, own = 0;
	int count;

	if (!before)
		return 0;
	count =
	    c->v ? virConnectListAllDomains(c->v, &guests, VIR_CONNECT_LIST_DOMAINS_ACTIVE) : -1;
	for (int i = 0; i < count; i++) {
		own += guest_pages(c, guests[i], kib, is_default);
		virDomainFree(guests[i]);
	}
	c->blind |= count < 0 || virConnectIsAlive(c->v) != 1;
	after = pages_used(folder);
	return less(before < after ? before : after, own);
}

/* The kernel makes surplus pages on demand, up to the overcommit. nr_hugepages has the present ones. */
static void count_pages(struct stock_count *c, const char *folder, uint64_t *last_foreign,
			Hv__HostStock *stock)
{
	uint64_t kib = strtoull(strrchr(folder, '-') + 1, NULL, 10);
	uint64_t most =
	    less(pages_in(folder, "nr_hugepages") + pages_in(folder, "nr_overcommit_hugepages"),
		 pages_in(folder, "surplus_hugepages"));
	uint64_t foreign = kib ? foreign_pages(c, folder, kib, kib == stock->default_page_kib) : 0;
	/* A starting guest is listed before it has its pages, so a fall counts only at the second look. */
	uint64_t mib = less(most, foreign > *last_foreign ? foreign : *last_foreign) * kib / 1024;
	Hv__StockItem *item;

	*last_foreign = foreign;
	if (!most)
		return;
	item = MESSAGE_NEW(stock_item);
	item->page_kib = (uint32_t)kib;
	item->amount = mib < INT32_MAX ? (uint32_t)mib : INT32_MAX;
	MESSAGE_APPEND(stock, items, item);
}

static uint32_t default_page_kib(void)
{
	char meminfo[4096];
	const char *line;

	file_peek("/proc/meminfo", meminfo, sizeof(meminfo));
	line = strstr(meminfo, "Hugepagesize:");
	return line ? (uint32_t)strtoul(line + strlen("Hugepagesize:"), NULL, 10) : USUAL_PAGE_KIB;
}

/* ---- devices */

static Hv__StockItem *count_units(struct host_units *all, const Hv__DeviceAdd *device)
{
	Hv__StockItem *item = MESSAGE_NEW(stock_item);
	_cleanup_free_ char *cause = NULL;
	const char *suspect = NULL;
	size_t first = all->count;

	message_set(&item->device, device->name);
	host_units_add(all, device);
	for (size_t i = first; i < all->count; i++) {
		struct host_unit *u = &all->at[i];

		if (unit_failures_judge(u, mono_ms()))
			suspect = u->address;
		item->amount += !u->problem;
		if (u->state == UNIT_GIVEN)
			MESSAGE_APPEND(item, holders, hv_xstrdup(u->holder->uuid));
		if (u->problem && u->state != UNIT_TAKEN && !cause)
			cause = hv_xasprintf("%s %s", u->address, u->problem);
	}
	condition_set(CONDITION_DEVICE_UNUSABLE, device->name, cause);
	condition_set(CONDITION_DEVICE_SUSPECT, device->name, suspect);
	return item;
}

static bool is_gone(const char *name, uint64_t stamp _unused_, const void *user)
{
	const Hv__HvNamedDevices *named = user;

	for (size_t i = 0; i < named->n_devices; i++)
		if (strcmp(named->devices[i]->name, name) == 0)
			return false;
	return true;
}

static bool has_lost_nothing(const char *vm, uint64_t stamp _unused_, const void *user)
{
	const struct device_users *users = user;

	for (size_t i = 0; i < users->n_holds; i++)
		if (users->holds[i].lost && strcmp(users->holds[i].name, vm) == 0)
			return false;
	return true;
}

static void report_lost(struct device_users *users)
{
	for (size_t i = 0; i < users->n_holds; i++)
		if (users->holds[i].lost)
			condition_raise(CONDITION_DEVICE_LOST, users->holds[i].name,
					"its unit of %s was unplugged", users->holds[i].label);
	condition_clear_if(CONDITION_DEVICE_LOST, has_lost_nothing, users);
}

Hv__HostStock *stock_watch_count(struct stock_count *c, const Hv__HvNamedDevices *named)
{
	_cleanup_free_ char *pattern =
	    hv_xasprintf("%s/sys/kernel/mm/hugepages/hugepages-*kB", device_root);
	_cleanup_(host_units_done) struct host_units all = {.users.v = c->v};
	_cleanup_(globfree) glob_t sizes = {0};
	_cleanup_message_ Hv__HostStock *stock = MESSAGE_NEW(host_stock);
	uint64_t foreign[ARRAY_SIZE(c->foreign)];

	c->blind = named->n_devices && !c->v;
	memcpy(foreign, c->foreign, sizeof(foreign));
	stock->default_page_kib = default_page_kib();
	glob(pattern, 0, NULL, &sizes);
	for (size_t i = 0; i < sizes.gl_pathc && i < ARRAY_SIZE(c->foreign); i++)
		count_pages(c, sizes.gl_pathv[i], &foreign[i], stock);
	if (c->blind)
		return NULL;
	memcpy(c->foreign, foreign, sizeof(foreign));
	if (named->n_devices)
		device_users_read_guests(&all.users);
	report_lost(&all.users);
	for (size_t i = 0; i < named->n_devices; i++)
		MESSAGE_APPEND(stock, items, count_units(&all, named->devices[i]));
	condition_clear_if(CONDITION_DEVICE_UNUSABLE, is_gone, named);
	condition_clear_if(CONDITION_DEVICE_SUSPECT, is_gone, named);
	return steal_ptr(stock);
}

/* ---- the thread */

/* Without libvirt the taken units would look free, so the last count stays. */
static void look(struct conn *conn, ProtobufCBinaryData *told)
{
	_cleanup_message_ Hv__HvNamedDevices *named = named_devices_get();
	_cleanup_message_ Hv__HostStock *stock = NULL;
	_cleanup_lease_ struct conn_lease lease = {0};
	ProtobufCBinaryData now;

	counting.v = NULL; /* most hosts need no connection */
	stock = stock_watch_count(&counting, named);
	if (!stock) {
		conn_lease(conn, &lease);
		counting.v = lease.v;
		stock = stock_watch_count(&counting, named);
	}
	if (!stock)
		return;
	now = message_pack(&stock->base);
	if (!told->data || now.len != told->len || memcmp(now.data, told->data, now.len) != 0)
		stock = atomic_exchange(&news, stock);
	free(told->data);
	*told = now;
}

static void *run(void *conn)
{
	ProtobufCBinaryData told = {0};

	for (eventfd_t count;; eventfd_read(wake, &count)) {
		look(conn, &told);
		poll(&(struct pollfd){.fd = wake, .events = POLLIN}, 1, STOCK_EVERY_MS);
	}
	return NULL;
}

void stock_watch_devices(struct conn *conn, const char *state_dir,
			 const Hv__HvNamedDevices *devices)
{
	static bool has_thread;

	named_devices_set(devices);
	if (has_thread) {
		eventfd_write(wake, 1);
		return;
	}
	counting.state_dir = state_dir;
	if (wake < 0)
		wake = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
	has_thread = thread_start(run, conn);
}

Hv__HostStock *stock_watch_news(void)
{
	return atomic_exchange(&news, NULL);
}
