/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The disk witness: its records, and two hosts on one medium. */
#include "fence/witness.h"

#include <criterion/criterion.h>
#include <string.h>

#define STEP_US (500 * HV_US_PER_MS)

static struct witness a = {
    .id = 7, .self = 1, .peer = 2, .flags = WITNESS_READY, .shared_epoch = 8};
static struct witness b = {
    .id = 7, .self = 2, .peer = 1, .flags = WITNESS_READY, .shared_epoch = 8};
static struct witness_reply medium;
static uint64_t now_us;

static void land(const struct witness_request *r, struct witness_reply *on)
{
	if (r->block != WITNESS_NO_WRITE)
		memcpy(on->records[r->block], r->record, WITNESS_RECORD);
}

static void round_on(struct witness *w, struct witness_reply *on)
{
	struct witness_request r;

	if (!on || !witness_begin(w, now_us, &r))
		return;
	land(&r, on);
	witness_end(w, on, now_us + 1);
}

/* NULL: that host does no rounds. */
static void pass(unsigned seconds, struct witness_reply *of_a, struct witness_reply *of_b)
{
	for (unsigned i = 0; i < 2 * seconds; i++) {
		now_us += STEP_US;
		round_on(&a, of_a);
		round_on(&b, of_b);
	}
}

static void part(void)
{
	pass(3, &medium, &medium);
	a.lone_epoch = b.lone_epoch = 9;
	a.parted_us = b.parted_us = a.lost_us = b.lost_us = now_us;
	a.tie_us = b.tie_us = 60 * HV_US_PER_S;
}

static struct witness_request failed_write(struct witness *w)
{
	struct witness_request r;

	now_us += STEP_US;
	cr_assert(witness_begin(w, now_us, &r));
	return r;
}

Test(witness, a_record_of_0_19_0_is_read_and_any_damage_is_seen)
{
	uint8_t sample[WITNESS_RECORD] = {0x68, 0x76, 0x77, 0x69, 0x74, 0x6e, 0x73, 0x31,
					  0x07, 0x00, 0x00, 0x00, 0x02, 0x00, 0x00, 0x00,
					  0x05, 0x04, 0x03, 0x02, 0x01, 0x00, 0x00, 0x00,
					  0x2c, 0x01, 0x00, 0x00, 0x00, 0x00, 0x00, 0x00,
					  0x09, 0x00, 0x00, 0x00, 0x00, 0x00, 0x00, 0x00,
					  0x05, 0x00, 0x00, 0x00, 0xc5, 0x8f, 0xba, 0xd1},
		again[WITNESS_RECORD];
	struct witness_record r;

	cr_assert(witness_record_unpack(sample, &r));
	cr_assert(r.id == 7 && r.node == 2 && r.count == 0x0102030405 && r.echo == 300 &&
		  r.mark == 9);
	cr_assert_eq(r.flags, WITNESS_READY | WITNESS_YIELDS);
	witness_record_pack(&r, again);
	cr_assert_arr_eq(again, sample, sizeof(sample));
	for (size_t i = 0; i < sizeof(sample); i++) {
		sample[i] ^= 1;
		cr_assert(!witness_record_unpack(sample, &r));
		sample[i] ^= 1;
	}
}

Test(witness, a_copy_of_the_medium_does_not_work)
{
	struct witness_reply copy;

	pass(3, &medium, &medium);
	cr_assert(witness_works(&a, now_us) && witness_works(&b, now_us));
	copy = medium;
	pass(11, &medium, &copy);
	cr_assert(!witness_works(&a, now_us) && !witness_works(&b, now_us));
}

Test(witness, only_reads_show_that_a_count_stands)
{
	part();
	pass(20, NULL, NULL);
	pass(2, NULL, &medium);
	cr_assert(!b.mark);
	pass(3, NULL, &medium);
	cr_assert(b.won && !witness_sees_peer(&b, now_us));
}

Test(witness, an_uplink_counts_more_than_the_vms)
{
	a.flags |= WITNESS_UPLINK_LOST;
	b.flags |= WITNESS_YIELDS;
	part();
	pass(59, &medium, &medium);
	cr_assert(!a.mark && !b.mark && a.from_us == now_us && b.from_us == now_us);
	pass(20, &medium, &medium);
	cr_assert(b.won && a.marked && !a.mark && a.from_us < now_us - 18 * HV_US_PER_S);
}

Test(witness, the_worse_host_goes_on_if_the_better_one_never_marks)
{
	part();
	a.lost_us = 0;
	pass(69, &medium, &medium);
	cr_assert(!b.mark);
	pass(3, &medium, &medium);
	cr_assert(b.won);
}

Test(witness, a_late_write_does_not_hide_a_mark)
{
	for (unsigned block = 0; block < 2; block++) {
		struct witness_request late;

		witness_reunite(&a);
		part();
		do {
			pass(1, &medium, &medium);
			late = failed_write(&a);
		} while (late.block != block);
		pass(6, &medium, NULL);
		land(&late, &medium);
		pass(1, NULL, &medium);
		cr_assert(a.won && b.marked);
	}
}

Test(witness, a_late_mark_harms_no_winner_and_is_void_after_a_reunion)
{
	struct witness_request late;

	part();
	a.mark = a.lone_epoch;
	late = failed_write(&a);
	pass(6, NULL, &medium);
	land(&late, &medium);
	pass(1, NULL, &medium);
	cr_assert(b.marked && b.won && b.mark);
	witness_reunite(&b);
	b.shared_epoch = 10;
	pass(1, NULL, &medium);
	cr_assert(!b.marked && !b.won && b.from_us == now_us);
}
