/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cli/storage/ceph_monitors.h"

#include "base/text.h"

#define DIGITS "0123456789"

/* "v1:6789" is a host and its port. */
static bool has_protocol(const char *word)
{
	return (text_starts(word, "v1:") || text_starts(word, "v2:")) &&
	       word[3 + strspn(word + 3, DIGITS)];
}

/* "HOST:PORT" of "[v2:HOST:PORT/NONCE". A vector has the addresses of one monitor in brackets. */
static const char *plain_address(char *word, bool *in_vector)
{
	char *last = word + strlen(word) - 1, *nonce;

	if (*word == '[' && has_protocol(word + 1)) {
		*in_vector = true;
		word++;
	}
	if (*in_vector && *last == ']' && (!strchr(word, '[') || strchr(word, ']') != last)) {
		*in_vector = false;
		*last = '\0';
	}
	nonce = strchr(word, '/');
	if (nonce && strchr(word, ':') && nonce[1] && !nonce[1 + strspn(nonce + 1, DIGITS)])
		*nonce = '\0';
	return has_protocol(word) ? word + 3 : word;
}

/* A host without a port means these two. */
static bool are_usual_ports(const char *first, const char *second)
{
	return text_ends(first, ":3300") && text_ends(second, ":6789") &&
	       strlen(first) == strlen(second) &&
	       strncmp(first, second, strlen(first) - strlen("3300")) == 0;
}

char *ceph_monitors_normalize(const char *text)
{
	_cleanup_free_ char *words = hv_xstrdup(text);
	_cleanup_buffer_ struct buffer list = {0};
	const char *former = "";
	bool in_vector = false;

	for (char *rest = words, *word; (word = strsep(&rest, ",; \t\r\n"));) {
		bool same_monitor = in_vector;
		const char *address;

		if (!*word)
			continue;
		address = plain_address(word, &in_vector);
		if (same_monitor && list.data && are_usual_ports(former, address)) {
			list.len -= strlen(":3300");
			list.data[list.len] = '\0';
		} else if (*address) {
			buffer_join(&list, ",", "%s", address);
		}
		former = address;
	}
	return in_vector ? hv_xstrdup(text) : buffer_take(&list);
}
