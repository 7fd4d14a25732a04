/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Requests of clients: which are known, what is asked of a node without quorum, who waits. */
#include "clusterd/requests/control.h"
#include "proto/lun_place.h"
#include "proto/message.h"
#include "resource/state/level.h"
#include "tests/unit/forecast_child.h"
#include "tests/unit/small_cluster.h"

#include <criterion/criterion.h>

struct desk {
	struct small s;
	qb_loop_t *loop;
	struct control *ctl;
	bool current;
	unsigned answers;
	uint64_t client;
	Hv__ControlResponse *last;
	Hv__Event *proposed; /* of lun-server */
};

static struct rl_status status = {
    .phase = RL_ACTIVE, .coordinator = 1, .members = {1, 2}, .n_members = 2};
static struct progress progress;
static const struct peer root;

static bool give_view(void *user, struct view *ret, enum hv_rc *ret_rc, const char **ret_why)
{
	struct desk *d = user;

	*ret = (struct view){.c = d->s.c,
			     .status = &status,
			     .progress = &progress,
			     .self = 1,
			     .current = d->current,
			     .now_us = d->s.at_us,
			     .boot_id = "boot",
			     .cluster_name = "desk"};
	return true;
}

static uint64_t propose(void *user, const Hv__Event *ev, enum rl_entry_type type, hv_node_id fenced)
{
	struct desk *d = user;

	if (ev->body_case != HV__EVENT__BODY_LUN_ASKED)
		return 0;
	d->proposed = message_copy(&ev->base);
	return 1;
}

static void wake(void *user)
{
}

static enum hv_rc force(void *user, const struct view *v, const Hv__QuorumForceRequest *req,
			char **ret_text, const char **ret_hint)
{
	return HV_REFUSED;
}

static void reply(void *user, uint64_t client, const uint8_t *payload, size_t len)
{
	struct desk *d = user;

	if (d->last)
		hv__control_response__free_unpacked(d->last, NULL);
	d->last = hv__control_response__unpack(NULL, len, payload);
	cr_assert(d->last);
	d->client = client;
	d->answers++;
	qb_loop_stop(d->loop);
}

static void desk_open(struct desk *d, bool current)
{
	static const struct control_ops ops = {
	    .view = give_view, .propose = propose, .wake = wake, .force = force, .reply = reply};

	*d = (struct desk){.s = small_online(), .loop = qb_loop_create(), .current = current};
	d->ctl = control_new(d->loop, &ops, d);
}

static void desk_close(struct desk *d)
{
	if (d->last)
		hv__control_response__free_unpacked(d->last, NULL);
	control_free(d->ctl);
	qb_loop_destroy(d->loop);
	small_done(&d->s);
}

static void ask(struct desk *d, uint64_t client, const Hv__ControlRequest *request)
{
	uint8_t buf[256] = {0};

	cr_assert_leq(hv__control_request__get_packed_size(request), sizeof(buf));
	control_request(d->ctl, client, &root, buf, hv__control_request__pack(request, buf));
}

/* The request of that field of ControlRequest, with nothing in it. */
static void ask_empty(struct desk *d, const ProtobufCFieldDescriptor *field)
{
	Hv__ControlRequest request = HV__CONTROL_REQUEST__INIT;
	const ProtobufCMessageDescriptor *type = field->descriptor;
	_cleanup_free_ ProtobufCMessage *body = hv_xcalloc(1, type->sizeof_message);

	protobuf_c_message_init(type, body);
	request.body_case = (Hv__ControlRequest__BodyCase)field->id;
	request.status = (Hv__StatusRequest *)body; /* a union of pointers */
	ask(d, 1, &request);
}

static void every_request(bool current,
			  void (*check)(struct desk *d, const ProtobufCFieldDescriptor *field))
{
	const ProtobufCMessageDescriptor *type = &hv__control_request__descriptor;

	for (unsigned i = 0; i < type->n_fields; i++) {
		struct desk d;

		if (type->fields[i].type != PROTOBUF_C_TYPE_MESSAGE)
			continue;
		desk_open(&d, current);
		ask_empty(&d, &type->fields[i]);
		if (type->fields[i].id == HV__CONTROL_REQUEST__BODY_BALANCE)
			qb_loop_run(d.loop); /* until the plan is there */
		check(&d, &type->fields[i]);
		desk_close(&d);
	}
}

static void is_known(struct desk *d, const ProtobufCFieldDescriptor *field)
{
	cr_assert_eq(d->answers, 1, "%s: no answer", field->name);
	cr_assert_null(strstr(d->last->text, "this request is not known"),
		       "%s has no row in proto/request_list.h", field->name);
}

Test(control, every_request_of_the_protocol_has_its_row)
{
	every_request(true, is_known);
}

static void is_marked(struct desk *d, const ProtobufCFieldDescriptor *field)
{
	cr_assert(d->last->stale, "%s", field->name);
	if (field->id == HV__CONTROL_REQUEST__BODY_COMMAND ||
	    field->id == HV__CONTROL_REQUEST__BODY_SITE_CALL ||
	    field->id == HV__CONTROL_REQUEST__BODY_TRY_COMMAND ||
	    field->id == HV__CONTROL_REQUEST__BODY_LUN ||
	    field->id == HV__CONTROL_REQUEST__BODY_ACCESS_SELF ||
	    field->id == HV__CONTROL_REQUEST__BODY_ACCESS_CREDENTIALS ||
	    field->id == HV__CONTROL_REQUEST__BODY_WHAT_IF)
		cr_assert_eq(d->last->rc, HV_NO_QUORUM);
	else
		cr_assert_neq(d->last->rc, HV_NO_QUORUM, "%s", field->name);
}

Test(control, a_node_without_quorum_shows_what_it_knew_and_takes_no_command)
{
	every_request(false, is_marked);
}

/* ---- answers after a forecast */

Test(control, a_forecast_is_answered_later_unless_its_client_has_gone, .timeout = 60)
{
	Hv__ControlRequest request = HV__CONTROL_REQUEST__INIT;
	Hv__WhatIfRequest question = HV__WHAT_IF_REQUEST__INIT;
	struct desk d;

	question.lose = (char *[]){"host2"};
	question.n_lose = 1;
	request.body_case = HV__CONTROL_REQUEST__BODY_WHAT_IF;
	request.what_if = &question;
	desk_open(&d, true);
	for (uint64_t client = 1; client <= 4; client++)
		ask(&d, client, &request);
	cr_assert(d.answers == 0 && control_waiting(d.ctl) == 4);
	control_gone(d.ctl, 1);
	control_gone(d.ctl, 2);
	qb_loop_run(d.loop);
	cr_assert(d.answers == 1 && d.client == 3 && d.last->what_if->quorum_lost);
	desk_close(&d);
}

static void expect_failed_forecast(struct desk *d, const char *hint)
{
	qb_loop_run(d->loop);
	cr_assert_eq(d->last->rc, HV_INTERNAL, "%s", d->last->text);
	cr_expect(
	    strstr(d->last->text, "the forecast has failed: its process was ended by signal 11"),
	    "%s", d->last->text);
	cr_expect(strstr(d->last->hint, hint), "%s", d->last->hint);
	cr_expect_eq(control_waiting(d->ctl), 0);
}

Test(control, a_crashed_forecast_is_an_error_for_its_client, .timeout = 60)
{
	Hv__ControlRequest request = HV__CONTROL_REQUEST__INIT;
	Hv__WhatIfRequest question = HV__WHAT_IF_REQUEST__INIT;
	struct desk d;

	question.lose = (char *[]){"host2"};
	question.n_lose = 1;
	request.body_case = HV__CONTROL_REQUEST__BODY_WHAT_IF;
	request.what_if = &question;
	desk_open(&d, true);
	forecasts_meet("segv");
	ask(&d, 1, &request);
	expect_failed_forecast(&d, "journalctl -u clusterd");
	desk_close(&d);
}

Test(control, a_crashed_forecast_admits_no_command_under_survive, .timeout = 60)
{
	Hv__ControlRequest request = HV__CONTROL_REQUEST__INIT;
	Hv__Command command = HV__COMMAND__INIT;
	Hv__SettingSet setting = HV__SETTING_SET__INIT;
	struct desk d;

	setting.key = "survive";
	setting.value = "1";
	command.body_case = HV__COMMAND__BODY_SETTING_SET;
	command.setting_set = &setting;
	request.body_case = HV__CONTROL_REQUEST__BODY_COMMAND;
	request.command = &command;
	desk_open(&d, true);
	small_done(&d.s);
	d.s = (struct small){.c = cluster_new()};
	action_list_init(&d.s.actions);
	small_view_of_level(&d.s, HV_LEVEL);
	small_names(&d.s);
	forecasts_meet("segv");
	ask(&d, 1, &request);
	expect_failed_forecast(&d, "hvcluster settings set survive=0");
	desk_close(&d);
}

/* ---- a change of the epoch */

static void ask_status(struct desk *d)
{
	ask_empty(d, protobuf_c_message_descriptor_get_field_by_name(
			 &hv__control_request__descriptor, "status"));
}

static void ask_during_epoch_change(struct desk *d)
{
	desk_open(d, true);
	ask_status(d);
	d->current = false;
	ask_status(d);
	cr_assert_eq(d->answers, 1);
}

Test(control, a_request_waits_for_the_next_epoch)
{
	struct desk d;

	ask_during_epoch_change(&d);
	d.current = true;
	qb_loop_run(d.loop);
	cr_assert(!d.last->stale && d.last->status->active);
	desk_close(&d);
}

Test(control, a_lasting_loss_of_quorum_delays_requests_only_once)
{
	struct desk d;

	ask_during_epoch_change(&d);
	qb_loop_run(d.loop);
	cr_assert(d.last->stale);
	ask_status(&d);
	cr_assert_eq(d.answers, 3);
	desk_close(&d);
}

static void end_the_change(void *user)
{
	struct desk *d = user;

	cr_assert_eq(d->answers, 1, "the command was refused");
	d->current = true;
}

Test(control, a_command_waits_for_a_slow_epoch_while_the_votes_are_there)
{
	struct desk d;

	status.quorate = true;
	desk_open(&d, true);
	ask_status(&d);
	d.current = false;
	ask_empty(&d, protobuf_c_message_descriptor_get_field_by_name(
			  &hv__control_request__descriptor, "command"));
	qb_loop_timer_add(d.loop, QB_LOOP_MED, 2000 * HV_US_PER_MS * CONTROL_EPOCH_CHANGE_MS, &d,
			  end_the_change, NULL);
	qb_loop_run(d.loop);
	cr_assert(d.current && d.last->rc != HV_NO_QUORUM);
	desk_close(&d);
}

Test(control, a_client_that_leaves_during_an_epoch_change_gets_no_answer)
{
	struct desk d;

	ask_during_epoch_change(&d);
	control_gone(d.ctl, 1);
	ask_status(&d);
	qb_loop_run(d.loop);
	cr_assert_eq(d.answers, 2);
	desk_close(&d);
}

/* ---- followers */

static void ask_events(struct desk *d, uint64_t client, uint32_t wait_ms)
{
	Hv__ControlRequest request = HV__CONTROL_REQUEST__INIT;
	Hv__EventsRequest events = HV__EVENTS_REQUEST__INIT;

	events.since = cluster_journal_next(d->s.c);
	events.wait_ms = wait_ms;
	request.body_case = HV__CONTROL_REQUEST__BODY_EVENTS;
	request.events = &events;
	ask(d, client, &request);
}

Test(control, followers_leave_places_for_who_is_answered_at_once)
{
	struct desk d;

	desk_open(&d, true);
	for (uint64_t client = 1; client <= CONTROL_FOLLOWERS; client++)
		ask_events(&d, client, 60000);
	cr_assert_eq(d.answers, 0, "all of them wait");
	ask_events(&d, 100, 60000);
	cr_assert_eq(d.answers, 1, "one more is told");
	cr_assert_eq(d.client, 100);
	cr_assert_eq(d.last->rc, HV_LIMIT);
	cr_assert(strstr(d.last->text, "64 programs"), "%s", d.last->text);
	cr_assert(strstr(d.last->hint, "another host"), "%s", d.last->hint);
	ask_events(&d, 101, 0);
	cr_assert_eq(d.last->rc, HV_OK, "who does not wait is answered");
	control_gone(d.ctl, 1);
	ask_events(&d, 102, 60000);
	cr_assert_eq(d.answers, 2, "a place is free again");
	desk_close(&d);
}

/* Who reads its events slowly is between two requests: it needs its place all the same. */
Test(control, a_follower_keeps_its_place_while_it_reads)
{
	struct desk d;

	desk_open(&d, true);
	for (uint64_t client = 1; client <= CONTROL_FOLLOWERS; client++)
		ask_events(&d, client, 60000);
	cr_assert(small_vm_add(&d.s, "web", "00000000-0000-4000-8000-000000000001", false));
	control_settled(d.ctl);
	cr_assert_eq(d.answers, CONTROL_FOLLOWERS, "something has happened");
	ask_events(&d, 100, 60000);
	cr_assert_eq(d.last->rc, HV_LIMIT);
	ask_events(&d, 7, 60000);
	cr_assert_eq(control_waiting(d.ctl), 1, "a follower goes on");
	desk_close(&d);
}

/* ---- lun-server */

static void desk_with_lun(struct desk *d)
{
	Hv__RaiseFeature level = {.level = HV_LEVEL};
	Hv__StorageAdd add = HV__STORAGE_ADD__INIT;
	Hv__Command cmd = HV__COMMAND__INIT;

	desk_open(d, true);
	small_view_of_level(&d->s, HV_LEVEL);
	small_step(&d->s, &(Hv__Event){.body_case = HV__EVENT__BODY_RAISE_FEATURE,
				       .raise_feature = &level});
	add.name = "san";
	add.kind = "lvm";
	add.place = LUN_PLACES "san";
	add.source = "36001405aa";
	cmd.body_case = HV__COMMAND__BODY_STORAGE_ADD;
	cmd.storage_add = &add;
	small_step(&d->s, &(Hv__Event){.body_case = HV__EVENT__BODY_COMMAND, .command = &cmd});
}

/* A proposal is committed as that of `host`. */
static void ask_lun(struct desk *d, hv_node_id host, Hv__LunRequest__Verb verb, uint32_t wait_ms)
{
	Hv__ControlRequest request = HV__CONTROL_REQUEST__INIT;
	Hv__LunRequest lun = HV__LUN_REQUEST__INIT;
	_cleanup_message_ Hv__Event *ev = NULL;

	lun.verb = verb;
	lun.storage = "san";
	lun.wait_ms = wait_ms;
	request.body_case = HV__CONTROL_REQUEST__BODY_LUN;
	request.lun = &lun;
	ask(d, host, &request);
	ev = steal_ptr(d->proposed);
	if (!ev)
		return;
	ev->proposer = host;
	action_list_clear(&d->s.actions);
	small_step(&d->s, ev);
	if (host == 1)
		control_answer(d->ctl, &d->s.actions.items[0], d->s.index);
}

Test(control, lun_server_is_answered_without_a_barrier_and_waits_for_the_lock)
{
	struct desk d;

	desk_with_lun(&d);
	ask_lun(&d, 2, HV__LUN_REQUEST__VERB__LOCK, 0);
	ask_lun(&d, 1, HV__LUN_REQUEST__VERB__LOCK, 0);
	status.barrier = 1;
	control_settled(d.ctl);
	cr_assert_eq(d.answers, 0);
	status.barrier = 0;
	control_settled(d.ctl);
	cr_assert(d.last->rc == HV_OK && d.last->lun->result == HV__LUN_ANSWER__RESULT__QUEUED);
	cr_assert_str_eq(d.last->lun->lock_holder, "host2");

	ask_lun(&d, 1, HV__LUN_REQUEST__VERB__LOOK, 10);
	qb_loop_run(d.loop);
	cr_assert(d.answers == 2 && !d.last->lun->has_lock);
	ask_lun(&d, 1, HV__LUN_REQUEST__VERB__LOOK, 60000);
	ask_lun(&d, 2, HV__LUN_REQUEST__VERB__UNLOCK, 0);
	control_settled(d.ctl);
	cr_assert(d.answers == 3 && d.last->lun->has_lock);
	desk_close(&d);
}

Test(control, lun_server_only_looks_without_quorum)
{
	struct desk d;

	desk_with_lun(&d);
	ask_lun(&d, 1, HV__LUN_REQUEST__VERB__HOLD, 0);
	cr_assert_eq(d.last->rc, HV_BAD_INPUT);
	d.current = false;
	ask_lun(&d, 1, HV__LUN_REQUEST__VERB__LOCK, 0);
	qb_loop_run(d.loop);
	cr_assert_eq(d.last->rc, HV_NO_QUORUM);
	ask_lun(&d, 1, HV__LUN_REQUEST__VERB__LOOK, 0);
	cr_assert(d.last->rc == HV_OK && d.last->stale && *d.last->lun->cluster);
	desk_close(&d);
}

Test(control, the_status_names_the_host_that_keeps_a_lock)
{
	bool named = false;
	struct desk d;

	desk_with_lun(&d);
	ask_lun(&d, 2, HV__LUN_REQUEST__VERB__LOCK, 0);
	d.s.at_us += 40 * HV_US_PER_S;
	ask_empty(&d, protobuf_c_message_descriptor_get_field_by_name(
			  &hv__control_request__descriptor, "status"));
	for (size_t i = 0; i < d.last->status->n_warnings; i++)
		named |= strstr(d.last->status->warnings[i],
				"host2 has held the lock of storage san for 40 s") != NULL;
	cr_assert(named);
	desk_close(&d);
}
