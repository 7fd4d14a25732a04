/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "backup/target/s3_request.h"

#include <inttypes.h>
#include <libxml/parser.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdio.h>

#include "backup/target/s3_pool.h"
#include "base/clock.h"
#include "base/curl_proxy.h"
#include "base/text.h"
#include "proto/message.h"

#define CONNECT_TIMEOUT_S 10L
/* A transfer ends if it is slower than this for so long. */
#define SLOW_BYTES_PER_S 100L
#define SLOW_S 60L
/* More than a lock file or an error has: those are no progress. */
#define MOVED_BYTES 4096
/* The largest file of a repository is a pack of some tens of MiB. */
#define FILE_MAX ((size_t)512 << 20)
#define ERROR_MAX ((size_t)64 << 10)

struct s3_server {
	bool tls;
	char *host;
	struct s3_key key;
	Hv__Proxy *proxy; /* may be NULL */
	atomic_bool wants_virtual_host;
	struct s3_pace *pace;
	struct s3_pool *pool;
};

/* The parts of a request that all its attempts share. */
struct sending {
	struct s3_tries tries;
	char hash[S3_HASH_SIZE], md5[S3_MD5_SIZE];
};

/* A single attempt at a request. */
struct transfer {
	CURL *curl;
	const struct s3_request *request;
	struct sending *sending;
	const char *host, *path, *url;
	curl_off_t moved;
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

struct s3_server *s3_server_new(const struct target *target, bool tls, const char *host,
				const struct s3_key *key, const Hv__Proxy *proxy)
{
	static pthread_once_t once = PTHREAD_ONCE_INIT;
	struct s3_server *server = hv_xcalloc(1, sizeof(*server));

	pthread_once(&once, init_libraries);
	server->tls = tls;
	server->host = hv_xstrdup(host);
	server->key =
	    (struct s3_key){hv_xstrdup(key->region), hv_xstrdup(key->id), hv_xstrdup(key->secret)};
	server->proxy = proxy ? message_copy(&proxy->base) : NULL;
	server->pace = s3_pace_new(target);
	server->pool = s3_pool_new();
	return server;
}

void s3_server_free(struct s3_server *server)
{
	if (!server)
		return;
	s3_pool_free(server->pool);
	s3_pace_free(server->pace);
	message_freep(&server->proxy);
	free(server->host);
	free(server->key.region);
	free(server->key.id);
	free(server->key.secret);
	free(server);
}

bool s3_host_is_name(const char *host)
{
	return *host != '[' && host[strspn(host, "0123456789.:")];
}

static size_t smaller(uint64_t a, size_t b)
{
	return a < b ? (size_t)a : b;
}

static void append(struct transfer *x, const char *data, size_t len, size_t limit)
{
	size_t needed = x->body.len + len;

	if (needed > x->allocated) {
		curl_off_t whole = -1;

		curl_easy_getinfo(x->curl, CURLINFO_CONTENT_LENGTH_DOWNLOAD_T, &whole);
		x->allocated =
		    smaller(whole >= (curl_off_t)needed ? (uint64_t)whole : 2 * needed, limit);
		x->body.data = hv_xrealloc(x->body.data, x->allocated + 1, 1);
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
	append(x, data + skip, take, limit);
	if (skip + take == count)
		return count;
	x->has_enough = !success || (whole && x->body.len == r->len);
	x->too_large = !x->has_enough;
	return 0;
}

static int note_bytes(void *user, curl_off_t to_get, curl_off_t got, curl_off_t to_send,
		      curl_off_t sent)
{
	struct transfer *x = user;

	if (got + sent >= x->moved + MOVED_BYTES) {
		x->moved = got + sent;
		s3_pace_moved(&x->sending->tries);
	}
	return 0;
}

static void add_header(struct curl_slist **headers, const char *name, const char *value)
{
	_cleanup_free_ char *line = hv_xasprintf("%s:%s%s", name, *value ? " " : "", value);

	*headers = curl_slist_append(*headers, line);
	hv_assert(*headers);
}

static struct curl_slist *make_headers(const struct s3_server *server, const struct transfer *x)
{
	const struct s3_request *r = x->request;
	const char *body_hash = r->body_hash ? r->body_hash : x->sending->hash,
		   *md5 = x->sending->md5;
	time_t now = (time_t)(wall_ms() / 1000);
	struct curl_slist *headers = NULL;
	bool put = strcmp(r->method, "PUT") == 0;
	char date[32], range[64];
	struct tm utc;

	strftime(date, sizeof(date), "%Y%m%dT%H%M%SZ", gmtime_r(&now, &utc));
	if (put)
		add_header(&headers, "Content-MD5", md5);
	/*
	 * "Expect: 100-continue" costs a round trip, so only a repetition has it: a server that refuses
	 * a large body may close the connection before its reason is read.
	 */
	if (x->sending->tries.count == 1)
		add_header(&headers, "Expect", "");
	_cleanup_free_ char *signature =
	    s3_sign(&server->key, &(struct s3_signed){r->method, x->host, x->path, r->query,
						      body_hash, date, put ? md5 : NULL});
	add_header(&headers, "Host", x->host);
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

/* By default libcurl verifies certificates, follows no redirect, and reads no .netrc. */
static CURLcode perform(const struct s3_server *server, struct transfer *x)
{
	const struct s3_request *r = x->request;
	struct curl_slist *headers = make_headers(server, x);

	curl_proxy_aim(x->curl, server->proxy, x->url);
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
	curl_easy_setopt(x->curl, CURLOPT_XFERINFOFUNCTION, note_bytes);
	curl_easy_setopt(x->curl, CURLOPT_XFERINFODATA, x);
	curl_easy_setopt(x->curl, CURLOPT_NOPROGRESS, 0L);
	if (url_is_loopback(x->url)) /* also with a proxy in the environment */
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

static bool is_untrusted(CURLcode code)
{
	return code == CURLE_PEER_FAILED_VERIFICATION || code == CURLE_SSL_CACERT_BADFILE;
}

/* Returns HV_TRY_AGAIN for a failure that may pass. */
static enum hv_rc explain_network(const struct transfer *x, CURLcode code, char **ret_why)
{
	const char *detail = *x->error ? x->error : curl_easy_strerror(code);

	if (x->too_large) {
		*ret_why = hv_xstrdup("the server's answer is too large; check the location");
		return HV_FAILED;
	}
	if (is_untrusted(code)) {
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

	ret->by_minio = strcasestr(header_of(x, "Server"), "MinIO") != NULL;
	if (beyond_end || is_success(x)) {
		ret->body.len = beyond_end ? 0 : x->body.len;
		ret->body.data = hv_xrealloc(steal_ptr(x->body.data), ret->body.len + 1, 1);
		return HV_OK;
	}
	s3_error_read(x->status, x->body, &ret->error);
	enum hv_rc rc = s3_error_explain(&ret->error, ret_why);
	return s3_error_is_transient(&ret->error) ? HV_TRY_AGAIN : rc;
}

/* Likewise. An error in S3's own form is the server's, whatever its status. */
static enum hv_rc explain(const struct s3_server *server, struct transfer *x, CURLcode code,
			  struct s3_reply *ret, char **ret_why)
{
	enum hv_rc rc =
	    code == CURLE_OK ? judge(x, ret, ret_why) : explain_network(x, code, ret_why);
	char *of_proxy = rc == HV_OK || *ret->error.code
			     ? NULL
			     : curl_proxy_failure(x->curl, server->proxy, x->url, code);

	if (!of_proxy)
		return rc;
	free(*ret_why);
	*ret_why = of_proxy;
	return proxy_has_refused(curl_proxy_outcome(x->curl, x->url, code)) ? HV_FAILED : rc;
}

/* RFC 9110, 10.2.3: seconds or a date. A date is of the server's clock, which may differ. */
static uint64_t retry_after_s(const struct transfer *x)
{
	int64_t seconds;

	if (hv_parse_number(header_of(x, "Retry-After"), 0, INT64_MAX, &seconds))
		return (uint64_t)seconds;
	time_t then = curl_getdate(header_of(x, "Retry-After"), NULL);
	time_t now = curl_getdate(header_of(x, "Date"), NULL);
	if (now < 0)
		now = (time_t)(wall_ms() / 1000);
	return then > now ? (uint64_t)(then - now) : 0;
}

static enum hv_rc try_once(struct s3_server *server, const struct s3_request *request,
			   struct sending *sending, struct s3_reply *ret, char **ret_why)
{
	int bucket_len = (int)strcspn(request->path + 1, "/");
	_cleanup_free_ char *virtual_host =
	    hv_xasprintf("%.*s.%s", bucket_len, request->path + 1, server->host);
	const char *in_bucket =
	    request->path[1 + bucket_len] ? request->path + 1 + bucket_len : "/";
	bool is_virtual = request->has_bucket && server->wants_virtual_host;
	struct s3_connection *connection = s3_pool_borrow(server->pool);
	struct transfer x = {.curl = connection->curl,
			     .request = request,
			     .sending = sending,
			     .host = is_virtual ? virtual_host : server->host,
			     .path = is_virtual ? in_bucket : request->path,
			     .body = {hv_xcalloc(1, 1), 0}};
	_cleanup_free_ char *url =
	    hv_xasprintf("%s://%s%s%s%s", server->tls ? "https" : "http", x.host, x.path,
			 *request->query ? "?" : "", request->query);

	x.url = url;
	CURLcode code = perform(server, &x);
	enum hv_rc rc = explain(server, &x, code, ret, ret_why);
	uint64_t wait_s = rc == HV_TRY_AGAIN ? retry_after_s(&x) : 0;
	bool another_way = is_untrusted(code) && s3_pool_drop_anchors(connection);

	if (request->has_bucket && !is_virtual && s3_host_is_name(server->host) &&
	    s3_error_wants_virtual_host(&ret->error, virtual_host))
		server->wants_virtual_host = another_way = true;
	bytes_done(&x.body);
	s3_pool_give_back(connection);
	if (rc == HV_TRY_AGAIN)
		s3_pace_failed(&sending->tries,
			       (struct s3_failure){*ret_why, x.status >= 200, wait_s});
	else
		s3_pace_answered(&sending->tries);
	return another_way ? HV_TRY_AGAIN : rc;
}

enum hv_rc s3_send(struct s3_server *server, const struct s3_request *request, struct s3_reply *ret,
		   char **ret_why)
{
	struct sending sending = {.tries.pace = server->pace};
	enum hv_rc rc = HV_TRY_AGAIN;

	if (!request->body_hash)
		s3_hash(request->body.data, request->body.len, sending.hash);
	if (strcmp(request->method, "PUT") == 0)
		s3_md5(request->body.data, request->body.len, sending.md5);
	*ret_why = NULL;
	while (rc == HV_TRY_AGAIN) {
		*ret = (struct s3_reply){0};
		if (!s3_pace_begin(&sending.tries, ret_why)) {
			target_was_away = true;
			return HV_FAILED;
		}
		free(steal_ptr(*ret_why));
		rc = try_once(server, request, &sending, ret, ret_why);
	}
	return rc;
}
