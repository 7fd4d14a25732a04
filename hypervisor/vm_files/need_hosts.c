/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "hypervisor/vm_files/need_hosts.h"

#include "base/clock.h"
#include "base/frame_io.h"
#include "base/relay_spawn.h"
#include "hypervisor/vm_files/vm_files.h"
#include "proto/message.h"
#include "proto/query_kind.h"

#include <poll.h>
#include <unistd.h>

#define ANSWER_MS 4000 /* `vm add` waits 10 s, of which the walk through storages may take 5 */
#define AGAIN_MS 100

static void add_disk(struct need_hosts *h, const Hv__DiskHost *host, const Hv__KeptFile *disk,
		     const char *doubt)
{
	struct asked_host *a = h->at;

	while (a < h->at + h->count && a->host->id != host->id)
		a++;
	if (a == h->at + HV_MAX_NODES)
		fail(HV_PROTOCOL, "the question names too many hosts");
	h->count += a == h->at + h->count;
	a->host = host;
	MESSAGE_APPEND(a, disks, (Hv__KeptFile *)disk);
	if (doubt && !a->doubt)
		a->doubt = hv_xstrdup(doubt);
}

bool need_hosts_add(struct need_hosts *h, const Hv__LackedStorage *storage,
		    const Hv__KeptFile *disk, const char *doubt)
{
	bool known = false, able = storage->n_hosts;

	for (size_t i = 0; i < storage->n_hosts; i++)
		known |= storage->hosts[i]->id == disk->host;
	for (size_t i = 0; i < storage->n_hosts; i++) {
		const Hv__DiskHost *host = storage->hosts[i];
		bool must = !known || host->id == disk->host;

		if (host->able && (doubt || host->id == disk->host))
			add_disk(h, host, disk, must ? doubt : NULL);
		able = able && (host->able || !must);
	}
	return able;
}

struct call {
	struct child *relay;
	int fd; /* -1: there is no relay */
};

/* Without `lacked` the other host asks no further. */
static struct call call_begin(const struct asked_host *a, const Hv__NeedQuestion *q)
{
	const char *program = getenv(NEED_RELAY_VARIABLE);
	Hv__QueryTarget target = HV__QUERY_TARGET__INIT, *targets = &target;
	Hv__QueryPlan plan = HV__QUERY_PLAN__INIT;
	Hv__Query query = HV__QUERY__INIT;
	Hv__NeedQuestion part = *q;
	struct call call = {.fd = -1};

	part.others = a->disks;
	part.n_others = a->n_disks;
	part.n_own = part.n_places = part.n_lacked = part.n_new_raw = 0;
	part.vms_only = true;
	query.kind = HV_QUERY_START_CHECK;
	query.need = &part;
	target.node = a->host->name;
	plan.query = &query;
	plan.targets = &targets;
	plan.n_targets = 1;
	if (program)
		relay_spawn(program, &plan, &call.relay, &call.fd);
	return call;
}

/* NULL: no reply in time. */
static Hv__QueryReply *call_end(struct call call, uint64_t end_ms)
{
	uint64_t now_ms = mono_ms();
	Hv__QueryReply *reply = NULL;

	if (call.fd < 0)
		return NULL;
	frame_receive(call.fd, &hv__query_reply__descriptor,
		      now_ms < end_ms ? (unsigned)(end_ms - now_ms) : 1, &reply);
	close(call.fd);
	child_free(call.relay);
	return reply;
}

char *need_hosts_ask(struct need_hosts *h, const Hv__NeedQuestion *q)
{
	uint64_t end_ms = mono_ms() + ANSWER_MS;
	struct call calls[HV_MAX_NODES] = {0};
	char *doubt = NULL;

	for (size_t i = 0; i < h->count; i++)
		calls[i] = call_begin(&h->at[i], q);
	for (size_t i = 0; i < h->count; i++) {
		const struct asked_host *a = &h->at[i];
		_cleanup_message_ Hv__QueryReply *reply = call_end(calls[i], end_ms);

		while (reply && reply->rc == HV_LIMIT && mono_ms() < end_ms) {
			poll(NULL, 0, AGAIN_MS);
			message_freep(&reply);
			reply = call_end(call_begin(a, q), end_ms);
		}
		if (reply && reply->rc == HV_REFUSED)
			fail(HV_REFUSED, "on %s: %s", a->host->name, reply->text);
		if (!doubt && a->doubt && !(reply && reply->rc == HV_OK))
			doubt = hv_xasprintf("%s (%s: %s)", a->doubt, a->host->name,
					     reply ? reply->text : "no answer");
		free(a->disks);
		free(a->doubt);
	}
	*h = (struct need_hosts){0};
	return doubt;
}
