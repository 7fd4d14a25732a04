/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cli/inventory/found_records.h"

#include "base/text.h"
#include "cli/query_pending.h"
#include "proto/storage_kind.h"
#include "resource/state/level.h"
#include "resource/state/name_list.h"
#include "storage/records/record_file.h"

#define REQUEST_BYTES (HV_IPC_MAX / 2)
#define UUIDS_SENT_MAX 512
#define TRIES 3 /* hosts for a shared storage, since each may hang for long */

/* A place, and the hosts that may search it. */
struct visit {
	const char *place;
	const Hv__StorageAdd *further; /* NULL: it is the cluster's */
	const char *hosts[TRIES];
	size_t n_hosts, tried;
	bool local, done;
	char *why;     /* of the latest failure */
	char **unread; /* by the present host */
	size_t n_unread;
};

struct asking {
	struct cli *cli;
	const struct record_search *search;
	struct found_records *all;
	struct visit *visits;
	size_t count;
};

/* The query that a host gets in one round of the search. */
struct question {
	const char *host;
	Hv__RecordsQuery *request;
	struct visit *visits[RECORD_PLACES_MAX];
	size_t bytes;
	struct host_replies replies;
	struct pending_query pending;
};

static void found_record_done(struct found_record *r)
{
	message_freep(&r->found);
	/* NOLINTNEXTLINE(clang-analyzer-unix.Malloc): clang 14 misses a struct's assignment */
	free(r->host);
}

void found_records_done(struct found_records *all)
{
	for (size_t i = 0; i < all->count; i++)
		found_record_done(&all->at[i]);
	for (size_t i = 0; i < all->n_silent; i++) {
		free(all->silent[i].place);
		free(all->silent[i].why);
		free(all->silent[i].host);
	}
	free(all->at);
	free(all->silent);
	*all = (struct found_records){0};
}

static void add_silent(struct found_records *all, const char *place, const char *host,
		       const char *why)
{
	struct silent_place p = {hv_xstrdup(place), hv_xstrdup(why),
				 host ? hv_xstrdup(host) : NULL};

	hv_text_flatten(p.why);
	all->silent = hv_xrealloc(all->silent, all->n_silent + 1, sizeof(p));
	all->silent[all->n_silent++] = p;
}

/* ---- who is asked */

/* A folder that is not known to be shared may be each host's own. */
static void add_visit(struct asking *a, struct visit v, const char *host)
{
	struct visit *last = a->count ? &a->visits[a->count - 1] : NULL;

	if (v.local || !last || last->place != v.place) {
		a->visits = hv_xrealloc(a->visits, a->count + 1, sizeof(v));
		last = &a->visits[a->count++];
		*last = v;
	}
	if (last->n_hosts < TRIES)
		last->hosts[last->n_hosts++] = host;
}

static bool has_records(const char *kind)
{
	return storage_kind_find(kind) != STORAGE_KIND_COUNT &&
	       storage_kind_has(storage_kind_find(kind), CAN_SMALL_FILES);
}

static void plan_storage(struct asking *a, const Hv__StorageItem *s)
{
	struct visit v = {.place = s->place};
	const char *why = "no host has it";
	size_t before = a->count;

	if (!has_records(s->kind) ||
	    !storage_kind_takes_volumes(storage_kind_find(s->kind), !s->automatic))
		return;
	v.local = *s->place == '/' &&
		  !(s->shared && storage_kind_has(storage_kind_find(s->kind), CAN_SHARE));
	for (size_t i = 0; i < s->n_hosts; i++) {
		const Hv__StorageHost *h = s->hosts[i];

		if (h->usable)
			add_visit(a, v, h->node);
		else if (strcmp(h->state, "excluded") == 0)
			continue;
		else if (v.local)
			add_silent(a->all, s->place, h->node,
				   *h->text ? h->text : "the host is offline");
		else if (*h->text)
			why = h->text;
	}
	if (!v.local && a->count == before)
		add_silent(a->all, s->place, NULL, why);
}

static void plan_further(struct asking *a, const Hv__StorageAdd *s,
			 const Hv__StatusResponse *status)
{
	struct visit v = {.place = s->place, .further = s};

	if (!has_records(s->kind))
		return;
	v.local = !storage_kind_has(storage_kind_find(s->kind), CAN_SHARE);
	for (size_t i = 0, before = a->count; i <= status->n_nodes; i++) {
		const Hv__NodeInfo *n = i < status->n_nodes ? status->nodes[i] : NULL;

		if (!n && a->count == before)
			add_silent(a->all, s->place, NULL, "none of its hosts is in the cluster");
		if (n && (!s->n_hosts || texts_have(s->hosts, s->n_hosts, n->name)))
			add_visit(a, v, n->name);
	}
}

static bool is_listed(const Hv__StorageListResponse *list, const char *place)
{
	for (size_t i = 0; list && i < list->n_storages; i++)
		if (strcmp(list->storages[i]->place, place) == 0 && !list->storages[i]->automatic)
			return true;
	return false;
}

/* ---- asking */

static void add_to_question(struct question *q, struct visit *v)
{
	Hv__RecordsQuery *r = q->request;

	if (r->n_places == RECORD_PLACES_MAX || q->bytes > REQUEST_BYTES / 2)
		return;
	/* A query has either places to search, or files to read. */
	if (r->n_places && !v->n_unread != !r->n_files)
		return;
	q->visits[r->n_places] = v;
	MESSAGE_APPEND(r, places, hv_xstrdup(v->place));
	q->bytes += strlen(v->place);
	if (v->further)
		MESSAGE_APPEND(r, storages, message_copy(&v->further->base));
	while (v->n_unread && q->bytes < REQUEST_BYTES) {
		Hv__KeyValue *file = MESSAGE_NEW(key_value);

		file->key = hv_xstrdup(v->place);
		file->value = v->unread[--v->n_unread];
		q->bytes += hv__key_value__get_packed_size(file) + sizeof(uint32_t);
		MESSAGE_APPEND(r, files, file);
	}
}

static size_t plan_round(const struct asking *a, struct question questions[HV_MAX_NODES])
{
	size_t count = 0;

	for (struct visit *v = a->visits; v < a->visits + a->count; v++) {
		size_t i = 0;

		if (v->done)
			continue;
		while (i < count && strcmp(questions[i].host, v->hosts[v->tried]) != 0)
			i++;
		if (i == HV_MAX_NODES)
			continue;
		if (i == count)
			questions[count++] = (struct question){
			    .host = v->hosts[v->tried], .request = MESSAGE_NEW(records_query)};
		add_to_question(&questions[i], v);
	}
	return count;
}

static void take_record(struct found_records *all, Hv__FoundRecord *found, const char *host,
			bool local)
{
	if (found->record && found->record->level > HV_LEVEL)
		record_set_fault(found, RECORD_FAULT(LATER), "a later release has written it");
	if (!(all->count & (all->count - 1)))
		all->at = hv_xrealloc(all->at, 2 * all->count + 1, sizeof(*all->at));
	all->at[all->count++] = (struct found_record){found, hv_xstrdup(host), local};
}

/* Records that a host has read before it failed are kept. */
static void take_answer(struct asking *a, const struct question *q, struct visit *v)
{
	Hv__FoundRecords *answer = q->replies.count ? q->replies.at[0].body : NULL;

	if (!answer)
		text_set(&v->why,
			 q->replies.count ? q->replies.at[0].text : "its host cannot be asked");
	for (size_t i = 0; answer && i < answer->n_records; i++)
		if (answer->records[i] && strcmp(answer->records[i]->place, v->place) == 0)
			take_record(a->all, steal_ptr(answer->records[i]), q->host, v->local);
	for (size_t i = 0; answer && i < answer->n_unread; i++)
		if (strcmp(answer->unread[i]->key, v->place) == 0)
			MESSAGE_APPEND(v, unread, hv_xstrdup(answer->unread[i]->value));
	for (size_t i = 0; answer && i < answer->n_unreadable; i++)
		if (strcmp(answer->unreadable[i]->key, v->place) == 0)
			text_set(&v->why, answer->unreadable[i]->value);
	while (v->n_unread && (!answer || (v->why && q->request->n_files && !answer->n_records)))
		free(v->unread[--v->n_unread]);
	if (v->n_unread)
		return;
	v->done = !v->why || ++v->tried == v->n_hosts;
	if (v->done && v->why)
		add_silent(a->all, v->place, v->local ? q->host : NULL, v->why);
	free(steal_ptr(v->why));
	free(steal_ptr(v->unread));
}

/* False: nothing was left to ask. */
static bool ask_round(struct asking *a)
{
	_cleanup_free_ struct question *questions = hv_xcalloc(HV_MAX_NODES, sizeof(*questions));
	const size_t count = plan_round(a, questions);
	struct question *end = questions + count;

	for (struct question *q = questions; q < end; q++) {
		const struct host_query query = {.kind = HV_QUERY_VM_RECORDS,
						 .request = &q->request->base,
						 .node = q->host,
						 .quiet = true,
						 .timeout_ms = a->search->timeout_ms};

		if (a->search->n_uuids <= UUIDS_SENT_MAX)
			texts_set(&q->request->uuids, &q->request->n_uuids, a->search->uuids,
				  a->search->n_uuids);
		cli_query_begin(a->cli, &query, &q->replies, &q->pending);
	}
	for (struct question *q = questions; q < end; q++) {
		if (q->pending.kind) {
			cli_query_await(&q->pending, &q->replies);
			cli_query_end(&q->pending);
		}
		for (size_t i = 0; i < q->request->n_places; i++)
			take_answer(a, q, q->visits[i]);
		host_replies_done(&q->replies);
		message_freep(&q->request);
	}
	return count > 0;
}

/* ---- the result */

static int by_identity(const void *left, const void *right)
{
	const struct found_record *a = left, *b = right;
	int order = strcmp(a->found->uuid, b->found->uuid);

	order = order ? order : strcmp(a->found->file, b->found->file);
	return order ? order : strcmp(a->local ? a->host : "", b->local ? b->host : "");
}

static bool lies_in_any(const struct name_list *folders, const char *file)
{
	_cleanup_free_ char *path = hv_xstrdup(file);

	if (name_list_has(folders, file))
		return true;
	for (char *slash; (slash = strrchr(path, '/')) && slash > path;) {
		*slash = '\0';
		if (name_list_has(folders, path))
			return true;
	}
	return false;
}

/* A forged record could disown all others by naming the storage itself. Then it covers itself, too. */
static void disown_shared(struct found_records *all, const struct record_search *search)
{
	_cleanup_name_list_ struct name_list shares = {0};

	for (size_t i = 0; i < search->n_shares; i++)
		name_list_add(&shares, search->shares[i]);
	for (size_t i = 0; i < all->count; i++) {
		const Hv__FoundRecord *f = all->at[i].found;

		for (size_t k = 0; f->record && k < f->record->n_shares; k++)
			if (!storage_lies_in(f->file, f->record->shares[k]))
				name_list_add(&shares, f->record->shares[k]);
		/* A raw disk with a record's name has what its guest writes. */
		for (size_t k = 0; f->record && k < f->record->n_beside; k++)
			if (text_starts(path_base(f->record->beside[k]), VM_FOLDER_MARK))
				name_list_add(&shares, f->record->beside[k]);
	}
	for (size_t i = 0; shares.count && i < all->count; i++)
		if (lies_in_any(&shares, all->at[i].found->file))
			record_set_fault(all->at[i].found, RECORD_FAULT(SHARED),
					 "a guest can write to it");
}

/* Of nested storages the inner one counts. */
static void sort_out(struct found_records *all, const struct record_search *search)
{
	_cleanup_name_list_ struct name_list wanted = {0};
	size_t kept = 0;

	for (size_t i = 0; i < search->n_uuids; i++)
		name_list_add(&wanted, search->uuids[i]);
	if (all->count)
		qsort(all->at, all->count, sizeof(*all->at), by_identity);
	for (size_t i = 0; i < all->count; i++) {
		struct found_record r = all->at[i], *last = kept ? &all->at[kept - 1] : NULL;
		bool again = last && by_identity(last, &r) == 0;

		if (again && strlen(r.found->place) > strlen(last->found->place)) {
			found_record_done(last);
			*last = r;
		} else if (again || (wanted.count && *r.found->uuid &&
				     !name_list_has(&wanted, r.found->uuid))) {
			found_record_done(&r);
		} else {
			all->at[kept++] = r;
		}
	}
	all->count = kept;
}

enum hv_rc found_records_ask(struct cli *cli, const struct record_search *search,
			     struct found_records *ret)
{
	_cleanup_response_ Hv__ControlResponse *storages = NULL, *status = NULL;
	Hv__StorageListRequest list = HV__STORAGE_LIST_REQUEST__INIT;
	Hv__StatusRequest hosts = HV__STATUS_REQUEST__INIT;
	struct asking a = {.cli = cli, .search = search, .all = ret};
	enum hv_rc rc = HV_OK;

	if (!search->only_those)
		rc = cli_ask_list_quietly(cli, HV__CONTROL_REQUEST__BODY_STORAGE_LIST, &list.base,
					  &storages);
	if (rc == HV_OK && search->n_storages)
		rc = cli_ask_list_quietly(cli, HV__CONTROL_REQUEST__BODY_STATUS, &hosts.base,
					  &status);
	if (rc != HV_OK)
		return rc;
	for (size_t i = 0; storages && i < storages->storage_list->n_storages; i++)
		plan_storage(&a, storages->storage_list->storages[i]);
	for (size_t i = 0; i < search->n_storages; i++)
		if (!is_listed(storages ? storages->storage_list : NULL,
			       search->storages[i]->place))
			plan_further(&a, search->storages[i], status->status);
	while (ask_round(&a))
		continue;
	free(a.visits);
	disown_shared(ret, search);
	sort_out(ret, search);
	return HV_OK;
}
