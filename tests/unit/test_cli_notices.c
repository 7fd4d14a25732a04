/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Warnings and notes are part of the answer, in text and JSON alike. */
#include "proto/phrases.h"
#include "tests/unit/cli_check.h"
#include "base/base.h"
#include "base/text.h"
#include "cli/output/advice.h"
#include "clusterd/views/views.h"
#include "proto/message.h"

TestSuite(cli_notices, .timeout = 30);

static enum server_act warns(const Hv__ControlRequest *request, unsigned n,
			     Hv__ControlResponse *ret)
{
	accept_op(ret, 0);
	ret->command->warning = S("mind the gap");
	return SERVER_ANSWER;
}

static enum server_act refuses_the_second(const Hv__ControlRequest *request, unsigned n,
					  Hv__ControlResponse *ret)
{
	if (n == 1)
		return accept_op(ret, 0);
	ret->rc = HV_REFUSED;
	return SERVER_ANSWER;
}

static enum server_act switches_off(const Hv__ControlRequest *request, unsigned n,
				    Hv__ControlResponse *ret)
{
	return n == 1 ? accept_op(ret, 4096)
		      : give_op(ret, 1, 1, HV_OK, "warning: it was switched off");
}

static void has_one_notice(const struct run *r, const char *level, const char *code)
{
	json_auto_t *answer = json(r);
	const json_t *notices = json_object_get(answer, "notices");
	json_t *notice = json_array_get(notices, 0);

	cr_assert_eq(json_array_size(notices), 1, "%s", r->out);
	cr_assert_str_eq(text_at(notice, "level"), level);
	cr_assert_str_eq(text_at(notice, "code"), code);
	must_have(r->err, text_at(notice, "text"));
}

Test(cli_notices, a_warning_is_in_text_and_json)
{
	cr_assert_str_eq(runs(warns, "hvcluster vm unlock web1", 0)->err,
			 "warning: vm web1: mind the gap\n");
	has_one_notice(runs(warns, "hvcluster vm unlock web1 --json", 0), "warning",
		       "command-warning");
}

Test(cli_notices, a_note_after_the_result_is_in_its_document)
{
	has_one_notice(
	    runs(refuses_the_second, "hvcluster settings set viewers no-such-group --json", 0),
	    "note", "unknown-group");
}

Test(cli_notices, an_error_has_notices_too)
{
	has_one_notice(runs(refuses_the_second,
			    "hvcluster settings set drain_tries=3 survive=1 --json",
			    hv_rc_exit_status(HV_REFUSED)),
		       "warning", "partly-done");
}

Test(cli_notices, the_warning_of_an_operation_is_a_notice)
{
	has_one_notice(runs(switches_off, "hvcluster vm stop web1 --wait --json", 0), "warning",
		       "operation-warning");
}

static enum server_act finds_it_so(const Hv__ControlRequest *request, unsigned n,
				   Hv__ControlResponse *ret)
{
	return n == 1 ? accept_op(ret, 4096) : give_op(ret, 1, 1, HV_OK, PHRASE_UNCHANGED);
}

Test(cli_notices, a_task_may_find_nothing_to_change)
{
	must_have(runs(finds_it_so, "hvcluster disk resize web1 vda 1G", 0)->out,
		  "vm web1: unchanged\n");
	must_have(runs(finds_it_so, "hvcluster vm set web1 vcpus=1 --json", 0)->out,
		  "\"changed\": false");
}

static uint32_t op_codes;

static enum server_act ends_with_codes(const Hv__ControlRequest *request, unsigned n,
				       Hv__ControlResponse *ret)
{
	enum server_act act =
	    n == 1 ? accept_op(ret, 4096) : give_op(ret, 1, 1, HV_OK, "see /srv/warning: a");

	if (n > 1)
		ret->op->codes = CODE_KNOWN | op_codes;
	return act;
}

Test(cli_notices, the_codes_of_an_operation_become_booleans)
{
	static const uint32_t cases[] = {0, CODE_WARNS, CODE_UNCHANGED};

	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		const char *out;

		op_codes = cases[i];
		out = runs(ends_with_codes, "hvcluster vm stop web1 --wait --json", 0)->out;
		must_have(out, op_codes == CODE_WARNS ? "\"warns\": true" : "\"warns\": false");
		must_have(out, op_codes == CODE_UNCHANGED ? "\"unchanged\": true"
							  : "\"unchanged\": false");
		cr_assert_eq(strstr(out, "operation-warning") != NULL, op_codes == CODE_WARNS);
		cr_assert(!strstr(out, "\"codes\""));
	}
}

Test(cli_notices, a_complete_command_is_advice)
{
	json_auto_t *start = advice_of("hvcluster vm start web1 --on host2 --wait");
	json_auto_t *meant = json_pack("{ss s[s] s{ss sb} ss}", "verb", "vm start", "args", "web1",
				       "options", "on", "host2", "wait", true, "effect", "changes");
	json_auto_t *show = advice_of("hvcluster vm explain web1");
	json_auto_t *confirm = advice_of("hvcluster fence confirm host2");
	json_auto_t *set = advice_of("hvcluster vm set web1 backup_skip=none");

	cr_assert(json_equal(start, meant));
	cr_assert_str_eq(text_at(show, "effect"), "shows");
	cr_assert_str_eq(text_at(confirm, "effect"), "dangerous");
	cr_assert_str_eq(text_at(set, "effect"), "changes");
}

Test(cli_notices, advice_that_ends_a_protection_is_dangerous)
{
	static const char *const lines[] = {"hvcluster backups unpin web1 1a2b3c4d --wait",
					    "hvcluster quorum device remove",
					    "hvcluster replica test web1 --end",
					    "hvcluster replica release web1",
					    "hvcluster vm unlock web1",
					    "hvcluster vm start web1 --ignore-images"};

	for (size_t i = 0; i < ARRAY_SIZE(lines); i++) {
		json_auto_t *advice = advice_of(lines[i]);

		cr_assert_str_eq(text_at(advice, "effect"), "dangerous", "%s", lines[i]);
	}
}

Test(cli_notices, placeholders_and_sentences_are_no_advice)
{
	static const char *const hints[] = {"",
					    "hvcluster ",
					    "hvcluster vm start VM",
					    "hvcluster vm start",
					    CMD("hvcluster vm stop web1") " first",
					    "hvcluster vm set web1 memory=SIZE",
					    "hvcluster vm start web1 --on",
					    "hvcluster vm start web1 -",
					    "hvcluster vm start web1, or wait",
					    "hvcluster vm edit web1",
					    "hvcluster help vm",
					    "see 'hvcluster status'",
					    "systemctl start corosync"};

	for (size_t i = 0; i < ARRAY_SIZE(hints); i++)
		cr_assert(json_is_null(advice_of(hints[i])), "%s", hints[i]);
}

static enum server_act quotes_a_guest(const Hv__ControlRequest *request, unsigned n,
				      Hv__ControlResponse *ret)
{
	if (n > 1)
		return give_op(ret, 1, 1, HV_FAILED, "hvcluster vm stop db1");
	accept_op(ret, 4096);
	ret->command->warning = S("see 'hvcluster vm stop db1'");
	return SERVER_ANSWER;
}

Test(cli_notices, a_command_in_a_message_is_no_advice)
{
	json_auto_t *said = json(runs(quotes_a_guest, "hvcluster vm reboot web1 --wait --json",
				      hv_rc_exit_status(HV_FAILED)));
	const char *verb = "";

	cr_assert_eq(json_unpack(said, "{s[{sn}] s{s{ss}}}", "notices", "advice", "error", "advice",
				 "verb", &verb),
		     0);
	cr_assert_str_eq(verb, "vm explain");
}

/* ---- what an error is about (cli/output/fault.h) */

static const char *refusal, *refusal_hint;

static enum server_act refuses_so(const Hv__ControlRequest *request, unsigned n,
				  Hv__ControlResponse *ret)
{
	static Hv__ControlResponse *made;

	message_freep(&made);
	made = MESSAGE_NEW(control_response);
	made->rc = view_fail(made, HV_REFUSED, refusal_hint, AS_WORDED, refusal);
	*ret = *made;
	return SERVER_ANSWER;
}

static void is_about(json_t *fault, const char *about, const char *remedies)
{
	_cleanup_free_ char *found = json_dumps(json_object_get(fault, "remedies"), JSON_COMPACT);

	cr_assert_str_eq(text_at(fault, "about"), about, "'%s': %s", text_at(fault, "about"),
			 text_at(fault, "text"));
	cr_assert_str_eq(found, remedies);
}

Test(cli_notices, an_error_names_its_option_and_the_remedies)
{
	static const char *const rows[][5] = {
	    {"vm start web1 --on host9", "there is no host " TYPED("host9"), "", "--on", "[]"},
	    {"vm start web1", "VM " TYPED("web1") " waits",
	     ADD_OPT("--force") OR_ELSE CMD("hvcluster vm stop web1 --wait"), "VM",
	     "[\"--force\"]"},
	    {"vm start web1", "no", "hvcluster vm start web1 --ignore-images", "",
	     "[\"--ignore-images\"]"},
	    {"vm start web1 --force", TYPED("it") " says --force", ADD_OPT("--nonsense"), "", "[]"},
	    {"vm start web1 --force", "no", LEAVE_OUT_OPT("--force"), "--force", "[]"},
	    {"vm lock web1 backup", TYPED("web1") ": " TYPED("backup") " is no reason", "",
	     "REASON", "[]"},
	    {"settings set survive=9", TYPED("survive") " is too high", "", "survive=", "[]"},
	    {"vm start web1", ABOUT("--on") "no", "", "--on", "[]"},
	    {"vm start web1", ABOUT("--nonsense") "no", "", "", "[]"},
	    /* Nothing is declared, as by a host of 0.19.0: `about` is what it was then. */
	    {"vm start web1 --on host9", "there is no host 'host9'", "add --force", "--on", "[]"},
	};

	for (size_t i = 0; i < ARRAY_SIZE(rows); i++) {
		_cleanup_free_ char *line = hv_xasprintf("hvcluster %s --json", rows[i][0]);
		json_auto_t *answer = NULL;

		refusal = rows[i][1];
		refusal_hint = rows[i][2];
		answer = json(runs(refuses_so, line, hv_rc_exit_status(HV_REFUSED)));
		is_about(json_object_get(answer, "error"), rows[i][3], rows[i][4]);
	}
}

Test(cli_notices, a_hint_is_plain_text_and_ways)
{
	json_auto_t *meant =
	    json_loads("[{\"parts\": [{\"kind\": \"add\", \"text\": \"add \"},"
		       " {\"kind\": \"option\", \"text\": \"--on HOST\", \"option\": \"--on\"}]},"
		       " {\"parts\": [{\"kind\": \"or\", \"text\": \"; or \"},"
		       " {\"kind\": \"command\", \"text\": \"'hvcluster vm stop db1 --wait'\","
		       " \"verb\": \"vm stop\", \"args\": [\"db1\"], \"shows\": false}]}]",
		       0, NULL);
	json_auto_t *answer = NULL;
	const struct run *r;

	refusal = ABOUT("--on") "VM '" TYPED("web1") "' waits";
	refusal_hint = ADD_OPT("--on HOST") OR_ELSE QUOTED_CMD("hvcluster vm stop db1 --wait");
	r = runs(refuses_so, "hvcluster vm start web1 --json", hv_rc_exit_status(HV_REFUSED));
	answer = json(r);
	cr_assert_str_eq(r->err, "hvcluster: VM 'web1' waits\n"
				 "  try: add --on HOST; or 'hvcluster vm stop db1 --wait'\n");
	cr_assert(json_equal(json_object_get(json_object_get(answer, "error"), "ways"), meant),
		  "%s", r->out);
}

static enum server_act repeats_marks(const Hv__ControlRequest *request, unsigned n,
				     Hv__ControlResponse *ret)
{
	ret->rc = HV_REFUSED;
	ret->text = S(ABOUT("--on") CMD("hvcluster vm stop db1"));
	ret->hint = S(ADD_OPT("--force"));
	return SERVER_ANSWER;
}

Test(cli_notices, marks_in_a_quoted_text_declare_nothing)
{
	_cleanup_free_ char *quoted =
	    wording_format(ABOUT("%s") SUBJECT " says %s", "VM", "web1", OPT("--force"));
	json_auto_t *answer = json(
	    runs(repeats_marks, "hvcluster vm start web1 --json", hv_rc_exit_status(HV_REFUSED)));
	json_t *error = json_object_get(answer, "error");

	cr_assert(!wording_has_marks(quoted) && text_starts(quoted, "'web1' says "), "%s", quoted);
	is_about(error, "", "[]");
	cr_assert_null(json_object_get(error, "parts"));
}

Test(cli_notices, a_dry_run_names_each_bad_value)
{
	json_auto_t *answer =
	    json(runs(NULL, "hvcluster vm create a --memory 1 --disk 2 --dry-run --json", 7));
	json_t *further = json_array_get(json_object_get(answer, "notices"), 0);

	is_about(json_object_get(answer, "error"), "--memory", "[]");
	cr_assert_str_eq(text_at(further, "code"), "obstacle");
	is_about(further, "--disk", "[]");
}

static enum server_act has_locked_vm(const Hv__ControlRequest *request, unsigned n,
				     Hv__ControlResponse *ret)
{
	static Hv__VmShowResponse show = HV__VM_SHOW_RESPONSE__INIT;
	static Hv__VmInfo vm = HV__VM_INFO__INIT;

	cr_assert_neq(request->body_case, HV__CONTROL_REQUEST__BODY_COMMAND);
	vm.state = S("running");
	vm.node = S("host1");
	show.vm = &vm;
	show.why_not_removed = S("it is locked\nhvcluster vm unlock web1");
	ret->body_case = HV__CONTROL_RESPONSE__BODY_VM_SHOW;
	ret->vm_show = &show;
	return SERVER_ANSWER;
}

Test(cli_notices, a_dry_run_of_a_removal_lists_all_obstacles_and_sends_nothing)
{
	const struct run *r = runs(has_locked_vm, "hvcluster vm remove web1 --dry-run --json", 4);
	json_auto_t *answer = json(r);
	const json_t *notices = json_object_get(answer, "notices");

	cr_assert(r->requests == 3 && json_array_size(notices) == 3, "%s", r->out);
	is_about(json_array_get(notices, 0), "", "[\"--stop\"]");
	cr_assert_str_eq(text_at(json_array_get(notices, 1), "hint"), "hvcluster vm unlock web1");
	cr_assert_str_eq(text_at(json_array_get(notices, 2), "code"), "not-computed");
}
