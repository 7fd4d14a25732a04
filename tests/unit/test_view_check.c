/* SPDX-License-Identifier: GPL-2.0-or-later */
/* clusterd's part of `hvcluster check`. */
#include "proto/message.h"
#include "resource/forecast/protection.h"
#include "resource/state/alert.h"
#include "tests/unit/node_list_world.h"
#include "tests/unit/small_view.h"

/* The forecast is kept until the next call. */
static struct view forecast_view(const struct small *s)
{
	static struct protection *protection;
	struct image *state = brain_encode(s->c);
	struct view v = view_of(s);

	protection_free(protection);
	v.protection = protection = protection_of(state, NULL, NULL);
	v.protection_fresh = true;
	image_unref(state);
	return v;
}

/* The first finding with this code as "TEXT => FIX"; "": there is none. */
static const char *finding(const struct small *s, const char *code)
{
	Hv__CheckRequest request = HV__CHECK_REQUEST__INIT;
	_cleanup_message_ Hv__ControlResponse *r = response();
	const struct view v = cluster_vm_count(s->c) ? forecast_view(s) : view_of(s);
	static char text[1024];

	*text = '\0';
	cr_assert_eq(view_check(&v, &request, r), HV_OK);
	for (size_t i = 0; i < r->check->n_findings && !*text; i++)
		if (strcmp(r->check->findings[i]->code, code) == 0)
			snprintf(text, sizeof(text), "%s => %s", r->check->findings[i]->text,
				 r->check->findings[i]->fix);
	return text;
}

static void run_vm(struct small *s, unsigned i)
{
	_cleanup_free_ char *name = hv_xasprintf("vm%02u", i);
	_cleanup_free_ char *uuid = hv_xasprintf("00000000-0000-0000-0000-%012u", i);

	small_vm_add(s, name, uuid, true);
	small_vm_runs(s, name);
}

/* "CODE,HOST,HOST CODE" */
static const char *open_steps(const struct small *s)
{
	_cleanup_message_ Hv__ControlResponse *r = response();
	_cleanup_buffer_ struct buffer all = {0};
	const struct view v = view_of(s);
	static char text[1024];

	cr_assert_eq(view_check(&v, &(Hv__CheckRequest)HV__CHECK_REQUEST__INIT, r), HV_OK);
	for (size_t i = 0; i < r->check->n_open_steps; i++) {
		const Hv__CheckStep *step = r->check->open_steps[i];

		buffer_join(&all, " ", "%s", step->code);
		for (size_t k = 0; k < step->n_nodes; k++)
			buffer_printf(&all, ",%s", step->nodes[k]);
	}
	snprintf(text, sizeof(text), "%s", all.data);
	return text;
}

Test(view_check, a_step_of_the_checklist_is_open_until_it_is_taken)
{
	_cleanup_small_ struct small s = small_online();
	struct node *n = (struct node *)cluster_node(s.c, 1);
	struct alerts *alerts = (struct alerts *)cluster_alerts(s.c);

	cr_expect_str_eq(open_steps(&s),
			 "storage fence-device,host1,host2 witness drill,host1,host2 first-vm "
			 "backup-target backup-job backup-test safe-copy alerts web-page");
	run_vm(&s, 1);
	n->drill_wall_ms = 1;
	((struct vm *)cluster_vm_at(s.c, 0))->backup.test.outcome = HV__BOOT_TEST__OUTCOME__PASSED;
	cr_expect(strstr(open_steps(&s), " drill,host2 backup-target backup-job safe-copy "), "%s",
		  open_steps(&s));

	alerts->programs[alerts->n_programs++] = (struct alert_program){.name = "mail"};
	cr_expect_null(strstr(open_steps(&s), "alerts"));
	alerts->programs[0].errors = 1;
	cr_expect(strstr(open_steps(&s), "alerts"));
	alerts->programs[0].delivered = 1;
	cr_expect_null(strstr(open_steps(&s), "alerts"));
	alerts->n_programs = 0;
}

Test(view_check, one_vm_more_than_a_single_host_holds)
{
	_cleanup_small_ struct small s = small_online();
	_cleanup_message_ Hv__ControlResponse *r = response();
	bool warned = false;
	struct view v;

	for (unsigned i = 1; i <= 16; i++)
		run_vm(&s, i);
	cr_expect_str_eq(finding(&s, "failover-capacity"), "");
	run_vm(&s, 17);
	cr_expect(strstr(finding(&s, "failover-capacity"), "no room for 1 of its VMs (512 MiB"));
	v = forecast_view(&s);
	view_status(&v, &(Hv__StatusRequest)HV__STATUS_REQUEST__INIT, r);
	for (size_t i = 0; i < r->status->n_warnings; i++)
		warned = warned || strstr(r->status->warnings[i], "if host1 fails");
	cr_expect(warned);
}

Test(view_check, a_hosts_sentence_is_split_into_fault_and_fix)
{
	_cleanup_small_ struct small s = small_online();
	struct node *n = (struct node *)cluster_node(s.c, 2);

#define X(field, max) n->setup.field = hv_xstrdup("");
	HOST_SETUP_TEXTS(X)
#undef X
	message_set(&n->setup.hook,
		    "AppArmor does not let libvirtd run its hook; ln -sf a b; reboot");
	cr_expect_str_eq(
	    finding(&s, "hook-apparmor"),
	    "AppArmor does not let libvirtd run its hook => on host2: ln -sf a b; reboot");
}

Test(view_check, a_host_that_cannot_start_vms_is_named_once_for_each_obstacle)
{
	_cleanup_small_ struct small s = small_online();

	run_vm(&s, 1);
	run_vm(&s, 2);
	cr_expect_str_eq(finding(&s, "host-unfit"), "");
	for (size_t i = 0; i < 2; i++)
		vm_set_verdict(s.c, (struct vm *)cluster_vm_at(s.c, i),
			       (struct node *)cluster_node(s.c, 2), "no br7", (struct unmet){0});
	cr_expect(
	    strstr(finding(&s, "host-unfit"), "vm01 (no br7) and 1 more => provide it on host2"));
}

Test(view_check, fence_devices)
{
	_cleanup_small_ struct small s = small_online();
	struct node *n = (struct node *)cluster_node(s.c, 1);
	struct fence_device d = {.name = "pdu",
				 .agent = "fence_scsi",
				 .said = SAID_OFF,
				 .paths = {{.node = 2, .rc = HV_FAILED}},
				 .n_paths = 1};

	cr_expect(strstr(finding(&s, "fence-missing"), "fence add host1"));
	n->devices[n->n_devices++] = &d;
	cr_expect(strstr(finding(&s, "fence-wrong-host"), "hvcluster fence test host1 pdu"));
	d.said = SAID_ON;
	cr_expect(strstr(finding(&s, "fence-test-failed"), "from host2"));
	cr_expect(strstr(finding(&s, "fence-storage-only"), "fence_scsi cuts the host off"));
	n->fence_took_us = 2900 * HV_US_PER_MS;
	cr_expect_str_empty(finding(&s, "fence-slow"));
	n->fence_took_us = 7100 * HV_US_PER_MS;
	cr_expect(strstr(finding(&s, "fence-slow"), "fence_priority_delay_ms=10000"));
	n->n_devices = 0;
}

static bool is_valid(const struct world *w, const char *secret, uint64_t later_s)
{
	_cleanup_message_ Hv__ControlResponse *r = response();
	const struct view v = view_of(
	    &(struct small){.c = w->c, .at_us = cluster_now_us(w->c) + later_s * HV_US_PER_S});
	Hv__CheckRequest request = HV__CHECK_REQUEST__INIT;
	uint8_t buf[32];

	request.secret_hash = hash(secret, buf);
	view_check(&v, &request, r);
	return r->check->token_valid;
}

Test(view_check, only_an_unused_token_is_valid)
{
	struct world *w = world_new(2);

	token(w, "t1", "secret", 3600);
	cr_expect(is_valid(w, "secret", 0));
	cr_expect_not(is_valid(w, "other", 0));
	cr_expect_not(is_valid(w, "secret", 3600));
	join_as(w, &(struct joiner){"t1", "secret", "host9", "10.0.0.9", "key"});
	cr_expect_not(is_valid(w, "secret", 0));
	world_free(w);
}
