/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cli/backups/lookup.h"

#include "base/clock.h"
#include "base/file.h"
#include "base/text.h"
#include "cli/output/format.h"
#include "cli/output/notice.h"
#include "cli/query_pending.h"
#include "cli/vm/namesakes.h"
#include "proto/configuration_id.h"
#include "proto/message.h"
#include "proto/damaged_disk.h"

#include <poll.h>
#include <string.h>

#define ID_LEN 8
#define GRACE_MS 15000 /* for the other targets, when one has answered with points of the VM */
#define PROBE_MS 10000 /* the end of that time, in which a target can show that it answers */
#define NO_VM_UUID "00000000-0000-0000-0000-000000000000"
#define CLOCK_SLACK_MS 3600000
#define LATEST_S UINT64_C(253402300799) /* the end of the year 9999; a target may say anything */

void lookup_done(struct lookup *l)
{
	response_freep(&l->targets);
	response_freep(&l->vms);
	for (size_t i = 0; i < l->n_points; i++)
		message_freep(&l->points[i].point);
	free(l->points);
	for (size_t i = 0; i < l->n_unreadable; i++)
		free(l->unreadable[i]);
	free(l->unreadable);
}

uint64_t point_wall_ms(const Hv__BackupPoint *p)
{
	return (p->time_s < LATEST_S ? p->time_s : LATEST_S) * 1000;
}

uint64_t point_rank(const Hv__BackupPoint *p)
{
	if (point_wall_ms(p) > format_now_ms() + CLOCK_SLACK_MS)
		return 0;
	return (is_of_damaged_disk(p->consistency) ? 0 : UINT64_C(1) << 63) + point_wall_ms(p) +
	       !*p->copied_from;
}

enum hv_rc lookup_gate(struct cli *cli, enum gate gate)
{
	_cleanup_response_ Hv__ControlResponse *r = NULL;
	enum hv_rc rc = cli_ask_typed(cli, HV__CONTROL_REQUEST__BODY_STATUS, &r);

	if (rc != HV_OK || r->status->feature >= gate_level(gate))
		return rc;
	if (!r->status->active)
		return cli_fail(cli, HV_NO_QUORUM, "hvcluster status", "%s",
				hv_rc_text(HV_NO_QUORUM));
	return cli_fail(cli, HV_REFUSED, "hvcluster upgrade",
			"%s needs level %u, and the cluster has level %u", gate_what(gate),
			gate_level(gate), r->status->feature);
}

/* ---- targets */

enum hv_rc lookup_targets(struct cli *cli, struct lookup *l)
{
	return l->targets
		   ? HV_OK
		   : cli_ask_typed(cli, HV__CONTROL_REQUEST__BODY_BACKUP_TARGETS, &l->targets);
}

const Hv__BackupTargetInfo *lookup_target_named(const struct lookup *l, const char *name)
{
	const Hv__BackupTargetsResponse *list = l->targets->backup_targets;

	for (size_t i = 0; i < list->n_targets; i++)
		if (strcmp(list->targets[i]->name, name) == 0)
			return list->targets[i];
	return NULL;
}

bool lookup_is_chosen(const struct cli *cli, const struct lookup *l, const Hv__BackupTargetInfo *t)
{
	const Hv__BackupTargetsResponse *list = l->targets->backup_targets;

	if (cli->options.target)
		return strcmp(cli->options.target, t->name) == 0;
	for (size_t i = 0; t->as_of_wall_ms && i < list->n_targets; i++)
		if (!list->targets[i]->as_of_wall_ms)
			return false;
	return true;
}

/* Returns their number. *ret is one of them, and `but` only if there is no other. */
static size_t count_chosen(const struct cli *cli, const struct lookup *l, const char *but,
			   const Hv__BackupTargetInfo **ret)
{
	const Hv__BackupTargetsResponse *list = l->targets->backup_targets;
	size_t count = 0;

	for (size_t i = 0; i < list->n_targets; i++)
		if (lookup_is_chosen(cli, l, list->targets[i]) &&
		    (!count++ || strcmp(list->targets[i]->name, but) != 0))
			*ret = list->targets[i];
	return count;
}

bool lookup_has_choice(const struct cli *cli, const struct lookup *l)
{
	const Hv__BackupTargetInfo *one;

	return count_chosen(cli, l, "", &one) > 1;
}

static void name_views(struct cli *cli, const struct lookup *l)
{
	const Hv__BackupTargetsResponse *list = l->targets->backup_targets;
	char date[FORMAT_LEN];

	for (size_t i = 0; !cli->options.target && i < list->n_targets; i++)
		if (!lookup_is_chosen(cli, l, list->targets[i]))
			cli_notice(cli, NOTICE_UNDERSTOOD,
				   "the backups as of %s are read only with --target %s",
				   format_date(date, list->targets[i]->as_of_wall_ms),
				   list->targets[i]->name);
}

/* Afterwards the cluster has a target, and the one of --target. */
static enum hv_rc need_targets(struct cli *cli, struct lookup *l)
{
	const char *name = cli->options.target;
	enum hv_rc rc = name ? cli_check_name(cli, "backup target", name) : HV_OK;

	if (rc == HV_OK)
		rc = lookup_targets(cli, l);
	if (rc != HV_OK)
		return rc;
	if (!l->targets->backup_targets->n_targets)
		return cli_fail(cli, HV_NOT_FOUND, "hvcluster help backups target add",
				"the cluster has no backup target");
	if (name && !lookup_target_named(l, name))
		return cli_fail(cli, HV_NOT_FOUND, "hvcluster backups target list",
				"there is no backup target " SUBJECT, name);
	return HV_OK;
}

enum hv_rc lookup_target(struct cli *cli, struct lookup *l, const Hv__BackupTargetInfo **ret)
{
	enum hv_rc rc = need_targets(cli, l);

	if (rc != HV_OK)
		return rc;
	if (count_chosen(cli, l, "", ret) > 1)
		return cli_fail(cli, HV_USAGE,
				CMD("hvcluster backups target list") ", then " OPT("--target NAME"),
				"the cluster has %zu backup targets, and none is named",
				l->targets->backup_targets->n_targets);
	return HV_OK;
}

enum hv_rc lookup_source(struct cli *cli, struct lookup *l, const Hv__BackupTargetInfo **ret)
{
	const char *to = cli->options.to;
	enum hv_rc rc = to ? cli_check_name(cli, "backup target", to) : HV_OK;
	const Hv__BackupTargetsResponse *list;

	if (rc == HV_OK)
		rc = need_targets(cli, l);
	if (rc != HV_OK)
		return rc;
	if (to && !lookup_target_named(l, to))
		return cli_fail(cli, HV_NOT_FOUND, "hvcluster backups target list",
				"there is no backup target " SUBJECT, to);
	list = l->targets->backup_targets;
	if (to && count_chosen(cli, l, to, ret) == 2)
		return HV_OK;
	if (!to || cli->options.target || list->n_targets != 2)
		return lookup_target(cli, l, ret);
	*ret = list->targets[strcmp(list->targets[0]->name, to) == 0];
	return HV_OK;
}

/* ---- VMs */

enum hv_rc lookup_vms(struct cli *cli, struct lookup *l)
{
	Hv__VmListRequest query = HV__VM_LIST_REQUEST__INIT;

	return l->vms ? HV_OK
		      : cli_ask_list(cli, HV__CONTROL_REQUEST__BODY_VM_LIST, &query.base, &l->vms);
}

const Hv__VmInfo *lookup_vm(const struct lookup *l, const char *word)
{
	const Hv__VmListResponse *list = l->vms->vm_list;

	for (size_t i = 0; i < list->n_vms; i++)
		if (strcmp(list->vms[i]->name, word) == 0 ||
		    strcasecmp(list->vms[i]->uuid, word) == 0)
			return list->vms[i];
	return NULL;
}

const char *lookup_removed(const struct lookup *l, const char *name)
{
	const Hv__BackupTargetsResponse *list = l->targets->backup_targets;
	const Hv__RemovedVmBackups *latest = NULL;

	for (size_t i = 0; i < list->n_targets; i++) {
		for (size_t k = 0; k < list->targets[i]->n_removed; k++) {
			const Hv__RemovedVmBackups *r = list->targets[i]->removed[k];

			if (strcmp(r->name, name) == 0 &&
			    (!latest || r->removed_wall_ms > latest->removed_wall_ms))
				latest = r;
		}
	}
	return latest ? latest->uuid : NULL;
}

/* ---- points */

/* Takes `sentence`. */
static void add_unreadable(struct lookup *l, char *sentence)
{
	for (size_t i = 0; i < l->n_unreadable; i++) {
		if (strcmp(l->unreadable[i], sentence) == 0) {
			free(sentence);
			return;
		}
	}
	MESSAGE_APPEND(l, unreadable, sentence);
}

/* Moves the points to `l`. */
static void take_points(struct lookup *l, const char *target, Hv__BackupList *list)
{
	l->points = hv_xrealloc(l->points, l->n_points + list->n_points + 1, sizeof(*l->points));
	for (size_t i = 0; i < list->n_points; i++)
		l->points[l->n_points++] = (struct found_point){target, list->points[i]};
	list->n_points = 0;
	l->more = l->more || list->more;
	for (size_t i = 0; i < list->n_unreadable; i++)
		add_unreadable(l, hv_xasprintf("target %s: %s", target, list->unreadable[i]));
}

/* The reading of one target. */
struct reading {
	const char *target;
	size_t holders; /* those of holder_at() that it has been asked for, or has answered with */
	struct pending_query pending; /* `fd` is -1 when the reading has ended */
	struct host_replies replies;
};

/* clusterd's refusal holds for all targets, and is reported. */
static enum hv_rc ask_points(struct cli *cli, struct reading *r, const char *vm)
{
	Hv__BackupQuery request = HV__BACKUP_QUERY__INIT;
	const struct host_query query = {.kind = HV_QUERY_BACKUP_LIST, .request = &request.base};

	host_replies_done(&r->replies);
	request.target = (char *)r->target;
	request.vm = (char *)vm;
	return cli_query_begin(cli, &query, &r->replies, &r->pending);
}

/* The VMs of which the cluster knows that they had the name: `vm`, and the removed ones. NULL: no more. */
static const char *holder_at(const struct lookup *l, const char *name, const Hv__VmInfo *vm,
			     size_t at, uint64_t *ret_removed_ms)
{
	const Hv__BackupTargetsResponse *list = l->targets->backup_targets;

	*ret_removed_ms = 0;
	if (vm && !at--)
		return vm->uuid;
	for (size_t i = 0; i < list->n_targets; i++) {
		for (size_t k = 0; k < list->targets[i]->n_removed; k++) {
			const Hv__RemovedVmBackups *r = list->targets[i]->removed[k];

			*ret_removed_ms = r->removed_wall_ms;
			if (strcmp(r->name, name) == 0 && !at--)
				return r->uuid;
		}
	}
	return NULL;
}

static bool has_points(const struct lookup *l, const char *target, const char *uuid)
{
	for (size_t i = l->n_points; i-- > 0;)
		if (l->points[i].target == target && strcmp(l->points[i].point->uuid, uuid) == 0)
			return true;
	return false;
}

/*
 * `vm`: the cluster's VM, if its name was asked for. A target knows only the names that a VM had in its
 * backups, so it is asked again for each VM that got the name after its last one.
 */
static enum hv_rc take_answer(struct cli *cli, struct lookup *l, struct reading *r,
			      const char *word, const Hv__VmInfo *vm)
{
	const struct host_reply *reply = &r->replies.at[0];
	uint64_t removed_ms;

	cli_query_await(&r->pending, &r->replies);
	cli_query_end(&r->pending);
	if (reply->rc != HV_OK) {
		add_unreadable(l, hv_xasprintf("target %s: %s", r->target, reply->text));
		return HV_OK;
	}
	take_points(l, r->target, reply->body);
	for (const char *uuid; (uuid = holder_at(l, word, vm, r->holders++, &removed_ms));)
		if (!has_points(l, r->target, uuid))
			return ask_points(cli, r, uuid);
	return HV_OK;
}

/* Waits for a reading that has its answer or is overdue. NULL: all have ended, or it is `end_ms`. */
static struct reading *next_answer(struct reading *all, size_t count, uint64_t end_ms)
{
	_cleanup_free_ struct pollfd *fds = hv_xcalloc(count + 1, sizeof(*fds));

	for (;;) {
		uint64_t now_ms = mono_ms(), until_ms = UINT64_MAX;

		for (size_t i = 0; i < count; i++) {
			const struct pending_query *p = &all[i].pending;

			if (p->fd >= 0 && (fds[i].revents || p->deadline_ms <= now_ms))
				return &all[i];
			if (p->fd >= 0 && p->deadline_ms < until_ms)
				until_ms = p->deadline_ms;
			fds[i] = (struct pollfd){.fd = p->fd, .events = POLLIN};
		}
		if (until_ms == UINT64_MAX || end_ms <= now_ms)
			return NULL;
		poll(fds, count, (int)((end_ms < until_ms ? end_ms : until_ms) - now_ms));
	}
}

static bool has_good_point(const struct lookup *l, const Hv__VmInfo *vm, const char *id)
{
	for (size_t i = 0; i < l->n_points; i++) {
		const Hv__BackupPoint *p = l->points[i].point;

		if (!p->damaged && (id ? strncmp(p->id, id, strlen(id)) == 0
				       : !vm || strcmp(p->uuid, vm->uuid) == 0))
			return true;
	}
	return false;
}

/* Are the targets that are being read only slow? Listing a VM without backups takes few requests. */
static bool all_answer(struct cli *cli, const struct reading *all, size_t count)
{
	_cleanup_free_ struct reading *probes = hv_xcalloc(count, sizeof(*probes));
	uint64_t end_ms = mono_ms() + PROBE_MS;
	size_t silent = 0;

	for (size_t i = 0; i < count; i++) {
		probes[i] = (struct reading){.target = all[i].target, .pending.fd = -1};
		if (all[i].pending.fd < 0)
			continue;
		silent++;
		ask_points(cli, &probes[i], NO_VM_UUID);
	}
	for (struct reading *r; (r = next_answer(probes, count, end_ms));) {
		cli_query_await(&r->pending, &r->replies);
		cli_query_end(&r->pending);
		silent -= r->replies.at[0].rc == HV_OK;
	}
	for (size_t i = 0; i < count; i++) {
		cli_query_end(&probes[i].pending);
		host_replies_done(&probes[i].replies);
	}
	return silent == 0;
}

/* As next_answer(). After *end_ms it goes on for targets that answer, if the caller wants them. */
static struct reading *next_in_time(struct cli *cli, const struct lookup *l, struct reading *all,
				    size_t count, uint64_t *end_ms)
{
	bool probes = l->waits_for_slow && *end_ms != UINT64_MAX;
	struct reading *r = next_answer(all, count, *end_ms - (probes ? PROBE_MS : 0));

	if (r || !probes)
		return r;
	*end_ms = all_answer(cli, all, count) ? UINT64_MAX - 1 : mono_ms() + 1;
	return next_answer(all, count, *end_ms);
}

/* Asks all targets at once. A slow one is given up only if another has what is looked for. */
static enum hv_rc read_targets(struct cli *cli, struct lookup *l, const char *word, const char *id,
			       struct reading *all, size_t count)
{
	const Hv__VmInfo *vm = lookup_vm(l, word);
	bool named = vm && strcmp(vm->name, word) == 0, any = false;
	bool patient = !l->hurries || !*word || (id && strlen(id) < ID_LEN);
	_cleanup_free_ char *causes = NULL;
	uint64_t end_ms = UINT64_MAX;
	enum hv_rc rc = HV_OK;

	for (size_t i = 0; rc == HV_OK && i < count; i++)
		rc = ask_points(cli, &all[i], vm && !named ? vm->uuid : word);
	for (struct reading *r; rc == HV_OK && (r = next_in_time(cli, l, all, count, &end_ms));) {
		rc = take_answer(cli, l, r, word, named ? vm : NULL);
		any |= r->replies.at[0].body != NULL;
		if (any && !patient && end_ms == UINT64_MAX && has_good_point(l, vm, id))
			end_ms = mono_ms() + GRACE_MS;
	}
	for (size_t i = 0; i < count; i++)
		if (all[i].pending.fd >= 0)
			add_unreadable(
			    l, hv_xasprintf("target %s: no answer yet; --target %s waits for it",
					    all[i].target, all[i].target));
	if (rc != HV_OK || any)
		return rc;
	causes = names_joined(l->unreadable, l->n_unreadable);
	return cli_fail(cli, all->replies.at[0].rc, all->replies.at[0].hint, "%s", causes);
}

static int by_vm_and_date(const void *left, const void *right)
{
	const struct found_point *x = left, *y = right;
	const Hv__BackupPoint *a = x->point, *b = y->point;
	int order = strcmp(a->vm, b->vm);

	if (!order)
		order = (a->time_s > b->time_s) - (a->time_s < b->time_s);
	if (!order)
		order = strcmp(a->id, b->id);
	return order ? order : strcmp(x->target, y->target);
}

static enum hv_rc find_points(struct cli *cli, const char *vm, const char *id, struct lookup *l)
{
	enum hv_rc rc = vm ? cli_check_name(cli, "VM", vm) : HV_OK;
	_cleanup_free_ struct reading *all = NULL;
	size_t count = 0;

	if (rc == HV_OK)
		rc = need_targets(cli, l);
	if (rc == HV_OK)
		rc = lookup_vms(cli, l);
	if (rc != HV_OK)
		return rc;
	all = hv_xcalloc(l->targets->backup_targets->n_targets, sizeof(*all));
	for (size_t i = 0; i < l->targets->backup_targets->n_targets; i++) {
		const Hv__BackupTargetInfo *t = l->targets->backup_targets->targets[i];

		if (lookup_is_chosen(cli, l, t))
			all[count++] = (struct reading){.target = t->name, .pending.fd = -1};
	}
	rc = read_targets(cli, l, vm ? vm : "", id, all, count);
	for (size_t i = 0; i < count; i++) {
		cli_query_end(&all[i].pending);
		host_replies_done(&all[i].replies);
	}
	if (l->n_unreadable || !l->n_points)
		name_views(cli, l);
	if (l->n_points)
		qsort(l->points, l->n_points, sizeof(*l->points), by_vm_and_date);
	return rc;
}

enum hv_rc lookup_points(struct cli *cli, const char *vm, struct lookup *l)
{
	return find_points(cli, vm, NULL, l);
}

enum hv_rc lookup_check_id(struct cli *cli, const char *id)
{
	size_t len = strlen(id);

	if (len && len <= ID_LEN && strspn(id, "0123456789abcdef") == len)
		return HV_OK;
	return cli_fail(
	    cli, HV_BAD_INPUT, "hvcluster backups list",
	    SUBJECT_CUT(80) " is not the id of a restore point, which has %d hexadecimal digits",
	    id, ID_LEN);
}

bool points_are_copies(const Hv__BackupPoint *a, const Hv__BackupPoint *b)
{
	return strcmp(a->id, b->id) == 0 && strcmp(a->uuid, b->uuid) == 0 &&
	       (*a->copied_from || *b->copied_from);
}

static int rank(const Hv__BackupPoint *p)
{
	return 2 * p->damaged + (*p->copied_from != '\0');
}

enum hv_rc lookup_choose_vm(struct cli *cli, const char *word, const struct lookup *l,
			    const char **ret_uuid)
{
	_cleanup_namesakes_ struct namesakes all = {.name = word, .noun = "restore point"};
	const Hv__VmInfo *vm = lookup_vm(l, word);
	const char *uuid;
	uint64_t removed_ms;

	for (size_t i = 0; i < l->n_points; i++)
		namesakes_add(&all, l->points[i].point->uuid,
			      point_wall_ms(l->points[i].point) + 1);
	for (size_t i = 0; (uuid = holder_at(l, word, vm, i, &removed_ms)); i++)
		namesakes_add(&all, uuid, 0)->removed_ms = removed_ms;
	for (size_t i = 0; i < all.count; i++) {
		vm = lookup_vm(l, all.at[i].uuid);
		all.at[i].present = vm ? vm->name : NULL;
	}
	return namesakes_choose(cli, &all, HV_BAD_INPUT, ret_uuid);
}

static enum hv_rc choose_newest(struct cli *cli, const char *word, const struct lookup *l,
				const struct found_point **ret)
{
	_cleanup_free_ char *hint =
	    hv_xasprintf(CMD("hvcluster backups list %s") ", then name a restore point", word);
	const char *uuid;
	enum hv_rc rc = lookup_choose_vm(cli, word, l, &uuid);

	*ret = NULL;
	if (rc != HV_OK)
		return rc;
	for (size_t i = 0; uuid && i < l->n_points; i++) {
		const Hv__BackupPoint *p = l->points[i].point;

		if ((!p->damaged || cli->options.salvage) && strcmp(p->uuid, uuid) == 0 &&
		    (!*ret || point_rank(p) > point_rank((*ret)->point)))
			*ret = &l->points[i];
	}
	if (*ret && l->n_unreadable) {
		_cleanup_free_ char *clean = format_clean(l->unreadable[0], false);

		cli_notice(cli, NOTICE_INCOMPLETE, "not all restore points can be read: %s", clean);
	}
	if (*ret)
		return HV_OK;
	if (l->n_points)
		return cli_fail(
		    cli, HV_CORRUPT, hint,
		    "all restore points of VM " TYPED(
			"%s") " are damaged; 'vm restore --salvage' restores what can be read",
		    word);
	return cli_fail(cli, l->n_unreadable ? HV_FAILED : HV_NOT_FOUND, "hvcluster backups list",
			"no backup of VM " SUBJECT " was found%s%s", word,
			l->n_unreadable ? "; " : "", l->n_unreadable ? l->unreadable[0] : "");
}

enum hv_rc lookup_point(struct cli *cli, const char *vm, const char *id, struct lookup *l,
			const struct found_point **ret)
{
	_cleanup_free_ char *hint = hv_xasprintf("hvcluster backups list %s", vm);
	enum hv_rc rc = id ? lookup_check_id(cli, id) : HV_OK;
	size_t found = 0;

	if (rc == HV_OK)
		rc = find_points(cli, vm, id, l);
	if (rc != HV_OK)
		return rc;
	if (!id)
		return choose_newest(cli, vm, l, ret);
	for (size_t i = 0; i < l->n_points; i++) {
		const Hv__BackupPoint *p = l->points[i].point;

		if (strncmp(p->id, id, strlen(id)) != 0)
			continue;
		if (!found || !points_are_copies((*ret)->point, p))
			found++;
		else if (rank(p) >= rank((*ret)->point))
			continue;
		*ret = &l->points[i];
	}
	if (found > 1)
		return cli_fail(
		    cli, HV_BAD_INPUT, hint,
		    "%zu restore points of VM %s begin with " SUBJECT
		    ": give the full id, and " OPT("--target") " if they are in several targets",
		    found, vm, id);
	if (!found && l->n_unreadable)
		return cli_fail(cli, HV_FAILED, hint,
				"restore point " SUBJECT " of VM %s was not found; %s", id, vm,
				l->unreadable[0]);
	return found ? HV_OK
		     : cli_fail(cli, HV_NOT_FOUND, hint, "VM %s has no restore point " SUBJECT, vm,
				id);
}
