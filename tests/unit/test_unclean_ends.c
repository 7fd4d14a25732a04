/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A guest that was switched off, and a host that was reset, are called that. */
#include "clusterd/fence/watchdog/reset_note.h"
#include "tests/unit/world_server.h"

#include <unistd.h>

#define SWITCHED_OFF HV__CAUSE__CAUSE_SWITCHED_OFF
#define WATCHDOG HV__RESET_BY__RESET_WATCHDOG
#define NO_CAUSE HV__RESET_BY__RESET_UNKNOWN

static const char *answer_of(hv_op_id id)
{
	_cleanup_message_ Hv__ControlResponse *r = MESSAGE_NEW(control_response);
	static char text[2 * HV_TEXT_MAX];
	struct view v = served_view();

	cr_assert_eq(view_op(&v, id, r), HV_OK);
	cr_assert(r->op->ended && r->op->rc == HV_OK);
	snprintf(text, sizeof(text), "%s", r->op->text);
	return text;
}

Test(switched_off, is_in_the_answer_the_events_and_the_history)
{
	struct world *w = serve(world_with_web1(3, 1));

	vm_stop(w, "web1", false);
	result_absent(w, "web1", HV_OK, SWITCHED_OFF);
	must_have(answer_of(w->op), "warning: web1 did not shut down and was switched off");
	cr_assert(journal_has(w, "vm web1", "guest", "switched off"));
	tick(w, 1000);
	vm_start(w, "web1", "host1");
	all_succeed(w);
	must_have(ask("vm history web1 --json")->out, "; the guest was switched off");
	world_free(w);
}

Test(switched_off, a_clean_or_forced_stop_has_no_warning)
{
	struct world *w = serve(world_with_web1(3, 1));

	running_vm(w, "web2", 1);
	vm_stop(w, "web1", false);
	result_absent(w, "web1", HV_OK, HV__CAUSE__CAUSE_GUEST_SHUTDOWN);
	cr_assert_str_empty(answer_of(w->op));
	cr_assert(!journal_has(w, "vm web1", "guest", "switched off"));
	vm_stop(w, "web2", true);
	result_absent(w, "web2", HV_OK, SWITCHED_OFF);
	cr_assert_str_empty(answer_of(w->op));
	must_have(ask("vm history web2 --json")->out, "\"switched_off\": true");
	world_free(w);
}

Test(switched_off, a_drain_names_the_guest)
{
	struct world *w = serve(world_with_web1(3, 1));

	vm_set(w, "web1", "live_migration", "off");
	node_drain(w, "host1");
	result_absent(w, "web1", HV_OK, SWITCHED_OFF);
	all_succeed(w);
	must_have(answer_of(w->op), "web1 did not shut down");
	world_free(w);
}

Test(switched_off, a_shutdown_of_the_site_names_the_first_guests)
{
	static const char *const names[] = {"a", "b", "c", "d", "e", "f", "g"};
	struct world *w = serve(world_new(3));
	Hv__Command cmd = HV__COMMAND__INIT;
	Hv__SiteShutdown down = HV__SITE_SHUTDOWN__INIT;

	for (size_t i = 0; i < ARRAY_SIZE(names); i++)
		running_vm(w, names[i], 1 + i % 3);
	cmd.body_case = HV__COMMAND__BODY_SITE_SHUTDOWN;
	cmd.site_shutdown = &down;
	command(w, &cmd);
	for (size_t i = 0; i < ARRAY_SIZE(names); i++)
		result_absent(w, names[i], HV_OK, SWITCHED_OFF);
	must_have(answer_of(w->op), "a, b, c, d, e and 2 more did not shut down");
	world_free(w);
}

Test(switched_off, by_a_host_that_had_no_quorum)
{
	struct world *w = serve(world_with_web1(3, 1));

	observed(w, 1, "web1", ABSENT, SWITCHED_OFF);
	cr_assert(journal_has(w, "vm web1", "guest", "switched off"));
	must_have(ask("vm history web1 --json")->out, "has switched it off");
	world_free(w);
}

static void host3_boots(struct world *w, Hv__ResetBy by)
{
	Hv__NodeReport r = HV__NODE_REPORT__INIT;
	Hv__Event ev = HV__EVENT__INIT;
	char boot[24];

	rebooted(w, 3);
	view(w, "123", "", false);
	snprintf(boot, sizeof(boot), "boot-%u", w->boots[3]);
	r.node = 3;
	r.boot_id = boot;
	r.mem_mib = node(w, 3)->mem_mib;
	r.cpus = node(w, 3)->cpus;
	r.inventory_known = true;
	r.reset_by = by;
	ev.body_case = HV__EVENT__BODY_NODE_REPORT;
	ev.node_report = &r;
	step(w, &ev, 3);
}

static bool was_reset(const struct world *w)
{
	return journal_has(w, "node host3", "host", "reset");
}

Test(reset, explains_the_host_and_the_outages_of_its_vms)
{
	struct world *w = serve(world_with_web1(3, 3));

	host3_boots(w, NO_CAUSE);
	cr_assert(was_reset(w));
	must_have(ask("vm history web1 --json")->out, "host3 has rebooted without notice");
	all_succeed(w);
	view(w, "12", "", false);
	host3_boots(w, WATCHDOG);
	must_have(ask("vm history web1 --json")->out, "host3 was reset by its watchdog");
	must_have(ask("node show host3")->out, "reset by its watchdog");
	world_free(w);
}

Test(reset, is_no_restart_announced_reboot_or_fencing)
{
	struct world *w = world_with_web1(3, 3);

	w->incarnation[3]++;
	view(w, "123", "", false);
	report(w, 3, "web1=running");
	fenced_and_back(w, 3, "12", "123");
	all_succeed(w);
	node_shutdown(w, "host3", true);
	all_succeed(w);
	view(w, "12", "", false);
	host3_boots(w, NO_CAUSE);
	cr_assert(!was_reset(w));
	node_shutdown(w, "host3", true);
	cancel_node_shutdown(w, "host3");
	host3_boots(w, NO_CAUSE);
	cr_assert(was_reset(w));
	world_free(w);
}

Test(reset, level_17_tells_neither)
{
	struct world *w = serve(world_of_level(3, 17));

	running_vm(w, "web1", 3);
	vm_stop(w, "web1", false);
	result_absent(w, "web1", HV_OK, SWITCHED_OFF);
	cr_assert_str_empty(answer_of(w->op));
	host3_boots(w, WATCHDOG);
	cr_assert(!was_reset(w) && !journal_has(w, "vm web1", "guest", "switched off"));
	world_free(w);
}

static void wait_for_note(const char *folder, Hv__ResetBy wanted)
{
	bool found = false;

	for (int ms = 0; !found && ms < 60000; ms++, usleep(1000)) {
		struct reset_note *next = reset_note_new(folder, "second");
		const char *boot;

		found = reset_note_found(next, &boot) == wanted;
		cr_assert(!found || !wanted || strcmp(boot, "first") == 0);
		reset_note_free(next);
	}
	cr_assert(found);
}

Test(reset, a_restarted_clusterd_takes_the_note_back)
{
	static struct reset_note *volatile before, *volatile after; /* a slow disk keeps them */
	char folder[] = "/tmp/test_reset_note.XXXXXX";
	_cleanup_free_ char *path = hv_xasprintf("%s/reset", mkdtemp(folder));
	const char *boot;

	before = reset_note_new(folder, "first");
	reset_note_expect(before, WATCHDOG);
	wait_for_note(folder, WATCHDOG);
	after = reset_note_new(folder, "first");
	cr_assert_eq(reset_note_found(after, &boot), NO_CAUSE);
	reset_note_expect(after, NO_CAUSE);
	wait_for_note(folder, NO_CAUSE);
	reset_note_free(before);
	reset_note_free(after);
	cr_assert(unlink(path) == 0 && rmdir(folder) == 0);
}
