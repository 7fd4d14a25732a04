/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "tests/sim/vms_roll.h"

#include "resource/controller/maintenance/roll.h"
#include "resource/forecast/roll_forecast.h"

#define LOOK_US (250 * MS)
#define UPDATE_TIMEOUT_S 15
#define HOST_TIMEOUT_S 40
#define HOSTS_MAX 4	   /* of one roll, so that it ends soon after the heal */
#define LATE_COMMANDS 2	   /* after the heal, when a roll has to reach its end */
#define HANG_US (30 * SEC) /* until somebody ends the program */

/* The record of host-control on a host's disk, and the memory of its clusterd. */
struct updater {
	hv_op_id run;
	uint64_t run_boot, ends_us;
	unsigned tries;
	bool ended, fails;
	uint64_t reboot_asked_in; /* the boot */
	uint64_t updated_us;	  /* its program has ended well */
	hv_op_id answered;
	uint64_t answered_by, mark; /* incarnation; of the proposal */
	enum hv_rc rc;
};

struct sim_rolls {
	struct updater hosts[SIM_HOSTS];
	unsigned late_commands;
	uint32_t at; /* of the latest state that was looked at */
	hv_op_id op;
	uint64_t index;
};

static struct prng *chance(struct sim *s)
{
	return sim_stream(s, STREAM_ROLLS);
}

static struct updater *updater_of(struct sim *s, hv_node_id id)
{
	return &vms_of(s)->rolls->hosts[id - 1];
}

static bool goes_wrong(struct sim *s, unsigned permille, const char *what)
{
	return prng_chance(chance(s), permille) && !s->healing && sim_inject(s, what);
}

/* ---- the host */

static void say_goodbye(struct host *h)
{
	Hv__Event ev = HV__EVENT__INIT;
	Hv__NodeGoodbye bye = HV__NODE_GOODBYE__INIT;

	if (!process_runs(h) || !mind_current(h->proc.mind))
		return;
	bye.node = h->id;
	bye.incarnation = h->proc.incarnation;
	ev.body_case = HV__EVENT__BODY_NODE_GOODBYE;
	ev.node_goodbye = &bye;
	mind_propose(h->proc.mind, &ev, RL_COMMAND, 0);
	mind_wake(h->proc.mind);
}

static void boot(struct sim *s, struct host *h, uint64_t arg)
{
	host_power_on(s, h);
}

static void go_down(struct sim *s, struct host *h, uint64_t powers)
{
	if (!h->power || h->powers != powers)
		return;
	host_power_off(s, h);
	if (!goes_wrong(s, 40, "roll: a host stays off"))
		sim_at(s, prng_range(chance(s), 1, 8) * SEC, boot, h, 0);
}

static void shut_down(struct sim *s, struct host *h, uint64_t powers)
{
	if (h->powers == powers && !goes_wrong(s, 100, "roll: reboot without a goodbye"))
		say_goodbye(h);
	sim_at(s, prng_range(chance(s), 200, 1000) * MS, go_down, h, powers);
}

static void start_clusterd(struct sim *s, struct host *h, uint64_t arg)
{
	process_start(s, h);
}

static void restart_clusterd(struct sim *s, struct host *h, uint64_t powers)
{
	if (h->powers != powers || !process_runs(h))
		return;
	process_kill(s, h);
	sim_at(s, 200 * MS, start_clusterd, h, 0);
}

static void assert_empty(struct sim *s, const struct host *h, const char *what)
{
	for (int k = 0; k < VMS; k++) {
		const struct domain *d = vms_dom(s, h->id, k);

		if (d->state == DOM_RUNNING && !d->stray && !vms_of(s)->let_go[k].yes &&
		    cluster_vm(h->proc.mind->c, vms_of(s)->uuid[k]))
			sim_fail(s, "roll: host %u is %s while %s runs there", h->id, what,
				 vms_of(s)->name[k]);
	}
}

static bool program_runs(struct sim *s, const struct host *h)
{
	struct updater *u = updater_of(s, h->id);

	if (!u->run || u->ended || u->run_boot != h->powers)
		return false;
	if (s->now_us < u->ends_us)
		return true;
	u->ended = true;
	if (!u->fails)
		u->updated_us = s->now_us;
	if (!u->fails && prng_chance(chance(s), 700))
		u->reboot_asked_in = h->powers;
	return false;
}

static void start_program(struct sim *s, struct host *h, hv_op_id op)
{
	struct updater *u = updater_of(s, h->id);
	uint64_t takes_us = prng_range(chance(s), 100, 3000) * MS;

	assert_empty(s, h, "updated");
	u->tries = u->run == op ? u->tries + 1 : 1;
	u->run = op;
	u->run_boot = h->powers;
	u->ended = false;
	u->fails = goes_wrong(s, 50, "roll: an update fails");
	u->ends_us = s->now_us + (goes_wrong(s, 40, "roll: an update hangs") ? HANG_US : takes_us);
	if (goes_wrong(s, 60, "roll: a host crashes in its update")) {
		sim_at(s, takes_us / 2, go_down, h, h->powers);
	} else if (goes_wrong(s, 300, "roll: an update restarts clusterd")) {
		say_goodbye(h);
		sim_at(s, takes_us / 2, restart_clusterd, h, h->powers);
	}
}

/* ---- the steps. False: there is no result yet */

static bool has_obstacle(const struct cluster *c)
{
	_cleanup_free_ char *obstacle = roll_obstacle(c);

	return obstacle != NULL;
}

static bool check(struct sim *s, struct host *h, enum hv_rc *ret)
{
	const struct cluster *c = h->proc.mind->c;
	_cleanup_free_ char *text = NULL;
	struct image *state;

	*ret = goes_wrong(s, 10, "roll: no update program") ? HV_NOT_FOUND
	       : program_runs(s, h)			    ? HV_BUSY
	       : s->n < 3 && !s->two_node && !s->device	    ? HV_REFUSED
							    : HV_OK;
	if (*ret != HV_OK)
		return true;
	state = brain_encode(c);
	*ret = roll_forecast(state, NULL, cluster_node(c, h->id)->name,
			     cluster_roll(c)->restart_vms, &text);
	image_unref(state);
	sim_trace(s, "node %u: forecast for the roll: %s", h->id, text);
	return true;
}

static bool update(struct sim *s, struct host *h, const struct operation *op, enum hv_rc *ret)
{
	struct mind *m = h->proc.mind;
	const struct updater *u = updater_of(s, h->id);
	bool late = cluster_time_at(&m->time, mind_mono(m)) >= op->began_us + op->timeout_s * SEC;
	bool runs = program_runs(s, h), due = u->run != op->id || (!u->ended && u->tries < 2);

	if (!runs && !due) {
		*ret = u->ended && !u->fails ? HV_OK : HV_FAILED;
		return true;
	}
	if (!runs && !late && !has_obstacle(m->c))
		start_program(s, h, op->id);
	*ret = HV_TIMEOUT;
	return late;
}

static bool reboot(struct sim *s, struct host *h, enum hv_rc *ret)
{
	const struct cluster *c = h->proc.mind->c;

	*ret = has_obstacle(c) ? HV_TRY_AGAIN : HV_OK;
	if (*ret != HV_OK)
		return true;
	assert_empty(s, h, "rebooted");
	if (program_runs(s, h))
		sim_fail(s, "roll: host %u is rebooted while its update program runs", h->id);
	coverage_add(&s->result->coverage, "roll: reboot", 1);
	sim_at(s, prng_range(chance(s), 0, 300) * MS, shut_down, h, h->powers);
	return true;
}

static void answer(struct host *h, const struct operation *op, struct updater *u)
{
	Hv__Event ev = HV__EVENT__INIT;
	Hv__OpResult r = HV__OP_RESULT__INIT;

	if (proposer_pending(h->proc.mind->proposer, u->mark))
		return;
	r.op = op->id;
	r.attempt = op->attempt;
	r.node = h->id;
	r.rc = u->rc;
	r.text = "simulated";
	r.reboot_asked = u->reboot_asked_in == h->powers;
	ev.body_case = HV__EVENT__BODY_OP_RESULT;
	ev.op_result = &r;
	u->mark = mind_propose(h->proc.mind, &ev, RL_COMMAND, 0);
	mind_wake(h->proc.mind);
}

static void carry_out(struct sim *s, struct host *h)
{
	const struct cluster *c = h->proc.mind->c;
	const struct operation *op = cluster_op(c, cluster_roll(c)->step_op);
	const struct node *self = cluster_node(c, h->id);
	struct updater *u = updater_of(s, h->id);

	if (!op || op->node != h->id || cluster_barrier(c) || rl_status(h->proc.log)->barrier ||
	    self->state != NODE_ONLINE || self->incarnation != h->proc.incarnation)
		return;
	if (u->answered != op->id || u->answered_by != h->proc.incarnation) {
		if (!(op->kind == OP_ROLL_CHECK	   ? check(s, h, &u->rc)
		      : op->kind == OP_ROLL_UPDATE ? update(s, h, op, &u->rc)
						   : reboot(s, h, &u->rc)))
			return;
		u->answered = op->id;
		u->answered_by = h->proc.incarnation;
		u->mark = 0;
	}
	answer(h, op, u);
}

/* ---- administrators */

/* Ties a running VM to its host, which the other wishes seldom do. */
static void pin(struct sim *s, struct host *h)
{
	const struct vms_world *w = vms_of(s);
	const struct vm *vm =
	    cluster_vm(h->proc.mind->c, w->uuid[prng_range(chance(s), 0, w->max_vms - 1)]);
	Hv__Command cmd = HV__COMMAND__INIT;
	Hv__RuleAdd add = HV__RULE_ADD__INIT;
	Hv__RuleNode node = HV__RULE_NODE__INIT, *nodes[] = {&node};
	char *vms[1];

	if (!vm || vm->state != VM_RUNNING || !sim_inject(s, "roll: a VM is tied"))
		return;
	node.node = sim_host(s, vm->node)->name;
	add.name = vms[0] = vm->name;
	add.kind = HV__RULE_KIND__RULE_NODES;
	add.hard = true;
	add.vms = vms;
	add.nodes = nodes;
	add.n_vms = add.n_nodes = 1;
	cmd.body_case = HV__COMMAND__BODY_RULE_ADD;
	cmd.rule_add = &add;
	admin_command_at(s, h, &cmd);
}

static void begin(struct sim *s, struct host *h, Hv__RollOptions *options)
{
	Hv__Command cmd = HV__COMMAND__INIT;
	Hv__Roll roll = HV__ROLL__INIT;
	char *names[HOSTS_MAX];
	size_t first = (size_t)prng_range(chance(s), 0, s->n - 1);

	if (s->n > HOSTS_MAX || prng_chance(chance(s), 400))
		roll.n_nodes =
		    (size_t)prng_range(chance(s), 1, s->n < HOSTS_MAX ? s->n : HOSTS_MAX);
	for (size_t i = 0; i < roll.n_nodes; i++)
		names[i] = s->hosts[(first + i) % s->n].name;
	roll.nodes = names;
	roll.reboot = (Hv__RollReboot)(prng_range(chance(s), 0, 4) % 3);
	roll.dry_run = prng_chance(chance(s), 100);
	roll.options = options;
	cmd.body_case = HV__COMMAND__BODY_ROLL;
	cmd.roll = &roll;
	if (options->stop_tied && !s->healing)
		pin(s, h);
	if (sim_inject(s, "roll"))
		admin_command_at(s, h, &cmd);
}

static void ask(struct sim *s, struct host *h)
{
	enum roll_state state = cluster_roll(h->proc.mind->c)->state;
	Hv__Command cmd = HV__COMMAND__INIT;
	Hv__RollOptions options = HV__ROLL_OPTIONS__INIT;
	Hv__RollContinue more = HV__ROLL_CONTINUE__INIT;
	Hv__RollCancel cancel = HV__ROLL_CANCEL__INIT;
	uint64_t x = prng_range(chance(s), 0, 99);

	options.restart_vms = prng_chance(chance(s), 400);
	options.stop_tied = prng_chance(chance(s), 500);
	options.update_timeout_s = UPDATE_TIMEOUT_S;
	options.host_timeout_s = HOST_TIMEOUT_S;
	if (state == ROLL_RUNNING ? x < 6 && !s->healing : state == ROLL_STOPPED && x < 20) {
		cmd.body_case = HV__COMMAND__BODY_ROLL_CANCEL;
		cmd.roll_cancel = &cancel;
	} else if (state == ROLL_STOPPED && x < 90) {
		more.options = &options;
		more.skip = x < 35;
		cmd.body_case = HV__COMMAND__BODY_ROLL_CONTINUE;
		cmd.roll_continue = &more;
	} else {
		if (state != ROLL_RUNNING || x > 95)
			begin(s, h, &options);
		return;
	}
	if (sim_inject(s, cmd.body_case == HV__COMMAND__BODY_ROLL_CANCEL ? "roll cancel"
									 : "roll continue"))
		admin_command_at(s, h, &cmd);
}

/* ---- checks */

void vms_roll_begun(const struct mind *m, const struct operation *op)
{
	const struct roll *r = cluster_roll(m->c);
	const struct node *n =
	    r->state == ROLL_RUNNING ? cluster_node(m->c, roll_current(r)->node) : NULL;
	const struct vm *vm = op->vm ? cluster_vm(m->c, op->vm) : NULL;
	bool takes_down = op->kind == OP_ROLL_UPDATE || op->kind == OP_ROLL_REBOOT;

	if (!n || op->state != OP_RUNNING)
		return;
	if (op->kind == OP_VM_STOP && vm && vm->node == n->id && vm->relocating &&
	    vm->reason.code == REASON_DRAIN && vm->since_us == cluster_now_us(m->c) &&
	    r->turn.drained && !r->restart_vms)
		sim_fail(m->s, "roll: %s is stopped, which nobody has allowed", vm->name);
	if (op->kind == OP_VM_STOP && vm && vm->reason.code == REASON_ROLL_TIED)
		coverage_add(&m->s->result->coverage, "roll: a tied VM is shut down", 1);
	if (vm && vm->roll_host == n->id && vm->state == VM_STOPPING && r->turn.drained &&
	    vm->since_us == cluster_now_us(m->c) && vm->reason.code == REASON_ROLL_TIED &&
	    !r->stop_tied)
		sim_fail(m->s, "roll: the tied VM %s is stopped, which nobody has allowed",
			 vm->name);
	if (op->kind == OP_FENCE && op->victim == n->id && r->phase == ROLL_REBOOTING &&
	    n->leaving == NODE_REBOOTS && !(op->flags & (OP_F_VACANT | OP_F_POWER_ON)) &&
	    !n->barrier && !n->fence_wanted && !node_has_work(n) && !m->s->two_node &&
	    !m->s->device)
		sim_fail(m->s, "roll: %s is fenced for its reboot", n->name);
	if (takes_down && (n->admin != NODE_MAINTENANCE || n->vm_count))
		sim_fail(m->s, "roll: %s is not drained for its %s", n->name,
			 op_kind_name(op->kind));
	for (size_t i = 0; takes_down && i < cluster_node_count(m->c); i++)
		if (cluster_node_at(m->c, i)->configured &&
		    cluster_node_at(m->c, i)->state != NODE_ONLINE)
			sim_fail(m->s, "roll: %s of %s while %s is down", op_kind_name(op->kind),
				 n->name, cluster_node_at(m->c, i)->name);
}

/* A tied VM is frozen only for a running roll, and is not forgotten afterwards. */
static void check_tied(struct sim *s, const struct cluster *c)
{
	const struct roll *r = cluster_roll(c);

	for (size_t i = 0; i < cluster_vm_count(c) && !cluster_barrier(c); i++) {
		const struct vm *vm = cluster_vm_at(c, i);
		const struct node *n = cluster_node(c, vm->roll_host);

		if (!n || vm->node || vm->intent != INTENT_STARTED)
			continue;
		if (vm->state == VM_FROZEN && (r->state != ROLL_RUNNING || n->admin == NODE_ACTIVE))
			sim_fail(s, "roll: %s still waits for the roll of %s", vm->name, n->name);
		if (vm->state == VM_BLOCKED && n->admin == NODE_MAINTENANCE)
			coverage_add(&s->result->coverage, "roll: a tied VM outlasts its roll", 1);
	}
}

/* A host that is called done has been updated, and has got the reboot that it asked for. */
static void check_done(struct sim *s, const struct cluster *c)
{
	struct sim_rolls *w = vms_of(s)->rolls;
	const struct roll *r = cluster_roll(c);

	if (cluster_index(c) <= w->index)
		return;
	w->index = cluster_index(c);
	check_tied(s, c);
	for (; r->op == w->op && w->at < r->at; w->at++) {
		const struct roll_host *h = &r->hosts[w->at];
		const struct updater *u = updater_of(s, h->node);

		if (h->outcome != ROLL_HOST_DONE)
			continue;
		coverage_add(&s->result->coverage, "roll: a host is done", 1);
		if (!u->updated_us ||
		    (u->reboot_asked_in == sim_host(s, h->node)->powers && !h->reboot_left))
			sim_fail(s, "roll: %s is done without its update or reboot", h->name);
	}
	w->op = r->op;
	w->at = r->at;
}

static void look(struct sim *s, struct host *unused, uint64_t arg)
{
	struct sim_rolls *w = vms_of(s)->rolls;
	struct host *admin;

	for (size_t i = 0; i < s->n; i++) {
		if (s->hosts[i].power)
			program_runs(s, &s->hosts[i]);
		if (process_runs(&s->hosts[i]) && mind_current(s->hosts[i].proc.mind))
			carry_out(s, &s->hosts[i]);
	}
	admin = admin_host(s);
	if (admin)
		check_done(s, admin->proc.mind->c);
	if (admin && !vms_of(s)->healed && prng_chance(chance(s), s->healing ? 15 : 120) &&
	    (!s->healing || w->late_commands++ < LATE_COMMANDS))
		ask(s, admin);
	sim_at(s, LOOK_US, look, NULL, 0);
}

void vms_roll_setup(struct sim *s)
{
	if (s->scenario || !s->options->rolls)
		return;
	vms_of(s)->rolls = hv_xcalloc(1, sizeof(struct sim_rolls));
	sim_at(s, LOOK_US, look, NULL, 0);
}
