/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "api/worker/element.h"

#include "api/worker/attempt.h"
#include "api/worker/line.h"
#include "cli/apply/field.h"

#include <strings.h>

/* As in commands, an interface is named by its number, or by its MAC address in either case. */
static bool is_named(const struct noun *noun, const json_t *entry, const char *name)
{
	int64_t number;

	if (strcmp(noun->key, "mac") != 0)
		return is_at(entry, noun->key, name);
	return hv_parse_number(name, 1, INT32_MAX, &number)
		   ? number_at(entry, "number") == number
		   : strcasecmp(text_at(entry, "mac"), name) == 0;
}

static void answer_entry(struct call *call, const struct noun *noun, const json_t *document,
			 const char *name)
{
	json_t *entry;
	size_t i;

	json_array_foreach(json_object_get(document, noun->list), i, entry)
	{
		if (!is_named(noun, entry, name))
			continue;
		json_object_set(entry, "notices", json_object_get(document, "notices"));
		call_answer_json(call, 200, "", entry);
		return;
	}
	call_refuse(call, 0, HV_NOT_FOUND, "the same path without its last part, for the list",
		    "there is no %s '%.80s'", noun->title, name);
}

void element_answer(struct call *call, const struct route *route, json_t *values)
{
	_cleanup_free_ char *name = hv_xstrdup(text_at(values, route->noun->item)), *wrong = NULL;
	_cleanup_(parameters_done) struct parameters all = {0};
	_cleanup_(line_done) struct line line = {0};
	_cleanup_(attempt_done) struct attempt a = {.call = call};
	json_auto_t *document = NULL;

	json_object_del(values, route->noun->item);
	parameters_of(route, &all);
	wrong = line_make(route, &all, values, &(struct line_wishes){.json = true}, &line);
	if (wrong || call->request->n_query) {
		call_refuse(call, 0, HV_USAGE, "the same path without a query", "%s",
			    wrong ? wrong : "this path takes no parameters");
		return;
	}
	a.line.words = (const char *const *)line.words;
	attempt_run(&a);
	if (attempt_failed(&a)) {
		attempt_refuse(&a);
		return;
	}
	document = last_document(a.output, a.output_len, NULL);
	answer_entry(call, route->noun, document, name);
}
