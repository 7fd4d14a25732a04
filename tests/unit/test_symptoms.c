/* SPDX-License-Identifier: GPL-2.0-or-later */
/* When the conditions about a guest begin and end. */
#include "base/condition.h"
#include "hypervisor/stats/symptoms.h"
#include "hypervisor/stats/table.h"
#include "proto/message.h"

#include <criterion/criterion.h>
#include <stdio.h>
#include <string.h>

#define UUID "00000000-0000-4000-8000-000000000001"
#define NAME "symptoms-db"

static struct fitness_table *vms;
static struct symptoms s;
static struct stats_vm *db;
static uint64_t now_ms = 1000, written, writes;
static bool libvirt_ok = true;

static void define(bool wants_kvm)
{
	struct fitness_vm vm = {.verdict = MESSAGE_NEW(hv_verdict), .wants_kvm = wants_kvm};

	message_set(&vm.verdict->uuid, UUID);
	fitness_table_set(vms, &vm, 1);
}

static void setup(void)
{
	vms = fitness_table_new();
	s = (struct symptoms){.vms = vms, .oom_kills = UINT64_MAX};
	db = stats_vm_get(stats_table(), UUID);
	db->present = true;
	snprintf(db->name, sizeof(db->name), NAME);
	define(true);
}

TestSuite(symptoms, .init = setup);

static bool raised_after(uint64_t seconds, const char *code)
{
	_cleanup_message_ Hv__Conditions *all = NULL;

	for (uint64_t end_ms = now_ms + seconds * 1000; now_ms < end_ms;) {
		struct readings r;

		now_ms += SYMPTOMS_EVERY_MS;
		readings_init(&r, now_ms);
		r.value[FIGURE_DISK_WRITE] = written += writes;
		figures_add(&db->figures, &r);
		symptoms_look(&s, libvirt_ok, now_ms);
	}
	all = conditions_raised();
	for (size_t i = 0; i < all->n_items; i++)
		if (strcmp(all->items[i]->code, code) == 0)
			return true;
	return false;
}

Test(symptoms, a_qemu_is_frozen_if_its_silence_lasts_and_is_not_that_of_libvirt)
{
	db->hung = true;
	libvirt_ok = false;
	cr_assert_not(raised_after(60, QEMU_FROZEN_CODE));
	libvirt_ok = true;
	cr_assert_not(raised_after(15, QEMU_FROZEN_CODE));
	cr_assert(raised_after(10, QEMU_FROZEN_CODE));
	db->hung = false;
	cr_assert_not(raised_after(5, QEMU_FROZEN_CODE));
}

Test(symptoms, io_errors_end_when_the_guest_writes_without_them)
{
	const struct domain_event error = {UUID, NAME, .failed_disk = "/srv/db"};

	symptoms_event(&s, &error, now_ms);
	cr_assert(raised_after(120, IO_FAILING_CODE));
	writes = 512;
	symptoms_event(&s, &error, now_ms);
	cr_assert(raised_after(15, IO_FAILING_CODE));
	cr_assert_not(raised_after(5, IO_FAILING_CODE));
}

Test(symptoms, only_a_crash_soon_after_an_oom_kill_is_blamed_on_it)
{
	const struct domain_event crash = {UUID, NAME, .known = true,
					   .observed = HV__OBSERVED__OBSERVED_ABSENT,
					   .cause = HV__CAUSE__CAUSE_FAILED};

	s.oom_ms = now_ms;
	symptoms_event(&s, &crash, now_ms);
	cr_assert(raised_after(60, OOM_KILLED_CODE));
	cr_assert_not(raised_after(240, OOM_KILLED_CODE));
	symptoms_event(&s, &crash, now_ms);
	cr_assert_not(raised_after(5, OOM_KILLED_CODE));
}

Test(symptoms, emulation_is_said_unless_it_is_wanted)
{
	db->emulated = true;
	cr_assert(raised_after(5, EMULATED_CODE));
	define(false);
	cr_assert_not(raised_after(5, EMULATED_CODE));
	define(true);
	s.allows_emulation = true;
	cr_assert_not(raised_after(5, EMULATED_CODE));
}
