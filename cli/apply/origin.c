/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cli/apply/origin.h"

#include "base/text.h"
#include "cli/apply/vm.h"
#include "proto/added_mark.h"
#include "proto/redact.h"

#include <gnutls/crypto.h>

#define COMMENT "<!--" ADDED_MARK "-->"
#define DIGESTS " secret_digests=\""
#define SALT_BYTES 16
#define KEPT_MAX 4096 /* of a value; a longer one, such as many keys, is kept as a digest */

/* ---- the note */

static char *text_of(const json_t *value)
{
	json_auto_t *trimmed =
	    json_is_string(value) ? value_trimmed(json_string_value(value)) : NULL;

	return trimmed ? hv_xstrdup(json_string_value(trimmed))
		       : json_dumps(value, JSON_ENCODE_ANY);
}

/* ",KEY:DIGEST". `digests` begins with the salt. */
static char *digest_of(const char *digests, const char *key, const json_t *value)
{
	_cleanup_free_ char *text = text_of(value), *hex = NULL;
	uint8_t sum[32];

	hv_assert(gnutls_hmac_fast(GNUTLS_MAC_SHA256, digests, strcspn(digests, ","), text,
				   strlen(text), sum) == 0);
	hex = hex_of(sum, sizeof(sum));
	return hv_xasprintf(",%s:%s", key, hex);
}

static bool is_kept_whole(const struct config_field *f, const json_t *value)
{
	return f->shape != SHAPE_SECRET && f->shape != SHAPE_CONTENT &&
	       json_dumpb(value, NULL, 0, JSON_ENCODE_ANY | JSON_ENSURE_ASCII) <= KEPT_MAX;
}

json_t *origin_note(const json_t *want)
{
	json_auto_t *note = json_object(), *given = json_array();
	_cleanup_buffer_ struct buffer digests = {0};
	_cleanup_free_ char *salt = NULL, *text = NULL;
	uint8_t random[SALT_BYTES];

	hv_assert(gnutls_rnd(GNUTLS_RND_NONCE, random, sizeof(random)) == 0);
	salt = hex_of(random, sizeof(random));
	EACH_FIELD (f, vm_fields()) {
		json_t *value = json_object_get(want, f->name);
		_cleanup_free_ char *digest = NULL;

		if (value && !json_is_null(value))
			json_array_append_new(given, json_string(f->name));
		if (!value || json_is_null(value) || !(f->flags & FIELD_ORIGIN))
			continue;
		if (is_kept_whole(f, value)) {
			json_object_set(note, f->name, value);
			continue;
		}
		digest = digest_of(salt, f->name, value);
		buffer_printf(&digests, "%s%s", digests.len ? "" : salt, digest);
	}
	json_object_set(note, "given", given);
	if (vm_names_files(want))
		json_object_set_new(note, "existing_disks", json_true());
	text = json_dumps(note, JSON_COMPACT | JSON_ENSURE_ASCII);
	return json_sprintf("%s\n%s", text, digests.len ? digests.data : "");
}

/* A definition may come from anywhere, and so may its note. */
static bool fits(const struct config_field *f, const json_t *value)
{
	if (f->shape == SHAPE_ONE)
		return field_is_switch(f) ? json_is_boolean(value) : json_is_string(value);
	for (size_t i = 0; i < json_array_size(value); i++)
		if (!text_in(value, i))
			return false;
	return json_is_array(value) && is_kept_whole(f, value);
}

void origin_read(const char *note, const char *xml, json_t *have)
{
	json_auto_t *origin = json_loads(note, 0, NULL);
	const json_t *given = json_object_get(origin, "given");
	const char *digests = strstr(xml, DIGESTS);

	if (!json_is_object(origin))
		return;
	json_object_set(have, ".origin", origin);
	digests = digests ? digests + strlen(DIGESTS) : "";
	json_object_set_new(have, ".digests", json_stringn(digests, strcspn(digests, "\"")));
	EACH_FIELD (f, vm_fields())
		if ((f->flags & FIELD_ORIGIN) && fits(f, json_object_get(origin, f->name)))
			json_object_set(have, f->name, json_object_get(origin, f->name));
	/* A client that compares its file with the export must find each of its keys again. */
	for (size_t i = 0; text_in(given, i); i++)
		if (json_object_get(have, text_in(given, i)))
			mark_usual(have, text_in(given, i), false);
}

static bool was_given(const json_t *have, const char *key)
{
	const json_t *given = json_object_get(json_object_get(have, ".origin"), "given");

	for (size_t i = 0; text_in(given, i); i++)
		if (strcmp(text_in(given, i), key) == 0)
			return true;
	return false;
}

bool origin_lacks_state(const json_t *have)
{
	return json_object_get(have, ".origin") && !was_given(have, "state") &&
	       !was_given(have, "is_template");
}

/* An export has no digests, so a VM that came from one takes any value of a key that it had. */
static bool was_made_with(const struct config_field *f, const json_t *wanted, const json_t *have)
{
	const char *digests = text_at(have, ".digests");
	_cleanup_free_ char *digest = *digests ? digest_of(digests, f->name, wanted) : NULL;

	if (json_object_get(have, f->name) || !was_given(have, f->name))
		return field_same(f, json_object_get(have, f->name), wanted);
	return !digest || strstr(digests, digest);
}

enum hv_rc origin_compare(struct plan *plan, const json_t *want, const json_t *have)
{
	EACH_FIELD (f, vm_fields()) {
		const json_t *wanted = json_object_get(want, f->name);
		_cleanup_free_ char *former = NULL;

		if (!(f->flags & FIELD_ORIGIN) || !wanted || json_is_null(wanted) ||
		    was_made_with(f, wanted, have))
			continue;
		former = value_word(json_object_get(have, f->name));
		return plan_refuse(
		    plan, HV_REFUSED,
		    "the file without that key" OR_ELSE "remove the VM, and apply again",
		    "'%s' counts only when a VM is made, and this one was made %s%.200s", f->name,
		    !json_object_get(have, ".origin") ? "otherwise than by 'apply'"
		    : *former			      ? "with "
		    : was_given(have, f->name)	      ? "with another"
						      : "without it",
		    former);
	}
	return HV_OK;
}

/* ---- the XML */

static void cut(char *from, const char *to)
{
	memmove(from, to, strlen(to) + 1);
}

static char *unmarked(const char *xml)
{
	char *copy = hv_xstrdup(xml), *mark = strstr(copy, COMMENT), *end;

	if (!mark)
		return copy;
	end = mark + strlen(COMMENT);
	while (mark > copy && mark[-1] == ' ')
		mark--;
	cut(mark, end + (*end == '\n'));
	return copy;
}

json_t *origin_marked_xml(const char *xml)
{
	_cleanup_free_ char *bare = unmarked(xml), *marked = NULL;
	const char *end = NULL;

	for (const char *at = bare; (at = strstr(at, "</domain")); at++)
		end = at;
	if (!end)
		return NULL;
	marked = hv_xasprintf("%.*s  " COMMENT "\n%s", (int)(end - bare), bare, end);
	return json_string_nocheck(marked);
}

bool origin_is_marked(const char *xml)
{
	return strstr(xml, COMMENT);
}

json_t *origin_exported_xml(const char *xml)
{
	_cleanup_free_ char *copy = unmarked(xml), *ended = NULL;
	char *digests = strstr(copy, DIGESTS);
	const char *end = digests ? strchr(digests + strlen(DIGESTS), '"') : NULL;

	if (end)
		cut(digests, end + 1);
	redact_xml_sparingly(copy, strlen(copy));
	ended = hv_xasprintf("%s%s", copy, text_ends(copy, "\n") ? "" : "\n");
	return json_text(ended);
}

bool xml_lacks_secrets(const char *xml)
{
	_cleanup_free_ char *copy = hv_xstrdup(xml);
	bool all_stars = true, hidden = false;

	if (!strchr(xml, '*'))
		return false;
	for (char *star = copy; (star = strchr(star, '*'));)
		*star = 'x';
	redact_xml(copy, strlen(copy), NULL);
	for (size_t i = 0; xml[i]; i++) {
		if (copy[i] != '*' && hidden && all_stars)
			return true;
		hidden = copy[i] == '*';
		all_stars = !hidden || (all_stars && xml[i] == '*');
	}
	return false;
}
