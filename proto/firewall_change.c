/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "proto/firewall_change.h"

#include "base/sorted.h"
#include "base/text.h"
#include "proto/message.h"

#define NO_GROUP UINT32_MAX

void firewall_news_done(struct firewall_news *news)
{
	while (news->n_peers)
		free(news->peers[--news->n_peers]);
	while (news->n_flipped)
		free(news->flipped[--news->n_flipped]);
	free(steal_ptr(news->peers));
	free(steal_ptr(news->flipped));
}

static ProtobufCBinaryData copy_of(ProtobufCBinaryData packed)
{
	return (ProtobufCBinaryData){packed.len, hv_xmemdup(packed.data, packed.len)};
}

static void note_gone_group(Hv__HvFirewallChange *to, const char *name)
{
	const size_t count = to->n_groups;

	MESSAGE_APPEND(to, gone_groups, hv_xstrdup(name));
	to->n_groups = 0;
	for (size_t i = 0; i < count; i++)
		if (strcmp(to->groups[i]->name, name) == 0)
			message_freep(&to->groups[i]);
		else
			to->groups[to->n_groups++] = to->groups[i];
}

void firewall_change_gather(Hv__HvFirewallChange **whole, const Hv__HvFirewallChange *part)
{
	Hv__HvFirewallChange *to = *whole;

	if (!to || part->anew) {
		message_freep(whole);
		*whole = message_copy(&part->base);
		return;
	}
	for (size_t i = 0; i < part->n_gone_groups; i++)
		note_gone_group(to, part->gone_groups[i]);
	for (size_t i = 0; i < part->n_groups; i++)
		MESSAGE_APPEND(to, groups, message_copy(&part->groups[i]->base));
	for (size_t i = 0; i < part->n_gone; i++)
		firewall_shares_append(&to->gone, &to->n_gone, copy_of(part->gone[i]));
	for (size_t i = 0; i < part->n_come; i++)
		firewall_shares_append(&to->come, &to->n_come, copy_of(part->come[i]));
}

/* ---- groups */

static uint32_t place_of_group(const Hv__FilterPolicy *p, const char *name)
{
	const size_t at = LOWER_BOUND(i, p->n_groups, strcmp(p->groups[i]->name, name) < 0);

	return at < p->n_groups && strcmp(p->groups[at]->name, name) == 0 ? (uint32_t)at : NO_GROUP;
}

/* `vm->groups` has room. */
static void join(Hv__FilterVm *vm, uint32_t group)
{
	if (group == NO_GROUP)
		vm->closed = true;
	else
		vm->groups[vm->n_groups++] = group;
}

static void drop_group(Hv__FilterPolicy *p, const char *name)
{
	const uint32_t at = place_of_group(p, name);

	if (at != NO_GROUP)
		memmove(p->groups + at, p->groups + at + 1, (--p->n_groups - at) * sizeof(void *));
}

static void put_group(Hv__FilterPolicy *p, Hv__FilterGroup *g)
{
	const size_t at = LOWER_BOUND(i, p->n_groups, strcmp(p->groups[i]->name, g->name) < 0);

	if (place_of_group(p, g->name) == NO_GROUP)
		memmove(p->groups + at + 1, p->groups + at, (p->n_groups++ - at) * sizeof(void *));
	p->groups[at] = g;
}

static void renumber(Hv__HvFirewall *f, const uint32_t *places, size_t n_places)
{
	for (size_t i = 0; i < f->n_vms; i++) {
		Hv__FilterVm *vm = f->vms[i];
		const size_t count = vm->n_groups;

		vm->n_groups = 0;
		for (size_t k = 0; k < count; k++)
			join(vm, vm->groups[k] < n_places ? places[vm->groups[k]] : NO_GROUP);
	}
}

static void change_groups(Hv__HvFirewall *f, const Hv__HvFirewallChange *change)
{
	Hv__FilterPolicy *p = f->policy, next = *p;
	_cleanup_free_ uint32_t *places = hv_xcalloc(p->n_groups + 1, sizeof(*places));
	bool have_moved = false;

	next.groups = hv_xcalloc(p->n_groups + change->n_groups + 1, sizeof(void *));
	for (size_t i = 0; i < p->n_groups; i++)
		next.groups[i] = p->groups[i];
	for (size_t i = 0; i < change->n_gone_groups; i++)
		drop_group(&next, change->gone_groups[i]);
	for (size_t i = 0; i < change->n_groups; i++)
		put_group(&next, change->groups[i]);
	for (size_t i = 0; i < change->n_groups; i++) {
		Hv__FilterGroup **g = &next.groups[place_of_group(&next, change->groups[i]->name)];

		*g = *g == change->groups[i] ? message_copy(&(*g)->base) : *g;
	}
	for (size_t i = 0; i < p->n_groups; i++) {
		places[i] = place_of_group(&next, p->groups[i]->name);
		have_moved |= places[i] != i;
		if (places[i] == NO_GROUP || next.groups[places[i]] != p->groups[i])
			message_freep(&p->groups[i]);
	}
	if (have_moved)
		renumber(f, places, p->n_groups);
	free(p->groups);
	*p = next;
}

/* ---- VMs */

struct share {
	Hv__FilterShare *message;
	size_t order; /* in the change */
};

static int by_uuid(const void *a, const void *b)
{
	const struct share *x = a, *y = b;
	const int order = strcmp(x->message->uuid, y->message->uuid);

	return order ? order : (x->order > y->order) - (x->order < y->order);
}

static void put_vm(Hv__HvFirewall *f, Hv__FilterShare *share, struct firewall_news *news)
{
	const size_t at = LOWER_BOUND(i, f->n_vms, strcmp(f->vms[i]->uuid, share->uuid) < 0);
	const bool was = at < f->n_vms && strcmp(f->vms[at]->uuid, share->uuid) == 0;
	Hv__FilterVm *vm = steal_ptr(share->vm);

	if (was != (vm != NULL))
		MESSAGE_APPEND(news, flipped, hv_xstrdup(share->uuid));
	if (was)
		message_freep(&f->vms[at]);
	if (was && !vm)
		memmove(f->vms + at, f->vms + at + 1, (--f->n_vms - at) * sizeof(void *));
	if (!vm)
		return;
	if (!was) {
		MESSAGE_APPEND(f, vms, NULL);
		memmove(f->vms + at + 1, f->vms + at, (f->n_vms - 1 - at) * sizeof(void *));
	}
	f->vms[at] = vm;
	vm->groups = hv_xrealloc(vm->groups, share->n_groups + 1, sizeof(*vm->groups));
	vm->n_groups = 0;
	for (size_t i = 0; i < share->n_groups; i++)
		join(vm, place_of_group(f->policy, share->groups[i]));
}

static void put_vms(Hv__HvFirewall *f, struct share *come, size_t count, struct firewall_news *news)
{
	qsort(come, count, sizeof(*come), by_uuid);
	for (size_t i = 0; i < count; i++)
		if (i + 1 == count || strcmp(come[i].message->uuid, come[i + 1].message->uuid) != 0)
			put_vm(f, come[i].message, news);
}

/* ---- peers */

/* An entry that a peer's list gets (+1) or loses (-1). The texts are a share's. */
struct entry {
	const char *peer, *text;
	unsigned list;
	int times;
};

struct entries {
	struct entry *at;
	size_t count;
};

static int by_entry(const void *a, const void *b)
{
	const struct entry *x = a, *y = b;
	const int order = strcmp(x->peer, y->peer);

	if (order || x->list != y->list)
		return order ? order : (int)x->list - (int)y->list;
	return strcmp(x->text, y->text);
}

/* Without `to->at` it only counts. */
static void add_entries(struct entries *to, Hv__FilterShare *share, int times)
{
	for (size_t i = 0; i < share->n_peers; i++) {
		for (unsigned k = 0; k < PEER_LISTS; k++) {
			const struct peer_list list = firewall_peer_list(share->peers[i], k);

			for (size_t n = 0; to->at && n < *list.count; n++)
				to->at[to->count + n] =
				    (struct entry){share->peers[i]->name, (*list.at)[n], k, times};
			to->count += *list.count;
		}
	}
}

/* Most of a VM's entries go with its former share, and come again. */
static void cancel_out(struct entries *e)
{
	const size_t count = e->count;

	qsort(e->at, count, sizeof(*e->at), by_entry);
	e->count = 0;
	for (size_t i = 0; i < count;) {
		struct entry sum = e->at[i++];

		while (i < count && by_entry(&sum, &e->at[i]) == 0)
			sum.times += e->at[i++].times;
		if (sum.times)
			e->at[e->count++] = sum;
	}
}

static size_t copy_texts(char **to, char *const *from, size_t first, size_t end)
{
	if (first < end)
		memcpy(to, from + first, (end - first) * sizeof(*to));
	return end - first;
}

static void merge(struct peer_list list, const struct entry *first, const struct entry *end)
{
	char **old = *list.at, **new;
	size_t room = *list.count + 1, from = 0, count = 0;

	for (const struct entry *e = first; e < end; e++)
		room += e->times > 0 ? (size_t)e->times : 0;
	new = hv_xrealloc(NULL, room, sizeof(*new));
	for (const struct entry *e = first; e < end; e++) {
		const size_t at =
		    from + LOWER_BOUND(i, *list.count - from, strcmp(old[from + i], e->text) < 0);

		count += copy_texts(new + count, old, from, at);
		from = at;
		for (int n = e->times; n > 0; n--)
			new[count++] = hv_xstrdup(e->text);
		for (int n = e->times;
		     n < 0 && from < *list.count && strcmp(old[from], e->text) == 0; n++)
			free(old[from++]);
	}
	*list.count = count + copy_texts(new + count, old, from, *list.count);
	*list.at = new;
	free(old);
}

/* The entries are all of one peer. One without entries leaves the policy. */
static void change_peer(Hv__FilterPolicy *p, const struct entry *first, const struct entry *end)
{
	const size_t at = LOWER_BOUND(i, p->n_peers, strcmp(p->peers[i]->name, first->peer) < 0);
	size_t left = 0;

	if (!firewall_peer(p, first->peer)) {
		MESSAGE_APPEND(p, peers, NULL);
		memmove(p->peers + at + 1, p->peers + at, (p->n_peers - 1 - at) * sizeof(void *));
		p->peers[at] = MESSAGE_NEW(filter_peer);
		p->peers[at]->name = hv_xstrdup(first->peer);
	}
	for (unsigned k = 0; k < PEER_LISTS; k++) {
		const struct peer_list list = firewall_peer_list(p->peers[at], k);
		const struct entry *next = first;

		while (next < end && next->list == k)
			next++;
		if (next > first)
			merge(list, first, next);
		first = next;
		left += *list.count;
	}
	if (left)
		return;
	message_freep(&p->peers[at]);
	memmove(p->peers + at, p->peers + at + 1, (--p->n_peers - at) * sizeof(void *));
}

/* The first `n_gone` shares go. */
static void change_peers(Hv__FilterPolicy *p, const struct share *shares, size_t n_gone,
			 size_t count, struct firewall_news *news)
{
	struct entries e = {0};

	for (size_t i = 0; i < count; i++)
		add_entries(&e, shares[i].message, 0);
	e = (struct entries){hv_xcalloc(e.count + 1, sizeof(*e.at)), 0};
	for (size_t i = 0; i < count; i++)
		add_entries(&e, shares[i].message, i < n_gone ? -1 : +1);
	cancel_out(&e);
	for (size_t first = 0, end = 0; first < e.count; first = end) {
		while (end < e.count && strcmp(e.at[end].peer, e.at[first].peer) == 0)
			end++;
		change_peer(p, e.at + first, e.at + end);
		MESSAGE_APPEND(news, peers, hv_xstrdup(e.at[first].peer));
	}
	free(e.at);
}

/* ---- all */

bool firewall_change_apply(Hv__HvFirewall *f, const Hv__HvFirewallChange *change,
			   struct firewall_news *news)
{
	const size_t n_gone = change->n_gone, count = n_gone + change->n_come;
	_cleanup_free_ struct share *shares = hv_xcalloc(count + 1, sizeof(*shares));
	bool is_sound = true;

	for (size_t i = 0; i < count; i++) {
		Hv__FilterShare *s =
		    message_unpack(&hv__filter_share__descriptor,
				   i < n_gone ? change->gone[i] : change->come[i - n_gone]);

		shares[i] = (struct share){s, i};
		is_sound &= s && (!s->vm || strcmp(s->vm->uuid, s->uuid) == 0);
	}
	if (is_sound && (change->n_groups || change->n_gone_groups))
		change_groups(f, change);
	if (is_sound) {
		change_peers(f->policy, shares, n_gone, count, news);
		put_vms(f, shares + n_gone, change->n_come, news);
	}
	for (size_t i = 0; i < count; i++)
		message_freep(&shares[i].message);
	return is_sound;
}
