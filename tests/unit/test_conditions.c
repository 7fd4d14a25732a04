/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Conditions: from the daemon that raises one, through the log, to every view. */
#include "base/condition.h"
#include "clusterd/mirrors/condition_mirror.h"
#include "clusterd/requests/vm_xml.h"
#include "resource/controller/alerts/node_condition.h"
#include "resource/state/alert.h"
#include "setup/check/report.h"
#include "tests/unit/brain_zones.h"
#include "tests/unit/setup_world.h"
#include "tests/unit/world_server.h"

#include <stdio.h>

static struct condition_mirror mirror;
static uint64_t now_us;

static void tell(struct world *w, hv_node_id id, Hv__Conditions *all)
{
	Hv__Event ev = HV__EVENT__INIT;

	cr_assert(node_conditions_valid(all));
	ev.body_case = HV__EVENT__BODY_CONDITIONS;
	ev.conditions = all;
	step(w, &ev, id);
}

/* This process is host2's clusterd for so long. Returns the number of its log entries. */
static unsigned run_for(struct world *w, unsigned seconds)
{
	_cleanup_message_ Hv__Conditions *raised = conditions_raised();
	unsigned entries = 0;

	for (unsigned i = 0; i < seconds; i++) {
		Hv__Conditions *news;

		now_us += HV_US_PER_S;
		condition_mirror_see(&mirror, raised, now_us);
		condition_mirror_see_setup(&mirror, w->c, 2, now_us);
		news = condition_mirror_news(&mirror, w->c, 2, now_us);
		if (news)
			tell(w, 2, news);
		entries += news != NULL;
	}
	return entries;
}

/* web1 and web2 on host2 and db on host3 are protected, and host1 sends alerts. */
static struct world *protected_world(void)
{
	struct world *w = serve(world_with_web1(3, 2));
	Hv__AlertPrograms programs = HV__ALERT_PROGRAMS__INIT;
	char *names[] = {"mail"};

	running_vm(w, "web2", 2);
	running_vm(w, "db", 3);
	hosts_check_vms(w, 0);
	programs.names = names;
	programs.n_names = 1;
	for (hv_node_id id = 1; id <= 3; id++) {
		Hv__Event ev = HV__EVENT__INIT;

		ev.body_case = HV__EVENT__BODY_ALERT_PROGRAMS;
		ev.alert_programs = &programs;
		step(w, &ev, id);
	}
	must_have(ask("status --json")->out, "\"vms_protected\": true");
	return w;
}

static void expect_check_error(const char *code)
{
	_cleanup_message_ Hv__ControlResponse *r = MESSAGE_NEW(control_response);
	_cleanup_message_ Hv__CheckReport *found = MESSAGE_NEW(check_report);
	struct view v = served_view();

	view_check(&v, NULL, r);
	for (size_t i = 0; i < r->check->n_findings; i++)
		if (strcmp(r->check->findings[i]->code, code) == 0)
			report_import(found, r->check->findings[i]);
	cr_assert_eq(found->errors, 1);
	cr_assert_str_eq(found->findings[0]->node, "host2");
	cr_assert_str_not_empty(found->findings[0]->fix);
}

Test(conditions, every_view_follows_from_the_row)
{
	struct world *w = protected_world();

	condition_raise(CONDITION_WATCHDOG_UNSAFE, "", "token %d ms", 8500);
	cr_assert_eq(run_for(w, 100), 1);
	must_have(ask("status --json")->out, "\"code\": \"condition\"");
	must_have(ask("status --json")->out, "\"unprotected_total\": 3");
	must_have(ask("status")->out, "host host2: the watchdog's lease");
	must_have(ask("node show host2")->out, "token 8500 ms; run 'hvcluster disarm'");
	must_have(ask("what-if lose host3")->out, "DO NOT RELY ON THIS FORECAST: on host2");
	must_have(ask("metrics")->out,
		  "node=\"host2\",code=\"watchdog-unsafe\",severity=\"error\"} 1");
	expect_check_error("watchdog-unsafe");
	cr_assert_str_eq(cluster_alert(w->c, 1)->to, "watchdog-unsafe");
	cr_assert_eq(cluster_alert(w->c, 1)->severity, SEV_ERROR);

	condition_clear(CONDITION_WATCHDOG_UNSAFE, "");
	cr_assert_eq(run_for(w, 10), 1);
	must_have(ask("status --json")->out, "\"severity\": \"ok\"");
	must_lack(ask("what-if lose host3")->out, "RELY");
	cr_assert_str_eq(cluster_alert(w->c, 2)->to, "condition cleared");
	cr_assert_eq(cluster_alerts(w->c)->last_id, 2);
	world_free(w);
}

Test(conditions, the_zone_of_an_unprotected_vm_is_not_survived)
{
	struct world *w = protected_world();

	set_zone(w, "host2", "a");
	watchdog(w, 2, true);
	must_have(ask("status")->out, "its loss is survived");
	condition_set(CONDITION_DEVICES_NOT_KEPT, "web2", "too large");
	run_for(w, 1);
	must_have(ask("status")->out, "placement: VM web2 is not protected");
	world_free(w);
}

Test(conditions, a_row_takes_only_the_protection_that_it_names)
{
	struct world *w = protected_world();

	condition_set(CONDITION_NO_BALLOON, "web1", "");
	run_for(w, 1);
	must_have(ask("status --json")->out, "\"vms_protected\": true");
	must_have(ask("status --json")->out, "\"code\": \"warnings\"");
	condition_set(CONDITION_DEVICES_NOT_KEPT, "web2", "too large");
	run_for(w, 1);
	must_have(ask("status --json")->out,
		  "\"unprotected_reason\": \"VM web2 is not protected: ");
	for (int i = 0; i < 150; i++) {
		_cleanup_free_ char *name = hv_xasprintf("vm%d", i);

		condition_set(CONDITION_DEVICES_NOT_KEPT, name, "too large");
	}
	cr_assert_eq(run_for(w, 10), 1);
	must_have(ask("status --json")->out, "vm0 (and 150 more)");
	must_have(ask("status --json")->out, "\"unprotected_total\": 2");
	cr_assert_eq(cluster_alerts(w->c)->last_id, 2);
	view(w, "13", "", false);
	must_have(ask("status --json")->out, "\"conditions\": []");
	world_free(w);
}

Test(conditions, the_views_of_a_vm_show_a_row_about_its_guest)
{
	struct world *w = protected_world();

	condition_set(CONDITION_QEMU_FROZEN, "web2", "");
	condition_set(CONDITION_QEMU_DEAD, "web1", ""); /* outdated: libvirt answers */
	condition_set(CONDITION_IO_FAILING, "db", "");	/* outdated: the VM has left */
	condition_set(CONDITION_OOM_KILLED, "db", "");
	run_for(w, 1);
	must_have(ask("status --json")->out, "\"attention_total\": 1");
	must_have(ask("status --json")->out, "\"vms_protected\": true");
	must_have(ask("vm list --json")->out, "\"guest\": \"qemu-frozen\"");
	must_have(ask("vm list --json")->out, "OOM killer");
	must_lack(ask("vm list --json")->out, "checking");
	condition_clear(CONDITION_QEMU_FROZEN, NULL);
	run_for(w, 10);
	must_have(ask("status --json")->out, "\"attention_total\": 0");
	world_free(w);
}

Test(conditions, a_row_of_a_later_release_is_shown_and_garbage_is_refused)
{
	struct world *w = protected_world();
	Hv__Condition it = HV__CONDITION__INIT, twin, *items[] = {&it, &twin};
	Hv__Conditions all = HV__CONDITIONS__INIT;

	it.code = "fan-stands";
	it.severity = "fatal";
	it.unprotects = "rack";
	it.text = "a fan stands still";
	it.remedy = "replace it";
	all.items = items;
	all.n_items = 1;
	tell(w, 2, &all);
	must_have(ask("status")->out, "On host2 a fan stands still.");
	must_have(ask("status --json")->out, "\"unprotected_total\": 2");
	expect_check_error("fan-stands");
	twin = it;
	all.n_items = 2;
	cr_assert(!node_conditions_valid(&all));
	all.n_items = 1;
	it.text = "two\nlines";
	cr_assert(!node_conditions_valid(&all));
	world_free(w);
}

Test(conditions, flapping_and_changing_words_do_not_flood_the_log)
{
	struct world *w = protected_world();
	unsigned entries = 0;

	for (unsigned minute = 0; minute < 24 * 60; minute++) {
		condition_set(CONDITION_HOOK_LIST, "", minute % 2 ? "full" : NULL);
		entries += run_for(w, 60);
	}
	cr_assert_eq(entries, 7, "holds of 10, 20 and 40 s have run out");
	for (unsigned s = 0; s < 600; s++) {
		condition_raise(CONDITION_HOOK_LIST, "", "for %u s", s);
		entries += run_for(w, 1);
	}
	cr_assert_eq(entries, 17);
	cr_assert_eq(cluster_alerts(w->c)->last_id, 7);
	world_free(w);
}

Test(conditions, a_restart_repeats_no_alert_and_ends_what_is_gone)
{
	struct world *w = protected_world();

	condition_set(CONDITION_HOOK_LIST, "", "full");
	condition_set(CONDITION_NO_FREEZE, "", "full");
	run_for(w, 1);
	condition_mirror_done(&mirror);
	condition_clear(CONDITION_HOOK_LIST, NULL);
	condition_clear(CONDITION_NO_FREEZE, NULL);
	cr_assert_eq(run_for(w, 3), 0);
	condition_set(CONDITION_HOOK_LIST, "", "full");
	cr_assert_eq(run_for(w, 60), 1);
	cr_assert_str_eq(cluster_alert(w->c, 3)->from, "freeze-unavailable");
	cr_assert_eq(cluster_alerts(w->c)->last_id, 3);
	world_free(w);
}

Test(conditions, during_an_upgrade_only_the_host_itself_shows_them)
{
	struct world *w = serve(world_of_level(3, 17));
	_cleanup_message_ Hv__ControlResponse *r = MESSAGE_NEW(control_response);
	struct view v;

	condition_set(CONDITION_WATCHDOG_UNSAFE, "", "");
	cr_assert_eq(run_for(w, 5), 0);
	tell(w, 2, condition_mirror_present(&mirror, now_us));
	cr_assert_eq(node(w, 2)->n_conditions, 0);
	v = served_view();
	v.conditions = &mirror.present;
	view_status(&v, NULL, r);
	cr_assert_str_eq(r->status->health->code, "condition");
	world_free(w);
}

Test(conditions, all_rows_on_all_hosts_fit_and_are_in_the_manual)
{
	static char manual[65536], cause[2000];
	struct world *w = serve(world_new(8));
	_cleanup_free_ char *last = NULL;
	Hv__Conditions part;
	size_t hosts;
	_cleanup_message_ Hv__Conditions *all = NULL;
	FILE *f = fopen(MANUAL, "r");

	cr_assert(f && fread(manual, 1, sizeof(manual) - 1, f));
	fclose(f);
	for (size_t i = 0; i < sizeof(cause) - 1; i++)
		cause[i] = "\xc3\xbc\n\xff"[i % 4];
#define X(id, code, severity, ...)                                                                 \
	must_have(manual, "| `" code "` | " #severity " |");                                       \
	condition_set(CONDITION_##id, "web1", cause);
	CONDITION_LIST(X)
#undef X
#define X(id, code, severity, ...) must_have(manual, "| `" code "` | " #severity " |");
	SETUP_CONDITION_LIST(X)
#undef X
	all = conditions_raised();
	part = *all;
	part.n_items = HV_MAX_CONDITIONS;
	cr_assert(node_conditions_valid(&part));
	part.items += all->n_items - part.n_items;
	hosts = 256 / part.n_items; /* the status lists 256 conditions */
	for (hv_node_id id = 1; id <= hosts; id++)
		tell(w, id, &part);
	last = hv_xasprintf("host host1 and %zu more: balloon-missing", hosts - 1);
	must_have(ask("status")->out, last);
	world_free(w);
}

Test(conditions, more_rows_than_a_report_holds_are_told_in_turn)
{
	struct world *w = protected_world();

	for (enum condition_id id = 0; id <= HV_MAX_CONDITIONS; id++) {
		condition_set(id, "web1", "");
		cr_assert_eq(run_for(w, 1), 1, "row %u", id);
		condition_clear(id, NULL);
		run_for(w, 15);
	}
	world_free(w);
}

static bool devices_are_not_kept(struct world *w)
{
	vm_xml_end_conditions(w->c, 2);
	run_for(w, 15);
	return node_has_condition(node(w, 2), "devices-not-kept");
}

Test(conditions, unkept_devices_outlast_a_stop_but_not_a_new_definition)
{
	static const char edited[] = "<domain><devices/></domain>";
	struct world *w = protected_world();
	struct vm *web1;
	struct content *former;

	cr_assert_null(vm_xml_compare(w->c, vm(w, "web1"), "<devices"));
	cr_assert(devices_are_not_kept(w));
	vm_stop(w, "web1", true);
	all_succeed(w);
	cr_assert(devices_are_not_kept(w));
	web1 = (struct vm *)vm(w, "web1");
	former = web1->xml;
	web1->xml = content_new(edited, strlen(edited));
	vm_xml_end_conditions(w->c, 2);
	content_unref(web1->xml);
	web1->xml = former; /* the world checks its digest at each step */
	cr_assert(!devices_are_not_kept(w));
	world_free(w);
}

/* ---- the rows about a host's configuration */

static void says_once(const char *command, const char *words)
{
	const char *out = ask(command)->out, *first = strstr(out, words);

	cr_assert(first && !strstr(first + 1, words), "%s in %s", words, out);
}

static void expect_missing_hook(void)
{
	says_once("status", "host host2: no hook; link it");
	says_once("node show host2", "error hook-missing: no hook; link it");
	must_lack(ask("node show host2")->out, "to be fixed");
	says_once("metrics", "node=\"host2\",code=\"hook-missing\",severity=\"error\"} 1");
	says_once("status --json", "\"no hook; link it\"");
	expect_check_error("hook-missing");
}

Test(conditions, a_configuration_is_shown_at_once_and_alerts_if_it_lasts)
{
	struct world *w = protected_world();
	Hv__HostSetup bad = HV__HOST_SETUP__INIT, good = HV__HOST_SETUP__INIT;

	bad.hook = "no hook; link it";
	host_reports_setup(w, 2, &bad);
	expect_missing_hook();
	cr_assert_eq(run_for(w, 15), 0);
	host_reports_setup(w, 2, &good);
	run_for(w, 1);
	host_reports_setup(w, 2, &bad);
	cr_assert_eq(run_for(w, 15), 0);
	cr_assert_eq(run_for(w, 15), 1);
	cr_assert_str_eq(cluster_alert(w->c, 1)->to, "hook-missing");
	expect_missing_hook();
	condition_mirror_done(&mirror); /* clusterd restarts */
	cr_assert_eq(run_for(w, 60), 0);

	host_reports_setup(w, 2, &good);
	must_have(ask("status --json")->out, "\"conditions\": []");
	cr_assert_eq(run_for(w, 15), 1);
	cr_assert_str_eq(cluster_alert(w->c, 2)->to, "condition cleared");
	world_free(w);
}

Test(conditions, the_configuration_of_a_host_of_level_17_is_shown)
{
	struct world *w = serve(world_of_level(3, 17));
	Hv__HostSetup bad = HV__HOST_SETUP__INIT;

	bad.hook = "no hook; link it";
	host_reports_setup(w, 2, &bad);
	cr_assert_eq(run_for(w, 60), 0);
	expect_missing_hook();
	world_free(w);
}

Test(conditions, no_fault_of_a_configuration_is_told_twice)
{
	struct world *w = protected_world();
	Hv__HostSetup said = HV__HOST_SETUP__INIT;

	host_reports_setup(w, 1, &said);
	host_reports_setup(w, 3, &said);
	said.unknown_names = "host1 host3";
	said.lacking_networks = "VM web1 is cut off from its network: no link";
	said.uncopied_vms = "web2";
	host_reports_setup(w, 2, &said);
	says_once("status", "host host2: VM web1 is cut off");
	condition_set(CONDITION_UPLINK_LOST, "web1", "no link");
	cr_assert_eq(run_for(w, 200), 2);
	cr_assert_eq(node(w, 2)->n_conditions, 2);
	must_lack(ask("status")->out, "cut off");
	says_once("status", "the name host3");
	says_once("metrics", "name-unknown");
	world_free(w);
}

Test(conditions, health_is_an_error_only_for_a_present_fault_that_lasts)
{
	struct world *w = protected_world();
	Hv__HostSetup said = HV__HOST_SETUP__INIT;

	said.certificate = "cert.pem ends on Monday, in 9 days, and migrations then fail: renew it";
	said.listener = "no listener; start it";
	host_reports_setup(w, 2, &said);
	run_for(w, 10);
	must_lack(ask("status")->out, "On host2");
	said.listener = "";
	host_reports_setup(w, 2, &said);
	run_for(w, 30);
	must_lack(ask("status")->out, "On host2");
	expect_check_error("tls-certificate");
	said.certificate = "cert.pem has ended: renew it";
	host_reports_setup(w, 2, &said);
	run_for(w, 90);
	must_have(ask("status")->out, "On host2 cert.pem has ended");
	cr_assert_str_eq(cluster_alert(w->c, 2)->to, "tls-certificate");
	world_free(w);
}
