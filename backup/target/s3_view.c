/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * s3_view.c - a versioned bucket as it was just before a date. It sends nothing but GET.
 *
 * Each file is its last version before the date, unless that is a delete marker. A writer begins a
 * request only when those that it relies on have ended, so the view is what a crash at that date
 * would have left. The past does not change, and so listings are kept.
 */
#include <pthread.h>
#include <search.h>

#include "backup/target/s3.h"
#include "base/text.h"

struct file {
	char *name; /* after the listing's start; `version` is in the same allocation */
	const char *version;
	uint64_t size, time_ms;
	size_t place; /* in the server's order */
	bool is_latest, is_deletion;
};

/* The files whose names have the same beginning. */
struct listing {
	char *start;
	uint64_t as_of_ms;
	pthread_mutex_t lock; /* while it is loaded, so that threads do not repeat that */
	bool loaded;
	struct file *files; /* by name */
	size_t count, room;
};

struct s3_view {
	uint64_t as_of_ms;
	pthread_mutex_t lock; /* of the next */
	void *listings;	      /* a tree of tsearch() */
};

/* ---- all versions */

static enum hv_rc ask_for_page(struct s3 *s, const char *prefix, bool folders,
			       const struct s3_versions *before, struct s3_versions *ret,
			       char **ret_why)
{
	_cleanup_free_ char *key =
	    s3_parameter("key-marker", before->next_key ? before->next_key : "");
	_cleanup_free_ char *id =
	    s3_parameter("version-id-marker", before->next_id ? before->next_id : "");
	_cleanup_free_ char *start = s3_parameter("prefix", prefix);
	/* Whoever may write can make a name that XML cannot hold. */
	_cleanup_free_ char *query =
	    hv_xasprintf("%s&encoding-type=url%s%s%s&versions=", folders ? "&delimiter=%2F" : "",
			 key, start, id);
	_cleanup_reply_ struct s3_reply reply = {0};
	enum hv_rc rc = s3_send_for_bucket(
	    s, (struct s3_request){.method = "GET", .query = query + 1}, &reply, ret_why);

	if (strcmp(reply.error.code, "AccessDenied") == 0)
		text_set(ret_why, S3_VERSIONS_DENIED);
	if (rc != HV_OK || s3_versions_read(reply.body, prefix, ret))
		return rc;
	*ret_why = hv_xstrdup("the server does not list versions (ListObjectVersions)");
	return HV_FAILED;
}

static enum hv_rc list_pages(struct s3 *s, const char *start, s3_version_found *found, void *user,
			     char **ret_why)
{
	_cleanup_(s3_versions_done) struct s3_versions before = {0};
	_cleanup_free_ char *prefix = NULL;
	const char *own;
	enum hv_rc rc = s3_find_bucket(s, &own, ret_why);

	if (rc != HV_OK)
		return rc;
	prefix = hv_xasprintf("%s%s", own, start);
	for (unsigned pages = 0; pages < S3_PAGES_MAX; pages++) {
		_cleanup_(s3_versions_done) struct s3_versions page = {0};

		rc = ask_for_page(s, prefix, !*start, &before, &page, ret_why);
		for (size_t i = 0; rc == HV_OK && i < page.count; i++)
			if (page.at[i].is_folder == !*start)
				found(&page.at[i], user);
		if (rc != HV_OK || !page.next_key)
			return rc;
		if (before.next_key && strcmp(page.next_key, before.next_key) == 0 &&
		    strcmp(page.next_id, before.next_id) == 0)
			break;
		text_set(&before.next_key, page.next_key);
		text_set(&before.next_id, page.next_id);
	}
	*ret_why = hv_xstrdup("the server's listing does not end");
	return HV_FAILED;
}

enum hv_rc s3_list_versions(struct s3 *s, const char *start, s3_version_found *found, void *user,
			    char **ret_why)
{
	_cleanup_free_ char *cause = NULL;
	enum hv_rc rc = list_pages(s, start, found, user, &cause);

	return s3_finish(s, "list the versions of", start, rc, cause, ret_why);
}

/* ---- the versions of the date */

/* Newest first. Amazon's dates are whole seconds, but it lists a file's versions in that order. */
static int by_name_and_age(const void *left, const void *right)
{
	const struct file *a = left, *b = right;
	int order = strcmp(a->name, b->name);

	if (order)
		return order;
	if (a->is_latest != b->is_latest)
		return a->is_latest ? -1 : 1;
	if (a->time_ms != b->time_ms)
		return a->time_ms > b->time_ms ? -1 : 1;
	return (a->place > b->place) - (a->place < b->place);
}

static void add_file(const struct s3_version *v, void *user)
{
	struct listing *l = user;
	struct file file = {.name = v->name,
			    .size = v->size,
			    .time_ms = v->time_ms,
			    .place = l->count,
			    .is_latest = v->is_latest,
			    .is_deletion = v->is_deletion};
	const struct file *last = l->count ? &l->files[l->count - 1] : NULL;

	/* The second test only saves memory. */
	if (v->time_ms >= l->as_of_ms ||
	    (last && strcmp(last->name, v->name) == 0 && by_name_and_age(last, &file) < 0))
		return;
	if (!l->files || l->count == l->room) {
		l->room = 2 * l->room + 1;
		l->files = hv_xrealloc(l->files, l->room, sizeof(file));
	}
	file.name = hv_xasprintf("%s%c%s", v->name, '\0', v->id);
	file.version = file.name + strlen(v->name) + 1;
	l->files[l->count++] = file;
}

static void keep_last_versions(struct listing *l)
{
	size_t kept = 0;

	if (l->count)
		qsort(l->files, l->count, sizeof(*l->files), by_name_and_age);
	for (size_t i = 0; i < l->count; i++)
		if (kept && strcmp(l->files[kept - 1].name, l->files[i].name) == 0)
			free(l->files[i].name);
		else
			l->files[kept++] = l->files[i];
	l->count = kept;
}

static void drop_files(struct listing *l)
{
	while (l->count)
		free(l->files[--l->count].name);
	free(steal_ptr(l->files));
	l->room = 0;
}

static enum hv_rc load(struct s3 *s, struct listing *l, char **ret_why)
{
	enum hv_rc rc = HV_OK;

	pthread_mutex_lock(&l->lock);
	if (!l->loaded) {
		drop_files(l);
		rc = s3_list_versions(s, l->start, add_file, l, ret_why);
		keep_last_versions(l);
		l->loaded = rc == HV_OK;
	}
	pthread_mutex_unlock(&l->lock);
	return rc;
}

static struct listing *listing_new(const struct s3_view *v, const char *start)
{
	struct listing *l = hv_xcalloc(1, sizeof(*l));

	*l = (struct listing){
	    .start = hv_xstrdup(start), .as_of_ms = v->as_of_ms, .lock = PTHREAD_MUTEX_INITIALIZER};
	return l;
}

static void listing_free(void *listing)
{
	struct listing *l = listing;

	drop_files(l);
	free(l->start);
	free(l);
}

static int by_start(const void *a, const void *b)
{
	return strcmp(((const struct listing *)a)->start, ((const struct listing *)b)->start);
}

static struct listing *kept_listing(struct s3_view *v, const char *start)
{
	struct listing *made = listing_new(v, start), *kept;
	void *node;

	pthread_mutex_lock(&v->lock);
	node = tsearch(made, &v->listings, by_start);
	hv_assert(node);
	kept = *(struct listing **)node;
	pthread_mutex_unlock(&v->lock);
	if (kept != made)
		listing_free(made);
	return kept;
}

/* ---- the verbs */

static int name_against_file(const void *name, const void *file)
{
	return strcmp(name, ((const struct file *)file)->name);
}

/*
 * Files that are named by their hash are read in numbers, so one listing serves their whole folder.
 * Any other is listed alone, since its neighbours may have thousands of versions.
 */
static enum hv_rc view_get(struct target *t, const char *name, uint64_t offset, size_t len,
			   struct bytes *ret, char **ret_why)
{
	struct s3 *s = (struct s3 *)t;
	const char *base = path_base(name);
	const char *rest = base != name && strlen(base) == S3_HASH_SIZE - 1 ? base : "";
	_cleanup_free_ char *start = hv_xstrndup(name, strlen(name) - strlen(rest));
	const struct file *file = NULL;
	struct listing *l;
	enum hv_rc rc;

	if (s3_check_name(name, ret_why) != HV_OK)
		return HV_BAD_INPUT;
	l = kept_listing(s->view, start);
	rc = load(s, l, ret_why);
	if (rc != HV_OK)
		return rc;
	if (l->count)
		file = bsearch(rest, l->files, l->count, sizeof(*file), name_against_file);
	if (!file || file->is_deletion)
		return s3_finish(s, "read", name, HV_NOT_FOUND, "there was no such file", ret_why);
	return s3_get_version(s, name, file->version, offset, len, ret, ret_why);
}

static enum hv_rc view_list(struct target *t, const char *folder, target_found *found, void *user,
			    char **ret_why)
{
	struct s3 *s = (struct s3 *)t;
	_cleanup_free_ char *start = hv_xasprintf("%s/", folder);
	/* Packs lie a folder deeper, so this large listing would serve no get. */
	bool keeps = !text_ends(folder, "/data");
	struct listing *l;
	enum hv_rc rc;

	if (s3_check_name(folder, ret_why) != HV_OK)
		return HV_BAD_INPUT;
	l = keeps ? kept_listing(s->view, start) : listing_new(s->view, start);
	rc = load(s, l, ret_why);
	for (size_t i = 0; rc == HV_OK && i < l->count; i++)
		if (!l->files[i].is_deletion)
			found(l->files[i].name, l->files[i].size, user);
	if (!keeps)
		listing_free(l);
	return rc;
}

struct finder {
	target_found *found;
	void *user;
};

static void pass_folder(const struct s3_version *v, void *user)
{
	const struct finder *f = user;

	f->found(v->name, 0, f->user);
}

/* Also gives folders that were empty at the date: telling those would take a listing of each. */
static enum hv_rc view_list_top(struct target *t, target_found *found, void *user, char **ret_why)
{
	return s3_list_versions((struct s3 *)t, "", pass_folder, &(struct finder){found, user},
				ret_why);
}

static enum hv_rc view_remove(struct target *t, const char *name, char **ret_why)
{
	return s3_finish((struct s3 *)t, "change", name, HV_REFUSED,
			 "the target is read-only, as it shows the bucket at a date", ret_why);
}

static enum hv_rc view_put(struct target *t, const char *name, struct bytes data, char **ret_why)
{
	return view_remove(t, name, ret_why);
}

static void view_close(struct target *t)
{
	struct s3_view *v = ((struct s3 *)t)->view;

	tdestroy(v->listings, listing_free);
	free(v);
	s3_close(t);
}

const struct target_kind s3_view_kind = {
    .lanes = S3_LANES,
    .put = view_put,
    .get = view_get,
    .list = view_list,
    .list_top = view_list_top,
    .remove = view_remove,
    .close = view_close,
};

struct s3_view *s3_view_new(uint64_t as_of_s)
{
	struct s3_view *v = hv_xcalloc(1, sizeof(*v));

	*v = (struct s3_view){.as_of_ms = as_of_s * 1000, .lock = PTHREAD_MUTEX_INITIALIZER};
	return v;
}
