/* SPDX-License-Identifier: GPL-2.0-or-later */
/* lun-server's parts without I/O: the catalog's table, its comparison with LVM, and the growth of volumes. */
#include "base/file.h"
#include "base/text.h"
#include "storage/lvm/server/growth.h"
#include "storage/lvm/server/table.h"

#include <criterion/criterion.h>

#define TIB (1024 * HV_GIB)
#define PV "  0fe588-99cf-b17f-4a7d-2b8f-0751-be0000,480,"
#define OWN PV "0,16,0,catalog\n"

/* Has the image "a" in volume 3, at extent 16, and the small file "s". */
static Hv__LunCatalog *sample(void)
{
	size_t len = 0;
	_cleanup_free_ void *data = file_load(COMPAT "/format1.lun-copy", HV_MIB, &len);
	_cleanup_message_ Hv__LunCatalogCopy *copy = summed_unpack(
	    &table_copy_kind, &hv__lun_catalog_copy__descriptor, (ProtobufCBinaryData){len, data});

	hv_assert(copy);
	return steal_ptr(copy->catalog);
}

static bool agrees(Hv__LunCatalog *t, const char *report)
{
	_cleanup_free_ char *copy = hv_xstrdup(report), *fault = survey_merge(t, copy);

	return !fault;
}

Test(lun_table, a_stored_copy_of_format_1_opens)
{
	_cleanup_message_ Hv__LunCatalog *t = sample();

	cr_assert_null(table_fault(t));
	cr_assert_eq(table_resolve(t, "/./s")->bytes, 3);
	cr_assert_null(table_resolve(t, "/../s"));
	cr_assert_eq(table_capacity(table_volume(t, table_resolve(t, "/a")->number)), 4 * HV_MIB);
}

Test(lun_table, growth_is_taken_over_and_an_unknown_volume_is_left_alone)
{
	_cleanup_message_ Hv__LunCatalog *t = sample();

	cr_assert(
	    agrees(t, PV "30,450,0,\n" OWN PV "16,2,0,v3\n" PV "20,10,2,v3\n" PV "18,2,0,v70\n"));
	cr_assert_eq(table_capacity(table_volume(t, 3)), 48 * HV_MIB);
	cr_assert_eq(table_free_bytes(t), 1800 * HV_MIB);
	cr_assert_null(table_volume(t, 70));
	cr_assert_eq(t->next_number, 71);
}

Test(lun_table, metadata_that_contradicts_the_catalog_is_refused)
{
	static const char *const reports[] = {
	    "",
	    OWN,
	    OWN PV "17,1,0,v3\n",
	    OWN PV "16,1,0,v3\n" PV "16,1,0,v4\n",
	    OWN PV "16,1,0,v3\n" PV "15,1,0,v4\n",
	    OWN PV "16,1,0,v3\n" PV "479,2,0,v4\n",
	    OWN PV "16,1,0,v3\n" PV "20,1,0,v3\n", /* striped */
	};

	for (size_t i = 0; i < ARRAY_SIZE(reports); i++) {
		_cleanup_message_ Hv__LunCatalog *t = sample();

		table_add_volume(t, 4);
		cr_assert_not(agrees(t, reports[i]), "%s", reports[i]);
	}
}

Test(lun_table, a_small_file_is_never_placed_on_another)
{
	_cleanup_message_ Hv__LunCatalog *t = sample();
	const Hv__LunEntry *s = table_resolve(t, "s");
	uint64_t total = 0;

	for (uint32_t bytes = 1; table_blob_place(t, bytes, 16 * HV_MIB);
	     bytes = bytes * 7 % 999983) {
		uint64_t at = table_blob_place(t, bytes, 16 * HV_MIB);
		Hv__LunEntry *e = table_add_entry(t, TOP_FOLDER, "x");

		e->mode = s->mode;
		e->blob = message_copy(&s->blob->base);
		e->blob->at = at;
		total += e->bytes = e->blob->bytes = bytes;
		cr_assert_null(table_fault(t));
	}
	cr_assert(total > 22 * HV_MIB && total <= 24 * HV_MIB);
}

static struct growth disk_of(uint64_t bytes)
{
	return (struct growth){
	    .image = {bytes, 65536, HV_MIB}, .capacity = 4 * HV_MIB, .storage_bytes = 64 * TIB};
}

Test(lun_growth, an_empty_layer_takes_little)
{
	struct growth large = disk_of(TIB), small = disk_of(HV_GIB);

	cr_assert_leq(growth_wanted(&large), TIB / 200);
	cr_assert_leq(growth_wanted(&small), HV_GIB + HV_GIB / 20);
}

Test(lun_growth, a_volume_stays_ahead_in_few_steps_and_has_no_cap)
{
	struct growth g = disk_of(16 * TIB);
	unsigned steps = 0;

	while (g.image.used_bytes < 18 * TIB) {
		g.capacity = growth_wanted(&g);
		cr_assert_gt(growth_threshold(&g), g.image.used_bytes);
		cr_assert_eq(growth_wanted(&g), g.capacity);
		g.image.used_bytes = growth_threshold(&g);
		cr_assert_geq(g.capacity - g.image.used_bytes,
			      (g.capacity < 16 * TIB ? 3 : 2) * HV_GIB);
		steps += g.capacity < 16 * TIB;
	}
	cr_assert_lt(steps, 300);
}

Test(lun_growth, a_merge_and_full_size_need_their_room_first)
{
	struct growth g = disk_of(TIB);

	g.more_bytes = 100 * HV_GIB;
	cr_assert_geq(growth_least(&g), 100 * HV_GIB);
	g.more_bytes = 2 * TIB;
	cr_assert_lt(growth_least(&g), TIB + HV_GIB);
	g = disk_of(TIB);
	g.full_size = true;
	cr_assert_gt(growth_least(&g), TIB);
	g.capacity = growth_wanted(&g);
	cr_assert_gt(growth_threshold(&g), TIB);
}

Test(lun_growth, a_guest_with_little_room_is_due_only_when_it_has_written)
{
	struct growth g = disk_of(TIB);

	for (g.capacity = 4 * HV_MIB; g.capacity < 8 * HV_GIB; g.capacity *= 2) {
		cr_assert_gt(growth_due(&g), g.image.used_bytes);
		cr_assert_lt(growth_due(&g), g.capacity);
		cr_assert_eq(growth_is_short(&g), g.capacity <= HV_GIB);
	}
	g.image.used_bytes = g.capacity;
	cr_assert_eq(growth_due(&g), g.capacity);
}

Test(lun_growth, only_a_guest_and_a_writers_own_bytes_take_the_reserve)
{
	const uint64_t reserve = 16 * HV_GIB, has = 8 * HV_MIB;

	for (uint64_t free_bytes = 0; free_bytes < 40 * HV_GIB; free_bytes += 1020 * HV_MIB) {
		for (uint64_t more = 0; more < 64 * HV_GIB; more = more * 4 + 4 * HV_MIB) {
			const struct space s = {64 * TIB, free_bytes, .trash_bytes = TIB};
			const uint64_t above = free_bytes - MIN(free_bytes, reserve);
			uint64_t got[FOR_GROWTH + 1];

			for (enum purpose p = FOR_COMMAND; p <= FOR_GROWTH; p++)
				got[p] =
				    growth_grant(s, has, (struct need){has + more, TIB, p}) - has;
			cr_assert_leq(got[FOR_COMMAND], above);
			cr_assert_eq(got[FOR_COMMAND] >= more, more <= above);
			cr_assert_leq(got[FOR_WRITER], MAX(above, more + 16 * HV_MIB));
			for (enum purpose p = FOR_WRITER; p <= FOR_GROWTH; p++)
				cr_assert(got[p] <= free_bytes &&
					  (got[p] >= more) == (more <= free_bytes));
		}
	}
}

Test(lun_table, a_cut_file_keeps_its_length_and_its_first_extents)
{
	_cleanup_message_ Hv__LunCatalog *t = sample(), *then = NULL;
	char report[] = OWN PV "16,3,0,v3\n" PV "30,5,3,v3\n";

	cr_assert_null(survey_merge(t, report));
	table_entry(t, 3)->fills_volume = true;
	then = message_copy(&t->base);
	for (uint64_t extents = 7; extents; extents--) {
		const uint64_t bytes = extents * LUN_EXTENT_BYTES;

		table_cut_file(t, 3, bytes - 1);
		cr_assert_null(table_fault(t));
		cr_assert_eq(table_capacity(table_volume(t, 3)), bytes);
		cr_assert_eq(table_entry(t, 3)->bytes, 8 * LUN_EXTENT_BYTES);
		cr_assert(table_volume_keeps(table_volume(t, 3), table_volume(then, 3), bytes));
		cr_assert_not(
		    table_volume_keeps(table_volume(t, 3), table_volume(then, 3), bytes + 1));
	}
}
