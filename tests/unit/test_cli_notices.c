/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Warnings and notes are part of the answer, in text and JSON alike. */
#include "tests/unit/cli_check.h"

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
