/* SPDX-License-Identifier: GPL-2.0-or-later */
/* What people and scripts meet every day: vm show and stop, events, set, node resume. */
#include "base/clock.h"
#include "cli/cli.h"
#include "cli/output/format.h"
#include "tests/unit/cli_check.h"

#include <string.h>

TestSuite(cli_daily, .timeout = 30);

static uint32_t grace_s;
static unsigned commands;

static enum server_act accept_all(const Hv__ControlRequest *request, unsigned n,
				  Hv__ControlResponse *ret)
{
	if (request->body_case == HV__CONTROL_REQUEST__BODY_OP)
		return give_op(ret, 1, 1, HV_OK, "");
	if (request->body_case != HV__CONTROL_REQUEST__BODY_COMMAND) {
		ret->rc = HV_PROTOCOL;
		return SERVER_ANSWER;
	}
	if (request->command->body_case == HV__COMMAND__BODY_VM_STOP)
		grace_s = request->command->vm_stop->timeout_s;
	accept_op(ret, 0);
	ret->command->changed = ++commands == 1;
	return SERVER_ANSWER;
}

static enum server_act never_ends(const Hv__ControlRequest *request, unsigned n,
				  Hv__ControlResponse *ret)
{
	if (request->body_case == HV__CONTROL_REQUEST__BODY_OP)
		return give_op(ret, 0, 1, HV_OK, "");
	accept_all(request, n, ret);
	return ret->rc ? SERVER_ANSWER : accept_op(ret, 4096);
}

Test(cli_daily, timeout_of_a_stop_ends_the_waiting_only_beside_grace)
{
	must_have(runs(accept_all, "hvcluster vm stop db --wait --timeout 30", 0)->err,
		  "after 30 s is switched off");
	cr_assert_eq(grace_s, 30);
	must_have(runs(never_ends, "hvcluster vm stop db --wait --grace 600 --timeout 1", 6)->err,
		  "the operation goes on");
	cr_assert_eq(grace_s, 600);
}

Test(cli_daily, an_option_that_is_given_twice_keeps_its_last_value_and_says_so)
{
	must_have(runs(accept_all, "hvcluster vm stop db --grace 5 --grace 9", 0)->err,
		  "--grace is given more than once");
	cr_assert_eq(grace_s, 9);
	cr_assert_str_empty(runs(accept_all, "hvcluster vm stop db --grace 5 --grace 5", 0)->err);
}

static enum server_act give_boot_order(const Hv__ControlRequest *request, unsigned n,
				       Hv__ControlResponse *ret)
{
	static char *order[] = {S("hd"), S("cdrom")};
	static Hv__VmShowResponse show = HV__VM_SHOW_RESPONSE__INIT;
	static Hv__VmInfo vm = HV__VM_INFO__INIT;

	vm.name = S("db");
	show.vm = &vm;
	show.boot_order = order;
	show.n_boot_order = ARRAY_SIZE(order);
	ret->body_case = HV__CONTROL_RESPONSE__BODY_VM_SHOW;
	ret->vm_show = &show;
	return SERVER_ANSWER;
}

Test(cli_daily, the_boot_order_is_shown_as_it_is_typed)
{
	must_have(runs(give_boot_order, "hvcluster vm show db", 0)->out, "  disk, cdrom\n");
	must_have(runs(give_boot_order, "hvcluster vm show db --json", 0)->out, "\"hd\"");
}

Test(cli_daily, a_task_is_titled_by_what_it_does)
{
	Hv__OpInfo op = HV__OP_INFO__INIT;
	_cleanup_free_ char *title = NULL;

	op.kind = S("vm-task");
	op.vm = S("db");
	op.summary = S("disk add 40G");
	title = op_title(&op);
	cr_assert_str_eq(title, "db: disk add 40G");
}

static enum server_act give_device(const Hv__ControlRequest *request, unsigned n,
				   Hv__ControlResponse *ret)
{
	static Hv__FenceDeviceInfo device = HV__FENCE_DEVICE_INFO__INIT, *devices[] = {&device};
	static Hv__FenceListResponse list = HV__FENCE_LIST_RESPONSE__INIT;

	if (request->body_case != HV__CONTROL_REQUEST__BODY_FENCE_LIST)
		return accept_all(request, n, ret);
	device.node = S("host1");
	device.device = S("ipmi");
	device.proof = S("seen");
	list.devices = devices;
	list.n_devices = 1;
	ret->body_case = HV__CONTROL_RESPONSE__BODY_FENCE_LIST;
	ret->fence_list = &list;
	return SERVER_ANSWER;
}

Test(cli_daily, a_repeated_option_of_a_fence_agent_is_named)
{
	must_have(runs(give_device, "hvcluster fence set host1 ipmi -o ip=a -o lanplus=1 -o ip=b",
		       hv_rc_exit_status(HV_BAD_INPUT))
		      ->err,
		  "hvcluster: the option 'ip' is given twice\n");
	cr_assert_eq(commands, 0);
}

Test(cli_daily, several_settings_give_one_document)
{
	json_auto_t *o =
	    json(runs(accept_all, "hvcluster settings set placement=count survive=1 --json", 0));

	cr_assert_eq(commands, 2);
	cr_assert(json_is_true(json_object_get(o, "changed")), "the first one was a change");
	cr_assert_str_eq(text_at(o, "object"), "survive");
}

Test(cli_daily, resources_and_attributes_are_set_by_one_command)
{
	json_auto_t *o =
	    json(runs(accept_all, "hvcluster vm set db priority=5 memory=1G --json", 0));

	cr_assert_eq(commands, 2);
	cr_assert_str_eq(text_at(o, "object"), "db");
}

static unsigned looks;

static enum server_act two_return(const Hv__ControlRequest *request, unsigned n,
				  Hv__ControlResponse *ret)
{
	static Hv__NodeShowResponse show = HV__NODE_SHOW_RESPONSE__INIT;
	static Hv__NodeInfo node = HV__NODE_INFO__INIT;

	if (request->body_case != HV__CONTROL_REQUEST__BODY_NODE_SHOW)
		return accept_op(ret, 0);
	show.node = &node;
	show.returning = 2 - looks++;
	show.away = 1;
	ret->body_case = HV__CONTROL_RESPONSE__BODY_NODE_SHOW;
	ret->node_show = &show;
	return SERVER_ANSWER;
}

Test(cli_daily, a_resume_waits_for_the_vms_that_return)
{
	struct run *r = runs(two_return, "hvcluster host resume host2 --wait", 0);

	cr_assert_eq(looks, 3);
	must_have(r->out, "1 VM on the way back");
	must_have(r->err, "1 VM cannot return to host2 now");
}

/* The first two looks meet a clusterd that has just started, with an empty state. */
static enum server_act catches_up(const Hv__ControlRequest *request, unsigned n,
				  Hv__ControlResponse *ret)
{
	static Hv__RollResponse roll = HV__ROLL_RESPONSE__INIT;

	if (request->body_case != HV__CONTROL_REQUEST__BODY_ROLL)
		return accept_op(ret, 7);
	ret->stale = ++looks <= 2;
	if (!ret->stale) {
		roll.op = 7;
		roll.rc = HV_FAILED;
		roll.state = "stopped";
		roll.text = "the update has failed";
	}
	ret->body_case = HV__CONTROL_RESPONSE__BODY_ROLL;
	ret->roll = &roll;
	return SERVER_ANSWER;
}

Test(cli_daily, a_wait_does_not_believe_a_clusterd_that_catches_up)
{
	must_have(runs(catches_up, "hvcluster roll --yes --wait", 1)->err, "the update has failed");
}

/* Events 1 to 6, an hour apart, of the VMs a and b in turn; two in each answer. */
static enum server_act give_events(const Hv__ControlRequest *request, unsigned n,
				   Hv__ControlResponse *ret)
{
	static Hv__EventsResponse page = HV__EVENTS_RESPONSE__INIT;
	static Hv__EventInfo items[2], *list[] = {&items[0], &items[1]};
	uint64_t id = request->events->tail ? 6 : request->events->since;

	id += id == 0;
	page.events = list;
	for (page.n_events = 0; page.n_events < 2 && id <= 6; id++) {
		Hv__EventInfo *e = &items[page.n_events++];

		hv__event_info__init(e);
		e->id = id;
		e->wall_ms = wall_ms() - (6 - id) * 3600 * 1000;
		e->vm = S(id % 2 ? "a" : "b");
		e->target = S(id == 2 ? "host2" : "");
	}
	page.next = id;
	ret->body_case = HV__CONTROL_RESPONSE__BODY_EVENTS;
	ret->events = &page;
	return SERVER_ANSWER;
}

static void lists(const char *options, const char *ids)
{
	_cleanup_free_ char *line = hv_xasprintf("hvcluster events --json %s", options);
	json_auto_t *o = json(runs(give_events, line, 0));
	json_t *events = json_object_get(o, "events");
	char got[8] = "";

	for (size_t i = 0; i < json_array_size(events); i++)
		got[i] = (char)('0' + json_integer_value(
					  json_object_get(json_array_get(events, i), "id")));
	cr_assert_str_eq(got, ids, "%s: %s", options, got);
}

Test(cli_daily, events_are_chosen_before_they_are_counted)
{
	lists("--vm a", "135");
	lists("--vm a -n 2", "35");
	lists("--vm c", "");
	lists("--node host2", "2");
	lists("--since 150m", "456");
	lists("--since 2001-02-03 --vm b", "246");
	must_have(runs(give_events, "hvcluster events --since soon", 7)->err, "neither a date");
}

static enum server_act knows_nothing(const Hv__ControlRequest *request, unsigned n,
				     Hv__ControlResponse *ret)
{
	static Hv__StatusResponse status = HV__STATUS_RESPONSE__INIT;

	ret->stale = true;
	ret->body_case = HV__CONTROL_RESPONSE__BODY_STATUS;
	ret->status = &status;
	return SERVER_ANSWER;
}

Test(cli_daily, a_host_that_has_booted_alone_does_not_claim_an_empty_cluster)
{
	struct run *r = runs(knows_nothing, "hvcluster status", 0);

	must_have(r->out, "does not know the cluster's hosts and VMs yet");
	must_lack(r->out, "0 VMs");
}

Test(cli_daily, the_program_alone_fits_a_screen)
{
	struct run *r = runs(NULL, "hvcluster", 2);
	size_t lines = 0;

	for (const char *at = r->err; *at; at++)
		lines += *at == '\n';
	cr_assert_lt(lines, 24);
	must_have(r->err, "vm create NAME");
}

Test(cli_daily, no_text_turns_the_direction_of_a_line)
{
	const char turned[] = {'a', '\xe2', '\x80', '\xae', 'z', '\0'};
	_cleanup_free_ char *clean = format_clean(turned, false);

	cr_assert_str_eq(clean, "a\xef\xbf\xbdz");
}
