/* SPDX-License-Identifier: GPL-2.0-or-later */
/* answer.h - what an administrator's request is answered. PURE. */
#ifndef HV_RESOURCE_CONTROLLER_ANSWER_H
#define HV_RESOURCE_CONTROLLER_ANSWER_H

#include "resource/state/cluster_priv.h"
#include "proto/wording.h"

/* The result of a command's handler, which owns the texts. */
struct answer {
	enum hv_rc rc;
	char *text, *hint;
	hv_op_id op;
	Hv__Wording *wording; /* of both; may be NULL */
};

struct answer answer_ok(hv_op_id op);
/* `hint` and `fmt` may be worded (proto/wording.h). The answer's texts are plain. */
struct answer answer_no(enum hv_rc rc, const char *hint, const char *fmt, ...) _printf_(3, 4);
/* Frees the hint and the wording. The text often has another owner by then. */
void answer_drop_hint(struct answer *a);
struct answer answer_no_vm(const char *name);
struct answer answer_no_node(const char *name);
struct answer answer_no_project(const char *name);
struct answer answer_held(const struct vm *vm);		  /* see vm_held() */
struct answer answer_disks_in_doubt(const struct vm *vm); /* see overlay.h */
struct answer answer_copy_in_doubt(const struct vm *vm);  /* see copy_doubt.h */
struct answer answer_copy_taken(const struct vm *vm);
struct answer answer_disarmed(const struct cluster *c);
struct answer answer_going(const struct node *n);
/* `p` may be NULL; `what`: "network". */
struct answer answer_not_listed(const struct project *p, const char *what, const char *name);
/* The cluster does not have that level yet. */
struct answer answer_closed(uint32_t level, const char *what);

#endif
