/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Arrays, and the number of each host's paths: BEFORE / EVENT / AFTER. */
#include "resource/state/disk_array.h"

#include "cli/lun/array.h"
#include "proto/lun_place.h"
#include "resource/state/lun.h"
#include "tests/unit/brain_world.h"

#include <criterion/criterion.h>

#define A "10.1.0.10:3260"
#define B "[fd00::10]:3260"
#define WWID "36001405aa"
#define COMMAND(BODY, member, m)                                                                   \
	do {                                                                                       \
		Hv__Command cmd = HV__COMMAND__INIT;                                               \
		cmd.body_case = HV__COMMAND__BODY_##BODY;                                          \
		cmd.member = m;                                                                    \
		command(w, &cmd);                                                                  \
	} while (0)

static struct world *w;

static enum hv_rc add(char *name, char *portal, char *secret)
{
	Hv__ArrayAdd m = HV__ARRAY_ADD__INIT;

	m.name = name;
	m.portals = &portal;
	m.n_portals = portal != NULL;
	m.user = *secret ? "hv" : "";
	m.secret = secret;
	COMMAND(ARRAY_ADD, array_add, &m);
	return w->rc;
}

static enum hv_rc remove_portal(char *portal)
{
	Hv__ArrayRemove m = HV__ARRAY_REMOVE__INIT;

	m.name = "big";
	m.portals = &portal;
	m.n_portals = 1;
	m.storages = (char *[]){"san"};
	m.n_storages = 1;
	COMMAND(ARRAY_REMOVE, array_remove, &m);
	return w->rc;
}

static void add_san(void)
{
	Hv__StorageAdd m = HV__STORAGE_ADD__INIT;

	m.name = "san";
	m.kind = "lvm";
	m.place = LUN_PLACES "san";
	m.source = WWID;
	COMMAND(STORAGE_ADD, storage_add, &m);
	cr_assert_eq(w->rc, HV_OK);
}

/* Returns host2's number afterwards. */
static uint32_t tell_paths(uint32_t paths, uint64_t epoch)
{
	Hv__StorageSight seen = HV__STORAGE_SIGHT__INIT, *list = &seen;
	Hv__StorageShown m = HV__STORAGE_SHOWN__INIT;
	Hv__Event ev = HV__EVENT__INIT;

	seen.place = LUN_PLACES "san";
	seen.source = WWID;
	seen.marker = 7;
	seen.paths = paths;
	seen.paths_epoch = epoch;
	m.boot_id = "boot-1";
	m.sights = &list;
	m.n_sights = 1;
	ev.body_case = HV__EVENT__BODY_STORAGE_SHOWN;
	ev.storage_shown = &m;
	step(w, &ev, 2);
	return lun_path_count(cluster_lun(w->c, "san"), 2);
}

static void begin(void)
{
	w = world_new(3);
}

static void end(void)
{
	world_free(w);
}

TestSuite(array, .init = begin, .fini = end);

Test(array, adding_again_keeps_what_is_not_named)
{
	cr_assert_eq(add("big", NULL, ""), HV_BAD_INPUT);
	cr_assert_eq(add("big", A, "a secret"), HV_OK);
	cr_assert_eq(add("big", B, ""), HV_OK);
	cr_assert_eq(add("big", A, ""), HV_OK);
	cr_expect_eq(cluster_array(w->c, "big")->n_portals, 2);
	cr_expect_str_eq(cluster_array(w->c, "big")->secret, "a secret");
	cr_expect_eq(add("other", A, ""), HV_EXISTS);
	cr_expect_eq(add("big", "../x:1", ""), HV_BAD_INPUT);
	cr_expect_eq(add("big", NULL, "x\nnode.startup = automatic"), HV_BAD_INPUT);
	cr_expect_eq(remove_portal("10.9.9.9:1"), HV_NOT_FOUND);
	cr_assert_eq(remove_portal(A), HV_OK);
	cr_assert_eq(remove_portal(B), HV_OK);
	cr_expect_eq(cluster_array_count(w->c), 0);
}

Test(array, only_the_removal_of_a_portal_lowers_the_number_of_paths)
{
	add_san();
	add("big", A, "");
	add("big", B, "");
	cr_assert_eq(tell_paths(2, 0), 2);
	cr_assert_eq(tell_paths(1, 0), 2);
	add_san();
	cr_assert_eq(tell_paths(1, 0), 2);
	remove_portal(B);
	cr_assert_eq(tell_paths(2, 0), 0, "a count from before the removal");
	cr_assert_eq(tell_paths(1, cluster_lun(w->c, "san")->paths_epoch), 1);
}

Test(array, sessions_with_the_former_secret_do_not_hide_the_refusal_of_a_new_one)
{
	Hv__PortalState first = {
	    .portal = A, .state = "unreachable", .targets = (char *[]){"iqn.x"}, .n_targets = 1};
	Hv__PortalState second = first;
	const Hv__ArrayItem item = {.states = (Hv__PortalState *[]){&first, &second},
				    .n_states = 2};
	const Hv__ArrayAdd former = {.portals = (char *[]){B, A}, .n_portals = 2};

	cr_expect_null(array_refusal(&item, &former));
	second.state = "refused";
	cr_expect_eq(array_refusal(&item, &former), &second);
	first.state = "connected";
	cr_expect_null(array_refusal(&item, &former));
}

Test(array, portals_are_spelled_as_the_kernel_does)
{
	static const char *const rows[][2] = {{"10.1.0.10", A},
					      {A, A},
					      {"FD00:0::10", B},
					      {"[fd00::10]", B},
					      {B, B},
					      {"10.1.0.10:0", NULL},
					      {"", NULL},
					      {"[", NULL},
					      {"nas", NULL},
					      {"[::1]x", NULL},
					      {"10.1.0.10:", NULL}};

	for (size_t i = 0; i < ARRAY_SIZE(rows); i++) {
		_cleanup_free_ char *portal = array_portal_normalize(rows[i][0]);

		cr_expect_str_eq(portal ? portal : "", rows[i][1] ? rows[i][1] : "", "%s",
				 rows[i][0]);
		cr_expect(!portal || portal_valid(portal));
	}
}
