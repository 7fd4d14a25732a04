/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "proto/rbd_source.h"

#define BASE64 "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/"
#define KEY_MIN 40 /* a header of 12 bytes, and 128 bits */
#define BLANKS " \t\r\n"

/* Copies up to one of `ends`, and goes there. False: it is too long. */
static bool take(const char **at, const char *ends, char *to, size_t size)
{
	size_t len = strcspn(*at, ends);

	if (len >= size)
		return false;
	memcpy(to, *at, len);
	to[len] = '\0';
	*at += len;
	return true;
}

bool rbd_monitor_next(const char **list, struct rbd_monitor *ret)
{
	bool brackets = **list == '[';
	const char *at = *list + brackets;
	int64_t port;

	*ret = (struct rbd_monitor){0};
	if (!take(&at, brackets ? "]" : ":,", ret->host, sizeof(ret->host)) ||
	    !hv_address_valid(ret->host) || (brackets && *at++ != ']'))
		return false;
	if (*at == ':') {
		at++;
		if (!take(&at, ",", ret->port, sizeof(ret->port)) ||
		    !hv_parse_number(ret->port, 1, UINT16_MAX, &port))
			return false;
	}
	if (*at && (*at != ',' || !at[1]))
		return false;
	*list = at + (*at == ',');
	return true;
}

char *rbd_source_user(const char *source)
{
	return hv_xstrndup(source, strcspn(source, "@"));
}

const char *rbd_source_monitors(const char *source)
{
	const char *at = strchr(source, '@');

	return at ? at + 1 : "";
}

bool rbd_source_valid(const char *source)
{
	_cleanup_free_ char *user = rbd_source_user(source);
	const char *rest = rbd_source_monitors(source);
	struct rbd_monitor monitor;

	while (rbd_monitor_next(&rest, &monitor))
		if (!*rest)
			return hv_name_valid(user) && strlen(source) <= HV_PATH_MAX;
	return false;
}

bool rbd_key_valid(const char *key)
{
	size_t len = strlen(key), digits = strspn(key, BASE64);

	return len >= KEY_MIN && len <= RBD_KEY_MAX && len % 4 == 0 && len - digits <= 2 &&
	       digits + strspn(key + digits, "=") == len;
}

char *rbd_key_find(const char *text, const char *user)
{
	_cleanup_free_ char *section = hv_xasprintf("[client.%s]", user);
	const char *at = text + strspn(text, BLANKS);
	char key[RBD_KEY_MAX + 1];
	bool inside = false;

	if (take(&at, BLANKS, key, sizeof(key)) && !at[strspn(at, BLANKS)])
		return rbd_key_valid(key) ? hv_xstrdup(key) : NULL;
	for (at = text; *at; at += strcspn(at, "\n")) {
		at += strspn(at, BLANKS);
		if (*at == '[')
			inside = strncmp(at, section, strlen(section)) == 0;
		if (!inside || strncmp(at, "key", strlen("key")) != 0)
			continue;
		at += strlen("key");
		at += strspn(at, " \t=\"");
		if (take(&at, BLANKS "\"", key, sizeof(key)) && rbd_key_valid(key))
			return hv_xstrdup(key);
	}
	return NULL;
}
