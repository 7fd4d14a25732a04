/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/jobs/op_result.h"

#include "clusterd/proposer.h"
#include "resource/brain.h"

#include <stdio.h>

bool op_result_is_unreadable(const Hv__Event *ev, struct op_failure *ret)
{
	const Hv__OpResult *bad = ev->op_result;
	Hv__OpResult *r = &ret->result;
	const char *why = "it is too large";

	if (ev->body_case != HV__EVENT__BODY_OP_RESULT ||
	    (event_valid(ev, &why) && hv__event__get_packed_size(ev) <= PROPOSER_EVENT_MAX))
		return false;
	snprintf(ret->text, sizeof(ret->text), "the host's answer cannot be read (%s)", why);
	hv__op_result__init(r);
	r->op = bad->op;
	r->attempt = bad->attempt;
	r->node = bad->node;
	r->rc = HV_PROTOCOL;
	r->text = ret->text;
	r->observed =
	    protobuf_c_enum_descriptor_get_value(&hv__observed__descriptor, (int)bad->observed)
		? bad->observed
		: HV__OBSERVED__OBSERVED_UNKNOWN;
	r->cause = bad->cause;
	return true;
}
