/* SPDX-License-Identifier: GPL-2.0-or-later */
/* lease-keeper's rounds on a real board. The test is its clusterd, its port and its watchdog. */
#include "base/clock.h"
#include "base/file.h"
#include "base/remove_tree.h"
#include "clusterd/lease/keeper.h"
#include "proto/message.h"

#include <criterion/criterion.h>
#include <linux/watchdog.h>
#include <sys/socket.h>

static char folder[] = "/tmp/hv-keeper-XXXXXX";
static struct board *clusterd;
static struct keeper keeper = {.dog = -1, .lease.nonce = 1};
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
static unsigned feeds;

int probe_port_open(struct probe_port *p)
{
	return 0;
}

void probe_port_close(struct probe_port *p)
{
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
	waiting = 0;
	return (ssize_t)probe_seal(&orders.key, &probe, data);
}

void probe_port_send(const struct probe_port *p, const struct ip_address *to, bool answers,
		     const void *data, size_t len)
{
	_cleanup_message_ Hv__Probe *probe = probe_open(&orders.key, data, len);

	hv_assert(probe);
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
