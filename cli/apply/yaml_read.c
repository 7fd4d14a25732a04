/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cli/apply/yaml_read.h"

#include "base/text.h"
#include "base/text_decode.h"
#include "proto/tags.h"

#include <stdarg.h>
#include <yaml.h>

/* With its aliases written out, a file may weigh this much: its texts, and NODE_WEIGHT for each node. */
#define WEIGHT_MAX (2 * (size_t)YAML_BYTES_MAX)
#define NODE_WEIGHT 128
#define STANDARD_TAG "tag:yaml.org,2002:"
#define ADDRESS_SIZE 24
#define NO_BREAK_SPACE "\xc2\xa0"
#define NO_BREAK_FAULT "it has a no-break space (U+00A0), and YAML needs an ordinary one"

struct reader {
	yaml_parser_t parser;
	yaml_event_t event; /* the latest */
	const char *text;
	struct yaml_tree *tree;
	json_t *anchors; /* name: [value, weight, height] */
	size_t weight, deepest;
	char *fault;
	bool no_yaml;
};

void yaml_tree_done(struct yaml_tree *tree)
{
	json_decref(steal_ptr(tree->root));
	json_decref(steal_ptr(tree->lines));
}

static const char *address_of(const json_t *map, char ret[ADDRESS_SIZE])
{
	snprintf(ret, ADDRESS_SIZE, "%p", (const void *)map);
	return ret;
}

size_t yaml_line(const struct yaml_tree *tree, const json_t *map, const char *key)
{
	char address[ADDRESS_SIZE];

	return (size_t)json_integer_value(
	    json_object_get(json_object_get(tree->lines, address_of(map, address)), key));
}

static json_t *new_map(const struct reader *r)
{
	json_t *map = json_object();
	char address[ADDRESS_SIZE];

	json_object_set_new(r->tree->lines, address_of(map, address), json_object());
	return map;
}

static void put(const struct reader *r, json_t *map, const char *key, json_t *value, size_t line)
{
	char address[ADDRESS_SIZE];

	json_object_set(map, key, value);
	json_object_set_new(json_object_get(r->tree->lines, address_of(map, address)), key,
			    json_integer((json_int_t)line));
}

/* ---- faults */

/* NULL: there is none. */
static const char *line_at(const char *text, size_t line)
{
	for (; line > 1 && text; line--)
		text = strchr(text, '\n') ? strchr(text, '\n') + 1 : NULL;
	return text;
}

/* Web pages and word processors put these in. Behind a colon or in the indentation they break YAML. */
static bool has_stray_no_break_space(const char *line)
{
	const char *first = line + strspn(line, " -"), *colon = line + strcspn(line, ":\n#\"'");

	return text_starts(first, NO_BREAK_SPACE) || text_starts(colon, ":" NO_BREAK_SPACE);
}

/* The first such line from `first` to `last`; 0: none. */
static size_t line_with_no_break_space(const char *text, size_t first, size_t last)
{
	const char *at = line_at(text, first);

	for (size_t line = first; at && line <= last; line++, at = line_at(at, 2))
		if (has_stray_no_break_space(at))
			return line;
	return 0;
}

static _printf_(3, 4) json_t *refuse(struct reader *r, size_t line, const char *fmt, ...)
{
	_cleanup_free_ char *text = NULL;
	va_list ap;

	va_start(ap, fmt);
	text = hv_xvasprintf(fmt, ap);
	va_end(ap);
	if (!r->fault)
		r->fault = hv_xasprintf("line %zu: %s", line, text);
	return NULL;
}

static size_t line_now(const struct reader *r)
{
	return r->event.start_mark.line + 1;
}

static bool is_indented_by_tab(const char *text, size_t line)
{
	text = line_at(text, line);
	return text && text[strspn(text, " -")] == '\t';
}

static void refuse_syntax(struct reader *r)
{
	const yaml_parser_t *p = &r->parser;
	size_t line = p->problem_mark.line + 1, stray;

	r->no_yaml = true;
	for (size_t i = 0; p->error == YAML_READER_ERROR && i < p->problem_offset && r->text[i];
	     i++)
		line += r->text[i] == '\n';
	stray = line_with_no_break_space(r->text, 1, line);
	if (stray)
		refuse(r, stray, NO_BREAK_FAULT);
	else if (is_indented_by_tab(r->text, line))
		refuse(r, line, "it is indented with a tab, and YAML needs spaces");
	else if (p->context && p->context_mark.line + 1 != line)
		refuse(r, line, "this is not YAML: %s, %s from line %zu", p->problem, p->context,
		       p->context_mark.line + 1);
	else
		refuse(r, line, "this is not YAML: %s", p->problem ? p->problem : "no memory");
}

/* ---- nodes. Each function begins at the node's first event, and ends at its last. */

static bool advance(struct reader *r)
{
	yaml_event_delete(&r->event);
	if (!r->fault && !yaml_parser_parse(&r->parser, &r->event))
		refuse_syntax(r);
	return !r->fault;
}

static bool fits(struct reader *r, size_t weight, size_t depth)
{
	r->weight += weight;
	r->deepest = depth > r->deepest ? depth : r->deepest;
	if (depth > YAML_DEPTH_MAX)
		refuse(r, line_now(r), "this is nested more than %d levels deep", YAML_DEPTH_MAX);
	if (r->weight > WEIGHT_MAX)
		refuse(r, line_now(r),
		       "the file has too many entries, counting those of its aliases");
	return !r->fault;
}

static bool is_plain(const yaml_event_t *e, const char *words)
{
	const char *text = (const char *)e->data.scalar.value;

	return e->type == YAML_SCALAR_EVENT && e->data.scalar.style == YAML_PLAIN_SCALAR_STYLE &&
	       !e->data.scalar.tag && !strchr(text, ',') && (!*text || tags_have(words, text));
}

/* With a no-break space, libyaml takes the indentation, or a key and its value, for part of a text. */
static bool is_misread(const struct reader *r, const char *text, bool is_key)
{
	const char *line = strstr(text, NO_BREAK_SPACE) ? line_at(r->text, line_now(r)) : NULL;

	return line && has_stray_no_break_space(line) &&
	       (is_key || line[strspn(line, " -")] == *text);
}

static json_t *read_scalar(struct reader *r, bool is_key)
{
	const char *text = (const char *)r->event.data.scalar.value;
	json_t *value;

	if (!is_key && is_plain(&r->event, "~,null,Null,NULL"))
		return json_null();
	if (r->event.data.scalar.style == YAML_PLAIN_SCALAR_STYLE && is_misread(r, text, is_key))
		return refuse(r, line_now(r), NO_BREAK_FAULT);
	value = strlen(text) == r->event.data.scalar.length ? json_string(text) : NULL;
	r->weight += r->event.data.scalar.length;
	return value ? value
		     : refuse(r, line_now(r), "a text has a character that no text may have");
}

static json_t *read_alias(struct reader *r, size_t depth)
{
	const json_t *anchor =
	    json_object_get(r->anchors, (const char *)r->event.data.alias.anchor);

	if (!anchor)
		return refuse(
		    r, line_now(r),
		    "no anchor above is for this alias; quote a text that begins with '*'");
	if (!fits(r, (size_t)json_integer_value(json_array_get(anchor, 1)),
		  depth + (size_t)json_integer_value(json_array_get(anchor, 2))))
		return NULL;
	return json_incref(json_array_get(anchor, 0));
}

static json_t *read_node(struct reader *r, size_t depth, bool is_key);

static json_t *read_list(struct reader *r, size_t depth)
{
	json_auto_t *list = json_array();

	while (advance(r) && r->event.type != YAML_SEQUENCE_END_EVENT)
		json_array_append_new(list, read_node(r, depth + 1, false));
	return r->fault ? NULL : steal_ptr(list);
}

/* The map's own keys win, and then those of the first map in the list. */
static void merge(struct reader *r, json_t *map, json_t *from, size_t line)
{
	const char *key;
	json_t *value;

	for (size_t i = 0; i < json_array_size(from); i++)
		merge(r, map, json_array_get(from, i), line);
	if (!json_is_object(from) && !json_is_array(from))
		refuse(r, line, "'<<' takes a map, or a list of maps");
	json_object_foreach(from, key, value)
	{
		if (!json_object_get(map, key))
			put(r, map, key, value, yaml_line(r->tree, from, key));
	}
}

static void put_once(struct reader *r, json_t *map, const char *key, json_t *value, size_t line)
{
	if (json_object_get(map, key))
		refuse(r, line, "the key '%.80s' is in line %zu already", key,
		       yaml_line(r->tree, map, key));
	else
		put(r, map, key, value, line);
}

static json_t *read_map(struct reader *r, size_t depth)
{
	json_auto_t *map = new_map(r), *merged = json_array();
	size_t merge_line = 0;

	while (advance(r) && r->event.type != YAML_MAPPING_END_EVENT) {
		size_t line = line_now(r);
		bool merges = is_plain(&r->event, "<<") && r->event.data.scalar.length;
		json_auto_t *key = read_node(r, depth + 1, true);
		json_auto_t *value = advance(r) ? read_node(r, depth + 1, false) : NULL;

		if (!json_is_string(key) || !value)
			return refuse(r, line, "a key must be a text");
		if (merges) {
			json_array_append(merged, value);
			merge_line = line;
		} else {
			put_once(r, map, json_string_value(key), value, line);
		}
	}
	merge(r, map, merged, merge_line);
	return r->fault ? NULL : steal_ptr(map);
}

static bool is_known_tag(const char *tag)
{
	const char *name = tag ? text_after(tag, STANDARD_TAG) : "str";

	return name && tags_have("str,int,float,bool,map,seq", name);
}

static json_t *read_node(struct reader *r, size_t depth, bool is_key)
{
	const yaml_event_t *e = &r->event;
	const size_t weight = r->weight, deepest = r->deepest;
	_cleanup_free_ char *anchor = NULL;
	json_t *value;

	if (e->type == YAML_ALIAS_EVENT)
		return read_alias(r, depth);
	/* The events of scalars, lists and maps all begin with these two members. */
	if (!is_known_tag((const char *)e->data.scalar.tag))
		return refuse(r, line_now(r),
			      "YAML's tags are not read; quote a text that begins with '!'");
	if (e->data.scalar.anchor)
		anchor = hv_xstrdup((const char *)e->data.scalar.anchor);
	r->deepest = 0;
	if (!fits(r, NODE_WEIGHT, depth))
		return NULL;
	value = e->type == YAML_SCALAR_EVENT	       ? read_scalar(r, is_key)
		: e->type == YAML_SEQUENCE_START_EVENT ? read_list(r, depth)
						       : read_map(r, depth);
	if (anchor && value)
		json_object_set_new(r->anchors, anchor,
				    json_pack("[OII]", value, (json_int_t)(r->weight - weight),
					      (json_int_t)(r->deepest - depth)));
	r->deepest = deepest > r->deepest ? deepest : r->deepest;
	return value;
}

/* ---- documents */

/* Several documents may have the same section, but not the same object. */
static void add_document(struct reader *r, json_t *document)
{
	json_t *root = r->tree->root, *value, *object;
	const char *key, *name;

	json_object_foreach(document, key, value)
	{
		json_t *section = json_object_get(root, key);
		size_t line = yaml_line(r->tree, document, key);

		if (!json_is_object(value) || (section && !json_is_object(section))) {
			if (!json_equal(section, value))
				put_once(r, root, key, value, line);
			continue;
		}
		if (!section) {
			section = new_map(r);
			put(r, root, key, section, line);
			json_decref(section);
		}
		json_object_foreach(value, name, object)
		{
			put_once(r, section, name, object, yaml_line(r->tree, value, name));
		}
	}
}

static void read_documents(struct reader *r)
{
	advance(r);
	while (advance(r) && r->event.type == YAML_DOCUMENT_START_EVENT && advance(r)) {
		size_t line = line_now(r);
		json_auto_t *document = read_node(r, 0, false);

		if (json_is_object(document))
			add_document(r, document);
		else if (!json_is_null(document))
			refuse(r, line, "the file must be a map, with keys such as 'vms:'");
		advance(r);
	}
}

/* ---- JSON that libyaml refuses, such as "\ud83d\ude00" or a tab before the first brace */

static json_t *with_strings(json_t *value, size_t depth)
{
	json_auto_t *copy = NULL;
	_cleanup_free_ char *text = NULL;
	const char *key;
	json_t *item;
	int failed = depth > YAML_DEPTH_MAX;

	if (json_is_string(value) || json_is_null(value))
		return json_incref(value);
	if (!json_is_object(value) && !json_is_array(value)) {
		text = json_dumps(value, JSON_ENCODE_ANY);
		return json_string(text);
	}
	copy = json_is_array(value) ? json_array() : json_object();
	for (size_t i = 0; !failed && i < json_array_size(value); i++)
		failed =
		    json_array_append_new(copy, with_strings(json_array_get(value, i), depth + 1));
	json_object_foreach(value, key, item)
	{
		failed = failed || json_object_set_new(copy, key, with_strings(item, depth + 1));
	}
	return failed ? NULL : steal_ptr(copy);
}

static void read_as_json(struct reader *r, size_t len)
{
	json_auto_t *json = len <= WEIGHT_MAX / 16 /* bounds its nodes */
				? json_loadb(r->text, len, JSON_REJECT_DUPLICATES, NULL)
				: NULL;
	json_t *root = json_is_object(json) ? with_strings(json, 0) : NULL;

	if (!root)
		return;
	yaml_tree_done(r->tree);
	r->tree->root = root;
	free(steal_ptr(r->fault));
}

char *yaml_read(const char *data, size_t len, struct yaml_tree *ret)
{
	_cleanup_free_ char *text = memcpy(hv_xcalloc(len + 1, 1), data, len);
	json_auto_t *anchors = json_object();
	struct reader r = {.tree = ret, .anchors = anchors};

	text_normalize(&text, &len);
	r.text = text;
	ret->lines = json_object();
	ret->root = new_map(&r);
	hv_assert(yaml_parser_initialize(&r.parser));
	yaml_parser_set_encoding(&r.parser, YAML_UTF8_ENCODING);
	yaml_parser_set_input_string(&r.parser, (const unsigned char *)text, len);
	read_documents(&r);
	yaml_event_delete(&r.event);
	yaml_parser_delete(&r.parser);
	if (r.no_yaml)
		read_as_json(&r, len);
	return r.fault;
}
