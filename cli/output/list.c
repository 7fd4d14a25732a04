/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Answers that are lists, by the descriptors of their messages.
 *
 * A request of a list may have the field `after`, the answer then has `more`: the next page begins
 * after the last item of this one, which is known by its first field. A command's words and options
 * fill the fields of the same name: "[HOST]" and --host fill `node`.
 */
#include "base/text.h"
#include "cli/parse/commands.h"
#include "cli/output/format.h"
#include "cli/parse/path_word.h"
#include "cli/output/show.h"
#include "cli/parse/topics.h"
#include "proto/message.h"

#include <jansson.h>
#include <stdio.h>
#include <string.h>

#define QUIET_MS 4000

/* ---------------------------------------------------------------- asking */

/* All bodies of ControlRequest, and of ControlResponse, are in a union of pointers. */
static ProtobufCMessage *body_of(const Hv__ControlResponse *response)
{
	return (ProtobufCMessage *)response->status;
}

const ProtobufCMessage *response_body(const Hv__ControlResponse *response)
{
	return body_of(response);
}

static void *field_at(ProtobufCMessage *m, const char *name)
{
	const ProtobufCFieldDescriptor *f =
	    protobuf_c_message_descriptor_get_field_by_name(m->descriptor, name);

	return f ? (char *)m + f->offset : NULL;
}

static bool is_list(const ProtobufCFieldDescriptor *f)
{
	return f->label == PROTOBUF_C_LABEL_REPEATED && f->type == PROTOBUF_C_TYPE_MESSAGE;
}

static size_t *count_of(ProtobufCMessage *m, const ProtobufCFieldDescriptor *f)
{
	return (size_t *)((char *)m + f->quantifier_offset);
}

static ProtobufCMessage ***items_of(ProtobufCMessage *m, const ProtobufCFieldDescriptor *f)
{
	return (ProtobufCMessage ***)((char *)m + f->offset);
}

/* The key of the page's last item; NULL: the page is empty. */
static char *last_key(ProtobufCMessage *page)
{
	char *key = NULL;

	for (unsigned i = 0; i < page->descriptor->n_fields; i++) {
		const ProtobufCFieldDescriptor *f = &page->descriptor->fields[i];
		const ProtobufCMessage *item;

		if (!is_list(f) || !*count_of(page, f))
			continue;
		item = (*items_of(page, f))[*count_of(page, f) - 1];
		hv_assert(item->descriptor->fields[0].type == PROTOBUF_C_TYPE_STRING);
		key = *(char *const *)((const char *)item + item->descriptor->fields[0].offset);
	}
	return key;
}

/* Moves the items of `page` to the end of the lists in `all`. */
static void append(ProtobufCMessage *all, ProtobufCMessage *page)
{
	for (unsigned i = 0; i < page->descriptor->n_fields; i++) {
		const ProtobufCFieldDescriptor *f = &page->descriptor->fields[i];
		size_t *n, *more;

		if (!is_list(f) || !*count_of(page, f))
			continue;
		n = count_of(all, f);
		more = count_of(page, f);
		*items_of(all, f) = hv_xrealloc(*items_of(all, f), *n + *more, sizeof(void *));
		memcpy(*items_of(all, f) + *n, *items_of(page, f), *more * sizeof(void *));
		*n += *more;
		*more = 0; /* `all` has them now */
	}
}

static enum hv_rc ask_page(struct cli *cli, int body, ProtobufCMessage *query, bool quiet,
			   Hv__ControlResponse **ret)
{
	Hv__ControlRequest request = HV__CONTROL_REQUEST__INIT;
	_cleanup_response_ Hv__ControlResponse *page = NULL;

	request.body_case = (Hv__ControlRequest__BodyCase)body;
	request.status = (Hv__StatusRequest *)query;
	if (!quiet)
		return cli_ask(cli, &request, body, ret);
	request.version = HV_IPC_VERSION;
	if (client_ask(&cli->client, cli->service, &request, QUIET_MS, &page) != CLIENT_ANSWERED ||
	    (int)page->body_case != body)
		return HV_FAILED;
	*ret = steal_ptr(page);
	return HV_OK;
}

static enum hv_rc ask_pages(struct cli *cli, int body, ProtobufCMessage *query, bool quiet,
			    Hv__ControlResponse **ret)
{
	char **after = field_at(query, "after"), *key;
	enum hv_rc rc = ask_page(cli, body, query, quiet, ret);
	protobuf_c_boolean *more = rc == HV_OK ? field_at(body_of(*ret), "more") : NULL;

	while (after && more && *more && (key = last_key(body_of(*ret)))) {
		_cleanup_response_ Hv__ControlResponse *next = NULL;

		*after = key;
		rc = ask_page(cli, body, query, quiet, &next);
		*after = (char *)protobuf_c_empty_string;
		if (rc != HV_OK)
			return rc;
		*more = *(protobuf_c_boolean *)field_at(body_of(next), "more") &&
			/* After an empty page the next request would be the same. */
			last_key(body_of(next));
		append(body_of(*ret), body_of(next));
	}
	return rc;
}

enum hv_rc cli_ask_list(struct cli *cli, int body, ProtobufCMessage *query,
			Hv__ControlResponse **ret)
{
	return ask_pages(cli, body, query, false, ret);
}

enum hv_rc cli_ask_list_quietly(struct cli *cli, int body, ProtobufCMessage *query,
				Hv__ControlResponse **ret)
{
	return ask_pages(cli, body, query, true, ret);
}

/* ---------------------------------------------------------------- the request */

/* The word or the option for this field of the request. */
static const char *typed(const struct cli *cli, const char *field)
{
	for (size_t i = 0; i < cli->n_args; i++) {
		_cleanup_free_ char *word = command_word(cli->command, i);
		_cleanup_free_ char *name = word ? command_word_name(word) : NULL;

		if (name && strcasecmp(strcmp(name, "HOST") == 0 ? "node" : name, field) == 0)
			return cli->args[i];
	}
	return options_text(&cli->options, field);
}

static void fill_query(const struct cli *cli, ProtobufCMessage *query)
{
	for (unsigned i = 0; i < query->descriptor->n_fields; i++) {
		const ProtobufCFieldDescriptor *f = &query->descriptor->fields[i];
		const char *value = f->type == PROTOBUF_C_TYPE_STRING ? typed(cli, f->name) : NULL;

		if (value)
			*(const char **)((char *)query + f->offset) = value;
	}
}

enum hv_rc cli_ask_typed(struct cli *cli, int body, Hv__ControlResponse **ret)
{
	const ProtobufCMessageDescriptor *type =
	    protobuf_c_message_descriptor_get_field(&hv__control_request__descriptor,
						    (unsigned)body)
		->descriptor;
	_cleanup_free_ ProtobufCMessage *query = hv_xcalloc(1, type->sizeof_message);

	protobuf_c_message_init(type, query);
	if (protobuf_c_message_descriptor_get_field_by_name(type, "path"))
		path_words_resolve(cli, 0);
	fill_query(cli, query);
	return cli_ask_list(cli, body, query, ret);
}

/* ---------------------------------------------------------------- one item */

enum hv_rc cli_fail_unlisted(struct cli *cli)
{
	_cleanup_free_ char *noun = command_title(cli->command), *hint = NULL;
	char *space = strrchr(noun, ' ');

	hv_assert(space);
	*space = '\0';
	hint = hv_xasprintf("hvcluster %s list", noun);
	if (strcmp(noun, "alert") == 0)
		text_set(&noun, "receiver");
	space = strchr(noun, ' ');
	return cli_fail(cli, HV_NOT_FOUND, hint, "there is no %s " SUBJECT_CUT(80),
			space ? space + 1 : noun, cli->args[0]);
}

enum hv_rc cli_keep_shown(struct cli *cli, Hv__ControlResponse *response)
{
	ProtobufCMessage *body = body_of(response), **items;
	const ProtobufCFieldDescriptor *f = &body->descriptor->fields[0];
	size_t kept = 0;

	if (!text_ends(cli->command->name, "show"))
		return HV_OK;
	hv_assert(is_list(f));
	items = *items_of(body, f);
	for (size_t i = 0; i < *count_of(body, f); i++) {
		char *const *name = field_at(items[i], "name");

		if (!name || strcmp(*name, cli->args[0]) == 0) /* clusterd selects a setting */
			items[kept++] = items[i];
		else
			protobuf_c_message_free_unpacked(items[i], NULL);
	}
	*count_of(body, f) = kept;
	return kept ? HV_OK : cli_fail_unlisted(cli);
}

/* ---------------------------------------------------------------- the table */

static char *text_of(const char *key, const json_t *value);

/* "a, b" for a list, "a: b" for an object. */
static char *text_of_parts(const char *key, const json_t *value)
{
	char *text = NULL;
	size_t len, i;
	FILE *f = open_memstream(&text, &len);
	const char *name, *between = "";
	json_t *part;

	hv_assert(f);
	json_array_foreach(value, i, part)
	{
		_cleanup_free_ char *one = text_of(key, part);

		fprintf(f, "%s%s", i ? ", " : "", one);
	}
	json_object_foreach((json_t *)value, name, part)
	{
		_cleanup_free_ char *one = text_of(name, part);

		fprintf(f, "%s%s", *one ? between : "", one);
		between = *one ? ": " : between;
	}
	hv_assert(fclose(f) == 0);
	return text;
}

static char *text_of_number(const char *key, uint64_t n)
{
	char buf[FORMAT_LEN];

	if (strstr(key, "wall_ms"))
		return hv_xstrdup(format_ago(buf, n, format_now_ms()));
	if (strstr(key, "_mib"))
		return hv_xstrdup(format_mib(buf, n));
	return hv_xasprintf("%lld", (long long)n);
}

/* A value of json_of() as text. */
static char *text_of(const char *key, const json_t *value)
{
	if (json_is_string(value))
		return hv_xstrdup(json_string_value(value));
	if (json_is_integer(value))
		return text_of_number(key, (uint64_t)json_integer_value(value));
	if (json_is_array(value) || json_is_object(value))
		return text_of_parts(key, value);
	return hv_xstrdup(json_is_true(value) ? "yes" : "");
}

struct column {
	char key[HV_NAME_MAX + 1];
	enum colour colour;
};

/* Cuts "SETTING=key|>VALUE=*value" into headings ("SETTING|>VALUE"; the caller frees) and columns.
 */
static char *read_columns(const char *text, struct column columns[TABLE_COLUMNS])
{
	char *headings = hv_xstrdup(text), *to = headings;

	for (struct column *c = columns; *text; c++) {
		size_t heading = strcspn(text, "="), len;

		hv_assert(c < columns + TABLE_COLUMNS && text[heading] == '=');
		memcpy(to, text, heading);
		to += heading;
		text += heading + 1;
		c->colour = *text == '*' ? BOLD : *text == '-' ? DIM : *text == '!' ? RED : PLAIN;
		text += c->colour != PLAIN;
		len = strcspn(text, "|");
		snprintf(c->key, sizeof(c->key), "%.*s", (int)len, text);
		text += len;
		if (*text)
			*to++ = *text++;
	}
	*to = '\0';
	return headings;
}

/* The width of a list within a row, so that there is room for the last column. */
#define PARTS_WIDTH 24

static void put_cell(struct table *t, const struct column *c, const json_t *item, bool last)
{
	const json_t *value = json_object_get(item, c->key);
	_cleanup_free_ char *text = text_of(c->key, value);

	if (last || !json_is_array(value) || format_width(text) <= PARTS_WIDTH)
		table_cell(t, c->colour, "%s", text);
	else
		table_cell(t, c->colour, "%.*s...", (int)format_fit(text, PARTS_WIDTH - 3), text);
}

static void show_table(struct cli *cli, ProtobufCMessage *const *items, size_t n)
{
	struct column columns[TABLE_COLUMNS] = {};
	_cleanup_free_ char *headings = read_columns(cli->command->list.columns, columns);
	_cleanup_(table_done) struct table t = {0};

	table_init(&t, 0, headings);
	for (size_t i = 0; i < n; i++) {
		json_t *item = json_of(items[i]);

		for (unsigned c = 0; c < t.columns; c++)
			put_cell(&t, &columns[c], item, c + 1 == t.columns);
		json_decref(item);
	}
	table_print(&t, &cli->out);
}

/* JSON keeps the number, which is then the longest time without progress. */
static void word_absent_limits(Hv__SettingsResponse *all)
{
	for (size_t i = 0; i < all->n_settings; i++) {
		Hv__SettingInfo *s = all->settings[i];

		if (s->no_limit)
			message_set(&s->value, "no limit");
		if (s->preset_no_limit)
			message_set(&s->preset, "no limit");
	}
}

static void show_settings(struct cli *cli, const Hv__SettingsResponse *all)
{
	_cleanup_free_ ProtobufCMessage **items = hv_xcalloc(all->n_settings + 1, sizeof(void *));
	const char *between = "";

	for (const struct topic *t = setting_topics; t->name; t++) {
		size_t n = 0;

		for (size_t i = 0; i < all->n_settings; i++)
			if (topic_of_setting(all->settings[i]->key) == t)
				items[n++] = &all->settings[i]->base;
		if (!n)
			continue;
		out_printf(&cli->out, BOLD, "%s%s\n", between, t->name);
		show_table(cli, items, n);
		between = "\n";
	}
}

/* The first list is the command's subject; VMs may follow. */
static void show_lists(struct cli *cli, ProtobufCMessage *answer)
{
	bool first = true;

	for (unsigned i = 0; i < answer->descriptor->n_fields; i++) {
		const ProtobufCFieldDescriptor *f = &answer->descriptor->fields[i];

		if (!is_list(f))
			continue;
		if (first && *count_of(answer, f))
			show_table(cli, *items_of(answer, f), *count_of(answer, f));
		else if (first)
			out_printf(&cli->out, PLAIN, "%s\n", cli->command->list.empty);
		else if (f->descriptor == &hv__vm_info__descriptor && *count_of(answer, f)) {
			fputc('\n', cli->out.file);
			show_vms(cli, (Hv__VmInfo *const *)*items_of(answer, f),
				 *count_of(answer, f), 0);
		}
		first = false;
	}
}

enum hv_rc cmd_list(struct cli *cli)
{
	_cleanup_response_ Hv__ControlResponse *response = NULL;
	enum hv_rc rc = cli_ask_typed(cli, cli->command->list.request, &response);

	if (rc == HV_OK)
		rc = cli_keep_shown(cli, response);
	if (rc != HV_OK || !show_begin(cli, response))
		return rc;
	if (response->body_case == HV__CONTROL_RESPONSE__BODY_SETTINGS)
		word_absent_limits(response->settings);
	if (response->body_case == HV__CONTROL_RESPONSE__BODY_SETTINGS &&
	    response->settings->n_settings > 1)
		show_settings(cli, response->settings);
	else
		show_lists(cli, body_of(response));
	return HV_OK;
}
