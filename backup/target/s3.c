/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * s3.c - a target that is a bucket of S3, or a prefix in one.
 *
 * HOST/BUCKET/PREFIX and BUCKET.HOST/PREFIX look alike, and only a listing has to tell them apart.
 */
#include <ctype.h>
#include <curl/curl.h>

#include "backup/target/s3.h"
#include "base/text.h"

#define ALPHANUMERIC "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789"

enum hv_rc s3_finish(const struct s3 *s, const char *verb, const char *name, enum hv_rc rc,
		     const char *cause, char **ret_why)
{
	if (rc != HV_OK)
		*ret_why = hv_xasprintf("cannot %s %s/%s: %s", verb, s->location, name, cause);
	return rc;
}

enum hv_rc s3_check_name(const char *name, char **ret_why)
{
	if (target_name_valid(name))
		return HV_OK;
	*ret_why = hv_xstrdup("this is not a valid name in a backup target");
	return HV_BAD_INPUT;
}

char *s3_parameter(const char *name, const char *value)
{
	char *escaped = curl_easy_escape(NULL, value, 0);

	hv_assert(escaped);
	char *text = *value ? hv_xasprintf("&%s=%s", name, escaped) : hv_xstrdup("");
	curl_free(escaped);
	return text;
}

/* Needs the server's own word: a proxy or a wrong path gives a plain 404. */
static bool is_missing(const struct s3_reply *reply)
{
	return reply->error.status == 404 && (strcmp(reply->error.code, "NoSuchKey") == 0 ||
					      strcmp(reply->error.code, "NoSuchVersion") == 0);
}

static int bucket_len(const struct s3 *s, bool has_bucket)
{
	return has_bucket ? (int)strcspn(s->path, "/") : 0;
}

static const char *key_prefix(const struct s3 *s, bool has_bucket)
{
	return s->path + bucket_len(s, has_bucket) + has_bucket;
}

/* HV_NOT_FOUND: the server has taken the supposed bucket for a file. */
static enum hv_rc ask_for_page(struct s3 *s, bool has_bucket, const char *folder, bool folders,
			       const char *token, struct s3_page *ret, char **ret_why)
{
	_cleanup_free_ char *path = hv_xasprintf("/%.*s", bucket_len(s, has_bucket), s->path);
	_cleanup_free_ char *prefix =
	    hv_xasprintf("%s%s%s", key_prefix(s, has_bucket), folder, *folder ? "/" : "");
	_cleanup_free_ char *first = s3_parameter("continuation-token", token);
	_cleanup_free_ char *last = s3_parameter("prefix", prefix);
	_cleanup_free_ char *query =
	    hv_xasprintf("%s%s&list-type=2%s", first, folders ? "&delimiter=%2F" : "", last);
	const struct s3_request request = {
	    .method = "GET", .path = path, .query = query + 1, .has_bucket = has_bucket};
	_cleanup_reply_ struct s3_reply reply = {0};
	enum hv_rc rc = s3_send(s->server, &request, &reply, ret_why);

	if (rc != HV_OK || s3_page_read(reply.body, prefix, ret))
		return has_bucket && is_missing(&reply) ? HV_NOT_FOUND : rc;
	*ret_why =
	    hv_xstrdup("the answer is not a listing of S3 (ListObjectsV2); check the location");
	return HV_FAILED;
}

static enum hv_rc list_page(struct s3 *s, const char *folder, bool folders, const char *token,
			    struct s3_page *ret, char **ret_why)
{
	enum hv_rc rc = ask_for_page(s, !s->host_is_bucket, folder, folders, token, ret, ret_why);

	if (rc != HV_NOT_FOUND)
		return rc;
	free(steal_ptr(*ret_why));
	rc = ask_for_page(s, false, folder, folders, token, ret, ret_why);
	if (rc == HV_OK)
		s->host_is_bucket = true;
	return rc;
}

enum hv_rc s3_find_bucket(struct s3 *s, const char **ret_prefix, char **ret_why)
{
	_cleanup_(s3_page_done) struct s3_page page = {0};
	enum hv_rc rc = s->style_known ? HV_OK : list_page(s, S3_PROBE, false, "", &page, ret_why);

	if (rc != HV_OK)
		return rc;
	s->style_known = true;
	*ret_prefix = key_prefix(s, !s->host_is_bucket);
	return HV_OK;
}

enum hv_rc s3_send_for_bucket(struct s3 *s, struct s3_request request, struct s3_reply *ret,
			      char **ret_why)
{
	_cleanup_free_ char *path =
	    hv_xasprintf("/%.*s", bucket_len(s, !s->host_is_bucket), s->path);

	hv_assert(s->style_known);
	request.path = path;
	request.has_bucket = !s->host_is_bucket;
	return s3_send(s->server, &request, ret, ret_why);
}

static enum hv_rc list_pages(struct s3 *s, const char *folder, bool folders, target_found *found,
			     void *user, char **ret_why)
{
	_cleanup_free_ char *token = hv_xstrdup("");

	if (*folder && s3_check_name(folder, ret_why) != HV_OK)
		return HV_BAD_INPUT;
	for (unsigned pages = 0; pages < S3_PAGES_MAX; pages++) {
		_cleanup_(s3_page_done) struct s3_page page = {0};
		enum hv_rc rc = list_page(s, folder, folders, token, &page, ret_why);
		if (rc != HV_OK)
			return rc;
		for (size_t i = 0; i < page.count; i++)
			if (page.entries[i].is_folder == folders)
				found(page.entries[i].name, page.entries[i].size, user);
		if (!page.next)
			return HV_OK;
		if (strcmp(page.next, token) == 0)
			break;
		free(token);
		token = steal_ptr(page.next);
	}
	*ret_why = hv_xstrdup("the server's listing does not end");
	return HV_FAILED;
}

static enum hv_rc s3_list(struct target *t, const char *folder, target_found *found, void *user,
			  char **ret_why)
{
	struct s3 *s = (struct s3 *)t;
	_cleanup_free_ char *cause = NULL;
	enum hv_rc rc = list_pages(s, folder, false, found, user, &cause);

	return s3_finish(s, "list", folder, rc, cause, ret_why);
}

static enum hv_rc s3_list_top(struct target *t, target_found *found, void *user, char **ret_why)
{
	struct s3 *s = (struct s3 *)t;
	_cleanup_free_ char *cause = NULL;
	enum hv_rc rc = list_pages(s, "", true, found, user, &cause);

	return s3_finish(s, "list", "", rc, cause, ret_why);
}

enum hv_rc s3_send_for_file(struct s3 *s, const char *name, struct s3_request request,
			    struct s3_reply *ret, char **ret_why)
{
	_cleanup_free_ char *path = hv_xasprintf("/%s%s", s->path, name);

	if (s3_check_name(name, ret_why) != HV_OK)
		return HV_BAD_INPUT;
	request.path = path;
	request.query = request.query ? request.query : "";
	request.has_bucket = !s->host_is_bucket;
	enum hv_rc rc = s3_send(s->server, &request, ret, ret_why);
	if (!is_missing(ret))
		return rc;
	free(*ret_why);
	*ret_why = hv_xstrdup("there is no such file");
	return HV_NOT_FOUND;
}

/* Saves hashing each pack twice. */
static const char *hash_in_name(const char *name)
{
	const char *base = path_base(name);
	size_t len = strspn(base, "0123456789abcdef");

	return strstr(name, "/data/") && len == S3_HASH_SIZE - 1 && !base[len] ? base : NULL;
}

static enum hv_rc s3_put(struct target *t, const char *name, struct bytes data, char **ret_why)
{
	struct s3 *s = (struct s3 *)t;
	_cleanup_reply_ struct s3_reply reply = {0};
	_cleanup_free_ char *cause = NULL;
	const struct s3_request request = {
	    .method = "PUT", .body = data, .body_hash = hash_in_name(name)};
	enum hv_rc rc = s3_send_for_file(s, name, request, &reply, &cause);

	return s3_finish(s, "write", name, rc == HV_NOT_FOUND ? HV_FAILED : rc, cause, ret_why);
}

enum hv_rc s3_get_version(struct s3 *s, const char *name, const char *version, uint64_t offset,
			  size_t len, struct bytes *ret, char **ret_why)
{
	_cleanup_free_ char *query = s3_parameter("versionId", version);
	_cleanup_reply_ struct s3_reply reply = {0};
	_cleanup_free_ char *cause = NULL;
	/* HTTP has no empty range, and servers refuse numbers beyond 63 bits. */
	const uint64_t offset_max = (uint64_t)1 << 62;
	const struct s3_request request = {.method = "GET",
					   .query = query + (*query == '&'),
					   .offset = offset < offset_max ? offset : offset_max,
					   .len = len ? len : 1};
	enum hv_rc rc = s3_send_for_file(s, name, request, &reply, &cause);

	if (*version && strcmp(reply.error.code, "AccessDenied") == 0)
		text_set(&cause, S3_VERSIONS_DENIED);
	if (rc == HV_OK) {
		ret->len = len ? reply.body.len : 0;
		ret->data = steal_ptr(reply.body.data);
	}
	return s3_finish(s, "read", name, rc, cause, ret_why);
}

static enum hv_rc s3_get(struct target *t, const char *name, uint64_t offset, size_t len,
			 struct bytes *ret, char **ret_why)
{
	return s3_get_version((struct s3 *)t, name, "", offset, len, ret, ret_why);
}

static enum hv_rc s3_remove(struct target *t, const char *name, char **ret_why)
{
	struct s3 *s = (struct s3 *)t;
	_cleanup_reply_ struct s3_reply reply = {0};
	_cleanup_free_ char *cause = NULL;
	const struct s3_request request = {.method = "DELETE"};
	enum hv_rc rc = s3_send_for_file(s, name, request, &reply, &cause);

	return s3_finish(s, "remove", name, rc == HV_NOT_FOUND ? HV_OK : rc, cause, ret_why);
}

void s3_close(struct target *t)
{
	struct s3 *s = (struct s3 *)t;

	s3_server_free(s->server);
	free(s->location);
	free(s->path);
	free(s);
}

static const struct target_kind s3_kind = {
    .lanes = S3_LANES,
    .put = s3_put,
    .get = s3_get,
    .list = s3_list,
    .list_top = s3_list_top,
    .remove = s3_remove,
    .close = s3_close,
};

struct s3 *s3_of(struct target *t)
{
	return t->kind == &s3_kind || t->kind == &s3_view_kind ? (struct s3 *)t : NULL;
}

static bool is_made_of(const char *text, const char *characters)
{
	return *text && !text[strspn(text, characters)];
}

/* HOST[:PORT]. The scheme's own port is cut off, because proxies drop it from the signed header. */
static bool read_host(char *host, bool tls)
{
	size_t len = strspn(host, ALPHANUMERIC "-._");
	int64_t port;

	if (host[0] == '[') {
		len = 1 + strspn(host + 1, "0123456789abcdefABCDEF:.");
		if (len == 1 || host[len++] != ']')
			return false;
	}
	if (len == 0 || host[len] != ':')
		return len > 0 && !host[len];
	if (!hv_parse_number(host + len + 1, 1, UINT16_MAX, &port))
		return false;
	if (port == (tls ? 443 : 80))
		host[len] = '\0';
	return true;
}

/* BUCKET[/PREFIX]. Such a path needs no escaping, and libcurl leaves it as it is signed. */
static bool is_path(const char *path)
{
	_cleanup_free_ char *framed = hv_xasprintf("/%s/", path);

	return is_made_of(path, ALPHANUMERIC "-._/") && !strstr(framed, "//") &&
	       !strstr(framed, "/./") && !strstr(framed, "/../");
}

/* The key id goes into a header, where ',' and '/' are separators. */
static bool is_key_id(const char *id)
{
	for (const char *c = id; *c; c++)
		if (!isgraph((unsigned char)*c) || *c == ',' || *c == '/')
			return false;
	return true;
}

static const char *key_fault(const struct s3_key *key)
{
	if (!*key->id || !*key->secret)
		return "a target on S3 needs a key id and a secret key";
	if (!is_key_id(key->id))
		return "the key id has a space, a comma or a slash; check it";
	if (!is_made_of(key->region, ALPHANUMERIC "-_."))
		return "the region is not valid; give a name such as eu-central-1";
	return NULL;
}

enum hv_rc target_open_s3(const Hv__BackupTarget *config, struct target **ret, char **ret_why)
{
	const struct s3_key key = {*config->region ? config->region : "us-east-1", config->key_id,
				   config->secret_key};
	_cleanup_free_ char *location = hv_xstrdup(config->location);

	for (size_t len = strlen(location); len > 0 && location[len - 1] == '/';)
		location[--len] = '\0';
	bool tls = strncmp(location, "s3:https://", strlen("s3:https://")) == 0;
	bool plain = strncmp(location, "s3:http://", strlen("s3:http://")) == 0;
	_cleanup_free_ char *parts = hv_xstrdup(tls || plain ? strchr(location, '/') + 2 : "");
	char *rest = parts, *host = strsep(&rest, "/");
	const char *fault = key_fault(&key);

	/* The message leaves the location out, because a wrong one may hold a password. */
	if (!read_host(host, tls) ||
	    !(rest ? is_path(rest) : s3_host_is_name(host) && strchr(host, '.')))
		fault = "the location must be s3:https://HOST[:PORT]/BUCKET[/PREFIX], with only "
			"letters, digits, '-', '_' and '.' in the names";
	if (fault) {
		*ret_why = hv_xstrdup(fault);
		return HV_BAD_INPUT;
	}
	struct s3 *s = hv_xcalloc(1, sizeof(*s));
	s->target.kind = config->as_of_s ? &s3_view_kind : &s3_kind;
	s->view = config->as_of_s ? s3_view_new(config->as_of_s) : NULL;
	s->server = s3_server_new(&s->target, tls, host, &key, config->proxy);
	s->location = steal_ptr(location);
	s->host_is_bucket = !rest;
	s->path = rest ? hv_xasprintf("%s/", rest) : hv_xstrdup("");
	*ret = &s->target;
	return HV_OK;
}
