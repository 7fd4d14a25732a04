/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A storage that fills up: from hypervisord's figures through clusterd to the brain. */
#include "clusterd/mirrors/storage_told.h"
#include "resource/placement/storage.h"

#include "tests/unit/brain_world.h"

#include <criterion/criterion.h>

#define VMS "/srv/vms"
#define NAS_MARKER 42

static struct world *w;
static struct storage_told told[4];

/* Returns whether the host writes to the log. */
static bool propose(hv_node_id id)
{
	_cleanup_free_ char *boot = hv_xstrdup(node(w, id)->boot_id);
	Hv__StorageShown shown = HV__STORAGE_SHOWN__INIT;
	Hv__Event ev = HV__EVENT__INIT;

	shown.boot_id = boot;
	shown.n_sights = storage_told_news(&told[id], w->c, node(w, id), &shown.sights);
	ev.body_case = HV__EVENT__BODY_STORAGE_SHOWN;
	ev.storage_shown = &shown;
	if (shown.n_sights)
		step(w, &ev, id);
	free(shown.sights);
	return shown.n_sights;
}

static bool measures(hv_node_id id, uint64_t marker, uint32_t percent)
{
	Hv__StorageSight sight = HV__STORAGE_SIGHT__INIT, *list[] = {&sight};
	Hv__HvStorage said = HV__HV_STORAGE__INIT;

	sight.place = (char *)VMS;
	sight.marker = marker;
	sight.remote = marker == NAS_MARKER;
	sight.used_percent = percent;
	said.sights = list;
	said.n_sights = 1;
	storage_told_take(&told[id], &said, 0);
	return propose(id);
}

static bool is_full(void)
{
	return cluster_storage_by_name(w->c, "nas")->nearly_full;
}

/* host3 has the bare mount point, on a full root file system. */
static void begin(void)
{
	Hv__StorageAdd add = HV__STORAGE_ADD__INIT;
	Hv__Command cmd = HV__COMMAND__INIT;

	w = world_new(3);
	add.name = (char *)"nas";
	add.kind = (char *)"folder";
	add.place = (char *)VMS;
	cmd.body_case = HV__COMMAND__BODY_STORAGE_ADD;
	cmd.storage_add = &add;
	command(w, &cmd);
	cr_assert(measures(1, NAS_MARKER, 10) && measures(2, NAS_MARKER, 10) && measures(3, 7, 99));
	cr_assert_not(is_full());
}

static void end(void)
{
	for (size_t i = 0; i < ARRAY_SIZE(told); i++)
		storage_told_done(&told[i]);
	world_free(w);
}

TestSuite(storage_full, .init = begin, .fini = end);

Test(storage_full, only_crossing_the_limit_and_leaving_its_band_are_written)
{
	for (uint32_t percent = 11; percent < 85; percent++)
		cr_assert_not(measures(1, NAS_MARKER, percent));
	cr_assert(measures(1, NAS_MARKER, 85) && is_full());
	cr_assert(journal_has(w, "storage nas", "has room", "nearly full"));
	for (uint32_t percent = 100; percent > 80; percent--)
		cr_assert_not(measures(1, NAS_MARKER, percent));
	cr_assert(measures(1, NAS_MARKER, 80) && !is_full());
	cr_assert(journal_has(w, "storage nas", "nearly full", "has room"));
	cr_assert_not(measures(1, NAS_MARKER, 84));
}

Test(storage_full, one_host_is_enough_and_a_failed_look_changes_nothing)
{
	measures(1, NAS_MARKER, 90);
	measures(2, NAS_MARKER, 90);
	measures(1, NAS_MARKER, 50);
	cr_assert(is_full());
	measures(1, 0, 0);
	measures(2, 0, 0);
	cr_assert(is_full());
	measures(1, NAS_MARKER, 50);
	cr_assert_not(is_full());
}

Test(storage_full, a_changed_setting_applies_without_a_new_figure)
{
	cr_assert_not(measures(1, NAS_MARKER, 60));
	set(w, "storage_warn_percent", "60");
	cr_assert(propose(1) && is_full());
	cr_assert_not(propose(1));
	set(w, "storage_warn_percent", "0");
	cr_assert(propose(1) && !is_full());
	cr_assert_not(measures(1, NAS_MARKER, 100));
}
