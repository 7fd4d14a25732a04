/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * reworded.h - a release that words everything otherwise, for the twin of brain_world.c: the sentences
 * in its state and in results are in capitals. From GATE_CODES on it must decide the same.
 */
#ifndef HV_TESTS_REWORDED_H
#define HV_TESTS_REWORDED_H

#include "resource/brain.h"
#include "resource/state/operation.h"
#include "resource/state/record_priv.h"
#include "resource/state/state_fields.h"

#include <ctype.h>
#include <string.h>

static inline void reword(char *text)
{
	for (; text && *text; text++)
		*text = (char)toupper((unsigned char)*text);
}

/* A host's setup has lists of names among the fields that are not compared. */
static inline void reword_record(const struct record *type, const void *item)
{
	for (const struct field *f = type->fields; f < type->fields + type->n_fields; f++) {
		if (f->kind == FIELD_TEXT && (f->flags & FIELD_SENTENCE))
			reword((char *)field_text(f, item));
		if (f->kind == FIELD_RECORD && f->record != &record_host_setup)
			reword_record(f->record, (const char *)item + f->at);
		for (size_t i = 0; f->kind == FIELD_RECORDS && i < field_count(f, item); i++)
			reword_record(f->record, field_item(f, item, i));
	}
}

static inline void reword_state(struct cluster *c)
{
	reword_record(&record_cluster, c);
	for (size_t i = 0; i < c->n_nodes; i++)
		reword_record(&record_node, c->nodes[i]);
	for (size_t i = 0; i < c->vms.count; i++)
		reword_record(&record_vm, c->vms.items[i]);
	for (size_t i = 0; i < c->ops.count; i++)
		reword_record(&record_operation, c->ops.items[i]);
}

/* Decides as brain_step() does. A result without codes gets those of its words first. */
static inline void reworded_step(struct cluster *c, uint64_t index, const Hv__Event *ev,
				 struct action_list *out)
{
	_cleanup_free_ char *text = NULL;
	Hv__Event copy = *ev;
	Hv__OpResult result;

	reword_state(c);
	if (ev->body_case == HV__EVENT__BODY_OP_RESULT && ev->op_result && ev->op_result->text) {
		result = *ev->op_result;
		result.codes = CODE_KNOWN | result_codes(ev->op_result);
		result.text = text = hv_xstrdup(result.text);
		reword(text);
		copy.op_result = &result;
	}
	brain_step(c, index, &copy, out);
}

#endif
