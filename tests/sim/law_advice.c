/* SPDX-License-Identifier: GPL-2.0-or-later */
/* G5 of the law (law.h): an administrator who does what the codes of `status` say, and nothing else. */
#include "tests/sim/law_priv.h"
#include "tests/sim/vms_admin.h"

#include <string.h>

#define ROUNDS 24
#define ROUND_US (20 * SEC)

/* `at` has given the advice, about `h`. */
typedef void advice_fn(struct law *l, struct host *at, struct host *h);

static void arm(struct law *l, struct host *at, struct host *h)
{
	law_arm(l, at, false);
}

static void release(struct law *l, struct host *at, struct host *h)
{
	Hv__Command cmd = HV__COMMAND__INIT;
	Hv__NodeRelease body = HV__NODE_RELEASE__INIT;

	body.node = h->name;
	cmd.body_case = HV__COMMAND__BODY_NODE_RELEASE;
	cmd.node_release = &body;
	admin_ask(&l->s, at, &cmd, 0);
}

static void restart_clusterd(struct law *l, struct host *at, struct host *h)
{
	law_restart_clusterd(l, h);
}

static void restart_corosync(struct law *l, struct host *at, struct host *h)
{
	law_restart_corosync(l, h);
}

static void restart_libvirtd(struct law *l, struct host *at, struct host *h)
{
	law_restart_libvirtd(l, h);
}

static void repair_network(struct law *l, struct host *at, struct host *h)
{
	law_cable(l, at, false);
	law_cable(l, h, false);
}

static void reconnect(struct law *l, struct host *at, struct host *h)
{
	if (law_host(l, at)->cut || law_host(l, h)->cut) {
		repair_network(l, at, h);
	} else if (h->power) {
		law_restart_corosync(l, h);
		law_restart_keeper(l, h);
	}
}

static void repair_witness(struct law *l, struct host *at, struct host *h)
{
	law_cable(l, h, false);
	law_witness(l, false);
}

static void bring_back(struct law *l, struct host *at, struct host *h)
{
	law_cable(l, at, false);
	law_come_back(l, h);
}

/* The advice holds only for a host that is dead. One that is not is brought back. */
static void fence(struct law *l, struct host *at, struct host *h)
{
	if (h->power)
		bring_back(l, at, h);
	else
		admin_fence(&l->s, at, h);
}

static void force_quorum(struct law *l, struct host *at, struct host *h)
{
	if (h->power)
		bring_back(l, at, h);
	else
		law_force(l, at, h);
}

static void confirm_off(struct law *l, struct host *at, struct host *h)
{
	struct ask a;

	law_host(l, h)->failed = true;
	law_switch_off(l, h);
	ask_init(&a, &l->s);
	a.h = at;
	ask_confirm(&a, h);
	if (admin_ask(&l->s, at, &a.cmd, a.confirmed))
		vms_proven(&l->s, h->id);
}

static const struct advice {
	const char *code, *counted;
	advice_fn *follow;
} advices[] = {
#define ROW(code, fn) {code, "advice: " code, fn}
    ROW("wait", NULL),
    ROW("look", NULL),
    ROW("arm", arm),
    ROW("resume", law_resume),
    ROW("release", release),
    ROW("restart-clusterd", restart_clusterd),
    ROW("restart-corosync", restart_corosync),
    ROW("restart-libvirtd", restart_libvirtd),
    ROW("repair-network", repair_network),
    ROW("reconnect", reconnect),
    ROW("repair-witness", repair_witness),
    ROW("bring-back", bring_back),
    ROW("fence", fence),
    ROW("confirm-off", confirm_off),
    ROW("force-quorum", force_quorum),
#undef ROW
};

/* `hvcluster storage` names the hosts on which a storage fails. */
static void repair_storages(struct law *l, const Hv__StatusResponse *s)
{
	for (size_t i = 0; i < s->n_nodes; i++) {
		struct host *h = sim_host(&l->s, s->nodes[i]->id);

		if (!s->nodes[i]->n_bad_storage)
			continue;
		law_host(l, h)->storage_bad_us = 0;
		vms_storage_good(&l->s, h);
	}
}

static void follow(struct law *l, struct host *at, const Hv__StatusResponse *s)
{
	const Hv__NextStep *step = s->health->step;
	const struct advice *a = advices;

	while (a < advices + ARRAY_SIZE(advices) && strcmp(a->code, step->code) != 0)
		a++;
	if (a == advices + ARRAY_SIZE(advices)) {
		sim_fail(&l->s, "G5: %s advises %s, which fits no fault", at->name, step->code);
		return;
	}
	coverage_add(&l->s.result->coverage, a->counted, 1);
	if (a->follow)
		a->follow(l, at, law_host_named(l, step->node));
	else if (strcmp(step->code, "look") == 0)
		repair_storages(l, s);
}

/* Without a clusterd the command line says only that it does not run, or does not answer. */
static void start_one_host(struct law *l)
{
	LAW_EACH_HOST (l, h) {
		if (h->power) {
			law_restart_clusterd(l, h);
			return;
		}
	}
	law_switch_on(l, &l->s.hosts[l->c.seed % l->s.n]);
}

/* The first host that decides, or else one that answers. */
static struct host *host_to_ask(struct law *l)
{
	struct host *found = NULL;

	for (size_t i = 0; i < l->s.n; i++) {
		struct host *h = &l->s.hosts[(l->c.seed + i) % l->s.n];

		if (vms_host_works(h) && !law_host(l, h)->cut)
			return h;
		if (process_runs(h) && (!found || law_host(l, found)->cut))
			found = h;
	}
	return found;
}

static int first_down(struct law *l)
{
	for (int vm = 0; vm < l->n_vms; vm++)
		if (!law_works_on(l, vm))
			return vm;
	return -1;
}

/* False: all guests work, and `status` has nothing more to say than where to look. */
static bool one_round(struct law *l, char last[LAW_NAME_MAX])
{
	_cleanup_message_ Hv__ControlResponse *r = NULL;
	struct host *at = host_to_ask(l);
	const Hv__Health *health;

	if (!at) {
		start_one_host(l);
		return true;
	}
	r = law_ask_status(l, at, NULL);
	health = r->status->health;
	snprintf(last, LAW_NAME_MAX, "%s, %s %s", health->code,
		 health->step ? health->step->code : "", health->step ? health->step->node : "");
	if (health->step)
		follow(l, at, r->status);
	return first_down(l) >= 0 || (health->step && strcmp(health->step->code, "look") != 0);
}

void law_follow_advice(struct law *l)
{
	char last[LAW_NAME_MAX] = "";
	struct law_before before;
	unsigned round = 0;

	law_look_before(l, &before);
	while (!l->s.failed && round < ROUNDS && one_round(l, last)) {
		law_wait(l, ROUND_US);
		round++;
	}
	law_check_stops(l, &before);
	if (first_down(l) >= 0)
		sim_fail(&l->s, "G5: vm%d is down after all advice (%s)", first_down(l), last);
	else if (round == ROUNDS)
		sim_fail(&l->s, "G5: the advice has no end (%s)", last);
}
