/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * What disk-reader would say of a guest, and `hvsim run --hung`: a host goes apart, and then storages
 * hang. The seed chooses the story. The host must be given up if none of its guests can work while
 * they could elsewhere, and must be spared otherwise.
 */
#include "tests/sim/faults.h"
#include "tests/sim/vms_probes.h"

#define HANG_US (8 * SEC)
#define BEGIN_US (40 * SEC)
#define LASTS_S 200
#define SLOW_S 12

static const struct story {
	const char *name;
	unsigned storages;	    /* bits: those that hang */
	unsigned own_s, others_s;   /* for so long: on that host, and on the others */
	bool slow, no_reader, ends; /* ends: the guests that have only such storages */
} stories[] = {
    {"all storages hang on a host that is apart", 3, LASTS_S, .ends = true},
    {"one storage hangs on a host that is apart", 1, LASTS_S, .ends = true},
    {"storages hang on all hosts", 3, LASTS_S, .others_s = LASTS_S},
    {"storages hang, and no reader says so", 3, LASTS_S, .no_reader = true},
    {"storages return to a host that is apart last", 3, 170, .others_s = 100},
    {"storages are slow on a host that is apart", 3, SLOW_S, .slow = true},
    {"storages return to all but a host that is apart", 3, LASTS_S, .others_s = 30, .ends = true},
};

static const struct story *story_of(const struct sim *s)
{
	return &stories[s->seed % ARRAY_SIZE(stories)];
}

/* As vms_storage_of(). */
static unsigned storages_of(int vm)
{
	return (unsigned)vm % 3 + 1;
}

/* ---- the reader */

void hung_reader_looks(struct sim *s, const struct host *h, struct keeper *k)
{
	const struct hyper *y = &vms_of(s)->hyper[h->id - 1];
	bool reads =
	    lease_is_asked(&k->lease, &k->orders) && !(s->options->hung && story_of(s)->no_reader);

	for (size_t i = 0; i < STORAGES; i++)
		if (!reads || !y->storage_bad[i] || !y->storage_hangs[i])
			k->answered_us[i] = s->now_us;
}

enum lease_disks hung_disks_of(const struct sim *s, const struct keeper *k, int vm)
{
	unsigned hanging = 0;

	for (size_t i = 0; i < STORAGES; i++)
		hanging |= (unsigned)(s->now_us >= k->answered_us[i] + HANG_US) << i;
	if (!(hanging & storages_of(vm)))
		return LEASE_NONE_HANG;
	return storages_of(vm) & ~hanging ? LEASE_SOME_HANG : LEASE_ALL_HANG;
}

/* ---- the stories */

static void hang(struct sim *s, struct host *h, uint64_t seconds)
{
	for (int i = 0; seconds && !s->healing && i < STORAGES; i++)
		if (story_of(s)->storages >> i & 1)
			vms_storage_bad(s, h, i, seconds * 1000);
}

static unsigned guests_in(struct sim *s, const struct host *h, enum dom state)
{
	unsigned count = 0;

	for (int vm = 0; vm < VMS; vm++)
		count += vms_dom(s, h->id, vm)->state == state;
	return count;
}

/* NULL: each guest that runs there is hung, and could work elsewhere. */
static const char *sparing_guest(struct sim *s, const struct host *h)
{
	const struct story *story = story_of(s);

	for (int vm = 0; vm < VMS; vm++)
		if (vms_dom(s, h->id, vm)->state == DOM_RUNNING &&
		    (!story->ends || (storages_of(vm) & ~story->storages)))
			return vms_of(s)->name[vm];
	return NULL;
}

void hung_judge_end(struct sim *s, const struct host *h)
{
	const char *guest = sparing_guest(s, h);

	if (guest)
		sim_fail(s, "I11: host %u is given up with %s, although %s", h->id, guest,
			 story_of(s)->name);
}

static bool is_spared(struct sim *s, const struct host *h)
{
	for (size_t i = 0; i < s->n; i++)
		if (&s->hosts[i] != h && s->hosts[i].proc.up)
			return node_is_spared(cluster_node(s->hosts[i].proc.mind->c, h->id));
	return false;
}

static void watch(struct sim *s, struct host *h, uint64_t second)
{
	if (!is_spared(s, h)) {
		hung_judge_end(s, h);
		coverage_add(&s->result->coverage, "hung host given up", 1);
	} else if (second < LASTS_S - 1) {
		if (story_of(s)->slow && second % (SLOW_S + 1) == 0)
			hang(s, h, SLOW_S);
		sim_at(s, SEC, watch, h, second + 1);
		return;
	} else if (!sparing_guest(s, h) && !guests_in(s, h, DOM_PAUSED)) {
		sim_fail(s, "L1: host %u is spared, although %s", h->id, story_of(s)->name);
	}
	if (h->power)
		process_start(s, h);
}

static void storages_hang(struct sim *s, struct host *h, uint64_t arg)
{
	if (!is_spared(s, h) || !sim_inject(s, story_of(s)->name)) {
		process_start(s, h);
		return;
	}
	for (size_t i = 0; i < s->n; i++)
		hang(s, &s->hosts[i],
		     &s->hosts[i] == h ? story_of(s)->own_s : story_of(s)->others_s);
	watch(s, h, 0);
}

static void go_apart(struct sim *s, struct host *unused, uint64_t arg)
{
	size_t first = prng_range(sim_stream(s, STREAM_PROBES), 0, s->n - 1);

	for (size_t i = 0; s->n > 1 && i < s->n; i++) {
		struct host *h = &s->hosts[(first + i) % s->n];

		if (!guests_in(s, h, DOM_RUNNING))
			continue;
		process_kill(s, h);
		sim_at(s, 10 * SEC, storages_hang, h, 0);
		return;
	}
}

void hung_start(struct sim *s)
{
	sim_at(s, BEGIN_US, go_apart, NULL, 0);
}
