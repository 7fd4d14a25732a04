/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/alerts/alert_service.h"

#include "base/clock.h"
#include "base/condition.h"
#include "base/text.h"
#include "clusterd/alerts/alert_call.h"
#include "clusterd/alerts/alert_sender.h"
#include "clusterd/process/logging.h"
#include "proto/message.h"
#include "resource/state/proxy.h"

#include <dirent.h>
#include <errno.h>
#include <fnmatch.h>
#include <string.h>
#include <sys/stat.h>

#define SCAN_US (2 * HV_US_PER_S)

struct delivery {
	struct alert_service *service;
	struct alert_call *call; /* NULL: none runs */
	uint64_t id;
	uint64_t recipients; /* stamp_of() */
	char program[HV_NAME_MAX + 1];
};

struct alert_service {
	qb_loop_t *loop;
	struct alert_service_config config;
	const struct alert_service_ops *ops;
	void *user;
	struct alert_sender sender;
	struct delivery queued[HV_MAX_ALERT_PROGRAMS]; /* by the sender's slots */
	struct delivery local[HV_MAX_ALERT_PROGRAMS];  /* of the alert with id 0, to programs */
	struct delivery direct[HV_MAX_ALERT_PROGRAMS]; /* and to receivers */
	qb_loop_timer_handle timer;
	uint64_t active_us; /* CLOCK_MONOTONIC when this node could last act; 0: alerted since */
};

/* ---- the folder */

static bool is_program(const char *folder, const char *name)
{
	static const char *const ignored[] = {"*.conf", "*.bak", "*.orig", "*.disabled",
					      "*.dpkg-*"};
	_cleanup_free_ char *path = hv_xasprintf("%s/%s", folder, name);
	struct stat st;

	for (size_t i = 0; i < ARRAY_SIZE(ignored); i++)
		if (fnmatch(ignored[i], name, 0) == 0)
			return false;
	/* Links are not followed: the target's storage may hang, and a broken link must fail visibly. */
	return hv_name_valid(name) && lstat(path, &st) == 0 &&
	       (S_ISLNK(st.st_mode) || (S_ISREG(st.st_mode) && st.st_mode & S_IXUSR));
}

bool alert_service_scan(struct alert_service *s)
{
	_cleanup_free_ struct dirent **entries = NULL;
	int n = scandir(s->config.folder, &entries, NULL, alphasort);
	struct alert_names names = {0};
	size_t found = 0;

	/* A passing error must not remove the programs, and their queue with them. */
	if (n < 0 && errno != ENOENT && errno != ENOTDIR)
		return false;
	for (int i = 0; i < n; i++) {
		if (is_program(s->config.folder, entries[i]->d_name) &&
		    found++ < HV_MAX_ALERT_PROGRAMS)
			snprintf(names.items[names.count++], sizeof(names.items[0]), "%.*s",
				 HV_NAME_MAX, entries[i]->d_name);
		free(entries[i]);
	}
	if (found > HV_MAX_ALERT_PROGRAMS)
		condition_raise(CONDITION_ALERT_PROGRAMS, "", "%s has %zu, and the limit is %d",
				s->config.folder, found, HV_MAX_ALERT_PROGRAMS);
	else
		condition_clear(CONDITION_ALERT_PROGRAMS, NULL);
	if (memcmp(names.items, s->sender.installed.items, sizeof(names.items)) == 0)
		return false;
	s->sender.installed = names;
	return true;
}

/* ---- calls */

static const char *own_name(const struct nodelist *list)
{
	for (size_t i = 0; i < list->n_nodes; i++)
		if (list->nodes[i].id == list->self)
			return list->nodes[i].name;
	return "";
}

static const struct alert_receiver *find_receiver(const struct alert_service *s, const char *name)
{
	const struct cluster *c = s->ops->cluster(s->user);

	return c ? cluster_alert_receiver(c, name) : NULL;
}

/* Changes with the recipients. `r` may be NULL. */
static uint64_t stamp_of(const struct alert_receiver *r)
{
	uint64_t stamp = 0;

	for (size_t i = 0; r && i < r->n_to; i++)
		for (const char *at = r->to[i]; *at; at++)
			stamp = stamp * 31 + (unsigned char)*at;
	return stamp;
}

static bool has_other_recipients(const char *name, uint64_t stamp, const void *service)
{
	return stamp_of(find_receiver(service, name)) != stamp;
}

static void on_done(void *user, const char *problem)
{
	struct delivery *d = user;
	struct alert_service *s = d->service;

	if (!*problem) {
		condition_set(CONDITION_ALERT_RECIPIENT, d->program, alert_call_refused(d->call));
		condition_stamp(CONDITION_ALERT_RECIPIENT, d->program, d->recipients);
	}
	alert_call_free(steal_ptr(d->call));
	if (*problem)
		log_warning("alert %llu: program %s failed: %s", (unsigned long long)d->id,
			    d->program, problem);
	else
		log_info("alert %llu: delivered by program %s", (unsigned long long)d->id,
			 d->program);
	if (!d->id)
		return;
	alert_sender_finished(&s->sender, (size_t)(d - s->queued), problem);
	s->ops->wake(s->user);
}

static void deliver(struct alert_service *s, struct delivery *d, const char *program,
		    const struct alert *a)
{
	const struct alert_receiver *receiver = find_receiver(s, program);
	_cleanup_free_ char *ours = path_parent(s->config.hypervisord);
	_cleanup_free_ char *path =
	    receiver ? path_join(ours, "alert-send") : path_join(s->config.folder, program);
	_cleanup_message_ Hv__Proxy *proxy =
	    receiver ? cluster_proxy(s->ops->cluster(s->user)) : NULL;
	const struct alert_call_spec spec = {.path = path,
					     .receiver = receiver,
					     .proxy = proxy,
					     .alert = a,
					     .cluster = s->config.list->cluster,
					     .sender = own_name(s->config.list),
					     .timeout_ms = s->config.timeout_ms,
					     .done = on_done,
					     .user = d};

	*d = (struct delivery){.service = s, .id = a->id, .recipients = stamp_of(receiver)};
	memcpy(d->program, program, strnlen(program, HV_NAME_MAX));
	d->call = alert_call_start(s->loop, &spec);
}

static void alert_inactive(struct alert_service *s, const char *why)
{
	const struct cluster *c = s->ops->cluster(s->user);
	const char *name = own_name(s->config.list);
	_cleanup_free_ char *object = hv_xasprintf("node %s", name);
	const struct alert a = {.wall_ms = wall_ms(),
				.severity = SEV_ERROR,
				.node = (char *)name,
				.object = object,
				.from = (char *)"active",
				.to = (char *)"inactive",
				.cause = (char *)why};

	for (size_t i = 0; i < s->sender.installed.count; i++)
		if (!s->local[i].call && !find_receiver(s, s->sender.installed.items[i]))
			deliver(s, &s->local[i], s->sender.installed.items[i], &a);
	for (size_t i = 0; c && i < cluster_alerts(c)->n_programs; i++)
		if (cluster_alerts(c)->programs[i].receiver.kind && !s->direct[i].call)
			deliver(s, &s->direct[i], cluster_alerts(c)->programs[i].name, &a);
}

static void on_timer(void *user)
{
	struct alert_service *s = user;
	const char *why;

	qb_loop_timer_add(s->loop, QB_LOOP_LOW, SCAN_US * 1000, s, on_timer, &s->timer);
	if (alert_service_scan(s))
		s->ops->wake(s->user);
	condition_clear_if(CONDITION_ALERT_RECIPIENT, has_other_recipients, s);
	why = s->ops->inactive(s->user);
	if (!why) {
		s->active_us = mono_us();
	} else if (s->active_us &&
		   mono_us() - s->active_us >= s->config.inactive_ms * HV_US_PER_MS) {
		s->active_us = 0;
		alert_inactive(s, why);
	}
}

/* ---- the sender */

static void call(void *user, size_t slot, const char *program, const struct alert *a)
{
	struct alert_service *s = user;

	deliver(s, &s->queued[slot], program, a);
}

static uint64_t propose(void *user, const Hv__Event *ev, bool fence)
{
	struct alert_service *s = user;

	return s->ops->propose(s->user, ev, fence);
}

static bool pending(void *user, uint64_t mark)
{
	struct alert_service *s = user;

	return s->ops->pending(s->user, mark);
}

uint64_t alert_service_reconcile(struct alert_service *s, const struct cluster *c, uint64_t now_us)
{
	return alert_sender_reconcile(&s->sender, c, now_us);
}

struct alert_service *alert_service_new(qb_loop_t *loop, const struct alert_service_config *config,
					const struct alert_service_ops *ops, void *user)
{
	static const struct alert_sender_ops sender_ops = {
	    .call = call, .propose = propose, .pending = pending};
	struct alert_service *s = hv_xcalloc(1, sizeof(*s));

	s->loop = loop;
	s->config = *config;
	s->ops = ops;
	s->user = user;
	s->sender =
	    (struct alert_sender){.self = config->list->self, .ops = &sender_ops, .user = s};
	s->active_us = mono_us();
	alert_service_scan(s);
	qb_loop_timer_add(loop, QB_LOOP_LOW, SCAN_US * 1000, s, on_timer, &s->timer);
	return s;
}

void alert_service_free(struct alert_service *s)
{
	if (!s)
		return;
	qb_loop_timer_del(s->loop, s->timer);
	for (size_t i = 0; i < HV_MAX_ALERT_PROGRAMS; i++) {
		alert_call_free(s->queued[i].call);
		alert_call_free(s->local[i].call);
		alert_call_free(s->direct[i].call);
	}
	free(s);
}
