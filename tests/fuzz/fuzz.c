/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "tests/fuzz/fuzz.h"

#include "base/remove_tree.h"
#include "pki/files.h"

#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

static char folder[64];

static void remove_folder(void)
{
	remove_tree(folder);
}

const char *fuzz_folder(void)
{
	if (!*folder) {
		snprintf(folder, sizeof(folder), "%s/hv-fuzz-XXXXXX",
			 access("/dev/shm", W_OK) == 0 ? "/dev/shm" : "/tmp");
		hv_assert(mkdtemp(folder));
		atexit(remove_folder);
	}
	return folder;
}

int fuzz_file(const char *name)
{
	_cleanup_free_ char *path = hv_xasprintf("%s%s", fuzz_folder(), name), *why = NULL;
	_cleanup_free_ char *parent = hv_xstrndup(path, (size_t)(strrchr(path, '/') - path));
	int fd;

	hv_assert(pki_folder_make(parent, 0700, &why) == HV_OK);
	fd = open(path, O_RDWR | O_CREAT | O_TRUNC | O_CLOEXEC, 0600);
	hv_assert(fd >= 0);
	return fd;
}

void fuzz_fill(int fd, const void *data, size_t len)
{
	hv_assert(pwrite(fd, data, len, 0) == (ssize_t)len && ftruncate(fd, (off_t)len) == 0);
}

uint8_t fuzz_take_byte(const uint8_t **data, size_t *size)
{
	if (*size == 0)
		return 0;
	--*size;
	return *(*data)++;
}

/* The length of the character at `p`, or 0. By RFC 3629's byte ranges, not by the product's decoder. */
static size_t character_length(const uint8_t *p, size_t len)
{
	size_t n = *p < 0xc2 ? 0 : *p < 0xe0 ? 2 : *p < 0xf0 ? 3 : *p < 0xf5 ? 4 : 0;
	uint8_t least = *p == 0xe0 ? 0xa0 : *p == 0xf0 ? 0x90 : 0x80;
	uint8_t most = *p == 0xed ? 0x9f : *p == 0xf4 ? 0x8f : 0xbf;

	if (!n || n > len || p[1] < least || p[1] > most)
		return 0;
	for (size_t i = 2; i < n; i++)
		if (p[i] < 0x80 || p[i] > 0xbf)
			return 0;
	return n;
}

static bool is_unsafe(const uint8_t *p, size_t n)
{
	uint32_t bytes = 0;

	for (size_t i = 0; i < n; i++)
		bytes = bytes << 8 | p[i];
	return bytes < 0xc2a0 || bytes == 0xd89c || bytes == 0xe2808e || bytes == 0xe2808f ||
	       (bytes >= 0xe280a8 && bytes <= 0xe280ae) || (bytes >= 0xe281a6 && bytes <= 0xe281a9);
}

bool fuzz_text_clean(const char *text, size_t len, const char *allowed)
{
	const uint8_t *p = (const uint8_t *)text;

	for (size_t at = 0, n; at < len; at += n) {
		n = 1;
		if ((p[at] >= ' ' && p[at] <= '~') || (p[at] && strchr(allowed, p[at])))
			continue;
		n = character_length(p + at, len - at);
		if (!n || is_unsafe(p + at, n))
			return false;
	}
	return true;
}
