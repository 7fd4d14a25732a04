/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The direct lease among hosts whose probes a test delivers or loses. */
#include "fence/keeper/probe_wire.h"
#include "fence/lease.h"
#include "proto/message.h"

#include <criterion/criterion.h>

#define HOSTS 4
#define LEASE_MS 2700
#define ROUNDS(ms) ((ms) / 200 + 1)

static struct lease leases[HOSTS];
static struct lease_orders orders[HOSTS];
static struct lease_guests guests;
static size_t count;
static uint64_t now_us = HV_US_PER_S;
static unsigned loses_one_in[HOSTS]; /* on its cable; 0: none */
static Hv__Probe recorded;	     /* the latest from the second host to the first */

static void rounds(unsigned n)
{
	for (; n; n--, now_us += LEASE_PROBE_US)
		for (size_t i = 0; i < count * count; i++) {
			size_t from = i / count, to = i % count;
			unsigned one_in =
			    loses_one_in[from] ? loses_one_in[from] : loses_one_in[to];
			Hv__Probe p = HV__PROBE__INIT;

			if (!to)
				lease_tick(&leases[from], &orders[from], now_us);
			if (!lease_probe(&leases[from], &orders[from], to, &guests, &p) ||
			    (one_in && p.number % one_in == 0))
				continue;
			if (from == 1 && to == 0)
				recorded = p;
			lease_receive(&leases[to], &orders[to], &p, now_us);
		}
}

static void begin(uint32_t hosts)
{
	count = hosts;
	for (uint32_t i = 0; i < hosts; i++) {
		orders[i] = (struct lease_orders){.self = i + 1,
						  .on = true,
						  .list = 7,
						  .n_hosts = hosts,
						  .heard_us = 1800000,
						  .lease_ms = LEASE_MS};
		for (uint32_t k = 0; k < hosts; k++)
			orders[i].hosts[k] =
			    (struct lease_host){.id = k + 1, .votes = 1, .granted = true};
		leases[i].nonce = 100 + i;
	}
	rounds(5);
}

static bool holds(size_t host)
{
	return lease_holds(&leases[host].report, &orders[host], now_us);
}

Test(lease, ends_when_a_majority_holds_a_mark_and_the_host_is_still_heard)
{
	uint64_t marked_us;

	begin(3);
	orders[1].hosts[0].granted = false;
	rounds(100);
	cr_assert(holds(0));
	orders[2].hosts[0].granted = false;
	marked_us = now_us;
	rounds(ROUNDS(LEASE_MS));
	cr_assert(!holds(0) && holds(1) && leases[0].report.from_us < marked_us);
	cr_assert(lease_heard(&leases[1].report, &orders[1], 1, now_us));

	cr_assert(!lease_may_feed(&leases[0].report, &orders[0], now_us));
	orders[0].outage_ms = 1000;
	cr_assert(lease_may_feed(&leases[0].report, &orders[0], now_us));
	orders[0].starves = true;
	cr_assert(!lease_may_feed(&leases[0].report, &orders[0], now_us));
}

Test(lease, needs_more_than_half_of_the_votes_by_one_list)
{
	begin(4);
	loses_one_in[3] = 1;
	rounds(100);
	cr_assert(holds(0) && !holds(3));
	orders[2].list++;
	rounds(ROUNDS(LEASE_MS));
	cr_assert(!holds(0));
}

Test(lease, only_a_fresh_word_of_a_living_clusterd_orders_a_host_off)
{
	Hv__Probe order;

	begin(3);
	orders[1].hosts[0].ordered_off = true;
	rounds(5);
	cr_assert(!lease_is_ordered_off(&leases[0].report, &orders[0], now_us));
	orders[1].ready_us = now_us;
	rounds(2);
	cr_assert(lease_is_ordered_off(&leases[0].report, &orders[0], now_us));
	cr_assert(!lease_is_ordered_off(&leases[2].report, &orders[2], now_us));

	order = recorded;
	rounds(ROUNDS(5000));
	lease_receive(&leases[0], &orders[0], &order, now_us);
	cr_assert(!lease_is_ordered_off(&leases[0].report, &orders[0], now_us));
}

Test(lease, repeated_and_misdirected_probes_grant_nothing)
{
	begin(3);
	loses_one_in[0] = 1;
	for (unsigned i = 0; i < 3 * LEASE_SENT; i++) {
		Hv__Probe other = recorded;

		if (i == 2 * LEASE_SENT) /* a new process reaches the recorded number again */
			leases[0] = (struct lease){.nonce = 1};
		lease_receive(&leases[0], &orders[0], &recorded, now_us);
		other.echo_nonce = leases[0].nonce;
		other.echo_number = leases[0].number;
		*(i % 2 ? &other.to : &other.from) = 9;
		lease_receive(&leases[0], &orders[0], &other, now_us);
		rounds(1);
		cr_assert(i < ROUNDS(LEASE_MS) || !holds(0), "round %u", i);
	}
}

Test(lease, a_restarted_peer_is_heard_at_once_and_its_old_probes_do_not_disturb)
{
	Hv__Probe old;

	begin(2);
	old = recorded;
	leases[1] = (struct lease){.nonce = 1, .report = leases[1].report};
	for (unsigned i = 0; i < 100; i++) {
		lease_receive(&leases[0], &orders[0], &old, now_us);
		rounds(1);
		cr_assert(holds(0) && holds(1));
		cr_assert(lease_heard(&leases[1].report, &orders[1], 1, now_us));
	}
}

static unsigned named(void)
{
	unsigned bits = 0;

	for (size_t i = 0; i < count; i++)
		bits |= (unsigned)leases[i].report.bad_link << i;
	return bits;
}

Test(lease, only_the_host_with_the_bad_cable_is_named_until_it_is_clean_for_a_minute)
{
	begin(3);
	loses_one_in[2] = 10;
	rounds(ROUNDS(15000));
	cr_assert_eq(named(), 1U << 2);
	cr_assert(!leases[2].report.dispensable);
	orders[0].ready_us = orders[1].ready_us = now_us;
	rounds(3);
	cr_assert(leases[2].report.dispensable);
	loses_one_in[2] = 0;
	rounds(ROUNDS(60000));
	cr_assert_eq(named(), 1U << 2);
	rounds(ROUNDS(15000));
	cr_assert_eq(named(), 0);
}

Test(lease, an_outage_or_a_bad_switch_names_nobody)
{
	static const unsigned phases[][3] = {{0, 0, 1}, {0, 0, 0}, {1, 1, 1}, {0, 0, 0},
					     {5, 5, 5}, {5, 5, 5}, {0, 0, 0}};

	begin(3);
	for (size_t i = 0; i < ARRAY_SIZE(phases); i++) {
		memcpy(loses_one_in, phases[i], sizeof(phases[i]));
		rounds(ROUNDS(8000));
		cr_assert_eq(named(), 0, "phase %zu", i);
	}
}

Test(lease, the_largest_probe_opens_only_whole_and_with_its_clusters_key)
{
	struct probe_key key = probe_key_derive("secret", 6, "east"),
			 foreign = probe_key_derive("secret", 6, "west");
	_cleanup_message_ Hv__Probe *p = NULL;
	uint8_t data[PROBE_BYTES_MAX];
	size_t len;

	for (unsigned i = 0; i < 2 * LEASE_GUESTS; i++)
		lease_guests_add(&guests, "web");
	begin(2);
	cr_assert_eq(recorded.n_guests, 0, "nobody has asked");
	orders[0].hosts[1].absent = true;
	rounds(2);
	recorded.from = recorded.to = UINT32_MAX;
	recorded.number = recorded.echo_number = UINT64_MAX;
	len = probe_seal(&key, &recorded, data);
	p = probe_open(&key, data, len);
	cr_assert(p && p->n_guests == LEASE_GUESTS && p->living == 2 * LEASE_GUESTS);
	cr_assert_null(probe_open(&foreign, data, len));
	for (size_t i = 0; i < len; i++) {
		cr_assert_null(probe_open(&key, data, i));
		data[i] ^= 1;
		cr_assert_null(probe_open(&key, data, len));
		data[i] ^= 1;
	}
}

/* Releases exchange probes during an upgrade. */
Test(lease, a_probe_of_format_1_opens)
{
	static const uint8_t sample[] = {
	    0x08, 0x02, 0x10, 0x01, 0x1d, 0x07, 0x00, 0x00, 0x00, 0x21, 0x09, 0x00, 0x00,
	    0x00, 0x00, 0x00, 0x00, 0x00, 0x28, 0x03, 0x31, 0x05, 0x00, 0x00, 0x00, 0x00,
	    0x00, 0x00, 0x00, 0x38, 0x01, 0x40, 0x01, 0x80, 0x01, 0x01, 0x88, 0x01, 0x01,
	    0x92, 0x01, 0x04, 0x83, 0x92, 0x06, 0xe3, 0xc1, 0xe3, 0x39, 0x38, 0xcc, 0x47,
	    0x91, 0xbb, 0xd1, 0xf3, 0x79, 0x38, 0x0a, 0xb5, 0x97, 0x7a, 0x53, 0x83, 0x18,
	    0x99, 0xff, 0x34, 0xbf, 0x02, 0x99, 0xae, 0xc9, 0xf2, 0xd9, 0x16, 0x65, 0xac};
	struct probe_key key = probe_key_derive("secret", 6, "east");
	_cleanup_message_ Hv__Probe *p = probe_open(&key, sample, sizeof(sample));

	cr_assert(p && p->from == 2 && p->to == 1 && p->list == 7 && p->grants);
	cr_assert(p->nonce == 9 && p->number == 3 && p->echo_nonce == 5 && p->echo_number == 1);
	cr_assert(p->n_guests == 1 && p->guests[0] == lease_name_sum("123456789"));
}

static void join_guests(unsigned working, unsigned hung)
{
	struct lease_guests groups[LEASE_DISKS_COUNT] = {0};

	for (unsigned i = 0; i < working + hung; i++) {
		_cleanup_free_ char *name = hv_xasprintf("vm%u", i);

		lease_guests_add(&groups[i < hung ? LEASE_ALL_HANG : LEASE_NONE_HANG], name);
	}
	lease_guests_add(&groups[LEASE_SOME_HANG], "half");
	lease_guests_join(groups, &guests);
}

Test(lease, the_names_of_guests_tell_whose_disks_hang_if_all_fit)
{
	join_guests(1, LEASE_GUESTS - 4);
	cr_assert_eq(guests.living, LEASE_GUESTS - 2);
	cr_assert_eq(lease_guest_disks(&guests, "vm0"), LEASE_ALL_HANG);
	cr_assert_eq(lease_guest_disks(&guests, "vm251"), LEASE_ALL_HANG);
	cr_assert_eq(lease_guest_disks(&guests, "vm252"), LEASE_NONE_HANG);
	cr_assert_eq(lease_guest_disks(&guests, "half"), LEASE_SOME_HANG);
	cr_assert_eq(lease_guest_disks(&guests, "other"), LEASE_NONE_HANG);
	guests.names[guests.count - 1] = UINT32_MAX;
	cr_assert_eq(lease_guest_disks(&guests, "vm0"), LEASE_NONE_HANG);

	for (unsigned hung = LEASE_GUESTS - 3; hung < LEASE_GUESTS + 3; hung++) {
		join_guests(1, hung);
		cr_assert_eq(guests.living, hung + 2);
		cr_assert_eq(lease_guest_disks(&guests, "vm0"), LEASE_NONE_HANG);
	}
}
