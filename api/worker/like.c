/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "api/worker/like.h"

#include "api/worker/attempt.h"
#include "api/worker/line.h"
#include "cli/apply/kind.h"

static const char *secret_in(const json_t *like, const struct config_field *fields)
{
	EACH_FIELD (f, fields)
		if ((f->shape == SHAPE_SECRET || f->shape == SHAPE_SECRETS ||
		     f->shape == SHAPE_CONTENT) &&
		    json_object_get(like, f->name) && !json_is_null(json_object_get(like, f->name)))
			return f->name;
	return NULL;
}

json_t *like_read(struct call *call, const char *kind, const char *text)
{
	json_auto_t *like = json_loads(text, JSON_REJECT_DUPLICATES, NULL);
	const char *secret = secret_in(like, kind_find(kind)->fields());

	if (!json_is_object(like))
		call_refuse(call, 0, HV_BAD_INPUT, "the body of the PUT, encoded for a URL",
			    "'like' is no JSON object");
	else if (secret)
		call_refuse(call, 0, HV_USAGE, "'like' without that key",
			    "'%s' may be a secret, and URLs are often logged", secret);
	return call->answered ? NULL : json_incref(like);
}

bool like_holds(struct call *call, const char *kind, const char *name, const char *document)
{
	const char *const words[] = {
	    "apply", "--json", "--dry-run", "--any-project", "--", LINE_BODY, kind, name, NULL};
	const struct given_file file = {LINE_BODY, document, strlen(document)};
	_cleanup_(attempt_done) struct attempt a = {
	    .call = call, .line = {.words = words, .files = &file, .n_files = 1}};
	json_auto_t *plan = NULL;

	attempt_run(&a);
	plan = last_document(a.output, a.output_len, NULL);
	return a.rc == HV_OK && json_is_false(json_object_get(plan, "changed"));
}
