/* SPDX-License-Identifier: GPL-2.0-or-later */
/* local_world.h - three hosts with a local storage, and the VM db on host1. */
#ifndef HV_TESTS_UNIT_LOCAL_WORLD_H
#define HV_TESTS_UNIT_LOCAL_WORLD_H

#include "tests/unit/brain_world.h"

#include <criterion/criterion.h>

#define OWN "/srv/own"

static struct world *w;

static enum hv_rc add_storage(const char *kind)
{
	Hv__StorageAdd add = HV__STORAGE_ADD__INIT;
	Hv__Command cmd = HV__COMMAND__INIT;

	add.name = "own";
	add.place = OWN;
	add.kind = (char *)kind;
	cmd.body_case = HV__COMMAND__BODY_STORAGE_ADD;
	cmd.storage_add = &add;
	command(w, &cmd);
	return w->rc;
}

static void shows(hv_node_id id, uint64_t marker)
{
	_cleanup_free_ char *boot = hv_xstrdup(node(w, id)->boot_id);
	Hv__StorageSight sight = HV__STORAGE_SIGHT__INIT, *list = &sight;
	Hv__StorageShown shown = HV__STORAGE_SHOWN__INIT;
	Hv__Event ev = HV__EVENT__INIT;

	sight.place = OWN;
	sight.marker = marker;
	shown.boot_id = boot;
	shown.n_sights = 1;
	shown.sights = &list;
	ev.body_case = HV__EVENT__BODY_STORAGE_SHOWN;
	ev.storage_shown = &shown;
	step(w, &ev, id);
}

static void start_on_host1(const char *name)
{
	Hv__VmAdd add = HV__VM_ADD__INIT;
	Hv__Command cmd = HV__COMMAND__INIT;

	add.name = (char *)name;
	add.uuid = (char *)uuid_of(name);
	add.xml = "<domain/>";
	add.mem_mib = add.vcpus = add.n_storage = 1;
	add.storage = (char *[]){OWN};
	cmd.body_case = HV__COMMAND__BODY_VM_ADD;
	cmd.vm_add = &add;
	command(w, &cmd);
	vm_start(w, name, "host1");
}

static void run_on_host1(const char *name)
{
	start_on_host1(name);
	all_succeed(w);
	assert_vm(w, name, VM_RUNNING, 1);
}

static void setup_in(struct world *world)
{
	w = world;
	cr_assert_eq(add_storage("local"), HV_OK, "%s", w->text);
	for (hv_node_id id = 1; id <= 3; id++)
		shows(id, 100 + id);
	run_on_host1("db");
}

static void setup(void)
{
	setup_in(world_new(3));
}

static void teardown(void)
{
	world_free(w);
}

static inline void assert_refused(const char *text)
{
	cr_assert(w->rc != HV_OK && strstr(w->text, text), "%s", w->text);
}

#endif
