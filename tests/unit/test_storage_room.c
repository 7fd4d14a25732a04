/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "storage/room.h"

#include "base/size.h"

#include <criterion/criterion.h>

static struct space of(uint64_t bytes, uint64_t free_bytes)
{
	return (struct space){.bytes = bytes, .free_bytes = free_bytes};
}

Test(room, the_reserve_suits_each_size)
{
	const uint64_t rows[][2] = {{64 * HV_MIB, 4 * HV_MIB},
				    {20 * HV_GIB, HV_GIB},
				    {500 * HV_GIB, 10 * HV_GIB},
				    {HV_GIB << 20, 16 * HV_GIB}};

	for (size_t i = 0; i < ARRAY_SIZE(rows); i++) {
		const struct space s = of(rows[i][0], rows[i][1] + 5);

		cr_expect_eq(room_left(s), 5);
		cr_expect(room_fits(s, 5, ROOM_ORDINARY));
		cr_expect_not(room_fits(s, 6, ROOM_ORDINARY));
		cr_expect_not(room_fits(s, UINT64_MAX, ROOM_URGENT));
	}
}

Test(room, ordinary_work_gives_way_first_and_urgent_work_last)
{
	const struct space low = of(500 * HV_GIB, HV_GIB), lower = of(500 * HV_GIB, 9 * HV_MIB);

	cr_expect_eq(room_left(low), 0);
	cr_expect_not(room_fits(low, 0, ROOM_ORDINARY));
	cr_expect(room_fits(low, 0, ROOM_SCRATCH));
	cr_expect_not(room_fits(lower, 0, ROOM_SCRATCH));
	cr_expect(room_fits(lower, 8 * HV_MIB, ROOM_URGENT));
	cr_expect_not(room_fits(lower, 9 * HV_MIB, ROOM_URGENT));
	cr_expect(room_fits(of(HV_GIB, 0), 0, ROOM_URGENT));
}

Test(room, a_storage_that_does_not_tell_refuses_nothing)
{
	cr_expect(room_fits(of(0, 0), UINT64_MAX, ROOM_ORDINARY));
	cr_expect_eq(room_left(of(0, 0)), UINT64_MAX);
}

Test(room, the_trash_gives_way_well_before_the_reserve)
{
	cr_expect_eq(room_for_trash(of(0, 0)), 0);
	cr_expect_eq(room_for_trash(of(HV_GIB, 0)), 256 * HV_MIB);
	cr_expect_eq(room_for_trash(of(20 * HV_GIB, 0)), 4 * HV_GIB);
	for (uint64_t bytes = HV_MIB; bytes <= HV_GIB << 20; bytes *= 2) {
		const struct space s = of(bytes, 0);

		cr_expect_geq(room_for_trash(s), 3 * room_reserve(s, 0, ROOM_ORDINARY));
		cr_expect_leq(room_for_trash(s), bytes / 4);
	}
}

Test(room, the_trash_counts_as_free_until_the_reserve_is_reached)
{
	struct space s = {.bytes = 20 * HV_GIB, .free_bytes = HV_GIB + 5, .trash_bytes = 100};

	cr_expect_eq(room_left(s), 105);
	cr_expect(room_fits(s, 105, ROOM_ORDINARY));
	cr_expect_not(room_fits(s, 106, ROOM_ORDINARY));
	s.free_bytes = HV_GIB - 1;
	cr_expect_eq(room_left(s), 0);
	cr_expect_not(room_fits(s, 0, ROOM_ORDINARY));
}
