/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cli/await.h"
#include "cli/cli.h"
#include "cli/output/format.h"
#include "cli/output/notice.h"
#include "cli/parse/values.h"

#include <jansson.h>
#include <string.h>

#define LINES 50
#define LINES_FOLLOW 10
/* Length of a request that waits for events; meanwhile libqb notices a dead server. */
#define FOLLOW_MS 10000

/* The events that are wanted, by --vm, --host and --since. */
struct filter {
	const char *vm, *node;
	uint64_t since_ms;
};

static bool matches(const struct filter *f, const Hv__EventInfo *e)
{
	return e->wall_ms >= f->since_ms && (!f->vm || strcmp(e->vm, f->vm) == 0) &&
	       (!f->node || strcmp(e->node, f->node) == 0 || strcmp(e->source, f->node) == 0 ||
		strcmp(e->target, f->node) == 0);
}

/* Takes the events that do not match out of the answer. */
static void apply(const struct filter *f, Hv__EventsResponse *r)
{
	size_t kept = 0;

	for (size_t i = 0; i < r->n_events; i++)
		if (matches(f, r->events[i]))
			r->events[kept++] = r->events[i];
		else
			hv__event_info__free_unpacked(r->events[i], NULL);
	r->n_events = kept;
}

/* A VM or node need not exist: the events of one that was removed are still there. */
static enum hv_rc read_filter(struct cli *cli, struct filter *f)
{
	const struct options *o = &cli->options;
	enum hv_rc rc = o->vm ? cli_check_name(cli, "VM", o->vm) : HV_OK;

	*f = (struct filter){.vm = o->vm, .node = o->node};
	if (rc == HV_OK && o->node)
		rc = cli_check_name(cli, "host", o->node);
	if (rc == HV_OK)
		rc = value_past(cli, "--since", o->since, "hvcluster events --since 2h",
				&f->since_ms);
	return rc;
}

static void show_lines(struct cli *cli, const Hv__ControlResponse *response)
{
	const Hv__EventsResponse *r = response->events;

	for (size_t i = 0; cli->options.json && i < r->n_events; i++)
		json_show(cli, response, json_of(&r->events[i]->base), true);
	if (!cli->options.json)
		show_events(cli, r->events, r->n_events, 0);
	fflush(cli->out.file);
}

static enum hv_rc follow(struct cli *cli, const struct filter *f, uint64_t next)
{
	_cleanup_await_ struct await a = {.cli = cli, .takes_stale = true, .takes_refusals = true};

	for (;;) {
		Hv__ControlResponse *response;
		Hv__ControlRequest request = HV__CONTROL_REQUEST__INIT;
		Hv__EventsRequest events = HV__EVENTS_REQUEST__INIT;

		events.since = next;
		events.wait_ms = FOLLOW_MS;
		request.body_case = HV__CONTROL_REQUEST__BODY_EVENTS;
		request.events = &events;
		if (!await_look(&a, &request, FOLLOW_MS))
			return cli_fail(cli, a.rc, "hvcluster status", "the events end here: %s",
					a.why);
		response = a.answer;
		if (response->rc != HV_OK ||
		    response->body_case != HV__CONTROL_RESPONSE__BODY_EVENTS)
			return cli_fail(cli, response->rc ? (enum hv_rc)response->rc : HV_PROTOCOL,
					response->hint, "the events end here: %s",
					*response->text ? response->text
							: hv_rc_text(response->rc));
		if (response->events->gap)
			cli_notice(cli, NOTICE_INCOMPLETE,
				   "some events are missing here: more happened than is kept");
		apply(f, response->events);
		show_lines(cli, response);
		if (ferror(cli->out.file))
			return HV_OK; /* cli_main() reports the error */
		next = response->events->next;
	}
}

static enum hv_rc ask_page(struct cli *cli, Hv__EventsRequest *events, Hv__ControlResponse **ret)
{
	Hv__ControlRequest request = HV__CONTROL_REQUEST__INIT;

	request.body_case = HV__CONTROL_REQUEST__BODY_EVENTS;
	request.events = events;
	return cli_ask(cli, &request, HV__CONTROL_RESPONSE__BODY_EVENTS, ret);
}

/*
 * Finds the beginning of the last `lines` events. An answer has a limit, so the rest comes in
 * pages.
 */
static enum hv_rc find_start(struct cli *cli, uint64_t lines, uint64_t *ret_since,
			     Hv__ControlResponse **ret)
{
	Hv__EventsRequest events = HV__EVENTS_REQUEST__INIT;
	enum hv_rc rc;
	uint64_t next, first;

	events.tail = true;
	events.limit = 1;
	rc = ask_page(cli, &events, ret);
	if (rc != HV_OK)
		return rc;
	next = (*ret)->events->next;
	first = next > lines ? next - lines : 0;
	*ret_since = lines ? first : next;
	return HV_OK;
}

/* The same for the events that match, which may be anywhere in the journal. */
static enum hv_rc find_matches(struct cli *cli, const struct filter *f, uint64_t lines,
			       uint64_t *ret_since)
{
	_cleanup_free_ uint64_t *ids = NULL;
	Hv__EventsRequest events = HV__EVENTS_REQUEST__INIT;
	size_t n = 0;

	for (bool more = true; more;) {
		_cleanup_response_ Hv__ControlResponse *response = NULL;
		enum hv_rc rc = ask_page(cli, &events, &response);

		if (rc != HV_OK)
			return rc;
		more = response->events->n_events > 0;
		events.since = response->events->next;
		apply(f, response->events);
		ids = hv_xrealloc(ids, n + response->events->n_events + 1, sizeof(*ids));
		for (size_t i = 0; i < response->events->n_events; i++)
			ids[n++] = response->events->events[i]->id;
	}
	*ret_since = n && lines ? ids[n > lines ? n - lines : 0] : events.since;
	if (!n && !cli->options.json && !cli->options.follow)
		cli_notice(cli, NOTICE_NOTHING_FOUND, "none of the events that are kept matches");
	return HV_OK;
}

/* Reads all events after *since; they are shown at once, or collected in `array`. */
static enum hv_rc read_pages(struct cli *cli, const struct filter *f, uint64_t *since,
			     json_t *array)
{
	for (;;) {
		_cleanup_response_ Hv__ControlResponse *response = NULL;
		Hv__EventsRequest events = HV__EVENTS_REQUEST__INIT;
		const Hv__EventsResponse *r;
		enum hv_rc rc;

		events.since = *since;
		rc = ask_page(cli, &events, &response);
		if (rc != HV_OK)
			return rc;
		r = response->events;
		if (!r->n_events)
			return HV_OK;
		apply(f, response->events);
		for (size_t i = 0; array && i < r->n_events; i++)
			json_array_append_new(array, json_of(&r->events[i]->base));
		if (!array)
			show_lines(cli, response);
		*since = r->next;
	}
}

enum hv_rc cmd_events(struct cli *cli)
{
	_cleanup_response_ Hv__ControlResponse *response = NULL;
	uint32_t lines = cli->options.follow ? LINES_FOLLOW : LINES;
	json_t *array = NULL, *object;
	uint64_t since = 0;
	struct filter f;
	enum hv_rc rc;

	if (cli->options.given[OPT_LINES])
		lines = cli->options.lines;
	else if (cli->options.since)
		lines = UINT32_MAX;
	rc = find_start(cli, lines, &since, &response);
	if (rc == HV_OK) /* "2h" counts from the cluster's date, which came with that answer */
		rc = read_filter(cli, &f);
	if (rc == HV_OK && (f.vm || f.node || f.since_ms))
		rc = find_matches(cli, &f, lines, &since);
	if (rc != HV_OK)
		return rc;
	if (cli->options.json && !cli->options.follow)
		array = json_array();
	show_stale(cli, response);
	rc = read_pages(cli, &f, &since, array);
	if (array) {
		object = json_pack("{s:o,s:I}", "events", array, "next", (json_int_t)since);
		if (rc == HV_OK)
			json_show(cli, response, object, false);
		else
			json_decref(object);
	}
	return rc == HV_OK && cli->options.follow ? follow(cli, &f, since) : rc;
}
