/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The stored fields of a roll, and the words for its enums. */
#include "resource/state/cluster_priv.h"
#include "resource/state/field_rows.h"
#include "resource/state/state_fields.h"

#define WORD_OF(words, i) ((size_t)(i) < ARRAY_SIZE(words) ? (words)[i] : "?")

const char *roll_state_name(enum roll_state state)
{
	static const char *const words[] = {"none", "running", "stopped", "cancelled", "done"};

	return WORD_OF(words, state);
}

const char *roll_phase_name(enum roll_phase phase)
{
	static const char *const words[] = {
#define X(name, word, meaning) word,
	    ROLL_PHASE_LIST(X)
#undef X
	};

	return WORD_OF(words, phase);
}

const char *roll_phase_meaning(enum roll_phase phase)
{
	static const char *const words[] = {
#define X(name, word, meaning) meaning,
	    ROLL_PHASE_LIST(X)
#undef X
	};

	return WORD_OF(words, phase);
}

const char *roll_outcome_name(enum roll_outcome outcome)
{
	static const char *const words[] = {"pending", "done", "skipped", "refused"};

	return WORD_OF(words, outcome);
}

const struct roll *cluster_roll(const struct cluster *c)
{
	return &c->roll;
}

const struct roll_host *roll_current(const struct roll *r)
{
	uint32_t i = r->phase == ROLL_CHECKING ? r->checked : r->at;

	return i < r->n_hosts ? &r->hosts[i] : NULL;
}

bool drill_is_at(const struct roll *r, hv_node_id node, enum roll_phase phase)
{
	return r->state == ROLL_RUNNING && r->drill.order && r->phase == phase &&
	       r->hosts[0].node == node;
}

bool drill_has_made(const struct roll *r, const char *uuid)
{
	for (size_t i = 0; uuid && i < r->drill.n_vms; i++)
		if (r->drill.vms[i].made && strcmp(r->drill.vms[i].uuid, uuid) == 0)
			return true;
	return false;
}

/* clang-format off */
#define OF struct roll_host
static const struct field roll_host_fields[] = {
	NUMBER(1, node),
	NAME(2, name),
	WORD(3, outcome, roll_outcome_name),
	NUMBER(4, rebooted),
	NUMBER(5, reboot_left),
	SENTENCE(6, finding),
	SENTENCE(7, output),
};
TABLE(roll_host, "a host of the rolling update is damaged");
#undef OF

#define OF struct roll_turn
static const struct field roll_turn_fields[] = {
	NUMBER(1, drained),
	NUMBER(2, unsure),
	NUMBER(3, updated),
	TEXT(4, boot),
	NUMBER(5, storages_lacking),
	NUMBER(6, had_watchdog),
	NUMBER(7, unfit_limit),
};
TABLE(roll_turn, "the rolling update's current host is damaged");
#undef OF

#define OF struct drill_vm
static const struct field drill_vm_fields[] = {
	NAME(1, storage),
	NAME(2, uuid),
	NUMBER(3, made),
	NUMBER(4, deleting),
	NUMBER(5, op),
	NUMBER(6, forecast_us),
	NUMBER(7, running_us),
	SENTENCE(8, note),
};
TABLE(drill_vm, "a VM of the drill is damaged");
#undef OF

#define OF struct drill
static const struct field drill_fields[] = {
	SIZED(1, order, CONTENT, .flags = FIELD_PACKED),
	NUMBER(2, by_watchdog),
	HERE(3, vms, drill_vm),
	NUMBER(4, struck_us),
	NUMBER(5, lost_forecast_us),
	NUMBER(6, proven_forecast_us),
	NUMBER(7, lost_us),
	NUMBER(8, proven_us),
	NUMBER(9, back_us),
	NUMBER(10, rc),
	SENTENCE(11, fault),
	NUMBER(2000, trust_wiring),
	NUMBER(2001, hosts_idle),
};
TABLE(drill, "the drill is damaged");
#undef OF

#define OF struct roll
static const struct field roll_fields[] = {
	WORD(1, state, roll_state_name),
	WORD(2, phase, roll_phase_name),
	HERE(3, hosts, roll_host),
	UPTO(4, at, HV_MAX_NODES),
	UPTO(5, checked, HV_MAX_NODES),
	RECORD(6, turn, roll_turn),
	UPTO(7, reboot, HV__ROLL_REBOOT__REBOOT_ONLY),
	NUMBER(8, restart_vms),
	NUMBER(9, dry_run),
	UPTO(10, update_timeout_s, ROLL_TIMEOUT_MAX_S),
	UPTO(11, host_timeout_s, ROLL_TIMEOUT_MAX_S),
	NUMBER(12, ending),
	NUMBER(13, op),
	NUMBER(14, step_op),
	NUMBER(15, deadline_us),
	NUMBER(16, timer_us),
	NUMBER(17, rc),
	SENTENCE(18, cause),
	NUMBER(19, stop_tied),
	RECORD(1920, drill, drill),
};
TABLE(roll, "the rolling update is damaged");
#undef OF
/* clang-format on */
