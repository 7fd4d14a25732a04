/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Every request with every role, and the names in the audit trail. Only the name service is faked. */
#include "clusterd/requests/control.h"
#include "base/access_token.h"
#include "base/condition.h"
#include "clusterd/requests/token_expiry.h"
#include "proto/message.h"
#include "proto/query_kind.h"
#include "resource/state/cluster_priv.h"
#include "resource/state/level.h"
#include "tests/unit/brain_world.h"
#include "tests/unit/forecast_child.h"

#include <criterion/criterion.h>
#include <grp.h>
#include <pwd.h>
#include <stdatomic.h>
#include <stdio.h>
#include <unistd.h>

enum { ALICE = 1000, NAMELESS, STAFF = 2000, LOOK, OPS };

static const struct peer peers[] = {
    [NO_ROLE] = {ALICE, ALICE, (gid_t[]){STAFF, 0}, 2, false},
    [VIEWER] = {ALICE, ALICE, (gid_t[]){STAFF, LOOK}, 2, false},
    [OPERATOR] = {ALICE, ALICE, (gid_t[]){OPS}, 1, false},
    [ADMIN] = {0, PEER_NO_LOGIN, NULL, 0, false},
};

/* An administrator's worker is root, which must not count. */
static const struct peer worker = {.login_uid = PEER_NO_LOGIN, .worker = true};

/* OWNER is no role on the cluster: test_grants.c has it. */
static enum role next_role(enum role role)
{
	return role == OPERATOR ? ADMIN : role + 1;
}

/* ---- the name service */

static atomic_bool hangs;
typeof(getgrnam_r) __wrap_getgrnam_r;
typeof(getpwuid_r) __wrap_getpwuid_r;

int __wrap_getgrnam_r(const char *name, struct group *entry, char *room, size_t size,
		      struct group **ret)
{
	entry->gr_gid = strcmp(name, "look") == 0 ? LOOK : strcmp(name, "ops") == 0 ? OPS : 0;
	*ret = entry->gr_gid ? entry : NULL;
	return 0;
}

int __wrap_getpwuid_r(uid_t uid, struct passwd *entry, char *room, size_t size, struct passwd **ret)
{
	while (hangs)
		usleep(10000);
	entry->pw_name = "alice";
	*ret = uid == ALICE ? entry : NULL;
	return 0;
}

/* ---- clusterd */

static struct world *w;
static qb_loop_t *loop;
static struct control *ctl;
static Hv__ControlResponse *answer;
static char actor[256]; /* of the command that was proposed; "": none was */
static bool alone;
static uint64_t hung_up; /* a bit for each client */

static bool give_view(void *user, struct view *ret, enum hv_rc *ret_rc, const char **ret_why)
{
	static struct rl_status status = {.phase = RL_ACTIVE, .coordinator = 1};
	static struct progress progress;

	*ret = (struct view){.c = w->c,
			     .status = &status,
			     .progress = &progress,
			     .self = 1,
			     .current = !alone,
			     .now_us = w->now_us,
			     .cluster_name = "demo"};
	return true;
}

static uint64_t propose(void *user, const Hv__Event *ev, enum rl_entry_type type, hv_node_id fenced)
{
	snprintf(actor, sizeof(actor), "%s", ev->command->actor);
	return 0;
}

static enum hv_rc force(void *user, const struct view *v, const Hv__QuorumForceRequest *req,
			char **ret_text, const char **ret_hint)
{
	snprintf(actor, sizeof(actor), "%s", v->actor);
	return HV_REFUSED;
}

static void forget_answer(void)
{
	hv__control_response__free_unpacked(steal_ptr(answer), NULL);
	*actor = '\0';
}

static void reply(void *user, uint64_t client, const uint8_t *payload, size_t len)
{
	cr_assert_null(answer);
	answer = hv__control_response__unpack(NULL, len, payload);
	qb_loop_stop(loop);
}

static void hang_up(void *user, uint64_t client)
{
	hung_up |= 1U << client;
	qb_loop_stop(loop);
}

/* The token is its name. */
static void add_token(const char *name, enum role role, bool guest_admin, uint32_t valid_s)
{
	_cleanup_free_ char *hash = access_token_hash(name);
	Hv__AccessTokenAdd add = HV__ACCESS_TOKEN_ADD__INIT;
	Hv__Command cmd = HV__COMMAND__INIT;

	add.name = (char *)name;
	add.role = (char *)role_name(role);
	add.guest_admin = guest_admin;
	add.hash = hash;
	add.valid_s = valid_s;
	cmd.body_case = HV__COMMAND__BODY_ACCESS_TOKEN_ADD;
	cmd.access_token_add = &add;
	command(w, &cmd);
}

static void remove_token(const char *name)
{
	Hv__AccessTokenRemove body = HV__ACCESS_TOKEN_REMOVE__INIT;
	Hv__Command cmd = HV__COMMAND__INIT;

	body.name = (char *)name;
	cmd.body_case = HV__COMMAND__BODY_ACCESS_TOKEN_REMOVE;
	cmd.access_token_remove = &body;
	command(w, &cmd);
}

static void begin(void)
{
	static const struct control_ops ops = {.view = give_view,
					       .propose = propose,
					       .force = force,
					       .reply = reply,
					       .hang_up = hang_up};

	w = world_with_web1(2, 1);
	set(w, "viewers", "look");
	set(w, "operators", "ops");
	for (enum role role = VIEWER; role <= ADMIN; role = next_role(role))
		add_token(role_name(role), role, false, 0);
	loop = qb_loop_create();
	ctl = control_new(loop, &ops, NULL);
}

static void end(void)
{
	forget_answer();
	control_free(ctl);
	qb_loop_destroy(loop);
	world_free(w);
}

TestSuite(access, .init = begin, .fini = end, .timeout = 120);

static void submit(uint64_t client, const struct peer *peer, const Hv__ControlRequest *req)
{
	uint8_t packed[256] = {0};

	forget_answer();
	control_request(ctl, client, peer, packed, hv__control_request__pack(req, packed));
}

static enum hv_rc await_answer(void)
{
	while (!answer)
		qb_loop_run(loop);
	return (enum hv_rc)answer->rc;
}

static enum hv_rc ask(const struct peer *peer, const Hv__ControlRequest *req)
{
	submit(1, peer, req);
	return await_answer();
}

/* Sets a field of a oneof to an empty message, which is returned. The caller frees it. */
static void *choose(ProtobufCMessage *m, const char *name)
{
	const ProtobufCFieldDescriptor *field =
	    protobuf_c_message_descriptor_get_field_by_name(m->descriptor, name);
	const ProtobufCMessageDescriptor *type = field->descriptor;
	void *body = hv_xcalloc(1, type->sizeof_message);

	protobuf_c_message_init(type, body);
	memcpy((char *)m + field->offset, &body, sizeof(body));
	memcpy((char *)m + field->quantifier_offset, &field->id, sizeof(field->id));
	return body;
}

/* Both declare `req`. */
#define REQUEST(name)                                                                              \
	Hv__ControlRequest req = HV__CONTROL_REQUEST__INIT;                                        \
	_cleanup_free_ void *body = choose(&req.base, name)
#define COMMAND(name)                                                                              \
	REQUEST("command");                                                                        \
	_cleanup_free_ void *command_body = choose(body, name)

static enum hv_rc ask_by_token(const char *token, Hv__ControlRequest req)
{
	req.access_token = (char *)token;
	return ask(&worker, &req);
}

static void assert_needs(const Hv__ControlRequest *req, enum role least, const char *what)
{
	bool only_local = req->body_case == HV__CONTROL_REQUEST__BODY_LUN;

	for (enum role role = NO_ROLE; role <= ADMIN; role = next_role(role)) {
		enum hv_rc rc = ask_by_token(role ? role_name(role) : "", *req);

		cr_assert_eq(rc == (role ? HV_NOT_PERMITTED : HV_BAD_TOKEN),
			     role < least || only_local, "%s for the token %s: %s", what,
			     role_name(role), answer->text);
		cr_assert(role >= least || (!*actor && !answer->body_case), "%s: its handler ran",
			  what);
	}
	for (enum role role = NO_ROLE; role <= ADMIN; role = next_role(role)) {
		bool refused = ask(&peers[role], req) == HV_NOT_PERMITTED;

		cr_assert_eq(refused, role < least, "%s for %s: %s", what, role_name(role),
			     answer->text);
		cr_assert(!refused || (!*actor && !answer->body_case), "%s: its handler ran", what);
	}
}

/* ---- roles */

/* test_control.c proves that each request of the protocol has a row. */
Test(access, every_request_with_every_role)
{
	static const struct {
		unsigned field;
		enum role least;
	} rows[] = {
#define HANDLE(body, handler, node, role) {HV__CONTROL_REQUEST__BODY_##body, role},
#define ANSWER(body, name, type, node, role) HANDLE(body, name, node, role)
	    REQUEST_LIST(ANSWER, HANDLE)};

	for (size_t i = 0; i < ARRAY_SIZE(rows); i++) {
		const char *name = protobuf_c_message_descriptor_get_field(
				       &hv__control_request__descriptor, rows[i].field)
				       ->name;
		REQUEST(name);

		cr_assert_geq(rows[i].least, VIEWER);
		assert_needs(&req, strcmp(name, "command") == 0 ? ADMIN : rows[i].least, name);
	}
}

Test(access, every_command_with_every_role)
{
	/* Written out again, so that no command gets to operators by a slip. */
	static const char operators[] = " vm_start vm_stop vm_migrate vm_save vm_pause vm_resume "
					"vm_reset vm_reboot vm_lock node_drain "
					"node_resume node_release fence_test op_cancel balance "
					"vm_backup vm_restart failover_acknowledge ";

	for (unsigned i = 0; i < hv__command__descriptor.n_fields; i++) {
		const ProtobufCFieldDescriptor *field = &hv__command__descriptor.fields[i];
		_cleanup_free_ char *word = hv_xasprintf(" %s ", field->name);

		if (field->flags & PROTOBUF_C_FIELD_FLAG_ONEOF) {
			COMMAND(field->name);

			assert_needs(&req, strstr(operators, word) ? OPERATOR : ADMIN, field->name);
		}
	}
}

Test(access, unknown_requests_and_fields_are_for_root)
{
	ProtobufCMessageUnknownField unknown = {.tag = 9999, .len = 1, .data = (uint8_t[]){1}};
	COMMAND("vm_stop");
	ProtobufCMessage *parts[] = {body, command_body};

	assert_needs(&(Hv__ControlRequest)HV__CONTROL_REQUEST__INIT, ADMIN, "an unknown request");
	cr_assert_eq(answer->rc, HV_PROTOCOL);
	for (size_t i = 0; i < ARRAY_SIZE(parts); i++) {
		parts[i]->unknown_fields = &unknown;
		parts[i]->n_unknown_fields = 1;
		assert_needs(&req, ADMIN, "an unknown field");
		parts[i]->n_unknown_fields = 0;
	}
}

Test(access, a_forced_start_is_for_root)
{
	COMMAND("vm_start");

	req.command->vm_start->force = true;
	assert_needs(&req, ADMIN, "vm start --force");
}

Test(access, the_whole_state_is_for_root)
{
	REQUEST("snapshot");

	assert_needs(&req, ADMIN, "backup");
}

Test(access, domain_xml_is_for_root)
{
	REQUEST("vm_show");

	req.vm_show->xml = true;
	assert_needs(&req, ADMIN, "vm show --xml");
}

Test(access, a_role_that_ends_during_the_look_up_does_not_count)
{
	REQUEST("status");

	submit(1, &peers[VIEWER], &req);
	set(w, "viewers", "missing");
	cr_assert_eq(await_answer(), HV_NOT_PERMITTED);
	cr_assert_eq(ask(&peers[NO_ROLE], &req), HV_NOT_PERMITTED,
		     "a missing group is not group 0");
	cr_assert(strstr(answer->text, "'missing' does not exist"), "%s", answer->text);
}

Test(access, the_settings_take_one_group_and_need_level_3)
{
	struct world *old = world_of_level(2, 2);

	set(old, "viewers", "look");
	cr_assert_eq(old->rc, HV_REFUSED);
	world_free(old);
	set(w, "viewers", "look,ops");
	cr_assert_eq(w->rc, HV_BAD_INPUT);
	set(w, "viewers", "domain users@example.org");
	cr_assert_eq(w->rc, HV_OK);
}

Test(access, a_name_service_that_hangs_does_not_hold_up_root)
{
	COMMAND("vm_stop");

	hangs = true;
	cr_assert_eq(ask(&peers[OPERATOR], &req), HV_TRY_AGAIN);
	for (uint64_t client = 2; client < 2 + NAME_LOOKUP_THREADS; client++) {
		submit(client, &peers[OPERATOR], &req);
		control_gone(ctl, client);
	}
	submit(1, &peers[ADMIN], &req);
	cr_assert_str_eq(actor, "root@host1");
	ask(&(struct peer){.login_uid = ALICE}, &req);
	cr_assert_str_eq(actor, "uid 1000 as root@host1");
}

/* ---- the audit trail */

Test(access, the_actor_is_the_person_behind_sudo)
{
	COMMAND("vm_stop");

	req.command->actor = "somebody else";
	req.sudo_user = "bob";
	ask(&peers[ADMIN], &req);
	cr_assert_str_eq(actor, "root@host1", "a client cannot choose its name");
	ask(&(struct peer){.login_uid = NAMELESS}, &req);
	cr_assert_str_eq(actor, "uid 1001 as root@host1");
	ask(&peers[OPERATOR], &req);
	cr_assert_str_eq(actor, "alice@host1");
	ask(&(struct peer){NAMELESS, ALICE, (gid_t[]){OPS}, 1, false}, &req);
	cr_assert_str_eq(actor, "alice as uid 1001@host1");
}

/* ---- host queries */

Test(access, queries_about_guests)
{
	static const struct {
		uint32_t kind;
		enum role least;
		bool guest_admins, audited;
	} rows[] = {
	    {HV_QUERY_GUEST_INFO, VIEWER, false, false},
	    {HV_QUERY_GUEST_TIME, VIEWER, false, false},
	    {HV_QUERY_GUEST_TIME_SYNC, OPERATOR, false, true},
	    {HV_QUERY_SCREENSHOT, OPERATOR, true, false},
	    {HV_QUERY_CONSOLE_WATCH, OPERATOR, true, false},
	    {HV_QUERY_CONSOLE_WRITE, ADMIN, true, true},
	    {HV_QUERY_DISPLAY_CHECK, ADMIN, true, false},
	    {HV_QUERY_DISPLAY, ADMIN, true, true},
	    {HV_QUERY_SEND_KEYS, ADMIN, true, true},
	    {HV_QUERY_GUEST_EXEC, ADMIN, true, true},
	};
	REQUEST("query");

	req.query->vm = "web1";
	for (size_t i = 0; i < ARRAY_SIZE(rows); i++) {
		req.query->kind = rows[i].kind;
		assert_needs(&req, rows[i].least, "a query");
		cr_assert_eq(*actor != '\0', rows[i].audited);
		/* propose() fails here, and so does the start of a relay. */
		cr_assert_eq(answer->rc, rows[i].audited ? HV_LIMIT : HV_FAILED, "%s",
			     answer->text);
	}
	set(w, "viewers", "");
	set(w, "guest_admins", "look");
	for (size_t i = 0; i < ARRAY_SIZE(rows); i++) {
		req.query->kind = rows[i].kind;
		cr_assert_eq(ask(&peers[VIEWER], &req) != HV_NOT_PERMITTED, rows[i].guest_admins);
	}
	cr_assert_eq(ask(&peers[OPERATOR], &req), HV_NOT_PERMITTED);
}

Test(access, malformed_queries_are_refused)
{
	REQUEST("query");

	req.query->kind = HV_QUERY_GUEST_EXEC;
	cr_assert_eq(ask(&peers[ADMIN], &req), HV_BAD_INPUT, "no VM");
	req.query->vm = "web1";
	req.query->all = true;
	cr_assert_eq(ask(&peers[ADMIN], &req), HV_BAD_INPUT, "all hosts");
	req.query->all = false;
	req.query->body = (ProtobufCBinaryData){2, (uint8_t[]){15 << 3, 1}};
	cr_assert_eq(ask(&peers[ADMIN], &req), HV_BAD_INPUT, "an unknown field");
	req.query->body.len = 1;
	cr_assert_eq(ask(&peers[ADMIN], &req), HV_BAD_INPUT, "half a field");
}

Test(access, an_image_changes_only_at_the_level_that_audits_it)
{
	Hv__ControlRequest req = HV__CONTROL_REQUEST__INIT;
	Hv__ImageChange change = HV__IMAGE_CHANGE__INIT;
	Hv__Command command = HV__COMMAND__INIT;

	req.body_case = HV__CONTROL_REQUEST__BODY_COMMAND;
	req.command = &command;
	command.body_case = HV__COMMAND__BODY_IMAGE_CHANGE;
	command.image_change = &change;
	change.storage = "iso";
	change.name = "a\033[2J.iso";
	cr_assert_eq(ask(&peers[ADMIN], &req), HV_BAD_INPUT);
	change.name = "a.iso";
	assert_needs(&req, ADMIN, "an image's change");
	cr_assert_str_not_empty(actor);
	w->c->feature = gate_level(GATE_IMAGES) - 1;
	cr_assert_eq(ask(&peers[ADMIN], &req), HV_REFUSED);
	cr_assert_str_empty(actor);
}

Test(access, exec_waits_for_the_level_that_audits_it)
{
	REQUEST("query");

	req.query->kind = HV_QUERY_GUEST_EXEC;
	req.query->vm = "web1";
	w->c->feature = gate_level(GATE_GUEST_ACCESS) - 1;
	cr_assert_eq(ask(&peers[ADMIN], &req), HV_REFUSED);
	cr_assert_str_empty(actor);
}

/* ---- access tokens */

Test(access, a_token_is_named_and_counts_also_for_root)
{
	COMMAND("vm_stop");

	ask_by_token("operator", req);
	cr_assert_str_eq(actor, "token:operator@host1");
	req.access_token = "viewer";
	cr_assert_eq(ask(&peers[ADMIN], &req), HV_NOT_PERMITTED);
}

Test(access, a_revoked_token_loses_its_connections_at_once)
{
	REQUEST("status");

	for (enum role role = VIEWER; role <= ADMIN; role = next_role(role)) {
		req.access_token = (char *)role_name(role);
		submit(role, &worker, &req);
	}
	remove_token("operator");
	control_settled(ctl);
	cr_assert_eq(hung_up, 1U << OPERATOR);
	cr_assert_eq(ask_by_token("operator", req), HV_BAD_TOKEN);
}

Test(access, an_expired_token_does_too)
{
	REQUEST("status");

	add_token("brief", VIEWER, false, 60);
	cr_assert_eq(ask_by_token("brief", req), HV_OK);
	w->now_us += 61 * HV_US_PER_S;
	while (!hung_up)
		qb_loop_run(loop);
	cr_assert_eq(ask_by_token("brief", req), HV_BAD_TOKEN);
	cr_assert_str_eq(answer->text, "the token has expired");
}

#define DAY_S 86400

/* `secret` "": it stays. `valid_s` 0: the expiry does. */
static void set_token(const char *name, const char *secret, uint32_t grace_s, uint32_t valid_s)
{
	_cleanup_free_ char *hash = *secret ? access_token_hash(secret) : hv_xstrdup("");
	Hv__AccessTokenSet set = HV__ACCESS_TOKEN_SET__INIT;
	Hv__Command cmd = HV__COMMAND__INIT;

	set.name = (char *)name;
	set.hash = hash;
	set.grace_s = grace_s;
	set.sets_valid = valid_s > 0;
	set.valid_s = valid_s;
	cmd.body_case = HV__COMMAND__BODY_ACCESS_TOKEN_SET;
	cmd.access_token_set = &set;
	command(w, &cmd);
}

Test(access, a_rotated_secret_counts_only_within_its_grace)
{
	REQUEST("status");

	set_token("viewer", "second", 60, 0);
	cr_assert_eq(ask_by_token("second", req), HV_OK);
	cr_assert_eq(ask_by_token("viewer", req), HV_OK);
	w->now_us += 61 * HV_US_PER_S;
	while (!hung_up)
		qb_loop_run(loop);
	cr_assert_eq(ask_by_token("viewer", req), HV_BAD_TOKEN);
	set_token("viewer", "third", 60, 0);
	set_token("viewer", "fourth", 0, 0);
	cr_assert_eq(ask_by_token("second", req), HV_BAD_TOKEN);
	cr_assert_eq(ask_by_token("third", req), HV_BAD_TOKEN);
	set_token("viewer", "operator", 0, 0);
	cr_assert_eq(w->rc, HV_BAD_INPUT, "that is another token's secret");
	cr_assert_eq(ask_by_token("fourth", req), HV_OK);
}

Test(access, an_expired_secret_comes_back_by_an_extension_and_not_by_a_grace)
{
	REQUEST("status");

	add_token("extended", VIEWER, false, 60);
	add_token("rotated", VIEWER, false, 60);
	w->now_us += 61 * HV_US_PER_S;
	set_token("extended", "", 0, 60);
	set_token("rotated", "new", 60, 60);
	cr_assert_eq(ask_by_token("extended", req), HV_OK);
	cr_assert_eq(ask_by_token("rotated", req), HV_BAD_TOKEN);
	cr_assert_eq(ask_by_token("new", req), HV_OK);
}

static void assert_reported(uint64_t after_s, bool coordinates, const char *code)
{
	_cleanup_message_ Hv__Conditions *raised = NULL;

	token_expiry_look(w->c, w->c->wall_ms + after_s * 1000, coordinates);
	raised = conditions_raised();
	cr_assert_eq(raised->n_items, code != NULL, "after %d s", (int)after_s);
	cr_assert(!code || strcmp(raised->items[0]->code, code) == 0);
}

Test(access, a_long_lived_token_is_reported_until_it_is_extended)
{
	add_token("fence", VIEWER, false, 90 * DAY_S);
	assert_reported(80ULL * DAY_S, true, NULL); /* nobody can use it */
	w->c->api.enabled = true;
	assert_reported(75ULL * DAY_S, true, NULL);
	assert_reported(77ULL * DAY_S, true, "token-expiring");
	assert_reported(77ULL * DAY_S, false, NULL);
	assert_reported(400ULL * DAY_S, true, "token-expired");
	w->c->api.enabled = false;
	set_token("fence", "", 0, 500 * DAY_S);
	w->c->api.enabled = true;
	assert_reported(400ULL * DAY_S, true, NULL);
}

Test(access, a_short_lived_token_is_reported_only_while_it_is_tried)
{
	REQUEST("status");

	add_token("brief", VIEWER, false, 60);
	w->c->api.enabled = true;
	assert_reported(59, true, NULL);
	assert_reported(61, true, NULL);
	w->now_us += 61 * HV_US_PER_S;
	cr_assert_eq(ask_by_token("brief", req), HV_BAD_TOKEN);
	assert_reported(62, false, "token-expired");
	assert_reported(62 + TOKEN_USE_REPORTED_MS / 1000, true, NULL);
}

Test(access, a_host_without_quorum_takes_no_token)
{
	REQUEST("status");

	alone = true;
	cr_assert_eq(ask_by_token("administrator", req), HV_NO_QUORUM);
}

Test(access, a_token_has_a_limit_of_logins_that_spares_others)
{
	REQUEST("access_self");

	req.access_token = "viewer";
	for (uint64_t client = 2; client < 2 + API_WORKERS_MAX / 2; client++)
		submit(client, &worker, &req);
	cr_assert_eq(answer->rc, HV_OK);
	cr_assert_eq(ask_by_token("viewer", req), HV_LIMIT);
	control_gone(ctl, 2);
	cr_assert_eq(ask_by_token("viewer", req), HV_OK);
	cr_assert_eq(ask_by_token("operator", req), HV_OK);
}

Test(access, tokens_leave_half_of_the_places_for_queries)
{
	REQUEST("query");
	uint64_t client = 2;

	for (enum role role = OPERATOR; role <= ADMIN; role = next_role(role)) {
		req.query->kind = HV_QUERY_SCREENSHOT;
		req.access_token = (char *)role_name(role);
		for (size_t i = 0; i < CONTROL_HEAVY_OF_TOKENS / 2; i++) {
			submit(client++, &worker, &req);
			cr_assert_neq(answer->rc, HV_TRY_AGAIN);
		}
		cr_assert_eq(ask_by_token(role_name(role), req), HV_TRY_AGAIN);
	}
	cr_assert_eq(ask_by_token("viewer", req), HV_TRY_AGAIN);
	req.access_token = "";
	cr_assert_neq(ask(&peers[ADMIN], &req), HV_TRY_AGAIN);
}

Test(access, members_leave_a_quarter_of_the_places)
{
	REQUEST("access_self");

	add_token("ann", NO_ROLE, false, 0);
	add_token("bob", NO_ROLE, false, 0);
	for (uint64_t client = 2; client < 2 + API_WORKERS_MAX * 3 / 4; client++) {
		req.access_token = client % 2 ? "ann" : "bob";
		submit(client, &worker, &req);
		cr_assert_eq(answer->rc, HV_OK);
	}
	cr_assert_eq(ask_by_token("ann", req), HV_LIMIT);
	cr_assert_eq(ask_by_token("viewer", req), HV_OK);
}

Test(access, guests_are_a_right_of_its_own_for_a_token)
{
	REQUEST("query");

	add_token("guests", VIEWER, true, 0);
	req.query->kind = HV_QUERY_DISPLAY;
	req.query->vm = "web1";
	cr_assert_eq(ask_by_token("operator", req), HV_NOT_PERMITTED);
	cr_assert_neq(ask_by_token("guests", req), HV_NOT_PERMITTED);
	req.query->kind = HV_QUERY_BACKUP_FILES;
	cr_assert_eq(ask_by_token("guests", req), HV_NOT_PERMITTED);
}

Test(access, a_taken_name_keeps_its_token)
{
	add_token("viewer", ADMIN, false, 0);
	cr_assert_eq(cluster_access_token(w->c, "viewer")->role, VIEWER);
	cr_assert_eq(cluster_api(w->c)->n_tokens, 3);
}
