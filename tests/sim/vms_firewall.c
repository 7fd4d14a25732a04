/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Firewall groups, guards and private networks (option --firewall). Administrators and the owner of
 * project red change them, so that digests and snapshots are compared with them.
 *
 * F5: no command of the owner changes the administrators' groups or the guards of a VM.
 * GROUPS: the brain's index finds the groups that a plain search finds.
 * VNI: each private network has an id of its own.
 */
#include "tests/sim/vms.h"

#include "resource/state/firewall.h"
#include "resource/state/network.h"
#include "resource/state/record.h"
#include "resource/state/rights.h"

#define OWNER_HASH "0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef"
#define PICK(r, ...)                                                                               \
	pick(r, (char *[]){__VA_ARGS__}, sizeof((char *[]){__VA_ARGS__}) / sizeof(char *))
#define GROUPS "db", "web", "red:db", "red:web", "blue:web"
#define MACS "52:54:00:00:00:01", "52:54:00:00:00:02"

struct wish {
	struct sim *s;
	struct host *h;
	struct prng *r;
	char *vm;
	bool by_owner;
};

static char *pick(struct prng *r, char *const *words, size_t count)
{
	return words[prng_range(r, 0, count - 1)];
}

#define ASK(q, kind, BODY, body) ask(q, kind, HV__COMMAND__BODY_##BODY, body)
static void ask(const struct wish *q, const char *kind, unsigned body_case, void *body)
{
	Hv__Command cmd = HV__COMMAND__INIT;

	cmd.body_case = body_case;
	cmd.vm_start = body; /* of a union */
	cmd.grantee = q->by_owner ? OWNER_HASH : "";
	if (sim_inject(q->s, kind))
		admin_ask(q->s, q->h, &cmd, 0);
}

static void wish_group(struct wish *q)
{
	Hv__FirewallParts parts = HV__FIREWALL_PARTS__INIT;
	Hv__FirewallSet set = HV__FIREWALL_SET__INIT;
	char *rule = PICK(q->r, "tcp/22", "ping,from=tag:web", "any,to=group:db", "tcp/0",
			  "udp/53,from=project:red");
	char *tag = PICK(q->r, "db", "web"), *project = PICK(q->r, "red", "blue");

	parts.allow = parts.deny = parts.block = parts.except = &rule;
	parts.networks = (char *[]){"red.team"};
	parts.tags = &tag;
	parts.projects = &project;
	parts.vms = &q->vm;
#define X(list) parts.n_##list = prng_chance(q->r, 300);
	FIREWALL_LISTS(X)
	X(vms)
#undef X
	parts.n_networks &= prng_chance(q->r, 200);
	set.name = q->by_owner ? PICK(q->r, GROUPS) : PICK(q->r, GROUPS, "db", "web");
	set.adds = !cluster_firewall_group(q->h->proc.mind->c, set.name);
	set.replaces = prng_chance(q->r, 150);
	*(prng_chance(q->r, 750) ? &set.added : &set.removed) = &parts;
	ASK(q, "firewall set", FIREWALL_SET, &set);
}

static void wish_no_group(const struct wish *q)
{
	Hv__FirewallRemove gone = HV__FIREWALL_REMOVE__INIT;

	gone.name = PICK(q->r, GROUPS);
	gone.force = prng_chance(q->r, 500);
	ASK(q, "firewall remove", FIREWALL_REMOVE, &gone);
}

static void wish_attribute(const struct wish *q)
{
	Hv__KeyValue pair = HV__KEY_VALUE__INIT, *pairs = &pair;
	Hv__VmSet set = HV__VM_SET__INIT;

	pair.key = PICK(q->r, "firewall", "guard", "tags", "nic_addresses");
	pair.value = *pair.key == 'n'	? PICK(q->r, "52:54:00:00:00:01 on=lan ip=10.0.0.2",
					       "52:54:00:00:00:02 on=lan ip=10.0.0.9", "none")
		     : *pair.key == 'f' ? PICK(q->r, GROUPS, "db,red:web", "none")
		     : *pair.key == 'g' ? PICK(q->r, "on", "off", "on,-dhcp")
					: PICK(q->r, "db", "web", "db,web", "none");
	set.name = q->vm;
	set.attributes = &pairs;
	set.n_attributes = 1;
	ASK(q, "vm set firewall", VM_SET, &set);
}

static void wish_guard(const struct wish *q)
{
	Hv__NicGuard guard = HV__NIC_GUARD__INIT;

	guard.name = q->vm;
	guard.nic = PICK(q->r, MACS);
	guard.guard = PICK(q->r, "", "on", "off", "mac", NIC_GUARD_OF_VM, "bad");
	guard.addresses = PICK(q->r, "", "10.0.0.1", "10.0.0.2,fd00::/64", "none");
	guard.macs = (char *[]){MACS};
	guard.n_macs = prng_range(q->r, 0, 2);
	ASK(q, "nic guard", NIC_GUARD, &guard);
}

static void wish_network(const struct wish *q)
{
	Hv__NetworkRemove gone = HV__NETWORK_REMOVE__INIT;
	Hv__NetworkAdd add = HV__NETWORK_ADD__INIT;
	Hv__Subnets subnets = HV__SUBNETS__INIT;

	add.name = gone.name = PICK(q->r, "lan", "lan", "red.team", "red.test");
	add.project = PICK(q->r, "", "red", "blue");
	add.is_private = true;
	add.subnets = &subnets;
	subnets.subnets =
	    (char *[]){PICK(q->r, "10.0.0.0/28", "10.0.0.0/28", "10.0.0.0/29", "none")};
	subnets.n_subnets = 1;
	subnets.force = prng_chance(q->r, 500);
	add.only_subnets = cluster_network(q->h->proc.mind->c, add.name) != NULL;
	if (prng_chance(q->r, 700))
		ASK(q, "network add --private", NETWORK_ADD, &add);
	else
		ASK(q, "network remove", NETWORK_REMOVE, &gone);
}

/* The grant and the list of tags end with the project, so they may be given more than once. */
static void wish_owner(struct wish *q)
{
	Hv__AccessTokenAdd token = HV__ACCESS_TOKEN_ADD__INIT;
	Hv__ProjectSet project = HV__PROJECT_SET__INIT;
	Hv__GrantSet grant = HV__GRANT_SET__INIT;

	q->by_owner = false;
	token.name = "ann";
	token.role = "none";
	token.hash = OWNER_HASH;
	ASK(q, "access token add", ACCESS_TOKEN_ADD, &token);
	grant.who = "token:ann";
	grant.role = "owner";
	grant.project = project.name = "red";
	ASK(q, "access grant add", GRANT_SET, &grant);
	project.given = (char *[]){"tags"};
	project.n_given = 1;
	project.tags = (char *[]){"db", "web"};
	project.n_tags = 2;
	ASK(q, "project set", PROJECT_SET, &project);
}

/* ---- checks */

static void check_groups(struct sim *s, const struct cluster *c, const struct vm *vm)
{
	_cleanup_name_list_ struct name_list found = firewall_groups_of(c, vm);

	for (size_t i = 0; i < cluster_firewall(c)->n_groups; i++) {
		const struct firewall_group *g = &cluster_firewall(c)->groups[i];

		if (firewall_has_vm(g, vm) !=
		    (name_list_has(&found, g->name) && !firewall_lacks(c, vm, g->name)))
			sim_fail(s, "GROUPS: the index is wrong about %s in %s", vm->name, g->name);
	}
	if (vm->firewall_hash != firewall_vm_hash(vm))
		sim_fail(s, "GROUPS: the hosts would not hear of a change of %s", vm->name);
}

static void check(struct sim *s, const struct cluster *c)
{
	for (size_t i = 0; i < cluster_vm_count(c); i++)
		check_groups(s, c, cluster_vm_at(c, i));
	for (size_t i = 0; i < cluster_network_count(c); i++)
		for (size_t k = 0; k < i; k++)
			if (cluster_network_at(c, i)->vni &&
			    cluster_network_at(c, i)->vni == cluster_network_at(c, k)->vni)
				sim_fail(s, "VNI: two networks have %u",
					 cluster_network_at(c, i)->vni);
}

static uint64_t hash_text(uint64_t h, const char *text)
{
	return record_hash_bytes(record_mix(h, 1), text ? text : "", text ? strlen(text) : 0);
}

uint64_t vms_firewall_bonds(const struct cluster *c, const Hv__Event *ev)
{
	uint64_t h = 0;

	if (!ev || ev->body_case != HV__EVENT__BODY_COMMAND ||
	    strcmp(ev->command->grantee, OWNER_HASH) != 0)
		return 0;
	for (size_t i = 0; i < cluster_vm_count(c); i++) {
		const struct vm *vm = cluster_vm_at(c, i);
		_cleanup_name_list_ struct name_list groups = firewall_groups_of(c, vm);

		h = hash_text(hash_text(h, vm->firewall.guard), vm->firewall.nics);
		for (size_t k = 0; k < groups.count; k++)
			if (firewall_belongs_to(groups.at[k], NULL))
				h = hash_text(h, groups.at[k]);
	}
	return h;
}

/* Mostly one that exists, and for the owner one of his own. */
static char *choose_vm(const struct wish *q)
{
	char *name = NULL;

	for (int i = 0; i < 8; i++) {
		const struct vm *vm;

		name = vms_of(q->s)->name[prng_range(q->r, 0, vms_of(q->s)->max_vms - 1)];
		vm = cluster_vm_by_name(q->h->proc.mind->c, name);
		if (vm && (!q->by_owner || (vm->project && strcmp(vm->project, "red") == 0)))
			break;
	}
	return name;
}

void vms_firewall_ask(struct sim *s)
{
	struct wish q = {s, s->options->firewall ? admin_host(s) : NULL,
			 .r = sim_stream(s, STREAM_FIREWALL)};
	uint64_t x = prng_range(q.r, 0, 99);

	if (!q.h)
		return;
	check(s, q.h->proc.mind->c);
	q.by_owner = prng_chance(q.r, 500);
	q.vm = choose_vm(&q);
	if (q.by_owner && !cluster_projects(q.h->proc.mind->c)->n_grants)
		wish_owner(&q);
	else if (x < 30)
		wish_group(&q);
	else if (x < 33)
		wish_no_group(&q);
	else if (x < 80)
		wish_attribute(&q);
	else if (x < 90)
		wish_guard(&q);
	else
		wish_network(&q);
}
