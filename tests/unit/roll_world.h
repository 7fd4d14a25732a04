/* SPDX-License-Identifier: GPL-2.0-or-later */
/* roll_world.h - the commands of a roll, and the answers of its hosts. */
#ifndef HV_TESTS_UNIT_ROLL_WORLD_H
#define HV_TESTS_UNIT_ROLL_WORLD_H

#include "resource/controller/maintenance/roll.h"
#include "resource/forecast/roll_forecast.h"
#include "tests/unit/brain_world.h"

#include <criterion/criterion.h>
#include <string.h>

#define ALWAYS HV__ROLL_REBOOT__REBOOT_ALWAYS
#define NEVER HV__ROLL_REBOOT__REBOOT_NEVER

static inline const struct roll *roll(const struct world *w)
{
	return cluster_roll(w->c);
}

static inline void begin_with(struct world *w, Hv__Roll m)
{
	Hv__Command cmd = HV__COMMAND__INIT;

	m.base = ((Hv__Roll)HV__ROLL__INIT).base;
	cmd.body_case = HV__COMMAND__BODY_ROLL;
	cmd.roll = &m;
	command(w, &cmd);
}

static inline void go_on(struct world *w, bool skip, bool restart_vms)
{
	Hv__Command cmd = HV__COMMAND__INIT;
	Hv__RollContinue m = HV__ROLL_CONTINUE__INIT;
	Hv__RollOptions options = HV__ROLL_OPTIONS__INIT;

	options.restart_vms = restart_vms;
	m.options = &options;
	m.skip = skip;
	cmd.body_case = HV__COMMAND__BODY_ROLL_CONTINUE;
	cmd.roll_continue = &m;
	command(w, &cmd);
}

static inline void cancel(struct world *w)
{
	Hv__Command cmd = HV__COMMAND__INIT;
	Hv__RollCancel m = HV__ROLL_CANCEL__INIT;

	cmd.body_case = HV__COMMAND__BODY_ROLL_CANCEL;
	cmd.roll_cancel = &m;
	command(w, &cmd);
}

static inline void host_says(struct world *w, enum op_kind kind, enum hv_rc rc, const char *text,
			     bool reboot)
{
	const struct operation *o = running(w, kind, 0);
	Hv__Event ev = HV__EVENT__INIT;
	Hv__OpResult r = HV__OP_RESULT__INIT;

	cr_assert(o, "no %s runs in phase %s", op_kind_name(kind), roll_phase_name(roll(w)->phase));
	r.op = o->id;
	r.attempt = o->attempt;
	r.node = o->node;
	r.rc = rc;
	r.text = (char *)text;
	r.output = "first\nlast\n";
	r.reboot_asked = reboot;
	ev.body_case = HV__EVENT__BODY_OP_RESULT;
	ev.op_result = &r;
	step(w, &ev, o->node);
}

/* Hosts answer their checks with the real forecast, up to the first drain. */
static inline void checks(struct world *w)
{
	for (const struct operation *o; (o = running(w, OP_ROLL_CHECK, 0));) {
		struct image *state = brain_encode(w->c);
		_cleanup_free_ char *text = NULL;
		enum hv_rc rc =
		    roll_forecast(state, NULL, node(w, o->node)->name, roll(w)->restart_vms, &text);

		image_unref(state);
		host_says(w, OP_ROLL_CHECK, rc, text, false);
	}
}

static inline void vms_move(struct world *w)
{
	for (size_t i = 0; i < cluster_vm_count(w->c); i++) {
		const struct vm *v = cluster_vm_at(w->c, i);

		while (v->op) {
			enum op_kind kind = op(w, v->op)->kind;

			result(w, v->name, HV_OK,
			       kind == OP_VM_MIGRATE || kind == OP_VM_STOP ? ABSENT : RUNNING);
		}
	}
}

static inline void assert_at(const struct world *w, hv_node_id id, enum roll_phase phase)
{
	_cleanup_free_ char *text = roll_text(w->c);

	cr_assert(roll(w)->state == ROLL_RUNNING && roll_current(roll(w))->node == id &&
		      roll(w)->phase == phase,
		  "not host%u %s, but %s: %s", id, roll_phase_name(phase),
		  roll_state_name(roll(w)->state), text);
}

static inline void assert_ended(const struct world *w, enum roll_state state, enum hv_rc rc,
				const char *words)
{
	const struct operation *o = op(w, roll(w)->op);

	cr_assert_eq(roll(w)->state, state, "it is %s", roll_state_name(roll(w)->state));
	cr_assert_eq(o->rc, rc, "%s", o->text);
	cr_assert(strstr(o->text, words), "%s", o->text);
}

static inline void up_to_update(struct world *w, hv_node_id id)
{
	checks(w);
	vms_move(w);
	assert_at(w, id, ROLL_UPDATING);
	cr_assert_eq(node(w, id)->admin, NODE_MAINTENANCE);
}

static inline void comes_back(struct world *w, hv_node_id id)
{
	rebooted(w, id);
	view(w, "123", "", false);
	report(w, id, "");
}

static inline void end_of_turn(struct world *w, hv_node_id id)
{
	assert_at(w, id, ROLL_VERIFYING);
	tick(w, 5000);
	assert_at(w, id, ROLL_RESUMING);
	vms_move(w);
	tick(w, 1000);
}

static inline void whole_turn(struct world *w, hv_node_id id)
{
	up_to_update(w, id);
	host_says(w, OP_ROLL_UPDATE, HV_OK, "", false);
	end_of_turn(w, id);
}

#endif
