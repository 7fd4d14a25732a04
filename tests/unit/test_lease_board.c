/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The board between clusterd and lease-keeper. */
#include "base/file.h"
#include "base/remove_tree.h"
#include "fence/keeper/board.h"

#include <criterion/criterion.h>

static char folder[] = "/tmp/hv-board-XXXXXX";
static struct board *clusterd, *keeper;
static struct keeper_orders orders;

static void setup(void)
{
	cr_assert(mkdtemp(folder));
	cr_assert_null(board_open(folder, BOARD_KEEPER), "only clusterd makes it");
	clusterd = board_open(folder, BOARD_CLUSTERD);
	keeper = board_open(folder, BOARD_KEEPER);
	cr_assert(clusterd && keeper);
}

static void teardown(void)
{
	board_close(clusterd);
	board_close(keeper);
	remove_tree(folder);
}

TestSuite(board, .init = setup, .fini = teardown);

static void restart(struct board **b, enum board_side side)
{
	board_close(*b);
	*b = board_open(folder, side);
	cr_assert(*b);
}

Test(board, orders_outlive_both_processes)
{
	for (uint64_t device = 1; device <= 3; device++) {
		board_order(clusterd, &(struct keeper_orders){.device = device});
		restart(&clusterd, BOARD_CLUSTERD);
		restart(&keeper, BOARD_KEEPER);
		board_orders(keeper, &orders);
		cr_assert_eq(orders.device, device);
	}
	cr_assert_null(board_open(folder, BOARD_KEEPER), "a second keeper");
}

Test(board, one_of_another_layout_is_replaced_and_its_keeper_knows)
{
	_cleanup_free_ char *path = hv_xasprintf("%s/board", folder);
	_cleanup_close_ int fd = open(path, O_WRONLY);

	board_order(clusterd, &(struct keeper_orders){.lease.on = true});
	cr_assert(fd_write_all(fd, "other", 5) && !board_is_deleted(keeper));
	restart(&clusterd, BOARD_CLUSTERD);
	board_orders(clusterd, &orders);
	cr_assert(board_is_deleted(keeper) && !orders.lease.on);
}

Test(board, one_feeds_at_a_time_and_a_lock_ends_with_its_process)
{
	cr_assert(board_try_lock(keeper, BOARD_FEEDING));
	cr_assert(!board_try_lock(clusterd, BOARD_FEEDING));
	cr_assert(board_other_holds(clusterd, BOARD_FEEDING));
	cr_assert(!board_other_holds(clusterd, BOARD_DEVICE));
	restart(&keeper, BOARD_KEEPER);
	cr_assert(board_try_lock(clusterd, BOARD_FEEDING));
}

Test(board, both_get_the_same_open_file)
{
	_cleanup_close_ int sent = file_in_memory("dog", "abc", 3), got = -1;
	uint64_t device;

	cr_assert(!board_receive_device(keeper, &device, &got));
	board_send_device(clusterd, 7, sent);
	cr_assert(board_receive_device(keeper, &device, &got) && device == 7);
	cr_assert(lseek(sent, 2, SEEK_SET) == 2 && lseek(got, 0, SEEK_CUR) == 2);
}
