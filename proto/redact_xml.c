/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The secrets in domain XML. No parser is used: refused and partial XML has secrets too, and all other
 * bytes must stay, because a replay compares the checksums of definitions.
 */
#include "base/text.h"
#include "proto/redact.h"
#include "proto/tags.h"

#define BLANKS " \t\r\n"
#define NAME_SIZE 64
#define GUESS_LEAST 24
#define CREDENTIAL "io.systemd.credential"

/* A URL's query, an entry of fw_cfg and an OEM string are guesses: often they are a number, or a VM's name. */
enum secrecy { PLAIN, GUESSED, CERTAIN };

/* An attribute's value or an element's text, with its references to ASCII characters resolved. */
struct value {
	char *text;
	char **raw; /* where each character and the end are in the XML */
	struct secrets *found;
};

static bool is_in(char c, const char *set)
{
	return c && strchr(set, c);
}

static char *skip(char *at, const char *end, const char *set)
{
	while (at < end && is_in(*at, set))
		at++;
	return at;
}

static char *seek(char *at, const char *end, const char *set)
{
	while (at < end && !is_in(*at, set))
		at++;
	return at;
}

static bool begins(const char *at, const char *end, const char *word)
{
	return (size_t)(end - at) >= strlen(word) && memcmp(at, word, strlen(word)) == 0;
}

/* In small letters. */
static void copy_name(const char *at, const char *end, char ret[NAME_SIZE])
{
	size_t n = 0;

	for (; at < end && n < NAME_SIZE - 1; at++)
		ret[n++] = (char)(*at >= 'A' && *at <= 'Z' ? *at - 'A' + 'a' : *at);
	ret[n] = '\0';
}

/* QEMU's "password-secret" and "passwordid" only name an object. */
static bool is_secret(const char *name)
{
	return (name_suggests_secret(name) || text_ends(name, "cookie")) &&
	       !text_ends(name, "-secret") && !text_ends(name, "id") &&
	       !text_ends(name, "validto") && !text_starts(name, "xmlns");
}

/* ---- within a value */

static char next_character(char **at, const char *end)
{
	static const char *const named[] = {"&&amp;", "<&lt;", ">&gt;", "\"&quot;", "'&apos;"};

	for (size_t i = 0; **at == '&' && i < ARRAY_SIZE(named); i++) {
		if (begins(*at, end, named[i] + 1)) {
			*at += strlen(named[i] + 1);
			return named[i][0];
		}
	}
	if (begins(*at, end, "&#")) {
		char *stop = skip(*at + 2, end, "x0123456789abcdefABCDEF");
		bool hex = begins(*at, end, "&#x");
		unsigned long code =
		    begins(stop, end, ";") ? strtoul(*at + 2 + hex, NULL, hex ? 16 : 10) : 0;

		if (code && code < 128) {
			*at = stop + 1;
			return (char)code;
		}
	}
	return *(*at)++;
}

static void learn(struct secrets *found, const char *at, size_t len)
{
	_cleanup_free_ char *copy = hv_xstrndup(at, len);

	secrets_add(found, copy);
	explicit_bzero(copy, strlen(copy));
}

/*
 * A log may quote either spelling. A short guess is not learned, because a bundle leaves out a history
 * that has a learned value anywhere.
 */
static void hide(const struct value *v, const char *at, size_t len, enum secrecy secrecy)
{
	char *const *raw = v->raw + (at - v->text);

	if (secrecy == CERTAIN || len >= GUESS_LEAST) {
		learn(v->found, at, len);
		learn(v->found, raw[0], (size_t)(raw[len] - raw[0]));
	}
	memset(raw[0], '*', (size_t)(raw[len] - raw[0]));
}

/* scheme://user:PASSWORD@host/path?QUERY; iSCSI has user%PASSWORD. */
static void hide_in_urls(const struct value *v)
{
	for (char *at = v->text; (at = strstr(at, "://"));) {
		char *user = at + 3, *host = memrchr(user, '@', strcspn(user, "/\"" BLANKS));
		char *colon =
		    host ? seek(user, host, memchr(user, ':', (size_t)(host - user)) ? ":" : "%")
			 : NULL;

		if (host && colon < host)
			hide(v, colon + 1, (size_t)(host - colon - 1), CERTAIN);
		at = host ? host : user;
		at += strcspn(at, "?,\"" BLANKS);
		if (*at == '?')
			hide(v, at + 1, strcspn(at + 1, ",\"" BLANKS), GUESSED);
	}
}

/* QEMU doubles a comma within a value, and JSON has backslashes. */
static size_t option_length(const char *at, char stop)
{
	size_t n = 0;

	for (; at[n]; n++) {
		if (stop == ',' ? at[n] == ',' && at[n + 1] == ',' : at[n] == '\\' && at[n + 1])
			n++;
		else if (at[n] == stop)
			break;
	}
	return n;
}

/* QEMU's options: name=VALUE,... or "name": "VALUE". */
static void hide_in_options(const struct value *v)
{
	bool object = strstr(v->text, "secret"), ceph = strstr(v->text, "rbd:");
	bool fw_cfg = strstr(v->text, "opt/");

	for (const char *at = v->text; *at;) {
		const char *end = at + strcspn(at, "=:,{\"'" BLANKS);
		const char *sign = end + strspn(end, "\"'" BLANKS);
		char name[NAME_SIZE], stop = ',';
		enum secrecy secrecy;
		size_t len;

		copy_name(at, end, name);
		at = sign + is_in(*sign, "=:,{");
		if (*sign != '=' && (*sign != ':' || !is_in(*end, "\"'")))
			continue;
		if (!is_secret(name) && !(object && strcmp(name, "data") == 0) &&
		    !(ceph && strcmp(name, "key") == 0) && !(fw_cfg && strcmp(name, "string") == 0))
			continue;
		secrecy = strcmp(name, "string") == 0 ? GUESSED : CERTAIN;
		at += strspn(at, BLANKS);
		if (is_in(*at, "\"'"))
			stop = *at++;
		else if (*sign == ':')
			continue;
		len = option_length(at, stop);
		copy_name(at, at + len, name);
		if (!tags_have("on,off,yes,no,true,false", name))
			hide(v, at, len, secrecy);
		at += len;
	}
}

static void redact_value(char *at, char *end, enum secrecy whole, struct secrets *found)
{
	_cleanup_free_ char *text = hv_xcalloc((size_t)(end - at) + 1, 1);
	_cleanup_free_ char **raw = hv_xcalloc((size_t)(end - at) + 1, sizeof(*raw));
	const struct value v = {text, raw, found};
	size_t len = 0;

	at = skip(at, end, BLANKS);
	while (end > at && is_in(end[-1], BLANKS))
		end--;
	for (; at < end; len++) {
		raw[len] = at;
		text[len] = next_character(&at, end);
	}
	raw[len] = end;
	if (whole != PLAIN) {
		hide(&v, text, len, whole);
	} else {
		hide_in_urls(&v);
		hide_in_options(&v);
	}
	explicit_bzero(text, len);
}

/* ---- markup */

static enum secrecy secrecy_of(bool certain, bool guessed)
{
	if (certain)
		return CERTAIN;
	return guessed ? GUESSED : PLAIN;
}

/* `at` is within an element without children. */
static bool has_credential(const char *at, const char *end)
{
	const char *stop = memmem(at, (size_t)(end - at), "</", 2);

	return memmem(at, (size_t)((stop ? stop : end) - at), CREDENTIAL, strlen(CREDENTIAL));
}

/* `at` is behind the '<'. Returns the tag's end. *ret_secret: of the text that follows. */
static char *redact_tag(char *at, char *end, bool sparing, struct secrets *found,
			enum secrecy *ret_secret)
{
	char element[NAME_SIZE], named[NAME_SIZE] = "", *value = NULL, *value_end = NULL;
	bool for_guest;

	copy_name(at, seek(at, end, "/<>" BLANKS), element);
	while (at < end && !is_in(*at, "<>")) {
		char name[NAME_SIZE], *stop = seek(at, end, "=<>" BLANKS);

		copy_name(at, stop, name);
		at = skip(stop, end, "=" BLANKS);
		if (at == end || !is_in(*at, "\"'"))
			continue;
		stop = seek(at + 1, end, *at == '"' ? "\"" : "'");
		if (strcmp(name, "name") == 0)
			copy_name(at + 1, stop, named);
		if (strcmp(name, "value") == 0) {
			value = at + 1;
			value_end = stop;
		}
		redact_value(at + 1, stop, secrecy_of(is_secret(name), strcmp(name, "query") == 0),
			     found);
		at = stop + (stop < end);
	}
	if (value && is_secret(named)) /* <qemu:env>, <qemu:property> */
		redact_value(value, value_end, CERTAIN, found);
	/* An entry of fw_cfg is a guest's whole configuration. One without a name is an OEM string, as for systemd's credentials. */
	for_guest = text_starts(named, "opt/") || (strcmp(element, "entry") == 0 && !*named &&
						   (!sparing || has_credential(at, end)));
	*ret_secret =
	    at[-1] == '/' ? PLAIN : secrecy_of(is_secret(element) || is_secret(named), for_guest);
	return at + begins(at, end, ">");
}

/* A comment may hold a former element. Its quotes need not pair, so it is read apart, with `nested`. */
static void redact_part(char *at, char *end, bool nested, bool sparing, struct secrets *found)
{
	static const char *const spans[][2] = {{"<![CDATA[", "]]>"}, {"<!--", "-->"}, {"<?", "?>"}};
	enum secrecy secret = PLAIN;

	while (at < end) {
		char *stop = seek(at, end, "<");
		size_t i = 0;

		redact_value(at, stop, secret, found);
		if (stop == end)
			return;
		while (i < ARRAY_SIZE(spans) && (nested || !begins(stop, end, spans[i][0])))
			i++;
		if (i == ARRAY_SIZE(spans)) {
			at = redact_tag(stop + 1, end, sparing, found, &secret);
			continue;
		}
		at = stop + strlen(spans[i][0]);
		stop = memmem(at, (size_t)(end - at), spans[i][1], strlen(spans[i][1]));
		if (secret != PLAIN && i == 0)
			redact_value(at, stop ? stop : end, secret, found);
		else
			redact_part(at, stop ? stop : end, true, sparing, found);
		at = stop ? stop + strlen(spans[i][1]) : end;
	}
}

void redact_xml(char *xml, size_t len, struct secrets *found)
{
	redact_part(xml, xml + len, false, false, found);
}

void redact_xml_sparingly(char *xml, size_t len)
{
	redact_part(xml, xml + len, false, true, NULL);
}
