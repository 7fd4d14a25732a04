/* SPDX-License-Identifier: GPL-2.0-or-later */
/* action.h - the closed list of outputs of a step. PURE. */
#ifndef HV_RESOURCE_STATE_ACTION_H
#define HV_RESOURCE_STATE_ACTION_H

#include "resource/state/cluster.h"
#include "proto/wording.h"

enum action_kind {
	ACTION_REPLY =
	    1, /* answer to a command: proposer, incarnation, request, rc, text, hint, op */
	ACTION_OP_BEGUN,  /* op: for its executor (a hint: executors also scan, after a restart) */
	ACTION_OP_CANCEL, /* op: its executor should give up */
	ACTION_OP_ENDED,  /* op: no longer wanted, or finished */
	ACTION_JOURNAL,	  /* a new journal line, `op` is its id */
};
struct action {
	enum action_kind kind;
	hv_op_id op;
	enum op_kind op_kind; /* OP_* */
	hv_node_id node;      /* OP_*: executor; REPLY: proposer */
	uint64_t incarnation, request;
	enum hv_rc rc;
	char *text, *hint;		  /* owned by the list; may be NULL */
	Hv__Wording *wording;		  /* of both, and owned like them */
	bool no_change;			  /* REPLY: the cluster was as requested already */
	Hv__LunAnswer__Result lun_result; /* REPLY to a LunAsked */
};
struct action_list {
	struct action *items;
	size_t count, cap;
};
void action_list_init(struct action_list *l);
void action_list_clear(struct action_list *l); /* frees the texts, keeps the room */
void action_list_done(struct action_list *l);

/* ---- for the brain alone */
void action_op(struct action_list *l, enum action_kind kind, const struct operation *op);
/* `node`: the host that the line concerns, 0 for none. */
void action_journal(struct action_list *l, uint64_t line, hv_node_id node);
/* Takes over text and hint. */
void action_reply(struct action_list *l, const Hv__Event *ev, enum hv_rc rc, char *text, char *hint,
		  hv_op_id op);

#endif
