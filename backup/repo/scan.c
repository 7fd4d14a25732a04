/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "backup/repo/scan.h"

#include <string.h>

/* ---- JSON. Each function takes one value, and skips a value of another type. */

struct scanner {
	const uint8_t *at, *end;
	const uint8_t *text; /* of the latest string */
	size_t len;
	bool malformed;
};

/* 0 at the end, where no value may be cut short. */
static uint8_t peek(struct scanner *s)
{
	while (s->at < s->end && (*s->at <= ' ' || *s->at == ',' || *s->at == ':'))
		s->at++;
	s->malformed |= s->at == s->end;
	return s->malformed ? 0 : *s->at;
}

static bool is_escaped(const uint8_t *quote)
{
	const uint8_t *first = quote;

	/* The opening quote ends this loop at the latest. */
	while (first[-1] == '\\')
		first--;
	return (quote - first) % 2;
}

static void pass_string(struct scanner *s)
{
	const uint8_t *quote = s->at;

	do
		quote = memchr(quote + 1, '"', (size_t)(s->end - quote - 1));
	while (quote && is_escaped(quote));
	s->text = s->at + 1;
	s->len = quote ? (size_t)(quote - s->text) : 0;
	s->at = quote ? quote + 1 : s->end;
}

static void skip(struct scanner *s)
{
	ptrdiff_t depth = 0;

	for (uint8_t c; (c = peek(s)) != 0;) {
		const uint8_t *first = s->at;

		if (c == '"')
			pass_string(s);
		while (c != '"' && s->at < s->end && !strchr("\",[]{}", *s->at))
			s->at++;
		if (s->at == first) {
			depth += c == '[' || c == '{' ? 1 : -1;
			s->at++;
		}
		if (depth <= 0)
			break;
	}
	s->malformed |= depth != 0;
}

static bool take_string(struct scanner *s)
{
	bool is_string = peek(s) == '"';

	if (is_string)
		pass_string(s);
	else
		skip(s);
	return is_string;
}

static inline bool text_is(const struct scanner *s, const char *word)
{
	return s->len == strlen(word) && memcmp(s->text, word, strlen(word)) == 0;
}

/* UINT64_MAX: no natural number, or too large. */
static uint64_t take_number(struct scanner *s)
{
	uint8_t first = peek(s);
	uint64_t number = 0;

	if (first < '0' || first > '9') {
		skip(s);
		return UINT64_MAX;
	}
	for (; s->at < s->end && *s->at >= '0' && *s->at <= '9'; s->at++)
		number = number >> 60 ? UINT64_MAX : 10 * number + (uint64_t)(*s->at - '0');
	return number;
}

static bool take_id(struct scanner *s, struct id *ret)
{
	return take_string(s) && s->len == ID_DIGITS && id_from_digits(s->text, ret);
}

static bool enter(struct scanner *s, uint8_t bracket)
{
	bool found = peek(s) == bracket;

	if (found)
		s->at++;
	else
		skip(s);
	return found;
}

static bool goes_on(struct scanner *s, uint8_t bracket)
{
	uint8_t c = peek(s);

	s->at += c == bracket;
	return c && c != bracket;
}

static bool next_key(struct scanner *s)
{
	if (!goes_on(s, '}'))
		return false;
	if (!take_string(s))
		s->malformed = true;
	return !s->malformed;
}

/* ---- index files */

static bool take_entry(struct scanner *s, struct entry *ret)
{
	uint64_t offset = 0, length = 0, plain = 0;
	bool named = false;

	ret->tree = false;
	for (bool inside = enter(s, '{'); inside && next_key(s);)
		if (text_is(s, "id"))
			named = take_id(s, &ret->id);
		else if (text_is(s, "type"))
			ret->tree = take_string(s) && text_is(s, "tree");
		else if (text_is(s, "offset"))
			offset = take_number(s);
		else if (text_is(s, "length"))
			length = take_number(s);
		else if (text_is(s, "uncompressed_length"))
			plain = take_number(s);
		else
			skip(s);
	ret->offset = (uint32_t)offset;
	ret->length = (uint32_t)length;
	ret->plain_length = (uint32_t)plain;
	return named && (offset | plain) <= UINT32_MAX && length >= SEAL_BYTES &&
	       length <= BLOB_MAX;
}

static size_t take_entries(struct scanner *s, struct entry **entries)
{
	size_t count = 0, room = 0;

	for (bool inside = enter(s, '['); inside && goes_on(s, ']');) {
		if (count == room)
			*entries = hv_xrealloc(*entries, room += room + 256, sizeof(**entries));
		count += take_entry(s, *entries + count);
	}
	return count;
}

static void take_pack(struct scanner *s, scan_found *found, void *user)
{
	_cleanup_free_ struct entry *entries = NULL;
	bool named = false;
	size_t count = 0;
	struct id id;

	for (bool inside = enter(s, '{'); inside && next_key(s);)
		if (text_is(s, "id"))
			named = take_id(s, &id);
		else if (text_is(s, "blobs"))
			count = take_entries(s, &entries);
		else
			skip(s);
	s->malformed |= !named;
	if (!s->malformed)
		found(user, &id, entries, count);
}

/* Goes to the next member of that name. */
static bool find_key(struct scanner *s, const char *key)
{
	for (; next_key(s); skip(s))
		if (text_is(s, key))
			return true;
	return false;
}

static bool begin(struct bytes text, struct scanner *ret)
{
	if (!text.data)
		return false;
	*ret = (struct scanner){.at = text.data, .end = text.data + text.len, .text = text.data};
	return enter(ret, '{');
}

bool scan_index(struct bytes text, scan_found *found, void *user)
{
	struct scanner s;

	if (!begin(text, &s))
		return false;
	while (find_key(&s, "packs"))
		for (bool inside = enter(&s, '['); inside && goes_on(&s, ']');)
			take_pack(&s, found, user);
	return !s.malformed;
}

/* ---- trees */

void ids_add(struct ids *ids, const struct id *id)
{
	if (!(ids->count & (ids->count - 1)))
		ids->at = hv_xrealloc(ids->at, ids->count ? 2 * ids->count : 1, sizeof(*id));
	ids->at[ids->count++] = *id;
}

void ids_done(struct ids *ids)
{
	free(ids->at);
	*ids = (struct ids){0};
}

static void take_reference(struct scanner *s, struct ids *ids)
{
	struct id id;

	if (take_id(s, &id))
		ids_add(ids, &id);
	else
		s->malformed = true;
}

static void take_node(struct scanner *s, struct tree *t)
{
	t->nodes++;
	for (bool inside = enter(s, '{'); inside && next_key(s);)
		if (text_is(s, "content"))
			for (bool listed = enter(s, '['); listed && goes_on(s, ']');)
				take_reference(s, &t->chunks);
		else if (text_is(s, "subtree") && peek(s) == '"')
			take_reference(s, &t->subtrees);
		else if (text_is(s, "size"))
			t->bytes += take_number(s);
		else
			skip(s);
}

bool scan_tree(struct bytes text, struct tree *ret)
{
	bool has_nodes = false;
	struct scanner s;

	*ret = (struct tree){0};
	if (!begin(text, &s))
		return false;
	for (; find_key(&s, "nodes"); has_nodes = true)
		for (bool inside = enter(&s, '['); inside && goes_on(&s, ']');)
			take_node(&s, ret);
	return has_nodes && !s.malformed;
}

void tree_done(struct tree *t)
{
	ids_done(&t->chunks);
	ids_done(&t->subtrees);
}
