/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/effects/peer_vms.h"

#include "clusterd/effects/trial_nics.h"
#include "clusterd/firewall/peers.h"
#include "proto/firewall_judge.h"
#include "proto/message.h"
#include "resource/state/vm_fitness.h"

#define LOOKS_MAX 2000000  /* at a rule; about a second */
#define LOOKS_A_NETWORK 20 /* whose subnets each VM's policies hold */

enum { BEFORE, AFTER };

struct peer_vm {
	const char *name;
	struct vm_nics nics[2];
	struct name_list *addresses[2]; /* of each NIC */
	Hv__FilterPolicy *policy[2];	/* with the names that stand for this VM alone */
};

/* ---- the VMs */

static int by_name(const void *a, const void *b)
{
	return strcmp(((const struct peer_vm *)a)->name, ((const struct peer_vm *)b)->name);
}

static void read_side(const struct comparison *cmp, struct peer_vm *p, int side,
		      const struct vm *vm)
{
	const struct cluster *c = side == BEFORE ? cmp->before : cmp->after;
	_cleanup_name_list_ struct name_list groups = firewall_groups_of(c, vm);
	_cleanup_vm_facts_ struct vm_facts facts;
	struct vm_nics *nics = &p->nics[side];
	struct set peers;

	*nics = trial_nics_of(cmp->question, vm);
	vm_facts_read_with(c, nics, vm, &facts);
	p->addresses[side] = hv_xcalloc(nics->count + 1, sizeof(struct name_list));
	for (size_t i = 0; i < nics->count; i++) {
		_cleanup_nic_facts_ struct nic_facts n =
		    nic_facts_of(&facts, nics->at[i].mac, nics->at[i].bridge);

		p->addresses[side][i] = n.addresses;
		n.addresses = (struct name_list){0};
	}
	p->policy[side] = MESSAGE_NEW(filter_policy);
	peers_begin(&peers);
	peers_add_vm(&peers, vm, &facts, &groups);
	peers_finish(&peers, c, p->policy[side]);
}

static struct peer_vm *add_vm(const struct comparison *cmp, struct set *to, const struct vm *was,
			      const struct vm *is)
{
	struct peer_vm *p = hv_xcalloc(1, sizeof(*p));

	p->name = is->name;
	read_side(cmp, p, BEFORE, was);
	read_side(cmp, p, AFTER, is);
	set_add(to, p);
	return p;
}

/* The caller frees. */
static char *used_keys(const struct comparison *cmp, const struct cluster *c, const struct vm *vm)
{
	const unsigned how = FIREWALL_ALLOWS | FIREWALL_DENIES;
	_cleanup_name_list_ struct name_list groups = firewall_groups_of(c, vm);
	_cleanup_name_list_ struct name_list keys = firewall_keys_of(vm, &groups);

	for (size_t i = keys.count; i-- > 0;)
		if (!firewall_user_of(cmp->before, keys.at[i], how) &&
		    !firewall_user_of(cmp->after, keys.at[i], how))
			name_list_remove(&keys, keys.at[i]);
	return name_list_text(&keys);
}

static bool differ(const char *a, const char *b)
{
	return strcmp(a ? a : "", b ? b : "") != 0;
}

bool nic_entries_change(const struct comparison *cmp, const struct vm *was, const struct vm *is)
{
	struct nic_addresses all;

	if (differ(was->nic_addresses, is->nic_addresses))
		return true;
	nic_addresses_read(is->nic_addresses, &all);
	for (const struct nic_address *e = all.at; e < all.at + all.count; e++) {
		const struct network *before = cluster_network(cmp->before, e->network),
				     *after = cluster_network(cmp->after, e->network);

		if (before && after &&
		    nic_address_is_gateway(e, before) != nic_address_is_gateway(e, after))
			return true;
	}
	return false;
}

static bool changes_nics(const struct comparison *cmp, const struct vm *was, const struct vm *is)
{
	return nic_entries_change(cmp, was, is) ||
	       differ(was->firewall.guard, is->firewall.guard) ||
	       differ(was->firewall.nics, is->firewall.nics) ||
	       vm_definition(was) != vm_definition(is);
}

static bool is_exhausted(struct peer_vms *all)
{
	if (all->looks > LOOKS_MAX)
		comparison_gives_up(all->cmp, TOPIC_FIREWALL);
	return all->looks > LOOKS_MAX;
}

static void note_change(struct peer_vms *all, const struct vm *was, const struct vm *is)
{
	const struct comparison *cmp = all->cmp;
	_cleanup_free_ char *before = used_keys(cmp, cmp->before, was),
			    *after = used_keys(cmp, cmp->after, is);
	const bool of_nics = changes_nics(cmp, was, is);
	const struct peer_vm *p;

	if (vm_is_replica_copy(is) || (!of_nics && !differ(before, after)) || is_exhausted(all))
		return;
	all->looks += LOOKS_A_NETWORK * cluster_network_count(cmp->after);
	p = add_vm(cmp, &all->changed, was, is);
	all->addresses_change |= of_nics;
	for (int side = BEFORE; side <= AFTER; side++)
		for (size_t i = 0; i < p->policy[side]->n_peers; i++)
			name_list_add(&all->keys, p->policy[side]->peers[i]->name);
}

void peer_vms_begin(struct peer_vms *all, struct comparison *cmp)
{
	*all = (struct peer_vms){.cmp = cmp};
	set_init(&all->changed, by_name);
	set_init(&all->named, by_name);
	if (!cluster_firewall(cmp->before)->n_groups && !cluster_firewall(cmp->after)->n_groups)
		return;
	EACH_KEPT_VM (cmp, was, is)
		note_change(all, was, is);
}

static void free_vms(struct set *vms)
{
	for (size_t i = 0; i < vms->count; i++) {
		_cleanup_free_ struct peer_vm *p = vms->items[i];

		for (int side = BEFORE; side <= AFTER; side++) {
			for (size_t k = 0; k < p->nics[side].count; k++)
				name_list_done(&p->addresses[side][k]);
			free(p->addresses[side]);
			vm_nics_done(&p->nics[side]);
			message_freep(&p->policy[side]);
		}
	}
	set_done(vms);
}

void peer_vms_done(struct peer_vms *all)
{
	free_vms(&all->changed);
	free_vms(&all->named);
	name_list_done(&all->keys);
}

bool peer_vms_concern(const struct peer_vms *all, const struct firewall_group *g, bool rules_change)
{
	for (enum firewall_action k = 0; k < RULE_ACTIONS; k++) {
		for (size_t i = 0; i < RULES_OF(g, k).count; i++) {
			struct firewall_rule r;
			_cleanup_free_ char *fault = firewall_rule_read(RULES_OF(g, k).at[i], &r);
			_cleanup_free_ char *key = fault ? NULL : firewall_peer_name(g->name, &r);

			if (key ? name_list_has(&all->keys, key) ||
				      (rules_change && r.peer == PEER_VM)
				: !fault && r.peer == PEER_ADDRESSES && all->addresses_change)
				return true;
		}
	}
	return false;
}

/* ---- how a filtered NIC sees one of them */

struct look {
	struct peer_vms *all;
	const struct filtered_nic *nic;
	const struct peer_vm *peer;
	struct name_list
	    faces; /* each as the four texts of a struct peer_change, one after the other */
};

/* Adds a letter for each of `rules`, as it matches the peer on `side` of the change. */
static void put_matches(const struct look *l, const struct vm_rules *rules, int side,
			const struct firewall_end *end, bool with_vm_rules, struct buffer *to)
{
	const Hv__FilterPolicy *policy = l->peer->policy[side];

	for (const struct vm_rule *r = rules->at; r < rules->at + rules->count; r++) {
		const Hv__FilterPeer *named = r->peer ? firewall_peer(policy, r->peer) : NULL;
		const bool bans = r->action == RULE_DENY || r->action == RULE_BLOCK;
		const bool matches =
		    r->peer ? named && (with_vm_rules || r->rule.peer != PEER_VM) &&
				  firewall_peer_has(policy, named, l->nic->bridge[side], end, bans)
			    : r->rule.peer == PEER_ANY ||
				  ip_is_within(&end->address, &r->rule.first, &r->rule.last);

		buffer_add(to, matches ? "y" : "n", 1);
	}
	l->all->looks += rules->count;
}

/* The same address on another network is a stranger, and no router brings it. */
static bool is_seen(const struct look *l, const struct firewall_end *end, int side)
{
	const struct comparison *cmp = l->all->cmp;
	const struct network *net =
	    cluster_network_on(side == BEFORE ? cmp->before : cmp->after, l->nic->bridge[side]);
	struct subnet_facts subnet;

	return end->mac || !net || !subnet_facts(&net->subnets, end->address.family, &subnet) ||
	       !ip_same_prefix(&subnet.network, &end->address, subnet.prefix);
}

static void add_face(struct look *l, const struct firewall_end ends[2])
{
	const struct vm_rules *const *rules = l->nic->rules;
	_cleanup_buffer_ struct buffer real = {0}, told = {0};

	if (!is_seen(l, &ends[BEFORE], BEFORE) && !is_seen(l, &ends[AFTER], AFTER))
		return;
	for (int side = BEFORE; side <= AFTER; side++) {
		put_matches(l, rules[side], side, &ends[side], true, &real);
		put_matches(l, rules[side], BEFORE, &ends[BEFORE], false, &told);
	}
	if (!real.len || strcmp(real.data, told.data) == 0)
		return;
	buffer_printf(&real, "%s", told.data);
	name_list_add(&l->faces, real.data);
}

/* A guest whose addresses are not known may have one in any network that a rule names. */
static void add_faces_anywhere(struct look *l, struct firewall_end ends[2])
{
	add_face(l, ends);
	for (int side = BEFORE; side <= AFTER; side++) {
		const struct vm_rules *rules = l->nic->rules[side];

		for (const struct vm_rule *r = rules->at; r < rules->at + rules->count; r++) {
			if (r->rule.peer != PEER_ADDRESSES)
				continue;
			ends[BEFORE].address = ends[AFTER].address = r->rule.first;
			add_face(l, ends);
			ends[BEFORE].address = ends[AFTER].address = r->rule.last;
			add_face(l, ends);
		}
	}
}

/* The address that takes this one's place on the other side of the change, or else the same. */
static const char *counterpart(const char *address, const struct name_list *own,
			       const struct name_list *other)
{
	for (size_t i = 0; !name_list_has(other, address) && i < other->count; i++)
		if (!name_list_has(own, other->at[i]) &&
		    !strchr(other->at[i], ':') == !strchr(address, ':'))
			return other->at[i];
	return address;
}

static struct ip_address address_in(const char *text)
{
	struct ip_address address = {0};
	unsigned prefix;

	free(firewall_subnet_read(text, &address, &prefix));
	return address;
}

static void add_faces_of_nic(struct look *l, const struct vm_nic *const nics[2])
{
	const struct name_list *addresses[2];
	struct firewall_end ends[2] = {0};

	for (int side = BEFORE; side <= AFTER; side++) {
		addresses[side] = &l->peer->addresses[side][nics[side] - l->peer->nics[side].at];
		if (strcmp(nics[side]->bridge, l->nic->bridge[side]) == 0)
			ends[side].mac = nics[side]->mac;
	}
	if (!addresses[BEFORE]->count && !addresses[AFTER]->count)
		add_faces_anywhere(l, ends);
	for (int side = BEFORE; side <= AFTER; side++) {
		for (size_t i = 0; i < addresses[side]->count; i++) {
			const char *own = addresses[side]->at[i];

			ends[side].address = address_in(own);
			ends[!side].address =
			    address_in(counterpart(own, addresses[side], addresses[!side]));
			add_face(l, ends);
		}
	}
}

/* As in `firewall explain`, VMs that share a network are taken to talk on that one. The caller frees. */
static char *faces_of(struct peer_vms *all, const struct filtered_nic *nic, const struct peer_vm *p)
{
	const struct vm_nics *after = &p->nics[AFTER];
	struct look l = {all, nic, p, {0}};
	bool shares = false;
	char *text;

	for (size_t i = 0; i < after->count; i++)
		shares |= strcmp(after->at[i].bridge, nic->bridge[AFTER]) == 0;
	for (const struct vm_nic *is = after->at; is < after->at + after->count; is++) {
		const struct vm_nic *was = vm_nics_find(&p->nics[BEFORE], is->mac);

		if (was && (!shares || strcmp(is->bridge, nic->bridge[AFTER]) == 0))
			add_faces_of_nic(&l, (const struct vm_nic *const[]){was, is});
	}
	text = name_list_text(&l.faces);
	name_list_done(&l.faces);
	return text;
}

/* ---- VMs that look alike are compared once */

struct kind {
	char *faces;
	const char *first;
	size_t count;
};

static int by_faces(const void *a, const void *b)
{
	return strcmp(((const struct kind *)a)->faces, ((const struct kind *)b)->faces);
}

static void sort_in(struct peer_vms *all, const struct filtered_nic *nic, const struct peer_vm *p,
		    struct set *kinds)
{
	struct kind like = {.first = p->name}, *kind;

	if (is_exhausted(all))
		return;
	like.faces = faces_of(all, nic, p);
	if (!like.faces)
		return;
	kind = set_find(kinds, &like);
	if (kind)
		free(like.faces);
	else
		set_add(kinds, kind = hv_xmemdup(&like, sizeof(like)));
	kind->count++;
}

static void sort_in_named(struct peer_vms *all, const struct filtered_nic *nic, struct set *kinds)
{
	_cleanup_name_list_ struct name_list names = {0};

	for (int side = BEFORE; side <= AFTER; side++) {
		for (size_t i = 0; i < nic->rules[side]->count; i++) {
			const struct firewall_rule *r = &nic->rules[side]->at[i].rule;
			_cleanup_free_ char *name = hv_xstrndup(r->name, strcspn(r->name, "@"));

			if (r->peer == PEER_VM)
				name_list_add(&names, name);
		}
	}
	for (size_t i = 0; i < names.count; i++) {
		const struct peer_vm like = {.name = names.at[i]},
				     *p = set_find(&all->named, &like);
		const struct vm *is = cluster_vm_by_name(all->cmp->after, like.name);
		const struct vm *was = is ? cluster_vm(all->cmp->before, is->uuid) : NULL;

		if (was && !set_find(&all->changed, &like))
			sort_in(all, nic, p ? p : add_vm(all->cmp, &all->named, was, is), kinds);
	}
}

/* The VMs that have one change. */
struct line {
	struct port_change change;
	const char *first;
	size_t count;
};

static int by_change(const void *a, const void *b)
{
	const struct port_change *x = &((const struct line *)a)->change,
				 *y = &((const struct line *)b)->change;

	return x->kind != y->kind ? (int)x->kind - (int)y->kind : strcmp(x->detail, y->detail);
}

static void compare_kind(const struct filtered_nic *nic, const struct kind *kind, struct set *lines)
{
	const size_t before = nic->rules[BEFORE]->count, both = before + nic->rules[AFTER]->count;
	const size_t count = (strlen(kind->faces) + 1) / (2 * both + 1);
	_cleanup_free_ struct peer_change *faces = hv_xcalloc(count, sizeof(*faces));
	struct port_changes changes = {0};

	for (size_t i = 0; i < count; i++) {
		const char *at = kind->faces + i * (2 * both + 1);

		faces[i] = (struct peer_change){{at, at + before}, {at + both, at + both + before}};
	}
	ports_compare_peer(nic->rules, faces, count, &changes);
	for (size_t i = 0; i < changes.count; i++) {
		struct line like = {changes.at[i], kind->first, 0}, *line = set_find(lines, &like);

		if (!line) {
			set_add(lines, line = hv_xmemdup(&like, sizeof(like)));
			changes.at[i].detail = NULL;
		}
		line->first = strcmp(kind->first, line->first) < 0 ? kind->first : line->first;
		line->count += kind->count;
	}
	port_changes_done(&changes);
}

static void add_line(const struct line *line, struct port_changes *to)
{
	_cleanup_free_ char *ports = line->change.detail;
	struct port_change change = line->change;

	change.only_peer = line->count == 1 ? line->first : NULL;
	change.detail = line->count == 1 ? hv_xasprintf("%s %s", ports, line->first)
					 : hv_xasprintf("%s %s and %zu more", ports, line->first,
							line->count - 1);
	to->at = hv_xrealloc(to->at, to->count + 1, sizeof(*to->at));
	to->at[to->count++] = change;
}

void peer_vms_compare(struct peer_vms *all, const struct filtered_nic *nic,
		      struct port_changes *ret)
{
	struct set kinds, lines;

	set_init(&kinds, by_faces);
	set_init(&lines, by_change);
	for (size_t i = 0; i < all->changed.count; i++)
		sort_in(all, nic, all->changed.items[i], &kinds);
	sort_in_named(all, nic, &kinds);
	for (size_t i = 0; i < kinds.count; i++) {
		_cleanup_free_ struct kind *kind = kinds.items[i];

		compare_kind(nic, kind, &lines);
		free(kind->faces);
	}
	for (size_t i = 0; i < lines.count; i++) {
		add_line(lines.items[i], ret);
		free(lines.items[i]);
	}
	set_done(&kinds);
	set_done(&lines);
}
