/* SPDX-License-Identifier: GPL-2.0-or-later */
/* crypto.h - restic's ids, encryption and key files, by libgcrypt. Any thread. */
#ifndef HV_BACKUP_REPO_CRYPTO_H
#define HV_BACKUP_REPO_CRYPTO_H

#include "backup/target/target.h"

#include <jansson.h>

#define SEAL_HEAD 16  /* the nonce */
#define SEAL_BYTES 32 /* nonce and MAC */
#define ID_DIGITS 64
#define KEY_FILE_MAX 65536

/* A SHA-256. */
struct id {
	uint8_t bytes[32];
};
struct id_text {
	char at[ID_DIGITS + 1];
};

struct keys {
	uint8_t encrypt[32];
	uint8_t mac[32]; /* k, then r */
};

/* Call once, before all else. */
void crypto_init(void);
void crypto_random(void *ret, size_t len);

struct id id_of(const void *data, size_t len);
struct id_text id_text(const struct id *id);
bool id_from_digits(const uint8_t digits[ID_DIGITS], struct id *ret);
/* `text` may be NULL. */
bool id_parse(const char *text, struct id *ret);
bool id_equal(const struct id *a, const struct id *b);

/* Both work in place: the plain text is at box + SEAL_HEAD, and `len` includes SEAL_BYTES. */
void seal(const struct keys *keys, uint8_t *box, size_t len);
/* False: the box was changed, or is another key's. */
bool unseal(const struct keys *keys, uint8_t *box, size_t len);

/*
 * Derived keys are remembered, and a new key file gets the salt with which its password has opened a
 * file last. So the slow derivation is done once for all repositories of a target.
 */
json_t *key_file_make(const char *password, const struct keys *master);
/* HV_NOT_PERMITTED: the password is wrong. HV_CORRUPT: it is no key file. */
enum hv_rc key_file_open(const char *password, const json_t *file, struct keys *ret_master);

/* "" where the member is missing or no string. */
static inline const char *member_text(const json_t *object, const char *key)
{
	const char *text = json_string_value(json_object_get(object, key));

	return text ? text : "";
}

/* 0 where the member is missing, negative or no integer. */
static inline uint64_t member_number(const json_t *object, const char *key)
{
	json_int_t number = json_integer_value(json_object_get(object, key));

	return number > 0 ? (uint64_t)number : 0;
}

#endif
