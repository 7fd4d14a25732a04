/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "backup/repo/crypto.h"

#include "base/fail.h"

#include <errno.h>
#include <gcrypt.h>
#include <nettle/base16.h>
#include <nettle/base64.h>
#include <pthread.h>
#include <string.h>
#include <sys/random.h>
#include <unistd.h>

#define SALT_BYTES 64
#define SCRYPT_N 32768
#define SCRYPT_R 8 /* the only one in libgcrypt, and the only one that restic chooses */
#define SCRYPT_WORK_MAX (1U << 21) /* N * p: a damaged key file must not take hours */
#define SCRYPT_N_MAX (1U << 18)	   /* 256 MiB */
#define MASTER_TEXT_MAX 1024
#define DERIVED_MAX 16

static void must(gcry_error_t error)
{
	if (error)
		fail(HV_INTERNAL, "libgcrypt: %s", gcry_strerror(error));
}

void crypto_init(void)
{
	gcry_check_version(NULL);
	gcry_control(GCRYCTL_DISABLE_SECMEM, 0);
	gcry_control(GCRYCTL_INITIALIZATION_FINISHED, 0);
}

void crypto_random(void *ret, size_t len)
{
	for (size_t done = 0; done < len;) {
		ssize_t n = TEMP_FAILURE_RETRY(getrandom((char *)ret + done, len - done, 0));

		hv_assert(n > 0);
		done += (size_t)n;
	}
}

/* ---- ids */

struct id id_of(const void *data, size_t len)
{
	struct id id;

	gcry_md_hash_buffer(GCRY_MD_SHA256, id.bytes, data, len);
	return id;
}

struct id_text id_text(const struct id *id)
{
	struct id_text text = {0};

	base16_encode_update(text.at, sizeof(id->bytes), id->bytes);
	return text;
}

/* Without branches, so that the compiler takes many digits at a time. */
bool id_from_digits(const uint8_t digits[ID_DIGITS], struct id *ret)
{
	uint8_t values[ID_DIGITS], wrong = 0;

	for (size_t i = 0; i < ID_DIGITS; i++) {
		uint8_t figure = (uint8_t)(digits[i] - '0'),
			letter = (uint8_t)((digits[i] | 0x20) - 'a');

		wrong |= (uint8_t)(figure > 9) & (uint8_t)(letter > 5);
		values[i] = figure > 9 ? (uint8_t)(letter + 10) : figure;
	}
	for (size_t i = 0; i < sizeof(ret->bytes); i++)
		ret->bytes[i] = (uint8_t)(values[2 * i] << 4 | values[2 * i + 1]);
	return !wrong;
}

bool id_parse(const char *text, struct id *ret)
{
	return text && strlen(text) == ID_DIGITS && id_from_digits((const uint8_t *)text, ret);
}

bool id_equal(const struct id *a, const struct id *b)
{
	return memcmp(a, b, sizeof(*a)) == 0;
}

/* ---- AES-256-CTR with Poly1305-AES */

static void apply_cipher(const struct keys *keys, uint8_t *box, size_t len)
{
	gcry_cipher_hd_t cipher;

	must(gcry_cipher_open(&cipher, GCRY_CIPHER_AES256, GCRY_CIPHER_MODE_CTR, 0));
	must(gcry_cipher_setkey(cipher, keys->encrypt, sizeof(keys->encrypt)));
	must(gcry_cipher_setctr(cipher, box, SEAL_HEAD));
	must(gcry_cipher_encrypt(cipher, box + SEAL_HEAD, len - SEAL_BYTES, NULL, 0));
	gcry_cipher_close(cipher);
}

static gcry_mac_hd_t mac_of(const struct keys *keys, const uint8_t *box, size_t len)
{
	gcry_mac_hd_t mac;

	must(gcry_mac_open(&mac, GCRY_MAC_POLY1305_AES, 0, NULL));
	must(gcry_mac_setkey(mac, keys->mac, sizeof(keys->mac)));
	must(gcry_mac_setiv(mac, box, SEAL_HEAD));
	must(gcry_mac_write(mac, box + SEAL_HEAD, len - SEAL_BYTES));
	return mac;
}

void seal(const struct keys *keys, uint8_t *box, size_t len)
{
	size_t tag = SEAL_BYTES - SEAL_HEAD;
	gcry_mac_hd_t mac;

	crypto_random(box, SEAL_HEAD);
	apply_cipher(keys, box, len);
	mac = mac_of(keys, box, len);
	must(gcry_mac_read(mac, box + len - tag, &tag));
	gcry_mac_close(mac);
}

bool unseal(const struct keys *keys, uint8_t *box, size_t len)
{
	const size_t tag = SEAL_BYTES - SEAL_HEAD;
	gcry_mac_hd_t mac;
	bool whole;

	if (len < SEAL_BYTES)
		return false;
	mac = mac_of(keys, box, len);
	whole = gcry_mac_verify(mac, box + len - tag, tag) == 0;
	gcry_mac_close(mac);
	if (whole)
		apply_cipher(keys, box, len);
	return whole;
}

/* ---- key files */

/* The one that was used last comes first. */
static struct derived {
	struct id password;
	uint8_t salt[SALT_BYTES];
	uint64_t n, p;
	struct keys keys;
	bool proven; /* a file that the password does not open may have asked for a weak key */
} derived[DERIVED_MAX];
/* Held during a derivation too, so that threads neither repeat it nor add up its memory. */
static pthread_mutex_t derived_lock = PTHREAD_MUTEX_INITIALIZER;

static struct derived *derive(const char *password, const uint8_t salt[SALT_BYTES], uint64_t n,
			      uint64_t p)
{
	struct derived d = {.password = id_of(password, strlen(password)), .n = n, .p = p};
	size_t i = 0;

	memcpy(d.salt, salt, SALT_BYTES);
	while (i < DERIVED_MAX && memcmp(&derived[i], &d, offsetof(struct derived, keys)) != 0)
		i++;
	if (i < DERIVED_MAX)
		d = derived[i];
	else
		must(gcry_kdf_derive(password, strlen(password), GCRY_KDF_SCRYPT, (int)n, salt,
				     SALT_BYTES, p, sizeof(d.keys), &d.keys));
	memmove(derived + 1, derived, (i < DERIVED_MAX ? i : DERIVED_MAX - 1) * sizeof(d));
	derived[0] = d;
	return derived;
}

static struct derived derive_for_new_file(const char *password)
{
	struct id id = id_of(password, strlen(password));
	struct derived d = {0};

	pthread_mutex_lock(&derived_lock);
	for (size_t i = 0; i < DERIVED_MAX && !d.proven; i++)
		if (id_equal(&id, &derived[i].password))
			d = derived[i];
	if (!d.proven) {
		crypto_random(d.salt, sizeof(d.salt));
		derive(password, d.salt, SCRYPT_N, 1)->proven = true;
		d = derived[0];
	}
	pthread_mutex_unlock(&derived_lock);
	return d;
}

static json_t *to_base64(const uint8_t *data, size_t len)
{
	_cleanup_free_ char *text = hv_xcalloc(BASE64_ENCODE_RAW_LENGTH(len) + 1, 1);

	base64_encode_raw(text, len, data);
	return json_string(text);
}

/* Returns the length; 0: it is no base64, or longer than `max`. */
static size_t from_base64(const json_t *object, const char *key, uint8_t *ret, size_t max)
{
	const char *text = member_text(object, key);
	_cleanup_free_ uint8_t *data = hv_xcalloc(strlen(text) + 1, 1);
	struct base64_decode_ctx decoder;
	size_t len = 0;

	base64_decode_init(&decoder);
	if (!base64_decode_update(&decoder, &len, data, strlen(text), text) || len > max)
		return 0;
	memcpy(ret, data, len);
	return len;
}

json_t *key_file_make(const char *password, const struct keys *master)
{
	json_auto_t *plain =
	    json_pack("{s{soso}so}", "mac", "k", to_base64(master->mac, 16), "r",
		      to_base64(master->mac + 16, 16), "encrypt", to_base64(master->encrypt, 32));
	const struct derived d = derive_for_new_file(password);
	uint8_t box[MASTER_TEXT_MAX];
	size_t len = SEAL_BYTES + json_dumpb(plain, (char *)box + SEAL_HEAD,
					     sizeof(box) - SEAL_BYTES, JSON_COMPACT);

	seal(&d.keys, box, len);
	return json_pack("{ss ss sI si sI so so}", "username", "hvcluster", "kdf", "scrypt", "N",
			 (json_int_t)d.n, "r", SCRYPT_R, "p", (json_int_t)d.p, "salt",
			 to_base64(d.salt, SALT_BYTES), "data", to_base64(box, len));
}

enum hv_rc key_file_open(const char *password, const json_t *file, struct keys *ret_master)
{
	uint8_t box[MASTER_TEXT_MAX], salt[SALT_BYTES];
	uint64_t n = member_number(file, "N"), p = member_number(file, "p");
	size_t len = from_base64(file, "data", box, sizeof(box));
	json_auto_t *plain = NULL;
	const json_t *mac;
	struct derived *d;
	bool opens;

	if (strcmp(member_text(file, "kdf"), "scrypt") != 0 || n < 2 || (n & (n - 1)) ||
	    n > SCRYPT_N_MAX || !p || p > SCRYPT_WORK_MAX / n || !len ||
	    member_number(file, "r") != SCRYPT_R ||
	    from_base64(file, "salt", salt, sizeof(salt)) != sizeof(salt))
		return HV_CORRUPT;
	if (!*password)
		return HV_NOT_PERMITTED;
	pthread_mutex_lock(&derived_lock);
	d = derive(password, salt, n, p);
	opens = unseal(&d->keys, box, len);
	d->proven |= opens;
	pthread_mutex_unlock(&derived_lock);
	if (!opens)
		return HV_NOT_PERMITTED;
	plain = json_loadb((char *)box + SEAL_HEAD, len - SEAL_BYTES, 0, NULL);
	mac = json_object_get(plain, "mac");
	return from_base64(plain, "encrypt", ret_master->encrypt, 32) == 32 &&
		       from_base64(mac, "k", ret_master->mac, 16) == 16 &&
		       from_base64(mac, "r", ret_master->mac + 16, 16) == 16
		   ? HV_OK
		   : HV_CORRUPT;
}
