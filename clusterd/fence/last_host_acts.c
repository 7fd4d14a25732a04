/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The last of two hosts (lease/last_host.h): its note in /run, and the warning where it gets none. */
#include "clusterd/clusterd_priv.h"

#include "base/condition.h"
#include "base/file.h"
#include "clusterd/fence/lease/last_host.h"
#include "clusterd/process/logging.h"

#include <inttypes.h>
#include <string.h>

#define NOTE_PATH BOARD_FOLDER "/alone"
#define NOTE_MAX 64

static struct rl_alone read_note(void)
{
	char text[NOTE_MAX], *rest = text;
	int64_t numbers[3];

	file_peek(NOTE_PATH, text, sizeof(text));
	for (size_t i = 0; i < ARRAY_SIZE(numbers); i++) {
		const char *line = strsep(&rest, "\n");

		if (!rest || !hv_parse_number(line, 1, INT64_MAX, &numbers[i]))
			return (struct rl_alone){0};
	}
	return (struct rl_alone){(uint64_t)numbers[0], (uint64_t)numbers[1],
				 (hv_node_id)numbers[2]};
}

static bool write_note(const struct rl_alone *a)
{
	_cleanup_free_ char *text =
	    hv_xasprintf("%" PRIu64 "\n%" PRIu64 "\n%u\n", a->epoch, a->promised, a->peer);

	return file_replace(NOTE_PATH, text, strlen(text),
			    &(struct file_options){.flags = FILE_VOLATILE});
}

static void keep_note(struct clusterd *d)
{
	const struct rl_alone *a = &driver_status(d->driver)->alone;
	struct lease_acts *l = &d->lease;

	if (a->epoch == l->note.epoch && a->promised == l->note.promised)
		return;
	l->note = *a;
	if (!a->epoch)
		unlink(NOTE_PATH);
	l->note_error = !a->epoch || write_note(a) ? 0 : errno;
}

struct rl_alone clusterd_last_host_found(void *user)
{
	struct lease_acts *l = &((struct clusterd *)user)->lease;

	l->note = read_note();
	return last_host_found(&l->note, &l->orders.lease);
}

void clusterd_last_host_writes(struct clusterd *d)
{
	struct keeper_orders *o = &d->lease.orders;

	if (last_host_write(driver_status(d->driver), &o->binding, &o->lease))
		clusterd_lease_publish(d);
	keep_note(d);
}

static enum last_host judge(const struct clusterd *d, hv_node_id *ret_peer)
{
	if (!driver_current(d->driver))
		return LAST_HOST_NOT;
	return last_host_judge(driver_cluster(d->driver), driver_status(d->driver), ret_peer);
}

void clusterd_last_host_look(struct clusterd *d)
{
	hv_node_id peer;

	if (!driver_status(d->driver)->leads_alone && judge(d, &peer) == LAST_HOST_SURE &&
	    driver_lead_alone(d->driver, peer))
		log_notice("this host is the last of two: it goes on through restarts of its "
			   "services, until it boots or node %u is back",
			   peer);
	keep_note(d);
}

/* No peer misses the probes of a lease-keeper that hangs here. */
static bool lacks_feeder(const struct lease_acts *l)
{
	return l->orders.device && !clusterd_keeper_runs(l);
}

bool clusterd_last_host_restarts(const struct clusterd *d)
{
	const struct lease_acts *l = &d->lease;

	return driver_status(d->driver)->leads_alone && l->board && !l->note_error &&
	       !lacks_feeder(l);
}

static const char *cause_of(enum last_host verdict)
{
	switch (verdict) {
	case LAST_HOST_NOT:
		return NULL;
	case LAST_HOST_SURE:
	case LAST_HOST_NO_PAIR:
		return "the cluster is no pair of hosts with equal votes";
	case LAST_HOST_OLD_LEVEL:
		return "the upgrade from 0.18.0 or older is not finished";
	case LAST_HOST_PEER_RUNS:
		return "the other host was only cut off from the storage, and may still run";
	case LAST_HOST_PEER_UNSEEN:
		return "the other host began to rejoin, and may still run";
	}
	return NULL;
}

void clusterd_last_host_conditions(struct clusterd *d)
{
	const struct rl_status *s = driver_status(d->driver);
	struct lease_acts *l = &d->lease;
	hv_node_id peer;

	/* The folder may have been deleted, or /run was full. */
	if (s->alone.epoch && read_note().promised != s->alone.promised)
		l->note_error = write_note(&s->alone) ? 0 : errno;
	if (!s->leads_alone)
		condition_set(CONDITION_LAST_HOST, "", cause_of(judge(d, &peer)));
	else if (clusterd_last_host_restarts(d))
		condition_clear(CONDITION_LAST_HOST, NULL);
	else if (l->board && lacks_feeder(l))
		condition_set(CONDITION_LAST_HOST, "",
			      "lease-keeper does not work: systemctl restart hvcluster-lease");
	else
		condition_raise(CONDITION_LAST_HOST, "", BOARD_FOLDER " cannot be written: %s",
				strerror(l->board ? l->note_error : l->board_error));
}
