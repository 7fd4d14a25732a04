/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "api/daemon/tls.h"

#include "api/daemon/log.h"
#include "base/file.h"

#include <openssl/err.h>
#include <string.h>

#define TLS_FILE_MAX (1 << 20)

bool tls_restrict(SSL_CTX *context)
{
	SSL_CTX_set_options(context, SSL_OP_NO_RENEGOTIATION);
	/* Tickets resume sessions without memory here. */
	SSL_CTX_set_session_cache_mode(context, SSL_SESS_CACHE_OFF);
	return SSL_CTX_set_min_proto_version(context, TLS1_2_VERSION) &&
	       SSL_CTX_set_cipher_list(context, "ECDHE+AESGCM:ECDHE+CHACHA20");
}

/*
 * OpenSSL keeps a certificate for each kind of key, so after a change from ECDSA to RSA a context
 * would go on offering the former one. Each connection therefore gets its own.
 */
static struct identity {
	X509 *certificate;
	STACK_OF(X509) * chain;
	EVP_PKEY *key;
	char *issuer;
} present;

static void identity_done(struct identity *id)
{
	X509_free(id->certificate);
	sk_X509_pop_free(id->chain, X509_free);
	EVP_PKEY_free(id->key);
	free(id->issuer);
}

const char *tls_issuer(void)
{
	return present.issuer;
}

static char *issuer_of(const struct identity *id)
{
	int count = sk_X509_num(id->chain);
	X509 *last = count > 0 ? sk_X509_value(id->chain, count - 1) : id->certificate;
	BIO *pem = BIO_new(BIO_s_mem());
	char *data = NULL, *text = NULL;

	if (pem && (count > 0 || X509_self_signed(last, 0) == 1) && PEM_write_bio_X509(pem, last)) {
		long len = BIO_get_mem_data(pem, &data);

		text = hv_xstrndup(data, (size_t)len);
	}
	BIO_free(pem);
	return text;
}

static int give_identity(SSL *ssl, void *identity)
{
	const struct identity *id = identity;

	return SSL_use_cert_and_key(ssl, id->certificate, id->key, id->chain, 1);
}

static bool identity_read(SSL_CTX *context, const char *text, size_t len, struct identity *id)
{
	BIO *certificates = BIO_new_mem_buf(text, (int)len), *key = BIO_new_mem_buf(text, (int)len);
	SSL *trial = SSL_new(context);
	bool usable;
	X509 *next;

	hv_assert(certificates && key && trial);
	id->certificate = PEM_read_bio_X509(certificates, NULL, NULL, NULL);
	id->chain = sk_X509_new_null();
	while ((next = PEM_read_bio_X509(certificates, NULL, NULL, NULL)))
		sk_X509_push(id->chain, next);
	ERR_clear_error();
	/* With a passphrase, OpenSSL does not ask the terminal for one. */
	id->key = PEM_read_bio_PrivateKey(key, NULL, NULL, "");
	usable = id->certificate && id->key && give_identity(trial, id) == 1;
	SSL_free(trial);
	BIO_free(certificates);
	BIO_free(key);
	return usable;
}

static void take(SSL_CTX *context, const char *path, const char *text, size_t len)
{
	struct identity id = {0};

	if (identity_read(context, text, len, &id)) {
		if (present.key)
			log_line("new connections get the changed certificate of %s", path);
		identity_done(&present);
		present = id;
		present.issuer = issuer_of(&id);
		SSL_CTX_set_cert_cb(context, give_identity, &present);
	} else {
		const char *reason = ERR_reason_error_string(ERR_peek_error());

		log_line("%s has no certificate with its key: %s", path,
			 reason ? reason : "it is incomplete");
		identity_done(&id);
	}
	ERR_clear_error();
}

bool tls_follow(SSL_CTX *context, const char *path)
{
	static char *former;
	static int former_error;
	size_t len = 0;
	char *text = file_load(path, TLS_FILE_MAX, &len);
	int error = text ? 0 : errno;

	if (error && error != former_error)
		log_line("cannot read %s: %s", path, strerror(error));
	former_error = error;
	if (text && (!former || strcmp(text, former) != 0))
		take(context, path, text, len);
	free(former);
	former = text;
	return present.key;
}
