/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The file is a key file on one line, and then what its key has sealed: the digest, and each name
 * with a zero byte. The key is not the repository's, which a former password must not find here.
 */
#include "backup/name_hint.h"

#include "base/text.h"

#define HINT_PATH "%s/hvcluster/names"
#define HINT_MAX 65536

/* Ids are hashes, and a listing has no order. */
static void add_to_digest(struct id *digest, const struct id *file)
{
	for (size_t i = 0; i < sizeof(digest->bytes); i++)
		digest->bytes[i] ^= file->bytes[i];
}

static bool has_name(const char *names, size_t len, const char *name)
{
	for (size_t at = 0; at < len; at += strlen(names + at) + 1)
		if (strcmp(names + at, name) == 0)
			return true;
	return false;
}

static void put_hint(struct store *s, const char *path, const struct id *digest, struct bytes names)
{
	static const uint8_t room[SEAL_BYTES];
	_cleanup_free_ char *line = NULL, *why = NULL;
	_cleanup_buffer_ struct buffer file = {0};
	json_auto_t *key = NULL;
	struct keys keys;
	size_t start;

	crypto_random(&keys, sizeof(keys));
	key = key_file_make(s->config->password, &keys);
	line = json_dumps(key, JSON_COMPACT);
	buffer_printf(&file, "%s\n", line);
	start = file.len;
	buffer_add(&file, room, SEAL_HEAD);
	buffer_add(&file, digest, sizeof(*digest));
	if (names.len)
		buffer_add(&file, names.data, names.len);
	buffer_add(&file, room, SEAL_BYTES - SEAL_HEAD);
	seal(&keys, (uint8_t *)file.data + start, file.len - start);
	store_try_put(s, path, (struct bytes){(uint8_t *)file.data, file.len}, &why);
}

void name_hint_save(struct repo *r, const struct points *points)
{
	_cleanup_free_ char *path = hv_xasprintf(HINT_PATH, r->uuid);
	_cleanup_buffer_ struct buffer names = {0};
	struct id digest = {0};

	POINTS_EACH (p, points) {
		/* A damaged snapshot may have any name, so the hint must not count beside it. */
		if (p->removed || !p->snapshot)
			continue;
		add_to_digest(&digest, &p->file);
		if (p->facts && !has_name(names.data, names.len, p->facts->vm))
			buffer_add(&names, p->facts->vm, strlen(p->facts->vm) + 1);
	}
	if (id_equal(&digest, &(struct id){0}))
		store_remove(r->store, path);
	else
		put_hint(r->store, path, &digest, (struct bytes){(uint8_t *)names.data, names.len});
}

/* Decrypts `file`, into which ret_names->data points. False: it is missing or damaged. */
static bool open_hint(const struct store *s, struct bytes file, struct id *ret_digest,
		      struct bytes *ret_names)
{
	const uint8_t *line_end = file.len ? memchr(file.data, '\n', file.len) : NULL;
	size_t start = line_end ? (size_t)(line_end + 1 - file.data) : file.len;
	size_t len = file.len - start;
	json_auto_t *key = NULL;
	struct keys keys;
	uint8_t *plain;

	if (len < SEAL_BYTES + sizeof(*ret_digest))
		return false;
	key = json_loadb((char *)file.data, start, 0, NULL);
	if (store_open_key(s, key, &keys) != HV_OK || !unseal(&keys, file.data + start, len))
		return false;
	plain = file.data + start + SEAL_HEAD;
	plain[len - SEAL_BYTES] = '\0';
	memcpy(ret_digest, plain, sizeof(*ret_digest));
	*ret_names =
	    (struct bytes){plain + sizeof(*ret_digest), len - SEAL_BYTES - sizeof(*ret_digest)};
	return true;
}

bool name_hint_lacks(struct store *s, const char *uuid, const char *name, struct id *ret_digest)
{
	_cleanup_free_ char *path = hv_xasprintf(HINT_PATH, uuid);
	_cleanup_bytes_ struct bytes file = store_get(s, path, 0, HINT_MAX);
	struct bytes names;

	return open_hint(s, file, ret_digest, &names) &&
	       !has_name((char *)names.data, names.len, name);
}

void name_hint_rekey(struct store *s, const char *uuid)
{
	_cleanup_free_ char *path = hv_xasprintf(HINT_PATH, uuid);
	_cleanup_bytes_ struct bytes file = store_get(s, path, 0, HINT_MAX);
	struct bytes names;
	struct id digest;

	if (open_hint(s, file, &digest, &names))
		put_hint(s, path, &digest, names);
}

bool name_hint_is_current(struct store *s, const char *uuid, const struct id *digest)
{
	_cleanup_free_ struct repo_file *files = NULL;
	struct repo unopened = {.store = s};
	struct id found = {0};
	size_t count;

	snprintf(unopened.uuid, sizeof(unopened.uuid), "%s", uuid);
	files = repo_list(&unopened, "snapshots", &count);
	for (size_t i = 0; i < count; i++)
		add_to_digest(&found, &files[i].id);
	return id_equal(&found, digest);
}
