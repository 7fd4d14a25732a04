/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "api/worker/rest.h"

#include "api/worker/attempt.h"
#include "api/worker/hint.h"
#include "api/worker/line.h"
#include "api/worker/outputs.h"
#include "api/worker/page.h"
#include "api/worker/pieces.h"
#include "api/worker/session.h"
#include "base/file.h"
#include "base/text.h"
#include "cli/apply/field.h"
#include "cli/output/notice.h"
#include "cli/parse/commands.h"
#include "proto/api.h"

#include <jansson.h>

#define TEXT_TYPE "text/plain; charset=utf-8"
#define BYTES_TYPE "application/octet-stream"
#define DESCRIPTION_HINT "GET /v1/openapi.json"
#define RUN_WORDS_MAX 1024

struct request {
	struct call *call;
	const struct route *route;
	json_t *values;
	struct parameters parameters;
	struct page page;
	struct line line;
	char *body; /* of SHAPE_BODY */
	size_t body_len;
	struct attempt attempt;
	const char *stream_type;
	bool in_line; /* of an event stream */
};

static void request_done(struct request *r)
{
	attempt_done(&r->attempt);
	line_done(&r->line);
	page_done(&r->page);
	parameters_done(&r->parameters);
	free(r->body);
}

static bool wants_text(const struct request *r)
{
	return !r->route->command->answer || call_accepts(r->call, "text/plain");
}

/* ---- reading the request. False: it was refused. */

static bool merge(struct request *r, json_t *more, bool from_query)
{
	const char *name;
	json_t *value;

	json_object_foreach(more, name, value)
	{
		const struct parameter *p = parameter_find(&r->parameters, name);
		const json_t *former = json_object_get(r->values, name);
		const char *wrong = NULL;

		if (former && !json_equal(former, value))
			wrong = "is given twice, with different values";
		else if (p && from_query && p->shape == SHAPE_FILE_TEXT)
			wrong = "belongs into the body, since URLs are often logged";
		if (wrong) {
			call_refuse(r->call, 0, HV_USAGE, DESCRIPTION_HINT, "'%.80s' %s", name,
				    wrong);
			return false;
		}
		json_object_set(r->values, name, value);
	}
	return more != NULL;
}

static bool read_body(struct request *r)
{
	const char *type = call_header(r->call, "content-type");
	json_auto_t *object = NULL;

	if (parameters_have(&r->parameters, SHAPE_BODY)) {
		r->body = call_body(r->call, call_file_max(r->call), &r->body_len);
		return r->body != NULL;
	}
	if (r->route->command->streams && !(type && text_starts(type, JSON_TYPE)))
		return true;
	object = call_body_object(r->call);
	if (!merge(r, object, false))
		return false;
	if (parameter_find(&r->parameters, "url") && r->route->command->streams &&
	    !json_is_string(json_object_get(r->values, "url")))
		call_refuse(r->call, 0, HV_USAGE,
			    "Content-Type: " BYTES_TYPE ", with the file as the body",
			    "a body of JSON needs 'url'");
	return !r->call->answered;
}

static bool read_request(struct request *r)
{
	const struct line_wishes wishes = {.json = !wants_text(r),
					   .upload_bytes = r->call->request->body_bytes};
	json_auto_t *query = call_query(r->call);
	_cleanup_free_ char *wrong = NULL;

	parameters_of(r->route, &r->parameters);
	if (query && route_has_pages(r->route) && !page_read(query, &r->page)) {
		call_refuse(r->call, 0, HV_BAD_INPUT, "?limit=100&after=NAME",
			    "'limit' is one number from 1 to %d, and 'after' is one name",
			    PAGE_LIMIT_MAX);
		return false;
	}
	if (!merge(r, query, true) || !read_body(r))
		return false;
	wrong = line_make(r->route, &r->parameters, r->values, &wishes, &r->line);
	if (wrong)
		call_refuse(r->call, 0, HV_USAGE, DESCRIPTION_HINT, "%s", wrong);
	else if (r->body)
		line_add_file(&r->line, LINE_BODY, r->body, r->body_len);
	return !wrong;
}

/* ---- answers that are streams */

static ssize_t send_output(void *user, const char *data, size_t len)
{
	struct request *r = user;
	bool events = strcmp(r->stream_type, API_EVENTS_TYPE) == 0;
	_cleanup_buffer_ struct buffer framed = {0};

	if (!r->call->answered && !call_begin(r->call, 200, r->stream_type))
		return 0;
	for (size_t i = 0; events && i < len; i++) {
		buffer_printf(&framed, "%s%c%s", r->in_line ? "" : "data: ", data[i],
			      data[i] == '\n' ? "\n" : "");
		r->in_line = data[i] != '\n';
	}
	return pieces_send(r->call->fd, events ? framed.data : data, events ? framed.len : len)
		   ? (ssize_t)len
		   : 0;
}

static void answer_stream(struct request *r)
{
	bool is_file = r->route->command->streams;
	_cleanup_fclose_ FILE *out = stream_to(send_output, r);

	r->stream_type = is_file				  ? BYTES_TYPE
			 : call_accepts(r->call, API_EVENTS_TYPE) ? API_EVENTS_TYPE
			 : call_accepts(r->call, "text/plain")	  ? TEXT_TYPE
								  : API_LINES_TYPE;
	r->attempt.line.out = out;
	/* The first event may be long in coming. An error is then a line of the stream. */
	if (!is_file)
		call_begin(r->call, 200, r->stream_type);
	attempt_run(&r->attempt);
	if (!r->call->answered && attempt_failed(&r->attempt))
		attempt_refuse(&r->attempt);
	else if (!r->call->answered)
		call_answer(r->call, 200, r->stream_type, "", "", 0);
	else if (!is_file ||
		 r->attempt.rc == HV_OK) /* else the client must see a broken download */
		pieces_end(r->call->fd);
}

/* ---- answers that are files or documents */

static void answer_file(void *user, const char *path)
{
	struct call *call = user;
	size_t len = 0;
	_cleanup_free_ char *data = call->answered ? NULL : file_load(path, OUTPUT_FILE_MAX, &len);

	if (data)
		call_answer(call, 200,
			    text_starts(data, "\x89PNG") ? "image/png"
			    : strncasecmp(data, "<!doctype html", 14) == 0
				? "text/html; charset=utf-8"
				: BYTES_TYPE,
			    "", data, len);
}

static unsigned status_of_success(struct request *r, const json_t *document)
{
	const char *name = json_string_value(json_object_get(r->values, "name"));
	json_int_t op = json_integer_value(json_object_get(document, "op"));

	if (op && json_is_null(json_object_get(document, "operation")) &&
	    !json_is_false(json_object_get(document, "changed"))) {
		call_add_header(r->call, "location", "/v1/operations/%" JSON_INTEGER_FORMAT, op);
		return 202;
	}
	if (!r->route->noun || strcmp(r->route->method, "POST") != 0 ||
	    strcmp(r->route->path, r->route->noun->path) != 0 ||
	    !json_is_true(json_object_get(document, "changed")) ||
	    json_is_true(json_object_get(document, "replaced")))
		return 200;
	if (r->route->noun->kind && name && route_item_is_valid(r->route, name))
		call_add_header(r->call, "location", "/v1/%s/%s", r->route->path, name);
	return 201;
}

/* NULL: none. */
static const json_t *first_obstacle(const json_t *notices)
{
	for (size_t i = 0; i < json_array_size(notices); i++)
		if (is_at(json_array_get(notices, i), "code", notice_code(NOTICE_OBSTACLE)))
			return json_array_get(notices, i);
	return NULL;
}

/* A dry run that would be refused has the status and the `error` of the real request, too. */
static bool refuse_trial(struct request *r, json_t *document)
{
	const json_t *notice = first_obstacle(json_object_get(document, "notices"));
	json_t *error;

	if (!r->attempt.exit_status || !*text_at(document, "refusal") ||
	    !(json_object_get(document, "would_change") || json_object_get(document, "xml")))
		return false;
	error = json_pack("{sO si ss ss sn}", "code", json_object_get(document, "refusal"),
			  "status", r->attempt.exit_status, "text", "", "hint", "", "advice");
	json_object_set_new(document, "error", error);
	if (notice) {
		json_auto_t *keys = json_deep_copy(notice);

		json_object_del(keys, "code");
		json_object_del(keys, "level");
		json_object_update(error, keys);
	}
	hint_translate(r->route, error);
	call_answer_error(r->call, 0, json_incref(document));
	return true;
}

static void answer_document(struct request *r)
{
	const struct attempt *a = &r->attempt;
	bool reads = strcmp(r->route->method, "GET") == 0, cuts = r->page.limit || r->page.after;
	json_auto_t *document = NULL;
	size_t count = 1;

	if (wants_text(r)) {
		call_answer(r->call, 200, TEXT_TYPE, "", a->output, a->output_len);
		return;
	}
	if (!reads || cuts) /* a list of 10,000 VMs is not read again without need */
		document = last_document(a->output, a->output_len, &count);
	if (refuse_trial(r, document))
		return;
	if (document && cuts)
		page_cut(&r->page, r->route->noun, document);
	if (document && (cuts || count > 1))
		call_answer_json(r->call, status_of_success(r, document), "", document);
	else
		call_answer(r->call, status_of_success(r, document), JSON_TYPE, "", a->output,
			    a->output_len);
}

static void answer_whole(struct request *r)
{
	_cleanup_fclose_ FILE *upload = r->line.takes_upload ? pieces_open(r->call->fd) : NULL;

	r->attempt.in = upload;
	r->attempt.takes_files = true;
	attempt_run(&r->attempt);
	call_add_header(r->call, "hvcluster-exit-status", "%d", r->attempt.exit_status);
	if (attempt_failed(&r->attempt))
		attempt_refuse(&r->attempt);
	else
		outputs_each(answer_file, r->call);
	if (!r->call->answered)
		answer_document(r);
}

void rest_answer(struct call *call, const struct route *route, json_t *values)
{
	_cleanup_(request_done) struct request r = {.call = call, .route = route, .values = values};

	if (!read_request(&r))
		return;
	r.attempt = (struct attempt){.call = call,
				     .line = {.words = (const char *const *)r.line.words,
					      .files = r.line.files,
					      .n_files = r.line.n_files}};
	if (route_is_socket(route))
		session_of_line(call, r.attempt.line.words);
	else if (r.line.gives_stream)
		answer_stream(&r);
	else
		answer_whole(&r);
}

void rest_answer_text(struct call *call, const char *const *words, const char *type)
{
	_cleanup_(attempt_done) struct attempt a = {.call = call, .line.words = words};

	attempt_run(&a);
	if (attempt_failed(&a))
		attempt_refuse(&a);
	else
		call_answer(call, 200, type, "", a.output, a.output_len);
}

/* ---- /v1/run */

/* Other routes take the parameter dry_run. Ignoring it here would carry the command out. */
static bool asks_for_dry_run(const json_t *parameters)
{
	const json_t *given = json_object_get(parameters, "dry_run");
	bool is_set = true;

	return given && (!flag_read(given, &is_set) || is_set);
}

const char **run_words(const json_t *request)
{
	const json_t *list = json_object_get(request, "words");
	size_t count = json_array_size(list);
	_cleanup_free_ const char **words = NULL;

	if (!json_is_array(list) || count > RUN_WORDS_MAX || asks_for_dry_run(request))
		return NULL;
	words = hv_xcalloc(count + 1, sizeof(*words));
	for (size_t i = 0; i < count; i++)
		if (!(words[i] = json_string_value(json_array_get(list, i))))
			return NULL;
	return steal_ptr(words);
}

/* The command has cleaned its text already, and a picture is of no use here. */
static json_t *printed(const char *text, size_t len)
{
	json_t *exact = json_stringn(text, len);

	return exact ? exact : json_text(text);
}

void rest_answer_run(struct call *call)
{
	json_auto_t *request = call_body_object(call), *answer = NULL;
	json_auto_t *query = request && call->request->n_query ? call_query(call) : NULL;
	const json_t *input = json_object_get(request, "input");
	_cleanup_free_ const char **words = run_words(request);
	_cleanup_(attempt_done) struct attempt a = {.call = call, .line.words = words};
	_cleanup_fclose_ FILE *in = NULL;

	if (call->answered)
		return;
	if (asks_for_dry_run(query) || asks_for_dry_run(request)) {
		call_refuse(call, 0, HV_USAGE, "the option among the words",
			    "this path takes no 'dry_run'; nothing was done");
		return;
	}
	if (!words || (input && !json_is_string(input))) {
		call_refuse(call, 0, HV_USAGE, "{\"words\": [\"vm\", \"list\"]}",
			    words ? "'input' is not a string" : RUN_WORDS_FAULT);
		return;
	}
	if (input)
		in = fdopen(
		    file_in_memory("input", json_string_value(input), json_string_length(input)),
		    "r");
	a.in = in;
	a.refuses_streams = true;
	attempt_run(&a);
	answer =
	    json_pack("{si so so}", "exit_status", a.exit_status, "output",
		      printed(a.output, a.output_len), "errors", printed(a.errors, a.errors_len));
	call_answer_json(call, 200, "", answer);
}
