/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "hypervisor/firewall/keeper/ruleset.h"

#include "base/sorted.h"
#include "proto/text_digest.h"

static const char *const nouns[] = {"counter", "set", "map", "chain"};

static int compare(const struct object *a, const struct object *b)
{
	const int order =
	    a->kind != b->kind ? (int)a->kind - (int)b->kind : strcmp(a->name, b->name);

	return order || a->kind != OBJECT_ELEMENT ? order : strcmp(a->head, b->head);
}

static size_t place_of(const struct ruleset *r, const struct object *key)
{
	return LOWER_BOUND(i, r->count, compare(r->at[i], key) < 0);
}

static struct object *like(const struct ruleset *r, const struct object *key)
{
	const size_t at = place_of(r, key);

	return at < r->count && compare(r->at[at], key) == 0 ? r->at[at] : NULL;
}

struct object *ruleset_find(const struct ruleset *r, enum object_kind kind, const char *name)
{
	return like(r, &(struct object){kind, (char *)name, .head = ""});
}

struct object *ruleset_add(struct ruleset *r, enum object_kind kind, const char *name,
			   const char *head, const char *body)
{
	const struct object key = {kind, (char *)name, .head = (char *)head};
	const size_t at = place_of(r, &key);

	if (at < r->count && compare(r->at[at], &key) == 0)
		return r->at[at];
	r->at = hv_xrealloc(r->at, r->count + 1, sizeof(void *));
	memmove(r->at + at + 1, r->at + at, (r->count++ - at) * sizeof(void *));
	r->at[at] = hv_xcalloc(1, sizeof(key));
	*r->at[at] =
	    (struct object){kind, hv_xstrdup(name), hv_xstrdup(head), hv_xstrdup(body), NULL};
	return r->at[at];
}

char *object_name(const char *prefix, const char *text)
{
	_cleanup_free_ char *digest = text_digest(text);

	return hv_xasprintf("%s_%s", prefix, digest);
}

const char *ruleset_share(struct ruleset *r, const char *prefix, struct buffer *rules)
{
	_cleanup_free_ char *body = buffer_take(rules), *name = object_name(prefix, body);

	return ruleset_add(r, OBJECT_CHAIN, name, "", body)->name;
}

void ruleset_done(struct ruleset *r)
{
	for (size_t i = 0; i < r->count; i++) {
		free(r->at[i]->name);
		free(r->at[i]->head);
		free(r->at[i]->body);
		free(r->at[i]);
	}
	free(r->at);
	*r = (struct ruleset){0};
}

/* ---- the difference */

static bool differs(const struct object *o, enum object_kind kind, const struct ruleset *other)
{
	const struct object *twin = o->kind == kind ? like(other, o) : o;

	return !twin || strcmp(twin->body, o->body) != 0;
}

/* Writes one command for each set, because a set may have thousands of elements. */
static void write_elements(const struct ruleset *r, const struct ruleset *other, bool adds,
			   const char *table, struct buffer *out)
{
	const char *set = "";

	for (size_t i = 0; i < r->count; i++) {
		const struct object *o = r->at[i];

		if (!differs(o, OBJECT_ELEMENT, other))
			continue;
		if (strcmp(set, o->name) != 0)
			buffer_printf(out, "%s%s element %s %s {\n", *set ? "}\n" : "",
				      adds ? "add" : "delete", table, o->name);
		set = o->name;
		if (adds && *o->body)
			buffer_printf(out, "%s : %s,\n", o->head, o->body);
		else
			buffer_printf(out, "%s,\n", o->head);
	}
	if (*set)
		buffer_printf(out, "}\n");
}

static void declare(const struct object *o, const char *table, int priority, struct buffer *out)
{
	buffer_printf(out, "add %s %s %s", nouns[o->kind], table, o->name);
	if (*o->head && o->kind == OBJECT_CHAIN)
		buffer_printf(out, " { type filter hook %s priority %d; }", o->head, priority);
	else if (*o->head)
		buffer_printf(out, " { %s; }", o->head);
	buffer_printf(out, "\n");
}

static void write_rules(const struct object *chain, const struct nft_table *t, struct buffer *out)
{
	for (const char *line = chain->body, *end; (end = strchr(line, '\n')); line = end + 1) {
		const char *rule = *line == '[' ? text_after(line, t->variant) : line;

		if (rule)
			buffer_printf(out, "add rule %s %s %.*s\n", t->name, chain->name,
				      (int)(end - rule), rule);
	}
}

void ruleset_write_change(const struct ruleset *from, const struct ruleset *to,
			  const struct nft_table *t, struct buffer *commands)
{
	const char *table = t->name;

	write_elements(from, to, false, table, commands);
	for (size_t i = 0; i < from->count; i++)
		if (differs(from->at[i], OBJECT_CHAIN, to))
			buffer_printf(commands, "flush chain %s %s\n", table, from->at[i]->name);
	for (size_t i = from->count; i--;)
		if (from->at[i]->kind != OBJECT_ELEMENT && !like(to, from->at[i]))
			buffer_printf(commands, "delete %s %s %s\n", nouns[from->at[i]->kind],
				      table, from->at[i]->name);
	for (size_t i = 0; i < to->count; i++)
		if (to->at[i]->kind != OBJECT_ELEMENT && !like(from, to->at[i]))
			declare(to->at[i], table, t->priority, commands);
	for (size_t i = 0; i < to->count; i++)
		if (differs(to->at[i], OBJECT_CHAIN, from))
			write_rules(to->at[i], t, commands);
	write_elements(to, from, true, table, commands);
}
