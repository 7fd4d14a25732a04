/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "hypervisor/vm_files/util.h"

#include "base/text.h"
#include "proto/volume_name.h"

#include <stdio.h>
#include <string.h>
#include <sys/random.h>

char *path_folder(const char *path)
{
	const char *slash = strrchr(path, '/');

	if (!slash || !volume_name_is_whole(path))
		fail(HV_BAD_INPUT, "'%s' is not an absolute path", path);
	return hv_xstrndup(path, slash > path ? (size_t)(slash - path) : 1);
}

bool path_has_suffix(const char *path, const char *suffix)
{
	return strlen(path) >= strlen(suffix) &&
	       strcasecmp(path + strlen(path) - strlen(suffix), suffix) == 0;
}

char *random_hex(size_t digits)
{
	char *text = hv_xcalloc(digits + 1, 1);
	ssize_t got = getrandom(text, digits, 0);

	hv_assert(got == (ssize_t)digits);
	for (size_t i = 0; i < digits; i++)
		text[i] = "0123456789abcdef"[text[i] & 15];
	return text;
}

/* RFC 4122, version 4. */
char *random_uuid(void)
{
	_cleanup_free_ char *x = random_hex(30);

	return hv_xasprintf("%.8s-%.4s-4%.3s-a%.3s-%.12s", x, x + 8, x + 12, x + 15, x + 18);
}

/* Locally administered. The 24 bits after QEMU's 52:54:00 would collide among thousands of VMs. */
char *random_mac(void)
{
	_cleanup_free_ char *x = random_hex(10);

	return hv_xasprintf("52:%.2s:%.2s:%.2s:%.2s:%.2s", x, x + 2, x + 4, x + 6, x + 8);
}

char *hash_finish(const struct nettle_hash *hash, void *context)
{
	uint8_t digest[SHA512_DIGEST_SIZE];

	hv_assert(hash->digest_size <= sizeof(digest));
	hash->digest(context, hash->digest_size, digest);
	return hex_of(digest, hash->digest_size);
}

char *sum_finish(struct sha256_ctx *sum)
{
	return hash_finish(&nettle_sha256, sum);
}

char *sum_of_text(const char *text)
{
	struct sha256_ctx sum;

	sha256_init(&sum);
	sha256_update(&sum, strlen(text), (const uint8_t *)text);
	return sum_finish(&sum);
}

Hv__NewFile *files_add(Hv__VmFiles *files, Hv__NewFile__Kind kind, const char *name,
		       const char *source)
{
	Hv__NewFile *file = MESSAGE_NEW(new_file);

	if (files->n_files == FILES_MAX)
		fail(HV_LIMIT, "the VM has more than %d disks", FILES_MAX);
	for (size_t i = 0; i < files->n_files; i++)
		if (strcmp(files->files[i]->name, name) == 0)
			fail(HV_BAD_XML, "two devices of the VM would use the file %s", name);
	file->kind = kind;
	file->name = hv_xstrdup(name);
	file->source = hv_xstrdup(source);
	MESSAGE_APPEND(files, files, file);
	return file;
}

size_t files_count(const Hv__VmFiles *files, Hv__NewFile__Kind kind)
{
	size_t count = 0;

	for (size_t i = 0; i < files->n_files; i++)
		count += files->files[i]->kind == kind;
	return count;
}
