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
