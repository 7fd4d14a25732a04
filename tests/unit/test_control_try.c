/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Dry runs and the trials of real commands on the control socket, with real forecasts. */
#include "clusterd/requests/control.h"
#include "proto/message.h"
#include "tests/unit/brain_world.h"
#include "tests/unit/forecast_child.h"

#include <criterion/criterion.h>

static struct world *w;
static qb_loop_t *loop;
static struct control *ctl;
static bool is_current = true;
static Hv__ControlResponse *last;
static Hv__Event *proposed;
static uint64_t answered; /* the client of `last` */

static bool give_view(void *user, struct view *ret, enum hv_rc *ret_rc, const char **ret_why)
{
	static struct rl_status status = {.phase = RL_ACTIVE, .coordinator = 1};
	static struct progress progress;

	*ret = (struct view){.c = w->c,
			     .status = &status,
			     .progress = &progress,
			     .self = 1,
			     .current = is_current,
			     .now_us = cluster_now_us(w->c)};
	return true;
}

static uint64_t propose(void *user, const Hv__Event *ev, enum rl_entry_type type, hv_node_id fenced)
{
	message_freep(&proposed);
	proposed = message_copy(&ev->base);
	qb_loop_stop(loop);
	return 1;
}

static void wake(void *user)
{
}

static void reply(void *user, uint64_t client, const uint8_t *payload, size_t len)
{
	message_freep(&last);
	last = hv__control_response__unpack(NULL, len, payload);
	answered = client;
	qb_loop_stop(loop);
}

static void begin(void)
{
	static const struct control_ops ops = {
	    .view = give_view, .propose = propose, .wake = wake, .reply = reply};

	w = world_new(2);
	running_vm(w, "dns", 1);
	running_vm(w, "shop", 2);
	rule_add(w, "order", HV__RULE_KIND__RULE_AFTER, "shop dns", "", true);
	loop = qb_loop_create();
	ctl = control_new(loop, &ops, NULL);
}

static void end(void)
{
	control_free(ctl);
	qb_loop_destroy(loop);
	message_freep(&last);
	message_freep(&proposed);
	world_free(w);
}

TestSuite(control_try, .init = begin, .fini = end, .timeout = 120);

static Hv__Command *stop_of(char *name)
{
	static Hv__VmStop stop = HV__VM_STOP__INIT;
	static Hv__Command cmd = HV__COMMAND__INIT;

	stop.name = name;
	cmd.body_case = HV__COMMAND__BODY_VM_STOP;
	cmd.vm_stop = &stop;
	return &cmd;
}

static void ask(uint64_t client, const Hv__ControlRequest *request)
{
	static const struct peer root;
	ProtobufCBinaryData packed = message_pack(&request->base);

	answered = 0;
	control_request(ctl, client, &root, packed.data, packed.len);
	free(packed.data);
}

static void dry_run(uint64_t client, char *name, Hv__TryRequest how)
{
	Hv__ControlRequest request = HV__CONTROL_REQUEST__INIT;

	how.base = (ProtobufCMessage)PROTOBUF_C_MESSAGE_INIT(&hv__try_request__descriptor);
	how.command = stop_of(name);
	request.body_case = HV__CONTROL_REQUEST__BODY_TRY_COMMAND;
	request.try_command = &how;
	ask(client, &request);
}

static void really_stop(uint64_t client, char *name, bool can_confirm)
{
	Hv__ControlRequest request = HV__CONTROL_REQUEST__INIT;

	request.body_case = HV__CONTROL_REQUEST__BODY_COMMAND;
	request.command = stop_of(name);
	request.with_effects = true;
	request.can_confirm = can_confirm;
	ask(client, &request);
}

static void commit(void)
{
	cr_assert(proposed);
	control_answer(
	    ctl, &(struct action){.kind = ACTION_REPLY, .request = proposed->command->request}, 1);
	control_settled(ctl);
}

Test(control_try, a_dry_run_proposes_nothing)
{
	dry_run(1, "dns", (Hv__TryRequest){0});
	qb_loop_run(loop);

	cr_assert_eq(last->rc, HV_OK, "%s", last->text);
	cr_assert_eq(last->try_command->effects->n_effects, 2);
	cr_expect_str_eq(last->try_command->effects->effects[0]->vms[0], "shop");
	cr_expect_null(proposed);
}

Test(control_try, several_commands_are_tried_together_and_a_lost_one_is_noticed)
{
	dry_run(1, "shop", (Hv__TryRequest){.more = true});
	dry_run(1, "nosuch", (Hv__TryRequest){.earlier = 1, .more = true});
	dry_run(1, "dns", (Hv__TryRequest){.earlier = 2});
	qb_loop_run(loop);
	cr_assert(last->try_command->n_obstacles == 1 &&
		  last->try_command->effects->n_effects == 1);
	cr_expect_str_eq(last->try_command->effects->effects[0]->text, "VMs dns, shop stop");

	dry_run(2, "dns", (Hv__TryRequest){.earlier = 1});
	cr_expect_eq(hv_rc_exit_status(last->rc), 5);
}

Test(control_try, without_a_quorum_only_a_plan_is_tried)
{
	is_current = false;
	dry_run(1, "dns", (Hv__TryRequest){0});
	cr_expect(last->rc == HV_NO_QUORUM && strstr(last->text, "not known"));
	dry_run(1, "dns", (Hv__TryRequest){.as_view = true});
	qb_loop_run(loop);
	cr_expect(last->rc == HV_OK && last->stale);
}

Test(control_try, a_crashed_trial_is_not_known_and_holds_no_command_back)
{
	forecasts_meet("segv");
	dry_run(1, "dns", (Hv__TryRequest){0});
	qb_loop_run(loop);
	cr_expect(hv_rc_exit_status(last->rc) == 5 && strstr(last->text, "not known"));

	really_stop(1, "dns", false);
	qb_loop_run(loop);
	commit();
	cr_assert(last->rc == HV_OK && last->effects->n_not_computed == 1);
	cr_expect_str_eq(last->effects->not_computed[0], "vms");
}

Test(control_try, a_flood_is_limited_and_no_command_waits_for_it)
{
	uint64_t client = 1;

	forecasts_meet("loop");
	do
		dry_run(client++, "dns", (Hv__TryRequest){0});
	while (!answered && client < 100);
	cr_assert(answered && last->rc == HV_TRY_AGAIN);

	forecasts_meet("");
	really_stop(100, "dns", false);
	qb_loop_run(loop);
	commit();
	cr_expect(answered == 100 && last->effects->n_effects == 1);
}

Test(control_try, only_the_setting_and_a_person_hold_a_command_back)
{
	really_stop(1, "dns", true);
	qb_loop_run(loop);
	commit();
	cr_expect(last->rc == HV_OK && proposed->command->consequences);

	set(w, "confirm_effects", "on");
	really_stop(1, "dns", false);
	qb_loop_run(loop);
	commit();
	cr_expect_eq(last->rc, HV_OK);
	really_stop(1, "shop", true);
	qb_loop_run(loop);
	commit();
	cr_expect_eq(last->rc, HV_OK);

	really_stop(1, "dns", true);
	qb_loop_run(loop);
	cr_expect(last->held_back && last->rc == HV_REFUSED);
	cr_expect_str_eq(proposed->command->vm_stop->name, "shop");
}
