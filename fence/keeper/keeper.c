/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "fence/keeper/keeper.h"

#include "base/clock.h"
#include "base/file.h"
#include "base/proc_figures.h"
#include "fence/timing.h"
#include "hypervisor/running/qemu_proc.h"
#include "proto/message.h"

#include <linux/watchdog.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/socket.h>

#define RECEIVED_MAX 4096 /* in a round: a flood must not take a core at real-time priority */
#define FEED_LONGEST_US HV_US_PER_S
#define COUNT_EVERY_US HV_US_PER_S

/* No mark reaches a deleted board. The service is started again, and takes the new one. */
static void read_orders(struct keeper *k)
{
	board_orders(k->board, &k->orders);
	if (board_is_deleted(k->board))
		_exit(0);
}

/* ---- the watchdog */

static void close_if_ordered(struct keeper *k)
{
	read_orders(k);
	if (k->dog < 0 || k->device == k->orders.device)
		return;
	close(k->dog);
	k->dog = -1;
	board_unlock(k->board, BOARD_DEVICE);
}

void keeper_exchange_device(struct keeper *k)
{
	uint64_t device;
	int fd;

	while (board_receive_device(k->board, &device, &fd)) {
		close_if_ordered(k);
		if (fd < 0 && k->dog >= 0) {
			board_send_device(k->board, k->device, k->dog);
		} else if (fd >= 0 && k->dog < 0 && device == k->orders.device &&
			   board_try_lock(k->board, BOARD_DEVICE)) {
			k->dog = fd;
			k->device = device;
		} else {
			closep(&fd);
		}
	}
}

/* After a restart of this process while no clusterd could pass the device on. */
static void open_device(struct keeper *k)
{
	if (!lease_may_feed(&k->lease.report, &k->orders.lease, boot_us()))
		return;
	k->dog = board_open_device(k->board, k->orders.device);
	k->device = k->orders.device;
	if (k->dog >= 0)
		board_try_lock(k->board, BOARD_DEVICE);
}

static void feed(struct keeper *k)
{
	uint64_t every_us = k->orders.lease.timeout_ms * HV_US_PER_MS / TIMING_FEEDS, now_us;
	bool has_work = k->dog >= 0 || (k->orders.device && k->orders.lease.on);
	int unused = 0;

	if (every_us > FEED_LONGEST_US)
		every_us = FEED_LONGEST_US;
	if (!has_work || boot_us() + LEASE_PROBE_US / 2 < k->report.fed_us + every_us ||
	    !board_try_lock(k->board, BOARD_FEEDING))
		return;
	close_if_ordered(k);
	if (k->dog < 0)
		open_device(k);
	now_us = boot_us();
	if (k->dog >= 0 && lease_may_feed(&k->lease.report, &k->orders.lease, now_us) &&
	    ioctl(k->dog, WDIOC_KEEPALIVE, &unused) == 0)
		k->report.fed_us = now_us;
	board_unlock(k->board, BOARD_FEEDING);
}

/* ---- probes */

/* By libvirt's pid files: a QEMU's command line cannot be read while it hangs in the kernel. */
static void count_guests(struct keeper *k)
{
	_cleanup_closedir_ DIR *folder = opendir(QEMU_PID_FOLDER);
	struct lease_guests groups[LEASE_DISKS_COUNT] = {0};

	k->counted_us = boot_us();
	disk_reader_begin(&k->reader, k->counted_us);
	for (size_t i = 0; i < k->reader.answer.departed.count; i++)
		departure_add(&groups[LEASE_NONE_HANG], &k->reader.answer.departed.items[i],
			      k->counted_us);
	for (struct dirent *entry; folder && (entry = readdir(folder));) {
		char *dot = strrchr(entry->d_name, '.');
		pid_t pid;

		if (!dot || strcmp(dot, ".pid") != 0)
			continue;
		*dot = '\0';
		pid = qemu_proc_by_pidfile(entry->d_name);
		if (!pid || proc_is_ending(pid) || proc_is_stopped(pid))
			continue;
		if (qemu_proc_is_paused(entry->d_name))
			lease_guests_add_paused(&groups[LEASE_NONE_HANG], entry->d_name);
		else
			lease_guests_add(&groups[disk_reader_add(&k->reader, entry->d_name, pid)],
					 entry->d_name);
	}
	disk_reader_ask(&k->reader);
	lease_guests_join(groups, &k->guests);
}

static void receive(struct keeper *k)
{
	uint8_t data[PROBE_LARGE_MAX];

	for (size_t i = 0; i < RECEIVED_MAX; i++) {
		ssize_t len = probe_port_receive(&k->port, data, sizeof(data));
		_cleanup_message_ Hv__Probe *p = NULL;

		if (len < 0)
			return;
		i += (size_t)len / (PROBE_BYTES_MAX + 1); /* a large one costs as much as several */
		p = probe_open(&k->orders.key, data, (size_t)len);
		if (!p)
			continue;
		large_probes_receive(&k->large, &k->orders.lease, p, boot_us());
		if (!p->padding.len)
			lease_receive(&k->lease, &k->orders.lease, p, boot_us());
	}
}

/* Returns the size of the packet; 0: none was sent. */
static uint32_t send_large(struct keeper *k, size_t host, uint32_t link)
{
	const struct ip_address *to = &k->orders.addresses[host][link];
	const struct lease_orders *o = &k->orders.lease;
	uint32_t headers = to->family == AF_INET6 ? 48 : 28;
	Hv__Probe p = HV__PROBE__INIT;
	uint8_t data[PROBE_LARGE_MAX];

	if (!to->family || !lease_heard(&k->lease.report, o, o->hosts[host].id, boot_us()))
		return 0;
	p.from = o->self;
	p.to = o->hosts[host].id;
	p.link = link;
	p.mtu = probe_port_mtu(to);
	if (p.mtu > sizeof(data))
		p.mtu = sizeof(data);
	if (p.mtu <= PROBE_BYTES_MAX + headers)
		return 0;
	probe_seal_large(&k->orders.key, &p, p.mtu - headers, data);
	probe_port_send(&k->port, to, false, data, p.mtu - headers);
	return p.mtu;
}

static void send_to(struct keeper *k, size_t host)
{
	Hv__Probe p = HV__PROBE__INIT;
	unsigned copies = lease_probe(&k->lease, &k->orders.lease, host, &k->guests, &p);
	bool lossy = lease_link_is_lossy(&k->lease, &k->orders.lease, host);
	uint8_t data[PROBE_BYTES_MAX];

	for (unsigned copy = 0; copy < copies; copy++)
		for (uint32_t i = 0; i <= BOARD_LINKS; i++) {
			const struct ip_address *to = &k->orders.addresses[host][i];

			p.repeated = copy > 0;
			p.other_network = i == BOARD_LINKS;
			p.link = i;
			p.mtu = p.other_network ? 0 : k->mtus[host][i];
			if (to->family)
				probe_port_send(&k->port, to, lossy && !p.other_network, data,
						probe_seal(&k->orders.key, &p, data));
		}
	for (uint32_t i = 0; copies && k->lease.number % LARGE_EVERY == 0 && i < BOARD_LINKS; i++)
		k->mtus[host][i] = send_large(k, host, i);
}

void keeper_round(struct keeper *k)
{
	close_if_ordered(k);
	if (k->orders.lease.on) {
		k->report.port_error = probe_port_open(&k->port);
		receive(k);
	} else {
		probe_port_close(&k->port);
	}
	read_orders(k); /* a grant needs marks that are newer than the probe */
	lease_tick(&k->lease, &k->orders.lease, boot_us());
	if (lease_is_asked(&k->lease, &k->orders.lease) &&
	    boot_us() - k->counted_us >= COUNT_EVERY_US)
		count_guests(k);
	for (size_t i = 0; i < k->orders.lease.n_hosts; i++)
		send_to(k, i);
	feed(k);
	k->report.lease = k->lease.report;
	board_tell(k->board, &k->report);
	large_probes_tell(&k->large, k->folder, boot_us());
}
