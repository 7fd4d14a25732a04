/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "storage/nfs/nfs_source.h"

#include "base/base.h"
#include "base/text.h"
#include "proto/storage_kind.h"

#include <netdb.h>

/* Without the brackets of an IPv6 address. */
static char *server_of(const char *source)
{
	size_t len = (size_t)(strstr(source, ":/") - source);

	return len > 2 && *source == '[' ? hv_xstrndup(source + 1, len - 2)
					 : hv_xstrndup(source, len);
}

static char *path_of(const char *source)
{
	char *path = hv_xstrdup(strstr(source, ":/") + 1);

	storage_place_tidy(path);
	return path;
}

static bool ends_with(const char *path, const char *end)
{
	return text_ends(path, end) && strcmp(path, end) != 0;
}

static bool share_an_address(const struct addrinfo *first, const struct addrinfo *second)
{
	for (const struct addrinfo *a = first; a; a = a->ai_next)
		for (const struct addrinfo *b = second; b; b = b->ai_next)
			if (a->ai_addrlen == b->ai_addrlen &&
			    memcmp(a->ai_addr, b->ai_addr, a->ai_addrlen) == 0)
				return true;
	return false;
}

static enum nfs_likeness compare_servers(const char *mounted, const char *wanted)
{
	_cleanup_free_ char *x = server_of(mounted), *y = server_of(wanted);
	const struct addrinfo hints = {.ai_socktype = SOCK_STREAM};
	struct addrinfo *a = NULL, *b = NULL;
	int error;
	bool same;

	if (strcasecmp(x, y) == 0)
		return NFS_SAME;
	/* By default a silent name server takes longer than STORAGE_HANG_MS. */
	setenv("RES_OPTIONS", "timeout:1 attempts:1", 1);
	error = getaddrinfo(x, NULL, &hints, &a);
	if (!error)
		error = getaddrinfo(y, NULL, &hints, &b);
	same = share_an_address(a, b);
	if (a)
		freeaddrinfo(a);
	if (b)
		freeaddrinfo(b);
	if (error == EAI_AGAIN)
		return NFS_UNKNOWN;
	return same ? NFS_SAME : NFS_OTHER;
}

enum nfs_likeness nfs_source_compare(const char *mounted, bool v3, const char *wanted)
{
	_cleanup_free_ char *x = NULL, *y = NULL;

	if (!strstr(mounted, ":/") || !strstr(wanted, ":/"))
		return NFS_OTHER;
	x = path_of(mounted);
	y = path_of(wanted);
	return strcmp(x, y) == 0 || (v3 && ends_with(x, y)) ? compare_servers(mounted, wanted)
							    : NFS_OTHER;
}
