/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A start's result on its way into the log: malformed, with too many overlays, with devices. */
#include "clusterd/jobs/op_result.h"

#include "clusterd/jobs/device_terms.h"
#include "clusterd/jobs/overlay_facts.h"
#include "proto/message.h"
#include "tests/unit/brain_world.h"

#include <criterion/criterion.h>

static struct world *w;
static Hv__Event ev = HV__EVENT__INIT;
static Hv__OpResult r = HV__OP_RESULT__INIT;

/* web1 is being started after the loss of its host. */
static void setup(void)
{
	w = world_with_web1(3, 1);
	view(w, "23", "", false);
	fence_result(w, 1, HV_OK);
	r.op = vm_op(w, "web1")->id;
	r.attempt = vm_op(w, "web1")->attempt;
	r.node = ev.proposer = vm(w, "web1")->node;
	r.rc = HV_HELD;
	r.observed = ABSENT;
	ev.body_case = HV__EVENT__BODY_OP_RESULT;
	ev.op_result = &r;
}

static void teardown(void)
{
	world_free(w);
}

TestSuite(op_result, .init = setup, .fini = teardown);

Test(op_result, a_malformed_one_fails_its_operation_and_the_doubt_stays)
{
	Hv__Overlay o = HV__OVERLAY__INIT, *list[] = {&o};
	struct op_failure failure;

	cr_assert(!op_result_is_unreadable(&ev, &failure));
	o.path = "/srv/top";
	o.lies_on = "garbage";
	r.overlays = list;
	r.n_overlays = 1;
	r.fenced_node = 3;
	cr_assert(op_result_is_unreadable(&ev, &failure));
	cr_assert(!failure.result.fenced_node && strstr(failure.text, "overlays"));
	ev.op_result = &failure.result;
	step(w, &ev, r.node);
	cr_assert_eq(op(w, r.op)->rc, HV_PROTOCOL);
	cr_assert(vm(w, "web1")->node != r.node && vm(w, "web1")->find_overlays);
}

Test(op_result, one_that_fits_no_event_fails_too)
{
	_cleanup_free_ char *text = hv_xcalloc(1, HV_EVENT_MAX);
	Hv__StepResult changes = HV__STEP_RESULT__INIT;
	struct op_failure failure;

	changes.data = (ProtobufCBinaryData){HV_EVENT_MAX, (uint8_t *)text};
	r.step = &changes;
	cr_assert(op_result_is_unreadable(&ev, &failure) && !failure.result.step);
}

/* `layers` overlays on each of three disks: in a chain, or side by side. */
static void start_finds(unsigned layers, bool chain)
{
	_cleanup_message_ Hv__HvResult *found = MESSAGE_NEW(hv_result);

	for (unsigned i = 0; i < 3 * layers; i++) {
		Hv__Overlay *o = MESSAGE_NEW(overlay);

		o->path = hv_xasprintf("/srv/%u.%u", i % 3, i / 3 + 1);
		o->lies_on = hv_xasprintf("/srv/%u.%u", i % 3, chain ? i / 3 : 0);
		o->base_written_us = chain ? i / 3 : 0;
		o->written_us = i / 3 + 1;
		o->has_data = true;
		MESSAGE_APPEND(found, overlays, o);
	}
	overlay_report(w->c, uuid_of("web1"), found, &r);
	step(w, &ev, r.node);
}

Test(op_result, long_chains_are_folded_and_keep_their_tops)
{
	start_finds(24, true);
	cr_assert_eq(vm(w, "web1")->state, VM_STARTING);
	cr_assert_eq(vm(w, "web1")->n_overlays, 3);
	for (size_t i = 0; i < 3; i++)
		cr_assert(strstr(vm(w, "web1")->overlays[i], ".24"));
}

Test(op_result, too_many_rivals_hold_the_vm)
{
	start_finds(24, false);
	cr_assert_eq(vm(w, "web1")->reason.code, REASON_OVERLAY_HELD);
}

Test(op_result, a_start_records_the_models_of_its_devices)
{
	r.rc = HV_OK;
	r.observed = RUNNING;
	r.device_models = "pci/0000:65:00.0=10de:20b5:030200";
	step(w, &ev, r.node);
	observed(w, r.node, "web1", ABSENT, HV__CAUSE__CAUSE_CRASHED);
	cr_assert_str_eq(device_terms(w->c, vm(w, "web1"), r.node).models, r.device_models);
}
