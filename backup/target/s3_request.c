/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "backup/target/s3_request.h"

#include <curl/curl.h>
#include <inttypes.h>
#include <libxml/parser.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdio.h>
#include <unistd.h>

#include "base/clock.h"

#define CONNECT_TIMEOUT_S 10L
/* A transfer ends if it is slower than this for so long. */
#define SLOW_BYTES_PER_S 100L
#define SLOW_S 60L
/* The pauses add up to 31 s, which outlasts the restart of a server. */
#define TRIES 7
/* A server that has never answered is likely a mistake in the location, which is reported soon. */
#define TRIES_AT_FIRST 2
/* The largest file of a repository is a pack of some tens of MiB. */
#define FILE_MAX ((size_t)512 << 20)
#define ERROR_MAX ((size_t)64 << 10)

unsigned s3_first_pause_ms = 500;

struct s3_server {
	bool tls;
	char *host;
	struct s3_key key;
	atomic_bool has_answered;
	pthread_mutex_t lock; /* for the two below */
	CURL *idle[S3_LANES];
	size_t idle_count;
};

/* A single attempt at a request. */
struct transfer {
	CURL *curl;
	const struct s3_request *request;
	long status;
	uint64_t skipped;
	struct bytes body;
	size_t allocated;
	bool has_enough, too_large; /* why receive() has ended the transfer */
	char error[CURL_ERROR_SIZE];
};

static void init_libraries(void)
{
	hv_assert(curl_global_init(CURL_GLOBAL_DEFAULT) == CURLE_OK);
	xmlInitParser();
}

struct s3_server *s3_server_new(bool tls, const char *host, const struct s3_key *key)
{
	static pthread_once_t once = PTHREAD_ONCE_INIT;
	struct s3_server *server = hv_xcalloc(1, sizeof(*server));

	pthread_once(&once, init_libraries);
	server->tls = tls;
	server->host = hv_xstrdup(host);
	server->key =
	    (struct s3_key){hv_xstrdup(key->region), hv_xstrdup(key->id), hv_xstrdup(key->secret)};
	pthread_mutex_init(&server->lock, NULL);
	return server;
}

void s3_server_free(struct s3_server *server)
{
	if (!server)
		return;
	for (size_t i = 0; i < server->idle_count; i++)
		curl_easy_cleanup(server->idle[i]);
	pthread_mutex_destroy(&server->lock);
	free(server->host);
	free(server->key.region);
	free(server->key.id);
	free(server->key.secret);
	free(server);
}

static CURL *borrow(struct s3_server *server)
{
	pthread_mutex_lock(&server->lock);
	CURL *curl = server->idle_count ? server->idle[--server->idle_count] : curl_easy_init();
	pthread_mutex_unlock(&server->lock);
	hv_assert(curl);
	return curl;
}

static void give_back(struct s3_server *server, CURL *curl)
{
	curl_easy_reset(curl); /* keeps the connection */
	pthread_mutex_lock(&server->lock);
	if (server->idle_count < S3_LANES)
		server->idle[server->idle_count++] = steal_ptr(curl);
	pthread_mutex_unlock(&server->lock);
	curl_easy_cleanup(curl);
}

static size_t smaller(uint64_t a, size_t b)
{
	return a < b ? (size_t)a : b;
}

static void append(struct transfer *x, const char *data, size_t len)
{
	if (x->body.len + len > x->allocated) {
		x->allocated = 2 * (x->body.len + len);
		x->body.data = hv_xrealloc(x->body.data, x->allocated, 1);
	}
	memcpy(x->body.data + x->body.len, data, len);
	x->body.len += len;
}

static const char *header_of(const struct transfer *x, const char *name)
{
	struct curl_header *header;

	if (curl_easy_header(x->curl, name, 0, CURLH_HEADER, -1, &header) != CURLHE_OK)
		return "";
	return header->value;
}

/* Servers answer a range with 200 and the whole file, or even with 200 and that range. */
static bool is_part(const struct transfer *x)
{
	return x->status == 206 || (x->status == 200 && *header_of(x, "Content-Range"));
}

static size_t receive(char *data, size_t one, size_t count, void *user)
{
	struct transfer *x = user;
	const struct s3_request *r = x->request;

	curl_easy_getinfo(x->curl, CURLINFO_RESPONSE_CODE, &x->status);
	bool success = x->status / 100 == 2;
	bool whole = r->len && success && !is_part(x);
	size_t limit = !success ? ERROR_MAX : r->len ? smaller(r->len, FILE_MAX) : S3_XML_MAX;
	size_t skip = whole ? smaller(r->offset - x->skipped, count) : 0;
	size_t take = smaller(limit - x->body.len, count - skip);

	x->skipped += skip;
	append(x, data + skip, take);
	if (skip + take == count)
		return count;
	x->has_enough = !success || (whole && x->body.len == r->len);
	x->too_large = !x->has_enough;
	return 0;
}

static void add_header(struct curl_slist **headers, const char *name, const char *value)
{
	_cleanup_free_ char *line = hv_xasprintf("%s:%s%s", name, *value ? " " : "", value);

	*headers = curl_slist_append(*headers, line);
	hv_assert(*headers);
}

static struct curl_slist *make_headers(const struct s3_server *server, const struct s3_request *r,
				       const char *body_hash)
{
	time_t now = (time_t)(wall_ms() / 1000);
	struct curl_slist *headers = NULL;
	bool put = strcmp(r->method, "PUT") == 0;
	char date[32], range[64], md5[S3_MD5_SIZE];
	struct tm utc;

	strftime(date, sizeof(date), "%Y%m%dT%H%M%SZ", gmtime_r(&now, &utc));
	if (put) {
		s3_md5(r->body.data, r->body.len, md5);
		add_header(&headers, "Content-MD5", md5);
	}
	_cleanup_free_ char *signature =
	    s3_sign(&server->key, &(struct s3_signed){r->method, server->host, r->path, r->query,
						      body_hash, date, put ? md5 : NULL});
	add_header(&headers, "Host", server->host);
	add_header(&headers, "x-amz-content-sha256", body_hash);
	add_header(&headers, "x-amz-date", date);
	add_header(&headers, "Authorization", signature);
	add_header(&headers, "Content-Type", ""); /* removes libcurl's, which is that of a form */
	if (r->len == 0 || (r->offset == 0 && r->len > FILE_MAX))
		return headers;
	snprintf(range, sizeof(range), "bytes=%" PRIu64 "-%" PRIu64, r->offset,
		 r->offset + smaller(r->len - 1, FILE_MAX));
	add_header(&headers, "Range", range);
	return headers;
}

static bool is_loopback(const char *host)
{
	return strncmp(host, "127.", strlen("127.")) == 0 ||
	       strncmp(host, "[::1]", strlen("[::1]")) == 0 || strcmp(host, "localhost") == 0 ||
	       strncmp(host, "localhost:", strlen("localhost:")) == 0;
}

/* By default libcurl verifies certificates, follows no redirect, and reads no .netrc. */
static CURLcode perform(const struct s3_server *server, struct transfer *x, const char *body_hash)
{
	const struct s3_request *r = x->request;
	struct curl_slist *headers = make_headers(server, r, body_hash);
	_cleanup_free_ char *url =
	    hv_xasprintf("%s://%s%s%s%s", server->tls ? "https" : "http", server->host, r->path,
			 *r->query ? "?" : "", r->query);

	curl_easy_setopt(x->curl, CURLOPT_URL, url);
	curl_easy_setopt(x->curl, CURLOPT_PROTOCOLS_STR, "http,https");
	curl_easy_setopt(x->curl, CURLOPT_HTTP_VERSION, (long)CURL_HTTP_VERSION_1_1);
	curl_easy_setopt(x->curl, CURLOPT_CUSTOMREQUEST, r->method);
	curl_easy_setopt(x->curl, CURLOPT_HTTPHEADER, headers);
	curl_easy_setopt(x->curl, CURLOPT_USERAGENT, "hvcluster");
	curl_easy_setopt(x->curl, CURLOPT_NOSIGNAL, 1L);
	curl_easy_setopt(x->curl, CURLOPT_CONNECTTIMEOUT, CONNECT_TIMEOUT_S);
	curl_easy_setopt(x->curl, CURLOPT_LOW_SPEED_LIMIT, SLOW_BYTES_PER_S);
	curl_easy_setopt(x->curl, CURLOPT_LOW_SPEED_TIME, SLOW_S);
	curl_easy_setopt(x->curl, CURLOPT_BUFFERSIZE, 256L << 10);
	curl_easy_setopt(x->curl, CURLOPT_ERRORBUFFER, x->error);
	curl_easy_setopt(x->curl, CURLOPT_WRITEFUNCTION, receive);
	curl_easy_setopt(x->curl, CURLOPT_WRITEDATA, x);
	if (is_loopback(server->host))
		curl_easy_setopt(x->curl, CURLOPT_PROXY, "");
	if (strcmp(r->method, "PUT") == 0) {
		curl_easy_setopt(x->curl, CURLOPT_POSTFIELDSIZE_LARGE, (curl_off_t)r->body.len);
		curl_easy_setopt(x->curl, CURLOPT_POSTFIELDS,
				 r->body.len ? (const char *)r->body.data : "");
	}
	CURLcode code = curl_easy_perform(x->curl);
	curl_easy_getinfo(x->curl, CURLINFO_RESPONSE_CODE, &x->status);
	curl_slist_free_all(headers);
	return x->has_enough ? CURLE_OK : code;
}

/* A web server that is not S3 may answer anything with 200, but then gives a PUT no ETag. */
static bool is_success(const struct transfer *x)
{
	const struct s3_request *r = x->request;

	if (is_part(x))
		return s3_range_fits(header_of(x, "Content-Range"), r->offset, r->len, x->body.len);
	if (strcmp(r->method, "PUT") == 0)
		return x->status == 200 && *header_of(x, "ETag");
	return x->status == 200 || (x->status == 204 && strcmp(r->method, "DELETE") == 0);
}

/* Returns HV_TRY_AGAIN for a failure that may pass. */
static enum hv_rc explain_network(const struct transfer *x, CURLcode code, char **ret_why)
{
	const char *detail = *x->error ? x->error : curl_easy_strerror(code);

	if (x->too_large) {
		*ret_why = hv_xstrdup("the server's answer is too large; check the location");
		return HV_FAILED;
	}
	if (code == CURLE_PEER_FAILED_VERIFICATION || code == CURLE_SSL_CACERT_BADFILE) {
		*ret_why = hv_xasprintf(
		    "the server's certificate is not trusted; check its name and "
		    "dates, or add its CA on each host with update-ca-certificates (%s)",
		    detail);
		return HV_FAILED;
	}
	*ret_why = hv_xasprintf("the connection to the server has failed; check the location and "
				"the network (%s)",
				detail);
	return HV_TRY_AGAIN;
}

/* Likewise. */
static enum hv_rc judge(struct transfer *x, struct s3_reply *ret, char **ret_why)
{
	bool beyond_end = x->status == 416 && x->request->len;

	if (beyond_end || is_success(x)) {
		ret->body.len = beyond_end ? 0 : x->body.len;
		ret->body.data = hv_xrealloc(steal_ptr(x->body.data), ret->body.len + 1, 1);
		return HV_OK;
	}
	s3_error_read(x->status, x->body, &ret->error);
	enum hv_rc rc = s3_error_explain(&ret->error, ret_why);
	return s3_error_is_transient(&ret->error) ? HV_TRY_AGAIN : rc;
}

static enum hv_rc try_once(struct s3_server *server, const struct s3_request *request,
			   const char *body_hash, struct s3_reply *ret, char **ret_why)
{
	struct transfer x = {
	    .curl = borrow(server), .request = request, .body = {hv_xcalloc(1, 1), 0}};
	CURLcode code = perform(server, &x, body_hash);

	*ret = (struct s3_reply){0};
	if (x.status)
		server->has_answered = true;
	enum hv_rc rc =
	    code == CURLE_OK ? judge(&x, ret, ret_why) : explain_network(&x, code, ret_why);
	bytes_done(&x.body);
	give_back(server, x.curl);
	return rc;
}

enum hv_rc s3_send(struct s3_server *server, const struct s3_request *request, struct s3_reply *ret,
		   char **ret_why)
{
	char body_hash[S3_HASH_SIZE];

	s3_hash(request->body.data, request->body.len, body_hash);
	for (unsigned tries = 1;; tries++) {
		enum hv_rc rc = try_once(server, request, body_hash, ret, ret_why);
		if (rc != HV_TRY_AGAIN)
			return rc;
		if (tries >= (server->has_answered ? TRIES : TRIES_AT_FIRST))
			return HV_FAILED;
		free(steal_ptr(*ret_why));
		usleep((s3_first_pause_ms << (tries - 1)) * 1000);
	}
}
