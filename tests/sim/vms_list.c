/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * `--node-list`: hosts join, leave, are replaced and change their address while everything else goes
 * wrong. Each host has its own corosync.conf, and a corosync that has read some version of it. Two
 * hosts form a ring only if they agree on each other's addresses on some link.
 * A new corosync ends when it meets one with a later file (config_version in
 * corosync.conf(5)); its host then gets that file from another one.
 *
 * Promised: in the end all members have the same list, the one that the cluster wants; and nobody is
 * fenced for joining or leaving.
 */
#include "resource/controller/members/list_address.h"
#include "resource/controller/members/list_change.h"
#include "tests/sim/vms_admin.h"

#include <string.h>

#define LOOK_US (700 * MS)
#define ALONE_US (5 * SEC) /* as in clusterd/members/join_service.c */
#define HOSTS_MAX 12	   /* with those that have left */
#define BIT(id) (1U << ((id) - 1))

static struct prng *chance(struct sim *s)
{
	return sim_stream(s, STREAM_LISTS);
}

static size_t count(uint32_t bits)
{
	return (size_t)__builtin_popcount(bits);
}

/* ---- what corosync makes of it */

static bool link_connects(const struct host *a, const struct host *b, size_t link)
{
	const uint8_t *of_a = a->loaded.subnet[link], *of_b = b->loaded.subnet[link];

	return of_a[b->id - 1] && of_b[a->id - 1] && of_a[a->id - 1] == of_b[a->id - 1] &&
	       of_a[b->id - 1] == of_b[b->id - 1];
}

/* corosync refuses to reload such a file. */
static bool changes_link_in_use(const struct sim_list *from, const struct sim_list *to)
{
	for (size_t link = 0; link < SIM_LINKS; link++)
		for (size_t i = 0; i < SIM_HOSTS; i++)
			if (from->subnet[link][i] && to->subnet[link][i] &&
			    from->subnet[link][i] != to->subnet[link][i])
				return true;
	return false;
}

static bool hears(const struct sim *s, const struct host *a, const struct host *b)
{
	return !s->options->lists || link_connects(a, b, 0) || link_connects(a, b, 1);
}

bool list_hear_all(struct sim *s, const struct node_set *set, const struct host *h)
{
	for (size_t i = 0; i < set->n; i++)
		if (!hears(s, sim_host(s, set->ids[i]), h))
			return false;
	return true;
}

static bool meets_later(struct sim *s, const struct host *h)
{
	for (size_t i = 0; i < s->n; i++) {
		const struct host *o = &s->hosts[i];

		if (o != h && net_alive(o) && o->group == h->group && hears(s, h, o) &&
		    o->loaded.version > h->loaded.version)
			return true;
	}
	return false;
}

void list_meet(struct sim *s)
{
	for (size_t i = 0; i < s->n && s->options->lists; i++) {
		struct host *h = &s->hosts[i];

		if (!net_alive(h) || h->met)
			continue;
		h->outdated = meets_later(s, h);
		if (h->outdated)
			net_corosync(s, h, true);
	}
}

struct list_votes list_votes(const struct sim *s, const struct host *h, const struct ring *r)
{
	const struct sim_list *l = &h->loaded;
	struct list_votes v = {r->hosts.n, s->n, s->two_node, r->hosts.n == s->n};
	uint32_t present = 0;

	if (!s->options->lists)
		return v;
	for (size_t i = 0; i < r->hosts.n; i++)
		present |= BIT(r->hosts.ids[i]);
	v.present = count(present & l->votes);
	v.expected = count(l->votes);
	v.two_node = l->two_node && count(l->nodes) == 2;
	v.all = v.present == v.expected;
	return v;
}

size_t list_nodes(const struct sim *s, const struct host *h, struct rl_node_cfg *nodes)
{
	size_t n = 0;

	for (size_t i = 0; i < s->n; i++)
		if (!s->options->lists || h->loaded.nodes & BIT(s->hosts[i].id))
			nodes[n++] = (struct rl_node_cfg){
			    s->hosts[i].id,
			    !s->options->lists || h->loaded.votes & BIT(s->hosts[i].id)};
	return n;
}

size_t list_voters(const struct sim *s)
{
	size_t least = s->n;

	for (size_t i = 0; i < s->n && s->options->lists; i++)
		if (s->hosts[i].loaded.votes && count(s->hosts[i].loaded.votes) < least)
			least = count(s->hosts[i].loaded.votes);
	/* An epoch that began before the latest change counts by the former list. */
	return s->options->lists && least > 1 ? least - 1 : least;
}

static void tell(struct sim *s, struct host *h, uint64_t incarnation)
{
	struct rl_input in = {.kind = RL_IN_NODES};
	struct rl_node_cfg nodes[SIM_HOSTS];

	if (!h->proc.up || h->proc.incarnation != incarnation)
		return;
	if (!process_runs(h)) {
		sim_at(s, 50 * MS, tell, h, incarnation);
		return;
	}
	in.nodes = nodes;
	in.n_nodes = list_nodes(s, h, nodes);
	mind_list(h->proc.mind);
	if (h->proc.mind->feeder)
		feeder_set_both_go_on(h->proc.mind->feeder, h->loaded.two_node);
	process_feed(s, h, &in);
	if (process_runs(h))
		mind_wake(h->proc.mind);
}

/* Corosync on this host reads its file. */
static void read_file(struct sim *s, struct host *h)
{
	if (h->loaded.version == h->file.version && h->loaded.nodes == h->file.nodes &&
	    h->loaded.votes == h->file.votes && h->loaded.two_node == h->file.two_node)
		return;
	h->loaded = h->file;
	s->two_node |= h->loaded.two_node; /* from now on: a reduced quorum may be */
	sim_trace(s, "host %u: corosync has list %u: nodes %x, votes %x", h->id, h->loaded.version,
		  h->loaded.nodes, h->loaded.votes);
	if (h->proc.up)
		sim_at(s, prng_range(chance(s), 100 * MS, 250 * MS), tell, h, h->proc.incarnation);
}

bool list_two_nodes(const struct sim *s, const struct host *h)
{
	return s->options->lists ? h->loaded.two_node : s->two_node;
}

bool list_has(const struct sim *s, const struct host *h)
{
	return !s->options->lists || h->file.nodes & BIT(h->id);
}

void list_boot(struct sim *s, struct host *h)
{
	if (!s->options->lists)
		return;
	h->met = h->outdated = false;
	read_file(s, h);
}

/* corosync-cfgtool -R: every corosync of the ring, each its own file. */
static void reload(struct sim *s, struct host *h)
{
	struct node_set ring = h->ring->hosts;

	for (size_t i = 0; i < ring.n; i++) {
		struct host *o = sim_host(s, ring.ids[i]);

		if (!net_alive(o))
			continue;
		if (changes_link_in_use(&o->loaded, &o->file))
			sim_fail(s, "host %u: list %u changes an address on a link that is in use",
				 o->id, o->file.version);
		read_file(s, o);
	}
	net_changed(s, true);
	net_votes_anew(s);
}

/* ---- a host's part */

static struct sim_list wanted(const struct cluster *c)
{
	struct sim_list l = {.version = cluster_host_list(c)->version,
			     .two_node = list_two_node(c)};

	for (size_t i = 0; i < cluster_node_count(c); i++) {
		const struct node *n = cluster_node_at(c, i);

		l.nodes |= n->listed ? BIT(n->id) : 0;
		l.votes |= n->listed && n->list_votes ? BIT(n->id) : 0;
		for (size_t k = 0; k < n->n_addresses && k < SIM_LINKS; k++)
			if (*n->addresses[k])
				l.subnet[k][n->id - 1] =
				    (uint8_t)strtoul(n->addresses[k] + strlen("10.0."), NULL, 10);
	}
	return l;
}

static void leave(struct sim *s, struct host *h, uint64_t unused)
{
	if (sim_is_gone(s, h->id))
		return;
	sim_trace(s, "host %u has left the cluster", h->id);
	host_power_off(s, h);
	node_set_add(&s->destroyed, h->id);
}

/* Those that the state has given an id, and that have never been there. */
static void new_hosts(struct sim *s, const struct cluster *c)
{
	while (s->n < cluster_host_list(c)->last_id && s->n < SIM_HOSTS) {
		struct host *h = &s->hosts[s->n++];

		s->n_before = s->n; /* the list is not at rest any more */
		host_init(s, h, (hv_node_id)s->n);
		vms_list_equip(s, h);
	}
}

/* corosync-control check */
static bool link_works(struct sim *s, const struct host *h, const struct cluster *c)
{
	for (size_t i = 0; i < cluster_node_count(c); i++) {
		const struct node *n = cluster_node_at(c, i);

		if (n->state == NODE_ONLINE &&
		    !link_connects(h, sim_host(s, n->id), list_address_check_link(c)))
			return false;
	}
	return h->loaded.version == cluster_host_list(c)->version;
}

static void job_over(struct sim *s, struct host *h, uint64_t op_id)
{
	struct mind *m = process_runs(h) ? h->proc.mind : NULL;
	const struct operation *op = m ? cluster_op(m->c, op_id) : NULL;
	bool fails = prng_chance(chance(s), s->healing ? 0 : 80);
	enum hv_rc rc = fails ? HV_FAILED : HV_OK;

	if (h->proc.up && !process_runs(h))
		sim_at(s, 50 * MS, job_over, h, op_id); /* when it goes on */
	if (!op || op->state != OP_RUNNING)
		return;
	new_hosts(s, m->c);
	if (op->kind == OP_RING_FILE && !fails)
		h->file = wanted(m->c);
	if (op->kind == OP_RING_RELOAD && (!h->ring || !net_alive(h)))
		rc = HV_FAILED;
	if (op->kind == OP_RING_RELOAD && rc == HV_OK)
		reload(s, h);
	if (op->kind == OP_RING_CHECK && !link_works(s, h, m->c))
		rc = HV_FAILED;
	if (op->kind == OP_RING_RELOAD && cluster_host_list(m->c)->phase == PHASE_DROPPING_SPARE)
		coverage_add(&s->result->coverage, "node list: an address has changed", 1);
	if (op->kind == OP_RING_LEAVE && !fails)
		sim_at(s, prng_range(chance(s), 20 * MS, 2 * SEC), leave, h, 0);
	if (fails)
		coverage_add(&s->result->coverage, "node list: a step fails", 1);
	exec_done(m, op_id, rc);
}

void list_job(struct mind *m, const struct operation *op)
{
	sim_at(m->s, prng_range(chance(m->s), 5 * MS, 900 * MS), job_over, m->h, op->id);
}

/* Otherwise corosync would run with two lists in one ring. */
static void check_files(const struct mind *m, uint64_t index)
{
	for (size_t i = 0; i < cluster_node_count(m->c); i++) {
		const struct node *n = cluster_node_at(m->c, i);

		if (n->listed && n->state == NODE_ONLINE &&
		    sim_host(m->s, n->id)->file.version < cluster_host_list(m->c)->version)
			sim_fail(
			    m->s,
			    "node %u, entry %llu: corosync is to read a list that host %u lacks",
			    m->h->id, (unsigned long long)index, n->id);
	}
}

/* Nothing depends on a host that joins or leaves, so nobody fences it but for a reduced quorum. */
void list_begun(const struct mind *m, uint64_t index, const struct operation *op)
{
	const struct node *n = op->kind == OP_FENCE ? cluster_node(m->c, op->victim) : NULL;

	if (m->s->options->lists && n && !(op->flags & (OP_F_POWER_ON | OP_F_UNFENCE)) &&
	    (n->in_transit || n->never_online) && !n->barrier && !n->fence_wanted &&
	    !n->owned.count && !n->stale_ops)
		sim_fail(m->s, "node %u, entry %llu: node %u is fenced for joining or leaving",
			 m->h->id, (unsigned long long)index, n->id);
	if (m->s->options->lists && op->kind == OP_RING_RELOAD && op->state == OP_RUNNING)
		check_files(m, index);
}

/* ---- administrators, and new hosts */

static Hv__RingText *present(struct host *h, Hv__RingText *r, Hv__RingNode *nodes,
			     Hv__RingNode **pointers, char addresses[][32], char **address)
{
	hv__ring_text__init(r);
	r->rest = "totem {\n}\n";
	r->version = h->file.version;
	r->nodes = pointers;
	for (size_t i = 0; i < h->sim->n; i++) {
		size_t k = r->n_nodes;

		if (!(h->file.nodes & BIT(i + 1)))
			continue;
		hv__ring_node__init(&nodes[k]);
		nodes[k].id = (uint32_t)i + 1;
		nodes[k].name = h->sim->hosts[i].name;
		nodes[k].votes = (h->file.votes & BIT(i + 1)) != 0;
		snprintf(addresses[k], 32, "10.0.%u.%zu", h->file.subnet[0][i], i + 1);
		address[k] = addresses[k];
		nodes[k].addresses = &address[k];
		nodes[k].n_addresses = 1;
		pointers[k] = &nodes[k];
		r->n_nodes++;
	}
	return r;
}

/* `name` joins in the place of `old`. Without `old` it only joins; without `name` `old` leaves. */
static void ask(struct sim *s, struct host *h, const char *name, const char *old)
{
	Hv__RingText ring;
	Hv__RingNode nodes[SIM_HOSTS], *pointers[SIM_HOSTS];
	char addresses[SIM_HOSTS][32], *address[SIM_HOSTS], own[32], *its_own = own, id[32];
	uint8_t hash[32] = {1};
	Hv__Command cmd = HV__COMMAND__INIT;
	Hv__TokenAdd token = HV__TOKEN_ADD__INIT;
	Hv__NodeJoin join = HV__NODE_JOIN__INIT;
	Hv__NodeRemove removal = HV__NODE_REMOVE__INIT;

	token.ring = join.ring = removal.ring =
	    present(h, &ring, nodes, pointers, addresses, address);
	token.secret_hash = join.secret_hash = join.key_hash =
	    (ProtobufCBinaryData){.data = hash, .len = sizeof(hash)};
	snprintf(own, sizeof(own), "10.0.1.%zu", s->n + 1);
	snprintf(id, sizeof(id), "t%llu", (unsigned long long)s->now_us);
	token.id = join.token = id;
	token.valid_s = 600;
	join.name = (char *)name;
	join.replaces = removal.node = (char *)(old ? old : "");
	join.addresses = &its_own;
	join.n_addresses = 1;
	if (name) {
		cmd.body_case = HV__COMMAND__BODY_TOKEN_ADD;
		cmd.token_add = &token;
		admin_command_at(s, h, &cmd);
		hv__command__init(&cmd);
		cmd.body_case = HV__COMMAND__BODY_NODE_JOIN;
		cmd.node_join = &join;
	} else {
		cmd.body_case = HV__COMMAND__BODY_NODE_REMOVE;
		cmd.node_remove = &removal;
	}
	admin_command_at(s, h, &cmd);
}

static void ask_address(struct sim *s, struct host *h, const struct host *of)
{
	Hv__RingText ring;
	Hv__RingNode nodes[SIM_HOSTS], *pointers[SIM_HOSTS];
	char addresses[SIM_HOSTS][32], *address[SIM_HOSTS], next[32];
	Hv__Command cmd = HV__COMMAND__INIT;
	Hv__NodeAddress change = HV__NODE_ADDRESS__INIT;

	snprintf(next, sizeof(next), "10.0.%u.%u", h->file.subnet[0][of->id - 1] + 1U, of->id);
	change.node = (char *)of->name;
	change.address = next;
	change.ring = present(h, &ring, nodes, pointers, addresses, address);
	cmd.body_case = HV__COMMAND__BODY_NODE_ADDRESS;
	cmd.node_address = &change;
	admin_command_at(s, h, &cmd);
}

static void ask_tune(struct sim *s, struct host *h)
{
	Hv__RingText ring;
	Hv__RingNode nodes[SIM_HOSTS], *pointers[SIM_HOSTS];
	char addresses[SIM_HOSTS][32], *address[SIM_HOSTS];
	Hv__Command cmd = HV__COMMAND__INIT;
	Hv__QuorumTune tune = HV__QUORUM_TUNE__INIT;

	tune.rest = "totem {\n    token_retransmits_before_loss_const: 20\n}\n";
	tune.ring = present(h, &ring, nodes, pointers, addresses, address);
	cmd.body_case = HV__COMMAND__BODY_QUORUM_TUNE;
	cmd.quorum_tune = &tune;
	admin_command_at(s, h, &cmd);
}

/* The name in an unfinished replacement, else a node that is offline; NULL: neither. */
static const char *to_replace(const struct cluster *c)
{
	const char *name = NULL;

	for (size_t i = 1; i < cluster_node_count(c); i++) {
		const struct node *n = cluster_node_at(c, i);

		if (n->replaces)
			return n->replaces;
		if (n->state == NODE_OFFLINE)
			name = n->name;
	}
	return name;
}

/* The host that may start does; one that the state has dropped is gone. */
static void follow(struct sim *s, const struct host *by)
{
	const struct cluster *c = by->proc.mind->c;
	const struct host_list *l = cluster_host_list(c);

	if (cluster_index(c) < s->list_index) /* another one knows more */
		return;
	s->list_index = cluster_index(c);
	new_hosts(s, c);
	for (size_t i = 0; i < s->n; i++) {
		struct host *h = &s->hosts[i];
		const struct node *n = cluster_node(c, h->id);

		if (l->base && !sim_is_gone(s, h->id) && (!n || !n->listed) &&
		    l->change == LIST_STILL)
			leave(s, h, 0);
		if (!by->proc.up) /* it has left, and `c` with it */
			return;
		if (n && n->never_online && !h->powers && l->node == h->id &&
		    l->phase == PHASE_LISTED) {
			h->file = wanted(c);
			if (n->replaces)
				coverage_add(&s->result->coverage,
					     "node list: a replacement starts", 1);
			host_power_on(s, h);
		}
	}
}

/* The host whose file is the latest, and that works. */
static struct host *newest(struct sim *s)
{
	struct host *best = NULL;

	for (size_t i = 0; i < s->n; i++) {
		struct host *h = &s->hosts[i];

		if (process_runs(h) && mind_current(h->proc.mind) &&
		    (!best || h->loaded.version > best->loaded.version))
			best = h;
	}
	return best;
}

/* ring-fetch: a host whose corosync has ended, or has no quorum, gets a later file from another one. */
static void fetch(struct sim *s, struct host *h)
{
	const struct host *from = NULL;

	for (size_t i = 0; i < s->n; i++) {
		const struct host *o = &s->hosts[i];

		if (o->power && !o->hung && o->group == h->group && h->file.nodes & BIT(o->id) &&
		    o->file.version > h->file.version &&
		    (!from || o->file.version > from->file.version))
			from = o;
	}
	if (!from)
		return;
	if (!(from->file.nodes & BIT(h->id))) {
		leave(s, h, 0);
		return;
	}
	h->file = from->file;
	coverage_add(&s->result->coverage, "node list: fetched from another host", 1);
	if (net_alive(h) && h->ring && !changes_link_in_use(&h->loaded, &h->file)) {
		reload(s, h);
		return;
	}
	net_corosync(s, h, true);
	net_corosync(s, h, false);
}

static bool fetches(struct sim *s, struct host *h)
{
	if (!process_runs(h) || !net_alive(h) || rl_status(h->proc.log)->phase != RL_NO_QUORUM)
		h->quorate_us = s->now_us;
	return (h->outdated && h->power) || s->now_us > h->quorate_us + ALONE_US;
}

static void look(struct sim *s, struct host *unused, uint64_t arg)
{
	struct host *h = newest(s);
	char name[32], old[HV_NAME_MAX + 1] = "";
	struct prng r;
	uint64_t x;

	prng_seed(&r, prng_next(chance(s)));
	x = prng_range(&r, 0, 999);
	sim_at(s, LOOK_US, look, NULL, 0);
	for (size_t i = 0; i < s->n; i++)
		if (fetches(s, &s->hosts[i]))
			fetch(s, &s->hosts[i]);
	if (!h)
		return;
	follow(s, h);
	if (!process_runs(h) || s->healing || s->now_us < 15 * SEC ||
	    rl_status(h->proc.log)->barrier)
		return;
	snprintf(name, sizeof(name), "host%zu", s->n + 1);
	if (to_replace(h->proc.mind->c))
		snprintf(old, sizeof(old), "%s", to_replace(h->proc.mind->c));
	if (x < 60 && s->n < HOSTS_MAX && sim_inject(s, "host joins"))
		ask(s, h, name, NULL);
	else if (x > 950 && s->n > 1 && sim_inject(s, "host leaves"))
		ask(s, h, NULL, s->hosts[prng_range(&r, 1, s->n - 1)].name);
	else if (x >= 100 && x < 250 && *old && s->n < HOSTS_MAX &&
		 sim_inject(s, "host is replaced"))
		ask(s, h, name, old);
	else if (x >= 300 && x < 340 && sim_inject(s, "host changes its address"))
		ask_address(s, h, &s->hosts[prng_range(&r, 0, s->n - 1)]);
	else if (x >= 400 && x < 440 && s->options->probes && sim_inject(s, "quorum tune"))
		ask_tune(s, h);
}

void list_start(struct sim *s)
{
	struct sim_list all = {.two_node = s->two_node};

	if (!s->options->lists)
		return;
	s->n_before = s->n; /* the list is not at rest */
	for (size_t i = 0; i < s->n; i++)
		all.nodes |= BIT(i + 1);
	all.votes = all.nodes;
	memset(all.subnet[0], 1, s->n);
	for (size_t i = 0; i < s->n; i++)
		s->hosts[i].file = s->hosts[i].loaded = all;
	sim_at(s, LOOK_US, look, NULL, 0);
}

/* Healed: NULL, or what is not as it should be. */
const char *list_wrong(struct sim *s, const struct cluster *c, char *buf, size_t size)
{
	struct sim_list want = wanted(c);

	if (!s->options->lists || !cluster_host_list(c)->base)
		return NULL;
	if (cluster_host_list(c)->change != LIST_STILL) {
		_cleanup_free_ char *text = list_text(c);

		snprintf(buf, size, "%s", text);
		return buf;
	}
	for (size_t i = 0; i < s->n; i++) {
		const struct host *h = &s->hosts[i];

		if (sim_is_gone(s, h->id) ||
		    (h->loaded.nodes == want.nodes && h->loaded.votes == want.votes &&
		     h->loaded.version == want.version))
			continue;
		snprintf(buf, size, "corosync on host %u has list %u, the cluster wants %u", h->id,
			 h->loaded.version, want.version);
		return buf;
	}
	return NULL;
}
