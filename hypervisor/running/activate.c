/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "hypervisor/running/activate.h"

#include "hypervisor/conn.h"

#include <jansson.h>
#include <libvirt/libvirt-qemu.h>
#include <pthread.h>
#include <qb/qblog.h>
#include <string.h>
#include <unistd.h>

#define EVENT_WAIT_MS 3000

/* ---- asking QEMU */

/* NULL: no answer, or QEMU lacks the command. */
static json_t *ask_qemu(virDomainPtr d, const char *command)
{
	_cleanup_free_ char *request = hv_xasprintf("{\"execute\":\"%s\"}", command), *text = NULL;
	json_auto_t *reply = NULL;

	if (virDomainQemuMonitorCommand(d, request, &text, 0) == 0)
		reply = json_loads(text, 0, NULL);
	return json_incref(json_object_get(reply, "return"));
}

static bool has_text(const json_t *object, const char *key, const char *value)
{
	const char *text = json_string_value(json_object_get(object, key));

	return text && strcmp(text, value) == 0;
}

/* The back end of a block job has no name, and may need no permission. */
static bool is_guest_device(const json_t *graph, const json_t *id)
{
	const json_t *nodes = json_object_get(graph, "nodes");

	for (size_t i = 0; i < json_array_size(nodes); i++) {
		const json_t *node = json_array_get(nodes, i);

		if (json_equal(json_object_get(node, "id"), id))
			return has_text(node, "type", "block-backend") &&
			       !has_text(node, "name", "");
	}
	return false;
}

/*
 * QEMU before 10.0 has no flag for an inactive disk. Its device then holds no permission on it, not
 * even for reading (blk_root_inactivate() and blk_attach_dev() in block/block-backend.c).
 */
static bool has_inactive_disk(virDomainPtr d)
{
	json_auto_t *graph = ask_qemu(d, "x-debug-query-block-graph");
	const json_t *edges = json_object_get(graph, "edges");

	for (size_t i = 0; i < json_array_size(edges); i++) {
		const json_t *edge = json_array_get(edges, i);

		if (json_array_size(json_object_get(edge, "perm")) == 0 &&
		    is_guest_device(graph, json_object_get(edge, "parent")))
			return true;
	}
	return false;
}

/* QEMU refuses to migrate from the state "postmigrate", with disks or without. */
bool activate_is_needed(virDomainPtr d)
{
	json_auto_t *status = ask_qemu(d, "query-status");

	return has_text(status, "status", "postmigrate") || has_inactive_disk(d);
}

/* QEMU closes such a disk for good. A second resume would succeed, and run the guest without it. */
int activate_resume(virDomainPtr d)
{
	if (virDomainResume(d) == 0)
		return 0;
	if (strstr(conn_error(), "Could not reopen")) {
		qb_log(LOG_ERR, "VM %s is switched off: a disk cannot be activated",
		       virDomainGetName(d));
		virDomainDestroy(d);
	}
	return -1;
}

/* ---- the events of the short run */

struct waiter {
	struct waiter *next;
	const char *uuid;
	atomic_bool saw_pause;
};

static struct waiter *waiters;
static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;

bool activate_is_resuming(const char *uuid)
{
	bool found = false;

	pthread_mutex_lock(&lock);
	for (struct waiter *w = waiters; w; w = w->next)
		found |= strcmp(w->uuid, uuid) == 0 && !atomic_load(&w->saw_pause);
	pthread_mutex_unlock(&lock);
	return found;
}

void activate_saw_pause(const char *uuid)
{
	pthread_mutex_lock(&lock);
	for (struct waiter *w = waiters; w; w = w->next)
		if (strcmp(w->uuid, uuid) == 0)
			atomic_store(&w->saw_pause, true);
	pthread_mutex_unlock(&lock);
}

/* Waits for both events, because a later one would not be recognised as this run's. */
static bool run_briefly(virDomainPtr d, const char *uuid)
{
	struct waiter *w = hv_xcalloc(1, sizeof(*w)), **at = &waiters;
	bool ok;

	pthread_mutex_lock(&lock);
	w->uuid = uuid;
	w->next = waiters;
	waiters = w;
	pthread_mutex_unlock(&lock);
	ok = activate_resume(d) == 0 && virDomainSuspend(d) == 0;
	for (unsigned ms = 0; ok && ms < EVENT_WAIT_MS && !atomic_load(&w->saw_pause); ms++)
		usleep(1000);
	pthread_mutex_lock(&lock);
	while (*at != w)
		at = &(*at)->next;
	*at = w->next;
	pthread_mutex_unlock(&lock);
	free(w);
	return ok;
}

bool activate_disks(struct job *j, virDomainPtr d, bool stays_paused)
{
	bool ok = true;

	atomic_store(&j->doing, "activating the disks of the paused VM");
	if (j->observed == HV__OBSERVED__OBSERVED_RUNNING && stays_paused)
		ok = virDomainSuspend(d) == 0;
	else if (j->observed == HV__OBSERVED__OBSERVED_PAUSED && activate_is_needed(d))
		ok = run_briefly(d, j->uuid);
	if (!ok)
		job_finish(j, HV_HYPERVISOR,
			   "the paused VM must run for a moment first, to activate its disks: %s",
			   conn_error());
	return ok;
}
