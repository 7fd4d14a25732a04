/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "backup/target/s3_pool.h"

#include "base/base.h"

#include <gnutls/x509.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdio.h>
#include <sys/mman.h>
#include <unistd.h>

/* Megabytes in the kernel's queue would leave a slow line unseen, so that the upload seems to hang. */
#define UNSENT_MAX (128 << 10)

struct s3_pool {
	CURLSH *share;
	pthread_mutex_t share_locks[CURL_LOCK_DATA_LAST];
	atomic_bool has_looked, has_anchors;
	int anchors;	      /* a file in memory, since libcurl with GnuTLS takes no blob */
	pthread_mutex_t lock; /* of the next */
	struct s3_connection *idle;
};

static void lock_share(CURL *curl, curl_lock_data data, curl_lock_access mode, void *pool)
{
	if (data < CURL_LOCK_DATA_LAST)
		pthread_mutex_lock(&((struct s3_pool *)pool)->share_locks[data]);
}

static void unlock_share(CURL *curl, curl_lock_data data, void *pool)
{
	if (data < CURL_LOCK_DATA_LAST)
		pthread_mutex_unlock(&((struct s3_pool *)pool)->share_locks[data]);
}

struct s3_pool *s3_pool_new(void)
{
	struct s3_pool *pool = hv_xcalloc(1, sizeof(*pool));

	pool->anchors = memfd_create("anchors", MFD_CLOEXEC);
	pthread_mutex_init(&pool->lock, NULL);
	for (size_t i = 0; i < ARRAY_SIZE(pool->share_locks); i++)
		pthread_mutex_init(&pool->share_locks[i], NULL);
	pool->share = curl_share_init();
	hv_assert(pool->share);
	curl_share_setopt(pool->share, CURLSHOPT_USERDATA, pool);
	curl_share_setopt(pool->share, CURLSHOPT_LOCKFUNC, lock_share);
	curl_share_setopt(pool->share, CURLSHOPT_UNLOCKFUNC, unlock_share);
	curl_share_setopt(pool->share, CURLSHOPT_SHARE, CURL_LOCK_DATA_DNS);
	curl_share_setopt(pool->share, CURLSHOPT_SHARE, CURL_LOCK_DATA_SSL_SESSION);
	return pool;
}

void s3_pool_free(struct s3_pool *pool)
{
	if (!pool)
		return;
	while (pool->idle) {
		struct s3_connection *c = pool->idle;

		pool->idle = c->next;
		curl_easy_cleanup(c->curl);
		free(c);
	}
	curl_share_cleanup(pool->share);
	if (pool->anchors >= 0)
		close(pool->anchors);
	free(pool);
}

/* The written certificate comes from the host's CAs, never from the server. */
static bool write_issuer(int fd, gnutls_certificate_credentials_t trusted,
			 const gnutls_datum_t *der)
{
	gnutls_x509_crt_t certificate = NULL, issuer = NULL;
	gnutls_datum_t pem = {0};
	bool written = gnutls_x509_crt_init(&certificate) == 0 &&
		       gnutls_x509_crt_import(certificate, der, GNUTLS_X509_FMT_DER) == 0 &&
		       gnutls_certificate_get_issuer(trusted, certificate, &issuer, 0) == 0 &&
		       gnutls_x509_crt_export2(issuer, GNUTLS_X509_FMT_PEM, &pem) == 0 &&
		       write(fd, pem.data, pem.size) == (ssize_t)pem.size;

	gnutls_free(pem.data);
	gnutls_x509_crt_deinit(certificate);
	return written;
}

/* libcurl calls this before each request, when the connection is verified. */
static int find_anchors(void *user, char *address, char *own_address, int port, int own_port)
{
	const struct s3_connection *c = user;
	struct curl_tlssessioninfo *tls;
	unsigned count = 0;
	bool found = false;
	void *trusted;

	if (atomic_exchange(&c->pool->has_looked, true) ||
	    curl_easy_getinfo(c->curl, CURLINFO_TLS_SSL_PTR, &tls) != CURLE_OK ||
	    tls->backend != CURLSSLBACKEND_GNUTLS || !tls->internals ||
	    gnutls_credentials_get(tls->internals, GNUTLS_CRD_CERTIFICATE, &trusted) != 0)
		return CURL_PREREQFUNC_OK;
	const gnutls_datum_t *chain = gnutls_certificate_get_peers(tls->internals, &count);
	for (unsigned i = 0; chain && i < count; i++)
		found |= write_issuer(c->pool->anchors, trusted, &chain[i]);
	c->pool->has_anchors = found;
	return CURL_PREREQFUNC_OK;
}

static int limit_unsent(void *unused, curl_socket_t fd, curlsocktype purpose)
{
	setsockopt(fd, IPPROTO_TCP, TCP_NOTSENT_LOWAT, &(int){UNSENT_MAX}, sizeof(int));
	return CURL_SOCKOPT_OK;
}

static struct s3_connection *connection_new(struct s3_pool *pool)
{
	struct s3_connection *c = hv_xcalloc(1, sizeof(*c));

	*c = (struct s3_connection){.curl = curl_easy_init(), .pool = pool};
	hv_assert(c->curl);
	curl_easy_setopt(c->curl, CURLOPT_SHARE, pool->share);
	return c;
}

static bool is_open(const struct s3_connection *c)
{
	curl_socket_t fd = CURL_SOCKET_BAD;

	curl_easy_getinfo(c->curl, CURLINFO_ACTIVESOCKET, &fd);
	return fd != CURL_SOCKET_BAD;
}

struct s3_connection *s3_pool_borrow(struct s3_pool *pool)
{
	char path[32];

	pthread_mutex_lock(&pool->lock);
	struct s3_connection *c = pool->idle ? pool->idle : connection_new(pool);
	pool->idle = c->next;
	pthread_mutex_unlock(&pool->lock);
	curl_easy_setopt(c->curl, CURLOPT_SOCKOPTFUNCTION, limit_unsent);
	curl_easy_setopt(c->curl, CURLOPT_PREREQFUNCTION, find_anchors);
	curl_easy_setopt(c->curl, CURLOPT_PREREQDATA, c);
	/* libcurl would not use an open connection with other CAs. */
	c->anchors_only = pool->has_anchors && (c->anchors_only || !is_open(c));
	if (c->anchors_only) {
		snprintf(path, sizeof(path), "/proc/self/fd/%d", pool->anchors);
		curl_easy_setopt(c->curl, CURLOPT_CAINFO, path);
		curl_easy_setopt(c->curl, CURLOPT_CAPATH, NULL);
	}
	return c;
}

void s3_pool_give_back(struct s3_connection *c)
{
	struct s3_pool *pool = c->pool;

	curl_easy_reset(c->curl); /* keeps the connection and the share */
	pthread_mutex_lock(&pool->lock);
	c->next = pool->idle;
	pool->idle = c;
	pthread_mutex_unlock(&pool->lock);
}

bool s3_pool_drop_anchors(struct s3_connection *c)
{
	c->pool->has_anchors = false;
	return c->anchors_only;
}
