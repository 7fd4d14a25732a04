/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/clusterd_priv.h"

#include "base/clock.h"
#include "base/condition.h"
#include "clusterd/helper.h"
#include "clusterd/process/logging.h"
#include "clusterd/maintenance/storage_server.h"
#include "proto/phrases.h"
#include "proto/wire.h"
#include "resource/controller/fence/disk_witness.h"

#include <errno.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#define START_AGAIN_US HV_US_PER_S
#define SEARCH_AGAIN_US (60 * HV_US_PER_S)
#define HANGS_US (60 * HV_US_PER_S) /* a new process may find a new mount or path */
#define SETTLE_S 8		    /* for mounts, and the first rounds of both hosts */

static uint32_t add_text(uint32_t sum, const char *text)
{
	return text ? wire_crc32c(sum, text, strlen(text) + 1) : sum;
}

/* The key keeps apart two clusters that share a storage. */
static uint32_t wanted_id(const struct clusterd *d)
{
	const struct cluster *c = driver_cluster(d->driver);
	const struct storage *s = disk_witness_storage(c);
	const struct probe_key *key = &d->lease.orders.key;

	if (!s || d->lease.key_error || !d->lease.board || disk_witness_obstacle(c, s->name))
		return 0;
	return add_text(add_text(wire_crc32c(0, key, sizeof(*key)), s->place), s->source) | 1;
}

/* ---- witness-io */

static void end_child(struct witness_acts *a)
{
	if (a->child)
		close(a->socket);
	child_free(steal_ptr(a->child));
	a->asked_us = 0;
}

static void child_failed(struct witness_acts *a, const char *why)
{
	free(a->error);
	a->error = hv_xstrndup(why, strcspn(why, "\n"));
	end_child(a);
}

static void start_child(struct clusterd *d)
{
	struct witness_acts *a = &d->witness;
	_cleanup_free_ char *path = helper_beside(d->options->hypervisord, "witness-io");
	_cleanup_free_ char *name = hv_xasprintf("witness-%08x", a->id);
	_cleanup_free_ char *lock = hv_xasprintf(BOARD_FOLDER "/%s", name);
	const char *const argv[] = {path, a->note.kind, a->note.place, a->note.source,
				    name, lock,		NULL};
	int ends[2];

	a->started_us = boot_us();
	if (socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, ends) < 0) {
		child_failed(a, strerror(errno));
		return;
	}
	a->socket = ends[0];
	a->child = child_start(&(struct child_spec){.argv = argv,
						    .in = CHILD_NOTHING,
						    .out = CHILD_NOTHING,
						    .err = CHILD_KEEP,
						    .fd3 = ends[1],
						    .output_max = HV_TEXT_MAX / 2});
	close(ends[1]);
}

static void tend_child(struct clusterd *d)
{
	struct witness_acts *a = &d->witness;
	const struct child_result *end = a->child ? child_wait(a->child, 0) : NULL;

	if (end)
		child_failed(a, *end->errors ? end->errors : "the program witness-io has failed");
	if (a->asked_us && boot_us() - a->asked_us > HANGS_US)
		child_failed(a, "it does not answer");
	if (a->server)
		end_child(a);
	else if (!a->child && boot_us() - a->started_us >= START_AGAIN_US && a->note.id == a->id)
		start_child(d);
}

/* ---- rounds */

static struct witness *in_use(struct clusterd *d)
{
	return d->witness.watcher.id ? &d->witness.watcher : &d->lease.orders.binding.witness;
}

static void take_reply(struct witness_acts *a, struct witness *w)
{
	const struct witness was = *w;
	struct witness_reply reply;

	if (!a->asked_us || recv(a->socket, &reply, sizeof(reply), MSG_DONTWAIT) != sizeof(reply))
		return;
	a->asked_us = 0;
	witness_end(w, &reply, boot_us());
	if (w->writes)
		free(steal_ptr(a->error));
	if (w->won && !was.won)
		log_notice("disk witness: this host goes on, and has given up node %u", w->peer);
	if (w->marked && !was.marked && !w->won)
		log_warning("disk witness: node %u has given up this host", w->peer);
}

static void begin_round(struct clusterd *d)
{
	struct witness_acts *a = &d->witness;
	struct witness_request request;

	if (!a->child || a->asked_us || !witness_begin(in_use(d), boot_us(), &request))
		return;
	clusterd_lease_publish(d);
	a->asked_us = boot_us();
	/* This fails only if the child has ended, which the next look finds. */
	send(a->socket, &request, sizeof(request), MSG_DONTWAIT | MSG_NOSIGNAL);
}

static void follow_binding(struct clusterd *d, const struct binding_now *now)
{
	const struct witness *w = &d->lease.orders.binding.witness;
	struct witness_acts *a = &d->witness;

	if (a->watcher.id && !now->current)
		return;
	if (now->id == w->id && (w->id || now->current) &&
	    (a->note.id != w->id || a->note.peer != w->peer))
		witness_note_set(&a->note, d->options->state_dir, w->id, w->peer,
				 w->id ? disk_witness_storage(now->c) : NULL);
	if (a->id == w->id && !a->watcher.id)
		return;
	end_child(a);
	free(a->error);
	*a = (struct witness_acts){.note = a->note, .id = w->id, .living = d->lease.heard};
}

void clusterd_witness_look(struct clusterd *d)
{
	struct keeper_orders *o = &d->lease.orders;
	const struct binding_now now = {.c = driver_cluster(d->driver),
					.now_us = boot_us(),
					.epoch = driver_status(d->driver)->epoch.number,
					.id = wanted_id(d),
					.current = driver_current(d->driver),
					.two_node = d->list.two_node,
					.alone = driver_status(d->driver)->alone.epoch,
					.ready = driver_corosync_up(d->driver),
					.telling = d->feeder && feeder_is_telling(d->feeder)};

	binding_look(&o->binding, &now, &o->lease);
	follow_binding(d, &now);
}

/* Not while the hosts are parted, when the end of the rounds would reset this one. */
static void search_server(struct witness_acts *a, const struct witness *w)
{
	if (w->parted_us || (a->searched_us && boot_us() - a->searched_us < SEARCH_AGAIN_US))
		return;
	a->searched_us = boot_us();
	a->server = storage_server_find();
}

void clusterd_witness_work(struct clusterd *d)
{
	struct binding *b = &d->lease.orders.binding;
	struct witness_acts *a = &d->witness;
	uint32_t offer = b->offer, won = binding_won(b);

	take_reply(a, in_use(d));
	clusterd_witness_look(d);
	a->living = d->lease.heard;
	if (!a->id)
		return;
	if (witness_sees_peer(in_use(d), boot_us()))
		node_set_add(&a->living, in_use(d)->peer);
	search_server(a, &b->witness);
	tend_child(d);
	begin_round(d);
	if (offer != b->offer || won != binding_won(b))
		driver_wake(d->driver);
}

bool clusterd_host_lives(void *user, hv_node_id node)
{
	const struct witness *w = &((struct clusterd *)user)->lease.orders.binding.witness;

	return clusterd_lease_hears(user, node) ||
	       (node == w->peer && witness_sees_peer(w, boot_us()));
}

uint32_t clusterd_witness_won(void *user)
{
	return binding_won(&((struct clusterd *)user)->lease.orders.binding);
}

/* ---- the condition */

/* NULL: this host knows of no fault. */
static const char *fault_of(const struct clusterd *d)
{
	const struct witness *w = &d->lease.orders.binding.witness;
	const struct witness_acts *a = &d->witness;

	if (!d->list.two_node)
		return "corosync does not run with two_node";
	if (d->lease.key_error || !d->lease.board)
		return "corosync's key file or " BOARD_FOLDER " cannot be used";
	if (witness_works(w, boot_us()))
		return NULL;
	if (a->error)
		return a->error;
	if (a->asked_us && boot_us() - a->asked_us > WITNESS_SLOW_US)
		return "it does not answer";
	if (driver_current(d->driver) &&
	    node_is_member(cluster_node(driver_cluster(d->driver), w->peer)))
		return PHRASE_UNSHARED;
	return NULL;
}

void clusterd_witness_conditions(struct clusterd *d)
{
	const struct cluster *c = driver_cluster(d->driver);
	const struct storage *s = disk_witness_storage(c);
	struct witness_acts *a = &d->witness;
	const char *fault;

	condition_clear(CONDITION_DISK_WITNESS, NULL);
	if (!s || disk_witness_obstacle(c, s->name))
		return;
	fault = fault_of(d);
	a->failing_s = fault ? a->failing_s + 1 : 0;
	if (a->server)
		condition_raise(CONDITION_DISK_WITNESS, s->name,
				"this host has %s, so the storage may fail with it", a->server);
	else if (a->failing_s >= (a->error ? SETTLE_S / 2 : SETTLE_S))
		condition_set(CONDITION_DISK_WITNESS, s->name, fault);
}

/* ---- life */

void clusterd_witness_start(struct clusterd *d)
{
	struct witness_acts *a = &d->witness;

	a->note = witness_note_read(d->options->state_dir);
	if (d->lease.orders.binding.witness.id)
		return;
	a->id = a->note.id;
	a->watcher = (struct witness){
	    .id = a->id, .self = d->list.self, .peer = a->note.peer, .only_reads = true};
}

void clusterd_witness_stop(struct clusterd *d)
{
	witness_note_done(&d->witness.note);
	end_child(&d->witness);
	free(steal_ptr(d->witness.error));
}
