/* SPDX-License-Identifier: GPL-2.0-or-later */
/* From the brain's steps to the archive's lines: one for each action, with its user and result. */
#include "base/text.h"
#include "clusterd/archive/action_lines.h"
#include "clusterd/archive/command_words.h"
#include "clusterd/requests/exec_words.h"
#include "proto/control.pb-c.h"
#include "proto/guest.pb-c.h"
#include "proto/redact.h"
#include "tests/unit/archive_box.h"
#include "tests/unit/brain_world.h"

static struct world *w;

/* Twice, as after a restart of either daemon. */
static void record(const struct world *world, const Hv__Event *ev)
{
	write_lines(action_lines_of(world->c, ev, &world->out));
	write_lines(action_lines_of(world->c, ev, &world->out));
}

static void begin(void)
{
	open_box();
	w = world_with_web1(2, 2);
	w->stepped = record;
}

static void end(void)
{
	world_free(w);
	close_box();
}

TestSuite(actions, .init = begin, .fini = end);

/* Oldest first, with " | " between them. */
static void expect_of(Hv__ActionQuery query, const char *wanted)
{
	_cleanup_message_ Hv__ActionLines *lines = read_lines(&query);
	_cleanup_buffer_ struct buffer b = {0};

	for (size_t i = lines->n_lines; i-- > 0;) {
		const Hv__ActionLine *l = lines->lines[i];

		buffer_join(&b, " | ", "%.*s: %s%s%s %s%s%s %s", (int)strcspn(l->user, "@"),
			    l->user, l->action, *l->vm ? " " : "", l->vm, l->node,
			    *l->target ? ">" : "", l->target, l->result);
	}
	cr_assert_str_eq(b.data ? b.data : "", wanted, "%s", b.data ? b.data : "no line");
}

static void expect(const char *wanted)
{
	expect_of(all_lines(), wanted);
}

static Hv__ActionQuery with_text(const char *text)
{
	Hv__ActionQuery query = all_lines();

	query.search = (char *)text;
	return query;
}

static void expect_newest(const char *details, const char *text)
{
	Hv__ActionQuery query = all_lines();
	_cleanup_message_ Hv__ActionLines *lines = read_lines(&query);

	cr_assert(strstr(lines->lines[0]->details, details), "%s", lines->lines[0]->details);
	cr_assert(strstr(lines->lines[0]->text, text), "%s", lines->lines[0]->text);
}

Test(actions, a_stop_and_a_start_are_a_line_each)
{
	vm_stop(w, "web1", false);
	expect("root: vm stop web1 host2 running");
	all_succeed(w);
	vm_start(w, "web1", "host1");
	all_succeed(w);
	expect("root: vm stop web1 host2 done | root: vm start web1 host1 done");
}

Test(actions, a_migration_names_both_hosts)
{
	vm_migrate(w, "web1", "");
	all_succeed(w);
	vm_migrate(w, "web1", "host2");
	result(w, "web1", HV_FAILED, RUNNING);
	expect(
	    "root: vm migrate web1 host2>host1 done | root: vm migrate web1 host1>host2 failed | "
	    "cluster: vm cleanup web1 host2 running");
}

Test(actions, the_moves_of_a_drain_have_its_user)
{
	node_drain(w, "host2");
	all_succeed(w);
	expect("root: host drain host2 done | root: vm migrate web1 host2>host1 done");
}

Test(actions, a_failover_is_the_clusters)
{
	view(w, "1", "", false);
	fence_result(w, 2, HV_OK);
	all_succeed(w);
	expect("cluster: fence host host2 done | cluster: vm start web1 host1 done");
	expect_newest("recovered from lost", "");
}

Test(actions, the_guest_and_a_crash_are_told_apart)
{
	observed(w, 2, "web1", ABSENT, HV__CAUSE__CAUSE_GUEST_SHUTDOWN);
	all_succeed(w);
	tick(w, 3600000);
	observed(w, 2, "web1", ABSENT, HV__CAUSE__CAUSE_CRASHED);
	all_succeed(w);
	expect("guest: vm stop web1 host2 done | cluster: vm start web1 host2 done | "
	       ": vm stop web1 host2 switched-off | cluster: vm start web1 host2 done");
}

Test(actions, a_job_may_find_that_the_guest_has_shut_down)
{
	vm_pause(w, "web1");
	result_absent(w, "web1", HV_FAILED, HV__CAUSE__CAUSE_GUEST_SHUTDOWN);
	expect_of(with_text("vm stop"), "guest: vm stop web1 host2 done");
}

Test(actions, a_change_tells_its_value_and_a_refusal_its_cause)
{
	vm_set(w, "web1", "priority", "5");
	expect_newest("priority=5", "");
	vm_set(w, "web1", "priority", "5");
	vm_start(w, "web9", "");
	expect("root: vm set web1 host2 done | root: vm set web1 host2 unchanged | "
	       "root: vm start web9  refused");
	expect_newest("", "web9");
}

Test(actions, secrets_stay_out)
{
	Hv__AlertAdd add = HV__ALERT_ADD__INIT;
	Hv__Command cmd = HV__COMMAND__INIT;
	Hv__ActionQuery query = all_lines();

	add.name = (char *)"chat";
	add.kind = (char *)"webhook";
	add.url = (char *)"gopher://sesame@example.org/sesame";
	add.password = add.headers = (char *)"sesame";
	cmd.body_case = HV__COMMAND__BODY_ALERT_ADD;
	cmd.alert_add = &add;
	command(w, &cmd);
	expect("root: alert add  refused");
	expect_newest("chat", "");
	query.search = (char *)"sesame";
	expect_of(query, "");
}

/* Every text of every command, with a mark in those that are secret, private or XML. */
Test(actions, no_marked_field_of_any_command_is_shown)
{
	const ProtobufCMessageDescriptor *type = &hv__command__descriptor;
	size_t marked = 0;

	for (const ProtobufCFieldDescriptor *b = type->fields; b < type->fields + type->n_fields;
	     b++) {
		_cleanup_message_ Hv__Command *cmd = MESSAGE_NEW(command);
		struct command_words words;

		if (!(b->flags & PROTOBUF_C_FIELD_FLAG_ONEOF))
			continue;
		message_set(&cmd->actor, "root@host1");
		cmd->body_case = (Hv__Command__BodyCase)b->id;
		cmd->vm_start = message_new(b->descriptor); /* of a union */
		for (const struct field_mark *m = field_marks; m->message; m++) {
			const ProtobufCFieldDescriptor *f =
			    protobuf_c_message_descriptor_get_field(m->message, m->number);

			if (m->message != b->descriptor || f->type != PROTOBUF_C_TYPE_STRING ||
			    f->label == PROTOBUF_C_LABEL_REPEATED)
				continue;
			message_set((char **)((char *)cmd->vm_start + f->offset), "sesame");
			marked++;
		}
		words = command_words_of(cmd);
		cr_assert(!words.action || !strstr(words.details, "sesame"), "%s", b->name);
		free(words.action);
		free(words.details);
	}
	cr_assert_gt(marked, 5);
}

Test(actions, a_rule_has_its_kind)
{
	rule_add(w, "home", HV__RULE_KIND__RULE_NODES, "web1", "host1 host2", true);
	expect_newest("home, nodes, web1", "");
}

Test(actions, notes_and_the_arguments_of_a_program_stay_out)
{
	Hv__GuestAccess access = HV__GUEST_ACCESS__INIT;
	Hv__Command cmd = HV__COMMAND__INIT;

	vm_set(w, "web1", "notes", "sesame");
	expect_newest("notes", "");
	access.name = (char *)"web1";
	access.what = (char *)"exec: mysql -psesame";
	cmd.body_case = HV__COMMAND__BODY_GUEST_ACCESS;
	cmd.guest_access = &access;
	command(w, &cmd);
	expect_of(with_text("exec: mysql"), "root: vm access web1 host2 accepted");
	access.what = (char *)"other words with sesame";
	access.summary = (char *)"ran: psql twice";
	command(w, &cmd);
	expect_of(with_text("ran: psql twice"), "root: vm access web1 host2 accepted");
	expect_of(with_text("sesame"), "");
}

Test(actions, a_program_is_logged_in_the_form_that_each_release_cuts)
{
	char *argv[] = {(char *)"mysql", (char *)"-psesame"};
	Hv__GuestExec exec = HV__GUEST_EXEC__INIT;
	_cleanup_free_ char *what = NULL;
	ProtobufCBinaryData packed;

	exec.argv = argv;
	exec.n_argv = ARRAY_SIZE(argv);
	packed = message_pack(&exec.base);
	what = exec_words_of(packed);
	free(packed.data);
	cr_assert_str_eq(what, "exec: mysql -psesame");
}

Test(actions, the_summary_of_a_program_has_no_argument)
{
	char *argv[] = {(char *)"mysql\t-psesame", (char *)"sesame"};
	Hv__GuestExec exec = HV__GUEST_EXEC__INIT;
	_cleanup_free_ char *summary = NULL;
	ProtobufCBinaryData packed;

	exec.argv = argv;
	exec.n_argv = ARRAY_SIZE(argv);
	packed = message_pack(&exec.base);
	summary = exec_words_summary(packed);
	free(packed.data);
	cr_assert_str_eq(summary, "exec: mysql");
}

Test(actions, a_restart_is_one_line)
{
	vm_restart(w, "web1");
	all_succeed(w);
	expect("root: vm restart web1 host2>host2 done");
}

Test(actions, a_cancellation_names_what_it_has_cancelled)
{
	vm_migrate(w, "web1", "");
	op_cancel_cmd(w, w->op);
	result(w, "web1", HV_CANCELLED, RUNNING);
	expect_of(with_text("cancel"),
		  "root: vm migrate web1 host2>host1 cancelled | root: op cancel web1 host2 done");
}

Test(actions, a_drain_by_stop_and_start_has_its_user)
{
	vm_set(w, "web1", "live_migration", "off");
	node_drain(w, "host2");
	all_succeed(w);
	expect_of(with_text("vm stop"), "root: vm stop web1 host2>host1 done");
}

Test(actions, filters)
{
	Hv__ActionQuery by_vm = all_lines(), by_user = by_vm, failed = by_vm, text = by_vm,
			host = by_vm;

	vm_start(w, "web9", "");
	view(w, "1", "", false);
	fence_result(w, 2, HV_OK);
	all_succeed(w);
	by_vm.uuid = (char *)uuid_of("web1");
	expect_of(by_vm, "cluster: vm start web1 host1 done");
	host.node = (char *)"host2";
	expect_of(host, "cluster: fence host host2 done");
	by_user.user = (char *)"root";
	failed.failed = true;
	text.search = (char *)"WEB9";
	expect_of(by_user, "root: vm start web9  refused");
	expect_of(failed, "root: vm start web9  refused");
	expect_of(text, "root: vm start web9  refused");
	by_user.user = (char *)"roo";
	text.search = (char *)"%";
	expect_of(by_user, "");
	expect_of(text, "");
}

/* ---- operations by id */

/* NULL: the archive does not have it. */
static Hv__OpInfo *archived(hv_op_id id)
{
	_cleanup_message_ Hv__ActionLines *found = read_lines(&(Hv__ActionQuery){.op = id});

	cr_assert(found->n_lines == 0 && found->n_ops <= 1);
	return found->n_ops ? message_unpack(&hv__op_info__descriptor, found->ops[0]->info) : NULL;
}

Test(actions, an_operation_is_found_after_it_has_left_the_state)
{
	_cleanup_message_ Hv__OpInfo *info = NULL;
	hv_op_id id;

	vm_migrate(w, "web1", "host1");
	id = w->op;
	cr_assert_null(archived(id));
	all_succeed(w);
	while (op(w, id))
		vm_start(w, "web1", "");
	info = archived(id);
	cr_assert(info && info->id == id && info->ended && info->permille == 1000);
	cr_assert(!strcmp(info->kind, "vm-request") && !strcmp(info->vm, "web1") &&
		  !strcmp(info->state, "done"));
	cr_assert_null(archived(id + 4000));
}

static void write_op(hv_op_id id, uint64_t day, bool routine)
{
	Hv__ActionLines *lines = MESSAGE_NEW(action_lines);
	Hv__EndedOp *ended = MESSAGE_NEW(ended_op);

	ended->op = id;
	ended->wall_ms = day * 86400000;
	ended->routine = routine;
	MESSAGE_APPEND(lines, ops, ended);
	write_lines(lines);
}

static bool has_op(hv_op_id id)
{
	_cleanup_message_ Hv__ActionLines *found = read_lines(&(Hv__ActionQuery){.op = id});

	return found->n_ops;
}

static void run_sql(const char *sql)
{
	struct archive_db db;

	archive_db_open(&db, folder, true);
	archive_db_run(&db, sql);
	cr_assert_null(db.error, "%s", db.error);
	archive_db_close(&db);
}

Test(actions, operations_are_kept_for_a_year_and_routine_ones_push_out_no_others)
{
	_cleanup_free_ char *fill =
	    hv_xasprintf("INSERT INTO operations VALUES (%d, 9, 0, '')", OPS_KEPT_MAX);

	write_op(1, 1000, false);
	write_op(2, 1000, true);
	run_sql(fill);
	write_op(3, 1001, true);
	cr_assert(has_op(1) && !has_op(2) && has_op(3));
	write_op(4, 1000 + ACTIONS_KEPT_DAYS, false);
	cr_assert(has_op(1));
	write_op(5, 1001 + ACTIONS_KEPT_DAYS, false);
	cr_assert(!has_op(1) && has_op(4) && has_op(5));
}

Test(actions, an_archive_without_the_table_of_operations_is_not_damaged)
{
	write_op(1, 1000, false);
	run_sql("DROP TABLE operations");
	cr_assert(!has_op(1));
}

Test(actions, a_stored_operation_of_0_18_is_read)
{
	_cleanup_message_ Hv__OpInfo *info = NULL;

	write_op(1, 1000, false);
	run_sql("INSERT INTO operations VALUES (-2, 4097, 1, x'"
		"0881201207766d2d7461736b1a04646f6e6522026462880101')");
	info = archived(4097);
	cr_assert(info && info->id == 4097 && info->ended);
	cr_assert(!strcmp(info->kind, "vm-task") && !strcmp(info->vm, "db"));
}
