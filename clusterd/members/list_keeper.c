/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/members/list_keeper.h"

#include "base/child_watch.h"
#include "clusterd/process/logging.h"
#include "proto/code_list.h"
#include "resource/controller/members/list_address.h"
#include "resource/controller/members/list_change.h"
#include "resource/state/level.h"
#include "setup/corosync_conf.h"
#include "setup/corosync_timers.h"

#include <errno.h>
#include <string.h>
#include <unistd.h>

#define RUN_MS 20000

static_assert(LIST_LINKS == RING_LINKS, "as many links in the state as in the file");

struct list_keeper {
	qb_loop_t *loop;
	hv_node_id self;
	const char *program;
	struct list_keeper_ops ops;
	void *user;
	/* the operation that is seen to; 0: none */
	hv_op_id op;
	uint32_t attempt;
	enum op_kind kind;
	struct child_watch control; /* idle: it has ended, with this result: */
	enum hv_rc rc;
	char text[HV_TEXT_MAX];
	uint64_t mark;
};

/* ---- the file */

static struct ring_node ring_node_of(const struct node *n)
{
	struct ring_node r = {.id = n->id, .votes = n->list_votes, .name = n->name};

	for (size_t i = 0; i < n->n_addresses && i < RING_LINKS; i++)
		r.address[i] = *n->addresses[i] ? n->addresses[i] : NULL;
	return r;
}

/* An address change has other links for a while than those that the file's timers were chosen for. */
static bool has_spare_link(const struct host_list *l)
{
	return l->phase == PHASE_ADDING_SPARE || l->phase == PHASE_UNLINKING ||
	       l->phase == PHASE_RELINKING;
}

char *list_keeper_file(const struct cluster *c)
{
	const struct host_list *l = cluster_host_list(c);
	_cleanup_free_ char *base = NULL, *tuned = NULL;
	struct ring_conf conf = {
	    .version = l->version, .base = l->base, .two_node = list_two_node(c)};

	for (size_t i = 0; i < cluster_node_count(c); i++)
		if (cluster_node_at(c, i)->listed)
			conf.nodes[conf.n_nodes++] = ring_node_of(cluster_node_at(c, i));
	conf.base = base = ring_device_fit_votes(&conf);
	if (has_spare_link(l) && gate_open(c, GATE_TIMERS))
		conf.base = tuned = ring_timers_fit(&conf);
	return ring_conf_write(&conf);
}

/* ---- the program */

static void over(struct list_keeper *k, enum hv_rc rc, const char *text)
{
	k->rc = rc;
	snprintf(k->text, sizeof(k->text), "%s", text);
	hv_text_flatten(k->text);
	k->mark = 0;
	if (rc == HV_OK)
		log_notice("op %llu: %s: done", (unsigned long long)k->op, op_kind_name(k->kind));
	else
		log_error("op %llu: %s: %s", (unsigned long long)k->op, op_kind_name(k->kind),
			  k->text);
}

static void on_end(const struct child_result *r, void *user)
{
	struct list_keeper *k = user;

	if (r->status == 0)
		over(k, HV_OK, "");
	else if (r->end == CHILD_NOT_STARTED)
		over(k, HV_IO, strerror(r->code));
	else if (r->end == CHILD_EXITED)
		over(k, HV_FAILED, *r->output ? r->output : "the program says no reason");
	else
		over(k, HV_TIMEOUT, "the program was ended after 20 s");
	k->ops.wake(k->user);
}

/* The program's arguments for OP_RING_DEVICE. The caller frees the result, which is one of them. */
static char *device_arguments(const struct cluster *c, const char *argv[4])
{
	const struct host_list *l = cluster_host_list(c);
	const struct node *source = cluster_node(c, l->device_source);
	char *witness;

	argv[0] = "device";
	if (l->phase != PHASE_DISTRIBUTING) {
		argv[1] = l->phase == PHASE_DISCONNECTING ? "stop" : "start";
		return NULL;
	}
	argv[1] = "prepare";
	argv[2] = source && source->n_addresses ? source->addresses[0] : "";
	argv[3] = witness = ring_device_value(l->other_base, "host");
	return witness;
}

static const char *verb_of(enum op_kind kind)
{
	if (kind == OP_RING_PREPARE || kind == OP_RING_CHECK)
		return kind == OP_RING_PREPARE ? "prepare" : "check";
	return kind == OP_RING_FILE ? "write" : kind == OP_RING_RELOAD ? "reload" : "leave";
}

/* The program's standard input; NULL: none. The caller frees. */
static char *input_of(enum op_kind kind, const struct cluster *c)
{
	const struct host_list *l = cluster_host_list(c);
	unsigned online = 0;

	if (kind == OP_RING_FILE)
		return list_keeper_file(c);
	if (kind == OP_RING_PREPARE)
		return hv_xasprintf("%s %s\n", l->old_address, l->new_address);
	if (kind != OP_RING_CHECK)
		return NULL;
	for (size_t i = 0; i < cluster_node_count(c); i++)
		online += cluster_node_at(c, i)->state == NODE_ONLINE;
	return hv_xasprintf("%u %u %u\n", l->version, list_address_check_link(c), online);
}

static void run(struct list_keeper *k, const struct cluster *c)
{
	_cleanup_free_ char *text = input_of(k->kind, c);
	const char *argv[6] = {k->program, verb_of(k->kind)};
	_cleanup_free_ char *witness _unused_ =
	    k->kind == OP_RING_DEVICE ? device_arguments(c, argv + 1) : NULL;
	const struct child_spec spec = {.argv = argv,
					.in = CHILD_NOTHING,
					.input = text,
					.input_len = text ? strlen(text) : 0,
					.out = CHILD_KEEP,
					.output_max = HV_TEXT_MAX,
					.timeout_ms = RUN_MS};

	if (!*k->program) {
		over(k, HV_NOT_CONFIGURED,
		     "clusterd runs without a program for corosync (its option "
		     "--corosync-control)");
		return;
	}
	child_watch_start(&k->control, k->loop, QB_LOOP_HIGH, &spec, on_end, k);
}

/* What it was begun for is not wanted any more. */
static void drop(struct list_keeper *k)
{
	if (k->control.child && k->kind == OP_RING_LEAVE)
		child_detach(child_watch_take(&k->control));
	child_watch_stop(&k->control);
	k->op = 0;
}

/* ---- comparing with the state */

static const struct operation *wanted(const struct list_keeper *k, const struct cluster *c)
{
	for (size_t i = 0; i < cluster_op_count(c); i++) {
		const struct operation *op = cluster_op_at(c, i);

		if (op->state == OP_RUNNING && op->node == k->self && list_is_ours(op))
			return op;
	}
	return NULL;
}

static void propose_result(struct list_keeper *k)
{
	Hv__Event ev = HV__EVENT__INIT;
	Hv__OpResult r = HV__OP_RESULT__INIT;

	if (k->ops.pending(k->user, k->mark))
		return;
	r.op = k->op;
	r.codes = CODE_KNOWN;
	r.attempt = k->attempt;
	r.node = k->self;
	r.rc = k->rc;
	r.text = k->text;
	ev.body_case = HV__EVENT__BODY_OP_RESULT;
	ev.op_result = &r;
	k->mark = k->ops.propose(k->user, &ev);
}

void list_keeper_look(struct list_keeper *k, const struct cluster *c, bool current)
{
	const struct operation *op;

	if (!current || cluster_barrier(c))
		return;
	op = wanted(k, c);
	if (k->op && (!op || op->id != k->op || op->attempt != k->attempt))
		drop(k);
	if (op && !k->op) {
		k->op = op->id;
		k->attempt = op->attempt;
		k->kind = op->kind;
		run(k, c);
	}
	if (k->op && !k->control.child)
		propose_result(k);
}

struct list_keeper *list_keeper_new(qb_loop_t *loop, hv_node_id self, const char *program,
				    const struct list_keeper_ops *ops, void *user)
{
	struct list_keeper *k = hv_xcalloc(1, sizeof(*k));

	k->loop = loop;
	k->self = self;
	k->program = program;
	k->ops = *ops;
	k->user = user;
	return k;
}

void list_keeper_free(struct list_keeper *k)
{
	if (!k)
		return;
	drop(k);
	free(k);
}
