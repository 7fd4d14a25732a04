/* SPDX-License-Identifier: GPL-2.0-or-later */
/* lease-keeper's rounds on a real board. The test is its clusterd, its port and its watchdog. */
#include "base/clock.h"
#include "base/file.h"
#include "base/remove_tree.h"
#include "fence/keeper/keeper.h"
#include "proto/message.h"

#include <criterion/criterion.h>
#include <linux/watchdog.h>
#include <sys/socket.h>

static char folder[] = "/tmp/hv-keeper-XXXXXX";
static struct board *clusterd;
static struct keeper keeper = {.folder = folder, .dog = -1, .lease.nonce = 1};
static struct keeper_orders orders = {
    .lease = {.self = 1,
	      .on = true,
	      .n_hosts = 2,
	      .hosts = {{.id = 1, .votes = 1}, {.id = 2, .votes = 1, .granted = true}},
	      .lease_ms = 3600 * 1000},
    .addresses = {[1] = {{.family = AF_INET}}},
    .device = 1};

static void (*meanwhile)(void); /* what clusterd does while the keeper is stopped at its port */
static uint64_t waiting;	/* the number of host 2's next probe; 0: none */
static uint64_t echoed, granted;
static unsigned feeds, larges;
static uint32_t peers_mtu, announced;

int probe_port_open(struct probe_port *p)
{
	return 0;
}

void probe_port_close(struct probe_port *p)
{
}

uint32_t probe_port_mtu(const struct ip_address *to)
{
	return 9000;
}

ssize_t probe_port_receive(const struct probe_port *p, void *data, size_t size)
{
	Hv__Probe probe = HV__PROBE__INIT;

	if (meanwhile)
		meanwhile();
	if (!waiting)
		return -1;
	probe.from = 2;
	probe.to = 1;
	probe.nonce = 2;
	probe.number = waiting;
	probe.echo_nonce = keeper.lease.nonce;
	probe.echo_number = keeper.lease.number;
	probe.mtu = peers_mtu;
	waiting = 0;
	return (ssize_t)probe_seal(&orders.key, &probe, data);
}

void probe_port_send(const struct probe_port *p, const struct ip_address *to, bool answers,
		     const void *data, size_t len)
{
	_cleanup_message_ Hv__Probe *probe = probe_open(&orders.key, data, len);

	hv_assert(probe);
	if (probe->padding.len) {
		cr_assert_eq(len, 9000 - 28);
		larges++;
		return;
	}
	announced = probe->mtu;
	echoed = probe->echo_number;
	if (probe->grants)
		granted = echoed;
}

int __wrap_ioctl(int fd, unsigned long request, void *arg);
int __wrap_ioctl(int fd, unsigned long request, void *arg)
{
	cr_assert(fd == keeper.dog && request == WDIOC_KEEPALIVE);
	cr_assert(board_other_holds(clusterd, BOARD_FEEDING), "it feeds without the lock");
	feeds++;
	return 0;
}

static void setup(void)
{
	_cleanup_close_ int dog = file_in_memory("dog", "", 0);

	cr_assert(mkdtemp(folder));
	clusterd = board_open(folder, BOARD_CLUSTERD);
	keeper.board = board_open(folder, BOARD_KEEPER);
	cr_assert(clusterd && keeper.board);
	board_order(clusterd, &orders);
	board_send_device(clusterd, orders.device, dog);
	keeper_exchange_device(&keeper);
	cr_assert_geq(keeper.dog, 0);
}

static void teardown(void)
{
	board_close(clusterd);
	board_close(keeper.board);
	remove_tree(folder);
}

TestSuite(keeper, .init = setup, .fini = teardown);

static void mark_host_2(void)
{
	orders.lease.hosts[1].granted = false;
	board_order(clusterd, &orders);
}

Test(keeper, a_probe_that_comes_after_a_mark_gets_no_grant)
{
	waiting = 1;
	keeper_round(&keeper);
	cr_assert_eq(granted, 1);

	meanwhile = mark_host_2;
	waiting = 2;
	keeper_round(&keeper);
	cr_assert(echoed == 2 && granted == 1);
}

static void renew_lease(void)
{
	orders.lease.ring_from_us = boot_us();
	board_order(clusterd, &orders);
}

Test(keeper, feeds_only_with_a_lease_and_the_lock)
{
	keeper_round(&keeper);
	cr_assert_eq(feeds, 0);

	renew_lease();
	cr_assert(board_try_lock(clusterd, BOARD_FEEDING));
	keeper_round(&keeper);
	cr_assert_eq(feeds, 0);

	board_unlock(clusterd, BOARD_FEEDING);
	keeper_round(&keeper);
	cr_assert(feeds == 1 && !board_other_holds(clusterd, BOARD_FEEDING));
}

static void take_device_away(void)
{
	orders.device = 0;
	board_order(clusterd, &orders);
}

Test(keeper, a_device_that_is_stopped_within_a_round_is_not_fed)
{
	renew_lease();
	meanwhile = take_device_away;
	keeper_round(&keeper);
	cr_assert(feeds == 0 && !board_other_holds(clusterd, BOARD_DEVICE));
}

Test(keeper, a_new_keeper_opens_a_running_device_only_with_a_lease)
{
	close(keeper.dog);
	keeper.dog = -1;
	board_unlock(keeper.board, BOARD_DEVICE);
	cr_assert(board_link_device(clusterd, orders.device, "/dev/null"));
	keeper_round(&keeper);
	cr_assert_lt(keeper.dog, 0);

	cr_assert(board_link_device(clusterd, orders.device, NULL));
	renew_lease();
	keeper_round(&keeper);
	cr_assert_lt(keeper.dog, 0, "it would start a device that clusterd has stopped");

	cr_assert(board_link_device(clusterd, orders.device, "/dev/null"));
	keeper_round(&keeper);
	cr_assert(feeds == 1 && board_other_holds(clusterd, BOARD_DEVICE));
}

static void hear_host_2(unsigned rounds)
{
	orders.lease.heard_us = 3600 * HV_US_PER_S;
	orders.lease.list = 7;
	board_order(clusterd, &orders);
	for (; rounds; rounds--) {
		waiting = keeper.lease.number + 1;
		keeper_round(&keeper);
	}
}

Test(keeper, sends_large_probes_and_misses_only_those_that_are_announced)
{
	struct large_verdicts v;

	hear_host_2(2 * LARGE_MISSED);
	cr_assert(larges == 2 * LARGE_MISSED / LARGE_EVERY && announced == 9000);
	large_probes_read(folder, &v);
	cr_assert_eq(v.count, 0, "a keeper of 0.19.0 sends none");

	peers_mtu = 1500;
	hear_host_2(LARGE_MISSED - 1);
	large_probes_read(folder, &v);
	cr_assert_eq(v.count, 0);
	hear_host_2(1);
	large_probes_read(folder, &v);
	cr_assert(v.count == 1 && v.ways[0].from == 2 && v.ways[0].mtu == 1500 && v.ways[0].lost);

	large_probes_receive(&keeper.large, &orders.lease,
			     &(Hv__Probe){.from = 2, .to = 1, .mtu = 1500, .padding.len = 1},
			     boot_us());
	hear_host_2(1);
	large_probes_read(folder, &v);
	cr_assert(v.count == 1 && !v.ways[0].lost);
}

Test(keeper, the_port_that_all_lossy_ways_share_is_blamed)
{
	struct large_verdicts v = {{{2, 0, 9000, true}, {3, 1, 9000, false}, {3, 0, 9000, false}},
				   2};

	cr_assert_eq(large_probes_blame(&v, v.ways, 1), 0);
	v.count++;
	cr_assert_eq(large_probes_blame(&v, v.ways, 1), 2);
	v.ways[2].mtu = 1500;
	cr_assert_eq(large_probes_blame(&v, v.ways, 1), 0);
	v.ways[2].lost = true;
	cr_assert_eq(large_probes_blame(&v, v.ways, 1), 1);
}
