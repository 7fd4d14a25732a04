/* SPDX-License-Identifier: GPL-2.0-or-later */
/* node_list_world.h - changes of the node list in a test: corosync's part, tokens and commands. */
#ifndef HV_TESTS_NODE_LIST_WORLD_H
#define HV_TESTS_NODE_LIST_WORLD_H

#include "tests/unit/brain_world.h"

#include "resource/controller/members/list_change.h"
#include "resource/state/cluster_priv.h"

#include <criterion/criterion.h>
#include <stdio.h>
#include <string.h>

#define BASE "totem {\n    version: 2\n}\nquorum {\n    provider: corosync_votequorum\n}\n"

/* ---- corosync and its file, in a test's hand */

/* The corosync.conf of the host that is asked: what corosync has read. */
struct ring_text {
	Hv__RingText text;
	Hv__RingNode nodes[9], *pointers[9];
	char addresses[9][16], *address[9];
};

static inline Hv__RingText *present(const struct world *w, struct ring_text *r)
{
	hv__ring_text__init(&r->text);
	r->text.rest = (char *)BASE;
	r->text.version = cluster_host_list(w->c)->version;
	r->text.nodes = r->pointers;
	r->text.device = cluster_host_list(w->c)->device;
	for (size_t i = 0; i < cluster_node_count(w->c); i++) {
		const struct node *n = cluster_node_at(w->c, i);
		size_t k = r->text.n_nodes;

		if (!n->configured)
			continue;
		hv__ring_node__init(&r->nodes[k]);
		r->nodes[k].id = n->id;
		r->nodes[k].name = n->name;
		r->nodes[k].votes = n->votes;
		snprintf(r->addresses[k], sizeof(r->addresses[k]), "10.0.0.%u", n->id);
		r->address[k] = r->addresses[k];
		r->nodes[k].addresses = &r->address[k];
		r->nodes[k].n_addresses = 1;
		r->pointers[k] = &r->nodes[k];
		r->text.n_nodes++;
	}
	return &r->text;
}

/* corosync says which nodes it has: "1 2=0" are node 1 with a vote and node 2 without. */
static inline void corosync_has(struct world *w, const char *list)
{
	Hv__ConfiguredNode n[9], *np[9];
	Hv__NodesConfigured body = HV__NODES_CONFIGURED__INIT;
	Hv__Event ev = HV__EVENT__INIT;
	char names[9][HV_NAME_MAX + 1];

	for (const char *s = list; *s; s++) {
		hv_node_id id = (hv_node_id)(*s - '0');
		size_t k = body.n_nodes;

		if (*s == ' ')
			continue;
		hv__configured_node__init(&n[k]);
		snprintf(names[k], sizeof(names[k]), "%s",
			 cluster_node(w->c, id) ? node(w, id)->name : "another");
		n[k].id = id;
		n[k].name = names[k];
		n[k].votes = s[1] != '=';
		s += s[1] == '=' ? 2 : 0;
		np[k] = &n[k];
		body.n_nodes++;
	}
	body.nodes = np;
	ev.body_case = HV__EVENT__BODY_NODES_CONFIGURED;
	ev.nodes_configured = &body;
	step(w, &ev, 1);
}

static inline void corosync_reads(struct world *w)
{
	char list[32] = "";

	for (size_t i = 0, at = 0; i < cluster_node_count(w->c); i++) {
		const struct node *n = cluster_node_at(w->c, i);

		if (n->listed)
			at += (size_t)snprintf(list + at, sizeof(list) - at, "%s%u%s",
					       at ? " " : "", n->id, n->list_votes ? "" : "=0");
	}
	corosync_has(w, list);
}

static inline void done(struct world *w, enum op_kind kind, enum hv_rc rc, const char *text)
{
	const struct operation *o = running(w, kind, 0);

	cr_assert(o, "no %s in progress", op_kind_name(kind));
	result_of(w, o, rc, UNKNOWN, text);
}

/* Every host writes the file, and then, not before, one has corosync read it. */
static inline void list_spreads(struct world *w, unsigned hosts)
{
	cr_assert_eq(running_count(w, OP_RING_FILE), hosts);
	for (; hosts; hosts--) {
		cr_assert_eq(running_count(w, OP_RING_RELOAD), 0);
		done(w, OP_RING_FILE, HV_OK, "");
	}
	done(w, OP_RING_RELOAD, HV_OK, "");
	corosync_reads(w);
}

/* ---- commands */

static inline ProtobufCBinaryData hash(const char *of, uint8_t buf[32])
{
	memset(buf, *of, 32);
	return (ProtobufCBinaryData){.data = buf, .len = 32};
}

static inline void token(struct world *w, const char *id, const char *secret, uint32_t valid_s)
{
	Hv__Command cmd = HV__COMMAND__INIT;
	Hv__TokenAdd t = HV__TOKEN_ADD__INIT;
	struct ring_text ring;
	uint8_t buf[32];

	t.id = (char *)id;
	t.secret_hash = hash(secret, buf);
	t.valid_s = valid_s;
	t.ring = present(w, &ring);
	cmd.body_case = HV__COMMAND__BODY_TOKEN_ADD;
	cmd.token_add = &t;
	command(w, &cmd);
}

struct joiner {
	const char *token, *secret, *name, *address, *key;
};

/* `m` has the fields of a replacement, if any. */
static inline void join_with(struct world *w, const struct joiner *j, Hv__NodeJoin m)
{
	Hv__Command cmd = HV__COMMAND__INIT;
	char *addresses[] = {(char *)j->address};
	struct ring_text ring;
	uint8_t secret[32], key[32];

	m.token = (char *)j->token;
	m.secret_hash = hash(j->secret, secret);
	m.name = (char *)j->name;
	m.addresses = addresses;
	m.n_addresses = 1;
	m.key_hash = hash(j->key, key);
	m.ring = present(w, &ring);
	cmd.body_case = HV__COMMAND__BODY_NODE_JOIN;
	cmd.node_join = &m;
	command(w, &cmd);
}

static inline void join_as(struct world *w, const struct joiner *j)
{
	join_with(w, j, (Hv__NodeJoin)HV__NODE_JOIN__INIT);
}

static inline void join(struct world *w, const char *name)
{
	token(w, "t1", "secret", 3600);
	cr_assert_eq(w->rc, HV_OK, "%s", w->text);
	join_as(w, &(struct joiner){"t1", "secret", name, "10.0.0.9", "key"});
}

static inline void node_remove(struct world *w, const char *name)
{
	Hv__Command cmd = HV__COMMAND__INIT;
	Hv__NodeRemove m = HV__NODE_REMOVE__INIT;
	struct ring_text ring;

	m.node = (char *)name;
	m.ring = present(w, &ring);
	cmd.body_case = HV__COMMAND__BODY_NODE_REMOVE;
	cmd.node_remove = &m;
	command(w, &cmd);
}

static inline enum list_phase phase(const struct world *w)
{
	return cluster_host_list(w->c)->phase;
}

#define assert_refused(w, code, words)                                                             \
	cr_assert((w)->rc == (code) && strstr((w)->text, words), "%s: %s", hv_rc_name((w)->rc),    \
		  (w)->text)
#define assert_phase(w, p)                                                                         \
	cr_assert(phase(w) == PHASE_##p, "the phase is '%s'", list_phase_name(phase(w)))

#endif
