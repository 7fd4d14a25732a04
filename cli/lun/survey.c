/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cli/lun/survey.h"

#include "base/size.h"
#include "base/text.h"
#include "cli/lun/lun.h"
#include "cli/output/notice.h"
#include "proto/message.h"
#include "storage/lvm/label.h"
#include "storage/lvm/wwid.h"

#include <inttypes.h>

void lun_survey_done(struct lun_survey *s)
{
	host_replies_done(&s->replies);
	message_freep(&s->list);
}

bool lun_is(const Hv__ListedLun *lun, const char *state)
{
	return strcmp(lun->state, state) == 0;
}

/* ---- the verdict on a LUN */

/* The first verdict stays. */
_printf_(3, 4) static void verdict(Hv__ListedLun *lun, const char *state, const char *fmt, ...)
{
	va_list ap;

	if (*lun->state)
		return;
	lun->state = hv_xstrdup(state);
	va_start(ap, fmt);
	lun->text = hv_xvasprintf(fmt, ap);
	va_end(ap);
}

static void compare_hosts(Hv__ListedLun *lun)
{
	const Hv__SeenLun *a = lun->hosts[0];

	for (size_t i = 0; i < lun->n_hosts; i++) {
		const Hv__SeenLun *b = lun->hosts[i];

		if (*b->error)
			verdict(lun, "unusable", "on %s %s", b->node, b->error);
		else if (strcmp(a->group, b->group) != 0 || a->index != b->index)
			verdict(lun, "differs",
				"%s and %s see different LUNs under this name: the labels differ",
				a->node, b->node);
		else if (a->bytes != b->bytes)
			verdict(lun, "differs",
				"%s sees %" PRIu64 " MiB and %s sees %" PRIu64 " MiB: %s", a->node,
				a->bytes >> 20, b->node, b->bytes >> 20,
				*a->group
				    ? "not all hosts see its new size"
				    : "these are different LUNs, or one host has a former size");
	}
}

static bool has_name(const Hv__ListedLun *lun, const char *name)
{
	for (size_t i = 0; i < lun->n_hosts; i++)
		if (texts_have(lun->hosts[i]->names, lun->hosts[i]->n_names, name))
			return true;
	return false;
}

static void find_users(const struct lun_survey *s, Hv__ListedLun *lun)
{
	for (size_t i = 0; i < cluster_vm_count(s->c); i++) {
		const struct vm *vm = cluster_vm_at(s->c, i);

		for (size_t k = 0; k < vm->n_storage; k++)
			if (has_name(lun, vm->storage[k]))
				verdict(lun, "used", "it is a disk of VM %s", vm->name);
	}
	for (size_t i = 0; i < cluster_storage_count(s->c); i++) {
		const struct storage *t = cluster_storage_at(s->c, i);
		bool is_subject = s->storage && strcmp(s->storage->name, t->name) == 0;

		if (has_name(lun, t->place))
			verdict(lun, "used", "it is the device of storage %s", t->name);
		if (!lun_is_kind(storage_kind_name(t->kind)) || !wwid_listed(t->source, lun->wwid))
			continue;
		if (strcmp(lun->storage, t->name) == 0)
			verdict(lun, "storage", "it belongs to storage %s", t->name);
		else if (!is_subject)
			verdict(lun, "used", "storage %s names it, but it lacks that label",
				t->name);
	}
}

static void judge(const struct lun_survey *s, Hv__ListedLun *lun)
{
	const struct storage *namesake = cluster_storage_by_name(s->c, lun->storage);

	compare_hosts(lun);
	find_users(s, lun);
	if (lun->hosts[0]->unfinished)
		verdict(lun,
			s->storage && strcmp(s->storage->name, lun->storage) == 0 ? "free" : "used",
			"its formatting for storage %s was interrupted", lun->storage);
	lun->copy = !*lun->state && namesake && lun_is_kind(storage_kind_name(namesake->kind));
	if (lun->copy)
		verdict(lun, "foreign",
			"it is a snapshot or other copy of storage %s, or has another cluster's of "
			"that name",
			lun->storage);
	if (*lun->storage)
		verdict(lun, "foreign",
			"it has storage %s, which was removed or is another cluster's",
			lun->storage);
	for (size_t i = 0; i < lun->n_hosts; i++)
		if (*lun->hosts[i]->obstacle)
			verdict(lun, "used", "on %s %s", lun->hosts[i]->node,
				lun->hosts[i]->obstacle);
	if (lun->bytes < LUN_MIN_BYTES)
		verdict(lun, "unusable", "it is smaller than %s", HV_SIZE_TEXT(LUN_MIN_BYTES));
	verdict(lun, "free", "it is blank");
}

/* ---- asking */

static bool counts(const struct lun_survey *s, const struct host_reply *r)
{
	return !s->storage || !s->storage->n_hosts ||
	       texts_have(s->storage->hosts, s->storage->n_hosts, r->node);
}

static Hv__ListedLun *item_for(Hv__LunList *list, const Hv__SeenLun *seen)
{
	Hv__ListedLun *lun;

	for (size_t i = 0; i < list->n_luns; i++)
		if (strcmp(list->luns[i]->wwid, seen->wwid) == 0)
			return list->luns[i];
	lun = MESSAGE_NEW(listed_lun);
	lun->wwid = hv_xstrdup(seen->wwid);
	lun->bytes = seen->bytes;
	lun->model = hv_xstrdup(seen->model);
	lun->storage = hv_xstrdup(seen->storage);
	MESSAGE_APPEND(list, luns, lun);
	return lun;
}

static void add_host(const struct lun_survey *s, Hv__ListedLun *lun, const struct host_reply *r)
{
	const Hv__HostLuns *host = r->body;

	for (size_t i = 0; i < host->n_luns; i++) {
		Hv__SeenLun *seen = host->luns[i];

		if (strcmp(seen->wwid, lun->wwid) != 0)
			continue;
		message_set(&seen->node, r->node);
		/* A host that will not have the storage may still use the LUN. */
		if (counts(s, r) || *seen->obstacle)
			MESSAGE_APPEND(lun, hosts, message_copy(&seen->base));
		return;
	}
	if (counts(s, r))
		MESSAGE_APPEND(lun, missing_on, hv_xstrdup(r->node));
}

static int by_wwid(const void *a, const void *b)
{
	return strcmp((*(Hv__ListedLun *const *)a)->wwid, (*(Hv__ListedLun *const *)b)->wwid);
}

static void merge(struct lun_survey *s)
{
	const struct host_reply *end = s->replies.at + s->replies.count;

	for (const struct host_reply *r = s->replies.at; r < end; r++) {
		const Hv__HostLuns *host = counts(s, r) ? r->body : NULL;

		for (size_t i = 0; host && i < host->n_luns; i++)
			item_for(s->list, host->luns[i]);
	}
	for (size_t i = 0; i < s->list->n_luns; i++) {
		for (const struct host_reply *r = s->replies.at; r < end; r++)
			if (r->body)
				add_host(s, s->list->luns[i], r);
		judge(s, s->list->luns[i]);
	}
	if (s->list->n_luns)
		qsort(s->list->luns, s->list->n_luns, sizeof(*s->list->luns), by_wwid);
}

static void add_devices(Hv__LunQuery *request, char *const *places, size_t count)
{
	for (size_t i = 0; i < count; i++)
		if (text_starts(places[i], "/dev/") &&
		    !texts_have(request->devices, request->n_devices, places[i]))
			MESSAGE_APPEND(request, devices, hv_xstrdup(places[i]));
}

enum hv_rc lun_survey(struct cli *cli, struct lun_survey *s)
{
	_cleanup_message_ Hv__LunQuery *request = MESSAGE_NEW(lun_query);
	_cleanup_free_ char *names = s->names ? hv_xstrdup(s->names) : NULL;
	const struct host_query query = {.kind = s->rescans ? HV_QUERY_LUN_RESCAN : HV_QUERY_LUNS,
					 .request = &request->base,
					 .all = true,
					 .quiet = s->quiet};
	enum hv_rc rc;

	for (char *rest = names, *name; (name = strsep(&rest, ","));)
		MESSAGE_APPEND(request, names, hv_xstrdup(name));
	for (size_t i = 0; i < cluster_vm_count(s->c); i++)
		add_devices(request, cluster_vm_at(s->c, i)->storage,
			    cluster_vm_at(s->c, i)->n_storage);
	for (size_t i = 0; i < cluster_storage_count(s->c); i++)
		add_devices(request, &cluster_storage_at(s->c, i)->place, 1);
	s->list = MESSAGE_NEW(lun_list);
	rc = cli_query(cli, &query, &s->replies);
	merge(s);
	return rc;
}

const char *lun_survey_host(const struct lun_survey *s)
{
	const char *host = NULL;

	for (const struct host_reply *r = s->replies.at; r < s->replies.at + s->replies.count; r++)
		if (r->body && counts(s, r) &&
		    (!host || strcmp(r->node, s->replies.response->node) == 0))
			host = r->node;
	return host;
}

/* ---- refusing */

/* A host that is lost and not proven off may still use the LUN, or come back with a former size. */
static enum hv_rc check_host(struct cli *cli, const struct lun_survey *s,
			     const struct host_reply *r)
{
	const struct node *n = cluster_node_by_name(s->c, r->node);
	const Hv__HostLuns *host = r->body;

	if (host && *host->lacks)
		return cli_fail(cli, HV_REFUSED, "apt install lvm2; modprobe fuse", "%s lacks %s",
				r->node, host->lacks);
	if (host)
		return HV_OK;
	if (n && n->state != NODE_OFFLINE)
		return cli_fail(cli, r->rc, r->hint, "%s cannot check the LUN: %s", r->node,
				r->text);
	if (!s->quiet)
		cli_notice(cli, NOTICE_NOT_CHECKED, "%s is down, and has not checked LUN %s",
			   r->node, s->names);
	return HV_OK;
}

static enum hv_rc check_name(struct cli *cli, const struct lun_survey *s, const char *name)
{
	_cleanup_free_ char *missing = NULL;
	const Hv__ListedLun *lun = NULL;

	for (size_t i = 0; i < s->list->n_luns; i++) {
		const Hv__ListedLun *next = s->list->luns[i];

		if (!has_name(next, name))
			continue;
		if (lun)
			return cli_fail(cli, HV_REFUSED, SAME_COMMAND " with the WWID",
					SUBJECT " names different LUNs: %s on %s, and %s on %s",
					name, lun->wwid, lun->hosts[0]->node, next->wwid,
					next->hosts[0]->node);
		lun = next;
	}
	if (!lun)
		return cli_fail(cli, HV_NOT_FOUND, ALL_LUNS, "no host sees LUN " SUBJECT_CUT(200),
				name);
	missing = names_joined(lun->missing_on, lun->n_missing_on);
	if (lun->n_missing_on)
		return cli_fail(
		    cli, HV_REFUSED,
		    "map the LUN to each host and rescan there, or limit the storage with " OPT(
			"--hosts"),
		    "LUN " SUBJECT " is missing on %s", name, missing);
	if (lun_is(lun, "differs") || lun_is(lun, "unusable"))
		return cli_fail(cli, HV_REFUSED, ALL_LUNS, "LUN " SUBJECT " cannot be used: %s",
				name, lun->text);
	return HV_OK;
}

enum hv_rc lun_survey_agreed(struct cli *cli, struct lun_survey *s)
{
	_cleanup_free_ char *names = hv_xstrdup(s->names);
	enum hv_rc rc = lun_survey(cli, s);

	if (rc != HV_OK && s->quiet)
		return cli_query_report(cli, &s->replies);
	for (size_t i = 0; rc == HV_OK && i < s->replies.count; i++)
		if (counts(s, &s->replies.at[i]))
			rc = check_host(cli, s, &s->replies.at[i]);
	for (char *rest = names, *name; rc == HV_OK && (name = strsep(&rest, ","));)
		rc = check_name(cli, s, name);
	return rc;
}

enum hv_rc lun_check_free(struct cli *cli, const Hv__ListedLun *lun)
{
	_cleanup_free_ char *take =
	    lun->copy ? hv_xasprintf("hvcluster storage browse %s", lun->wwid)
		      : hv_xasprintf("hvcluster storage add %s --lun %s --take-over", lun->storage,
				     lun->wwid);

	if (lun_is(lun, "free"))
		return HV_OK;
	return cli_fail(cli, HV_REFUSED, lun_is(lun, "foreign") ? take : ALL_LUNS,
			"LUN " SUBJECT " is not free: %s", lun->wwid, lun->text);
}
