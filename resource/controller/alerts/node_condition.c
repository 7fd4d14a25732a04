/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "resource/controller/alerts/node_condition.h"

#include "proto/condition_list.h"
#include "resource/state/journal.h"
#include "resource/state/level.h"
#include "resource/state/setup.h"
#include "resource/state/state_fields.h"

static const Hv__Condition *find(const Hv__Conditions *ev, const char *code)
{
	for (size_t i = 0; i < ev->n_items; i++)
		if (strcmp(ev->items[i]->code, code) == 0)
			return ev->items[i];
	return NULL;
}

static bool is_valid(const Hv__Condition *it)
{
	bool valid = hv_name_valid(it->code) && hv_name_valid(it->severity) &&
		     hv_name_valid(it->unprotects) && setup_text_fits(it->text, HV_TEXT_MAX) &&
		     setup_text_fits(it->remedy, HV_TEXT_MAX) && it->n_vms <= HV_MAX_CONDITION_VMS;

	for (size_t i = 0; valid && i < it->n_vms; i++)
		valid = hv_name_valid(it->vms[i]);
	return valid;
}

bool node_conditions_valid(const Hv__Conditions *ev)
{
	bool valid = ev->n_items <= HV_MAX_CONDITIONS;

	for (size_t i = 0; valid && i < ev->n_items; i++)
		valid = is_valid(ev->items[i]) && find(ev, ev->items[i]->code) == ev->items[i];
	return valid;
}

bool condition_is_error(const Hv__Condition *it)
{
	return strcmp(it->severity, "warning") != 0;
}

Hv__Condition node_condition_at(const struct node *n, size_t i)
{
	const struct condition *from = &n->conditions[i];
	Hv__Condition it = HV__CONDITION__INIT;

	it.code = from->code;
	it.severity = from->severity;
	it.unprotects = from->unprotects;
	it.vms = from->vms;
	it.n_vms = from->n_vms;
	it.text = from->text;
	it.remedy = from->remedy;
	return it;
}

bool node_has_condition(const struct node *n, const char *code)
{
	for (size_t i = 0; i < n->n_conditions; i++)
		if (strcmp(n->conditions[i].code, code) == 0)
			return true;
	return false;
}

static struct condition copy_of(const Hv__Condition *from)
{
	struct condition it = {.code = hv_xstrdup(from->code),
			       .severity = hv_xstrdup(from->severity),
			       .unprotects = hv_xstrdup(from->unprotects),
			       .text = hv_xstrdup(from->text),
			       .remedy = hv_xstrdup(from->remedy),
			       .vms = hv_xcalloc(from->n_vms, sizeof(char *)),
			       .n_vms = from->n_vms};

	for (size_t i = 0; i < from->n_vms; i++)
		it.vms[i] = hv_xstrdup(from->vms[i]);
	return it;
}

static void tell_if_new(struct cluster *c, const struct node *n, const Hv__Condition *it)
{
	_cleanup_free_ char *cause = NULL;

	/* A warning that turns into an error is news: a certificate has expired. */
	for (size_t i = 0; i < n->n_conditions; i++) {
		const Hv__Condition known = node_condition_at(n, i);

		if (strcmp(known.code, it->code) == 0 &&
		    (condition_is_error(&known) || !condition_is_error(it)))
			return;
	}
	cause = hv_xasprintf("%s; %s", it->text, it->remedy);
	journal(c, condition_is_error(it) ? SEV_ERROR : SEV_WARNING, "node", n->name, "condition",
		it->code, cause);
}

static void tell_cleared(struct cluster *c, const struct node *n, const struct condition *it)
{
	_cleanup_free_ char *cause = hv_xasprintf("no longer true: %s", it->text);

	journal(c, SEV_NOTICE, "node", n->name, it->code, "condition cleared", cause);
}

void node_conditions_reported(struct cluster *c, hv_node_id node, const Hv__Conditions *ev)
{
	struct node *n = node_get(c, node);
	bool bad_link;

	if (!gate_open(c, GATE_CONDITIONS) || !node_is_member(n))
		return;
	for (size_t i = 0; i < ev->n_items; i++)
		tell_if_new(c, n, ev->items[i]);
	for (size_t i = 0; i < n->n_conditions; i++) {
		if (!find(ev, n->conditions[i].code))
			tell_cleared(c, n, &n->conditions[i]);
		record_clear(&record_condition, &n->conditions[i]);
	}
	free(n->conditions);
	n->conditions = hv_xcalloc(ev->n_items, sizeof(*n->conditions));
	n->n_conditions = ev->n_items;
	for (size_t i = 0; i < ev->n_items; i++)
		n->conditions[i] = copy_of(ev->items[i]);
	bad_link = find(ev, BAD_LINK_CODE) && gate_open(c, GATE_BAD_LINK);
	c->freed |= n->bad_link && !bad_link;
	n->bad_link = bad_link;
	node_touch(c, n);
}
