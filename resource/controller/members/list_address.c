/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "resource/controller/members/list_address.h"

#include "resource/state/operation.h"
#include "resource/state/sought.h"

#define ABSENT_US (600 * HV_US_PER_S) /* enough for a fenced host to boot */
#define REPORT_US (30 * HV_US_PER_S)  /* hypervisord reads its addresses every 15 s */

static void begin_phase(struct cluster *c, uint64_t wait_us)
{
	c->list.deadline_us = c->now_us + wait_us;
	for (size_t i = 0; i < c->n_nodes; i++) {
		c->nodes[i]->link_checked = false;
		node_touch(c, c->nodes[i]);
	}
}

void list_address_begin(struct cluster *c, const struct node *n, uint32_t link, const char *address)
{
	hv_assert(link < n->n_addresses && n->n_addresses < LIST_LINKS);
	c->list.link = link;
	text_set(&c->list.old_address, n->addresses[link]);
	text_set(&c->list.new_address, address);
	begin_phase(c, ABSENT_US);
}

/* ---- checks */

bool list_address_can_undo(const struct cluster *c)
{
	return c->list.phase == PHASE_PREPARING || c->list.phase == PHASE_ADDING_SPARE;
}

const struct node *list_address_absent(const struct cluster *c)
{
	bool late =
	    c->list.change == LIST_ADDRESS && !list_address_can_undo(c) && !c->list.deadline_us;

	for (size_t i = 0; i < c->n_nodes; i++) {
		const struct node *n = c->nodes[i];
		bool off = n->state == NODE_OFFLINE && !n->in_ring && !whereabouts_doubtful(n);

		if (n->listed && n->state != NODE_ONLINE && !(off && late))
			return n;
	}
	return NULL;
}

uint32_t list_address_check_link(const struct cluster *c)
{
	const struct host_list *l = &c->list;

	if (l->phase == PHASE_ADDING_SPARE || l->phase == PHASE_UNLINKING)
		return (uint32_t)cluster_node(c, l->node)->n_addresses - 1;
	return l->link;
}

static void begin_check(struct cluster *c, struct node *n, enum op_kind kind)
{
	const struct operation *op;

	if (n->list_op || c->now_us < c->list.retry_us)
		return;
	op = op_begin(c, &(struct op_spec){.kind = kind, .node = n->id}, NULL);
	n->list_op = op ? op->id : 0;
	node_touch(c, n);
}

static bool migrations_use(const struct node *n, const char *address)
{
	const struct host_setup *s = &n->setup;

	return s->hook &&
	       (strcmp(s->tls_address, address) == 0 || strcmp(s->tcp_address, address) == 0 ||
		strcmp(s->memory_address, address) == 0);
}

bool list_address_checked(struct cluster *c, const struct node *n)
{
	const struct host_list *l = &c->list;
	bool preparing = l->phase == PHASE_PREPARING, passed = true;

	if (list_address_absent(c))
		return false;
	for (size_t i = 0; i < c->n_nodes; i++) {
		struct node *host = c->nodes[i];

		if (!host->listed || host->state != NODE_ONLINE || host->link_checked ||
		    (preparing && host != n))
			continue;
		begin_check(c, host, preparing ? OP_RING_PREPARE : OP_RING_CHECK);
		passed = false;
	}
	/* The administrator may remove the old address as soon as the command ends. */
	if (l->phase == PHASE_DROPPING_SPARE && l->deadline_us && migrations_use(n, l->old_address))
		return false;
	return passed;
}

/* ---- addresses: the spare link is each node's last one */

static void add_spare(const struct host_list *l, struct node *n)
{
	char *spare = hv_xstrdup(n->id == l->node ? l->new_address : n->addresses[l->link]);

	n->addresses = hv_xrealloc(n->addresses, n->n_addresses + 1, sizeof(char *));
	n->addresses[n->n_addresses++] = spare;
}

static void drop_link(const struct host_list *l, struct node *n)
{
	text_set(&n->addresses[l->link], "");
}

static void restore_link(const struct host_list *l, struct node *n)
{
	text_set(&n->addresses[l->link], n->addresses[n->n_addresses - 1]);
}

static void drop_spare(const struct host_list *l _unused_, struct node *n)
{
	free(n->addresses[--n->n_addresses]);
}

typedef void change_fn(const struct host_list *l, struct node *n);

static void change_listed(struct cluster *c, change_fn *change)
{
	for (size_t i = 0; i < c->n_nodes; i++) {
		if (!c->nodes[i]->listed)
			continue;
		change(&c->list, c->nodes[i]);
		node_touch(c, c->nodes[i]);
	}
}

void list_address_drop_spare(struct cluster *c)
{
	change_listed(c, drop_spare);
}

enum list_phase list_address_advance(struct cluster *c)
{
	static const struct {
		enum list_phase from, to;
		change_fn *change;
		uint64_t wait_us;
	} steps[] = {
	    {PHASE_PREPARING, PHASE_ADDING_SPARE, add_spare, ABSENT_US},
	    {PHASE_ADDING_SPARE, PHASE_UNLINKING, drop_link, ABSENT_US},
	    {PHASE_UNLINKING, PHASE_RELINKING, restore_link, ABSENT_US},
	    {PHASE_RELINKING, PHASE_DROPPING_SPARE, drop_spare, REPORT_US},
	};

	for (size_t i = 0; i < ARRAY_SIZE(steps); i++) {
		if (steps[i].from != c->list.phase)
			continue;
		change_listed(c, steps[i].change);
		begin_phase(c, steps[i].wait_us);
		return steps[i].to;
	}
	return PHASE_NONE;
}
