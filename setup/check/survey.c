/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "setup/check/survey.h"

#include "base/clock.h"
#include "pki/nodes.h"
#include "setup/check/gather.h"
#include "setup/check/parallel.h"
#include "setup/join_ask.h"

#include <string.h>

#define ROUND_MS (GATHER_MS + 15000) /* with the time to connect, also by a second link */

/* ---- in a process for each host, which ends without freeing */

static void ask_self(void *host_facts, const void *plan)
{
	*(Hv__HostFacts *)host_facts = *gather_facts(plan);
}

static enum hv_rc send_plan(const Hv__CheckPlan *plan, Hv__JoinResponse **ret, char **ret_why)
{
	const Hv__CheckNode *node = plan->nodes[plan->self];
	const char *list[PKI_LINKS];
	struct join_members members = {.root = "", .list = list};
	Hv__JoinRequest request = HV__JOIN_REQUEST__INIT;
	struct join_answered who;
	struct pki_uses uses;
	enum hv_rc rc;

	for (size_t i = 0; i < node->n_links && i < PKI_LINKS; i++)
		if (*node->links[i])
			list[members.n_list++] = node->links[i];
	if (!members.n_list) {
		*ret_why = hv_xstrdup("corosync.conf has no address for it");
		return HV_NOT_FOUND;
	}
	request.version = JOIN_VERSION;
	request.body_case = HV__JOIN_REQUEST__BODY_CHECK;
	request.check = (Hv__CheckPlan *)plan;
	pki_uses_find("", &uses);
	rc = pki_crt_id(uses.at[PKI_LIBVIRT_SERVER].ca, members.ca, ret_why);
	return rc == HV_OK ? join_ask(&members, &request, ROUND_MS, ret, &who, ret_why) : rc;
}

static void ask_other(void *host_facts, const void *plan)
{
	Hv__HostFacts *f = host_facts;
	Hv__JoinResponse *r = NULL;
	uint64_t asked_ms = wall_ms();
	char *why = NULL;

	if (send_plan(plan, &r, &why) != HV_OK) {
		message_set(&f->error, why);
	} else if (r->rc != HV_OK || !r->facts) {
		message_set(&f->error, *r->text ? r->text : hv_rc_text(HV_PROTOCOL));
	} else {
		*f = *r->facts;
		/* The host began after the request was sent, and ended before now. */
		f->ahead_max_ms = (int64_t)(f->began_wall_ms - asked_ms);
		f->ahead_min_ms = (int64_t)(f->ended_wall_ms - wall_ms());
	}
}

/* ---- rounds */

/* Asks the hosts whose bits are set, and returns those that have answered. */
static uint32_t run_round(const Hv__CheckPlan *plan, Hv__CheckRound round, uint32_t hosts,
			  Hv__HostFacts *ret[HV_MAX_NODES])
{
	Hv__CheckPlan theirs = *plan;
	struct parallel p = {0};

	theirs.round = round;
	for (uint32_t i = 0; i < plan->n_nodes; i++) {
		if (!(hosts & 1U << i))
			continue;
		theirs.self = i;
		ret[i] = MESSAGE_NEW(host_facts);
		ret[i]->error = hv_xstrdup(PARALLEL_NO_ANSWER);
		parallel_start(&p, &ret[i], i == plan->self ? ask_self : ask_other, &theirs);
	}
	parallel_wait(&p, ROUND_MS);
	for (size_t i = 0; i < plan->n_nodes; i++)
		if (ret[i] && *ret[i]->error)
			hosts &= ~(1U << i);
	return hosts;
}

static void add_links(Hv__CheckPlan *plan)
{
	_cleanup_free_ struct pki_nodes *nodes = hv_xcalloc(1, sizeof(*nodes));

	pki_nodes_read("", nodes);
	for (size_t i = 0; i < plan->n_nodes; i++) {
		const struct pki_node *node = pki_node_of(nodes, plan->nodes[i]->name);

		for (size_t k = 0; node && k < PKI_LINKS; k++)
			MESSAGE_APPEND(plan->nodes[i], links, hv_xstrdup(node->addresses[k]));
	}
}

static void free_round(Hv__HostFacts *facts[HV_MAX_NODES])
{
	for (size_t i = 0; i < HV_MAX_NODES; i++)
		message_freep(&facts[i]);
}

void survey_run(Hv__CheckPlan *plan, bool ask_others, struct survey *ret)
{
	uint32_t hosts = ask_others ? UINT32_MAX : 1U << plan->self;
	Hv__HostFacts *cleaned[HV_MAX_NODES] = {0};

	*ret = (struct survey){.plan = plan};
	add_links(plan);
	arc4random_buf(&plan->run, sizeof(plan->run));
	plan->run |= 1;
	hosts = run_round(plan, HV__CHECK_ROUND__CHECK_ROUND_OWN, hosts, ret->own);
	for (size_t i = 0; i < plan->n_nodes; i++) {
		if (!ret->own[i] || !ret->own[i]->system)
			continue;
		plan->nodes[i]->up =
		    true; /* also if corosync does not reach it: the probes may tell why */
		plan->nodes[i]->migration_port = ret->own[i]->system->migration_port;
	}
	hosts = run_round(plan, HV__CHECK_ROUND__CHECK_ROUND_PEERS, hosts, ret->peers);
	if (plan->n_storage)
		run_round(plan, HV__CHECK_ROUND__CHECK_ROUND_CLEAN, hosts, cleaned);
	free_round(cleaned);
}

void survey_done(struct survey *s)
{
	free_round(s->own);
	free_round(s->peers);
}
