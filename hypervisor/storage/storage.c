/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "hypervisor/storage/storage.h"

#include "base/child_watch.h"
#include "base/clock.h"
#include "base/condition.h"
#include "hypervisor/compat/fitness_table.h"
#include "hypervisor/nfs/nfs_watch.h"
#include "hypervisor/query/query.h"
#include "hypervisor/storage/host.h"
#include "hypervisor/storage/last_marker.h"
#include "hypervisor/storage/pool_place.h"
#include "hypervisor/trash/trash.h"
#include "proto/nfs_options.h"
#include "proto/storage_kind.h"
#include "storage/nfs/mount.h"

#include <errno.h>
#include <poll.h>
#include <qb/qblog.h>
#include <signal.h>
#include <stdio.h>
#include <unistd.h>

#define GATHER_MS 10 /* changes of many places are told together */

/* The words that a probe of a storage prints. A warning may follow them. */
struct sight {
	uint32_t redundancy;
	uint64_t marker, remote, empty, size_bytes, free_bytes, used_percent;
	char address[HV_NAME_MAX + 1]; /* of this host, as the storage sees it */
};

struct place {
	struct storage_watch *owner;
	struct place *next;
	char *path;
	bool wanted;
	char *source;		/* NULL: no storage is at this place */
	enum storage_kind kind; /* of that storage */
	const char *to_detach;	/* the kind of a storage that was here; NULL: none */
	struct child_watch probe;
	bool outdated;	   /* the probe says nothing of what is wanted now */
	uint64_t began_us; /* 0: the first probe is due */
	char said[HV_TEXT_MAX];
	unsigned errors; /* failures in a row */
	bool bad, hangs, lasts;
	uint64_t bad_us; /* since when the storage fails */
	char why[HV_TEXT_MAX];
	bool looked;
	bool read_only, was_writable;
	struct sight sight; /* all 0: the look has failed */
	struct path_count paths;
	struct nfs_watch nfs;
};

struct storage_watch {
	qb_loop_t *loop;
	char *program;
	struct storage_hooks hooks;
	/* Ascending path; an entry that is no longer wanted stays until its probe has ended. */
	struct place *first;
	unsigned turn;
	bool telling;
};

static const struct storage_watch *the_one;

/* ---- what is known */

static void begin_due(struct storage_watch *s);

static void tell_now(void *data)
{
	struct storage_watch *s = data;

	s->telling = false;
	s->hooks.changed(s->hooks.user);
	begin_due(s);
}

static void tell_soon(struct storage_watch *s)
{
	qb_loop_timer_handle t;

	if (!s->telling)
		s->telling = qb_loop_timer_add(s->loop, QB_LOOP_LOW, GATHER_MS * 1000000ULL, s,
					       tell_now, &t) == 0;
}

static void see(struct place *p, struct sight sight)
{
	const struct path_count paths = host_count_paths(p->kind, p->path);

	if (paths.paths != p->paths.paths || paths.epoch != p->paths.epoch)
		tell_soon(p->owner);
	p->paths = paths;
	if (!p->looked || p->sight.marker != sight.marker || p->sight.empty != sight.empty ||
	    p->sight.used_percent != sight.used_percent ||
	    p->sight.redundancy != sight.redundancy || strcmp(p->sight.address, sight.address) != 0)
		tell_soon(p->owner);
	if (p->looked && p->sight.marker != sight.marker) /* perhaps another mount */
		p->nfs.due_us = 0;
	if (p->source && storage_kind_has(p->kind, NEEDS_KEY) && sight.marker > STORAGE_NO_MARKER &&
	    (!p->looked || p->sight.marker != sight.marker))
		last_marker_note(p->path, p->source, sight.marker);
	p->looked = true;
	p->sight = sight;
}

static void judge(struct place *p, bool bad, bool hangs, const char *why)
{
	uint64_t now = mono_us();
	bool lasts, same;

	if (bad && !p->bad)
		p->bad_us = now;
	lasts = bad && now - p->bad_us >= STORAGE_LASTS_MS * HV_US_PER_MS;
	same = p->bad == bad && p->hangs == hangs && p->lasts == lasts && !*p->why == !*why;
	p->bad = bad;
	p->hangs = hangs;
	p->lasts = lasts;
	snprintf(p->why, sizeof(p->why), "%s", why);
	if (bad)
		see(p, (struct sight){0});
	if (same)
		return;
	if (bad)
		qb_log(LOG_WARNING, "storage %s: %s", p->path, why);
	tell_soon(p->owner);
}

static void failed(struct place *p, bool hangs, const char *why)
{
	if (++p->errors >= STORAGE_ERRORS || p->bad) {
		judge(p, true, hangs, why);
	} else if (!p->looked) { /* VMs may be waiting for the first look */
		snprintf(p->why, sizeof(p->why), "%s", why);
		see(p, (struct sight){0});
	}
}

static void succeeded(struct place *p, struct sight sight, const char *warning)
{
	p->errors = 0;
	p->was_writable |= !p->read_only;
	see(p, sight);
	judge(p, false, false, warning);
}

/* ---- a probe */

/* NULL: storage-probe looks at the place's storage. */
static const struct probe_verbs *own_probe(const struct place *p)
{
	return host_verbs_of(p->kind)->probe;
}

static void read_sight(struct place *p)
{
	char *text = p->said;
	struct sight s = {0};
	uint64_t *const numbers[] = {&s.marker,	    &s.remote,	   &s.empty,
				     &s.size_bytes, &s.free_bytes, &s.used_percent};

	if (nfs_watch_take(&p->nfs, &text, mono_us()))
		tell_soon(p->owner);
	if (strncmp(text, REDUNDANCY_WORD, strlen(REDUNDANCY_WORD)) == 0)
		s.redundancy = (uint32_t)strtoul(text + strlen(REDUNDANCY_WORD), &text, 10);
	for (size_t i = 0; i < ARRAY_SIZE(numbers); i++)
		*numbers[i] = strtoull(text, &text, 10);
	text += *text == ' ';
	snprintf(s.address, sizeof(s.address), "%s", strsep(&text, " "));
	if (own_probe(p) && !text)
		own_probe(p)->passed(p->path);
	succeeded(p, s, text ? text : "");
}

static void own_probe_failed(struct place *p, int status)
{
	if (status == HV_TIMEOUT)
		judge(p, true, true, p->said);
	else
		failed(p, false, own_probe(p)->failure(status, p->said));
}

static void ended(const struct child_result *r, void *user)
{
	struct place *p = user;

	snprintf(p->said, sizeof(p->said), "%s", r->output);
	hv_text_flatten(p->said);
	p->read_only = !host_verbs_of(storage_kind_at(p->path))->probe && r->end == CHILD_EXITED &&
		       r->code == STORAGE_PROBE_READ_ONLY;
	if (p->outdated && r->status != 0 && !p->read_only && p->said[0])
		qb_log(LOG_WARNING, "former storage %s: %s", p->path, p->said);
	if (p->outdated)
		tell_soon(p->owner);
	else if (r->status == 0 || p->read_only)
		read_sight(p);
	else if (own_probe(p) && r->end == CHILD_EXITED)
		own_probe_failed(p, r->code);
	else /* a probe that hung and was killed at last tells nothing new */
		failed(p, p->hangs && r->end == CHILD_SIGNALLED,
		       p->said[0] ? p->said
		       : p->hangs ? "it does not answer"
				  : "its probe ended without an answer");
}

static void spawn(struct place *p, const char *const argv[], int input)
{
	const struct child_spec spec = {
	    .argv = argv, .in = input, .out = CHILD_KEEP, .output_max = sizeof(p->said)};

	child_watch_start(&p->probe, p->owner->loop, QB_LOOP_LOW, &spec, ended, p);
	/* A probe that cannot be started says nothing of the storage. */
	if (child_start_error(p->probe.child))
		child_watch_stop(&p->probe);
}

static void probe(struct place *p, const char *path)
{
	const char *const plain[] = {p->owner->program, path, NULL};
	const char *verb = nfs_watch_asks(&p->nfs, p->began_us) ? "--show-nfs" : "--show";
	const char *const show[] = {p->owner->program, verb, storage_kind_name(p->kind), path,
				    p->source,	       NULL};

	spawn(p, p->source ? show : plain, 0);
}

static void probe_with(struct place *p, const struct probe_verbs *verbs)
{
	_cleanup_free_ char *program = child_program(verbs->program);
	int input = -1;

	if (!verbs->input(p->path, &input)) {
		succeeded(p, (struct sight){.marker = STORAGE_NO_MARKER, .remote = true}, "");
		return;
	}
	if (input < 0)
		return;
	spawn(p, (const char *const[]){program, "show", NULL}, input);
	close(input);
}

static bool rests(const struct place *p)
{
	return own_probe(p) && !p->bad && !p->errors &&
	       mono_us() - p->began_us < own_probe(p)->rest_us;
}

static void begin(struct place *p)
{
	const char *const detach[] = {p->owner->program, "--detach", p->to_detach, p->path, NULL};
	/* By the name, because a place that VMs use may be no storage. */
	const struct probe_verbs *verbs = host_verbs_of(storage_kind_at(p->path))->probe;
	_cleanup_free_ char *folder = NULL;

	p->began_us = mono_us();
	p->outdated = p->to_detach != NULL;
	p->to_detach = NULL;
	if (p->outdated)
		spawn(p, detach, 0);
	else if (verbs)
		probe_with(p, verbs);
	else if (storage_kind_at(p->path) != STORAGE_KIND_POOL)
		probe(p, p->path);
	else if (!pool_place(POOL_PLACE_DIR, p->path + strlen(HV_POOL), &folder))
		failed(p, false, folder);
	else if (folder)
		probe(p, folder);
	else
		succeeded(p, (struct sight){.marker = STORAGE_NO_MARKER, .remote = true}, "");
}

static void look_after(struct place *p)
{
	if (mono_us() - p->began_us < STORAGE_HANG_MS * HV_US_PER_MS)
		return;
	if (p->wanted)
		judge(p, true, true, "it does not answer");
	/* Once it is dead the next one begins. A probe that attaches leads a process group. */
	child_kill(p->probe.child);
}

/* ---- places */

/* First looks and detaching do not wait for their turn, only for room. */
static void begin_due(struct storage_watch *s)
{
	unsigned running = 0;

	for (const struct place *p = s->first; p; p = p->next)
		running += p->probe.child && !p->looked;
	for (struct place *p = s->first; p && running < STORAGE_AT_ONCE; p = p->next) {
		if (p->probe.child ||
		    !(p->to_detach || (p->wanted && (p->outdated || !p->began_us))))
			continue;
		begin(p);
		running++;
	}
}

static void drop_unwanted(struct storage_watch *s)
{
	for (struct place **at = &s->first; *at;) {
		struct place *p = *at;

		if (p->wanted || p->probe.child || p->to_detach) {
			at = &p->next;
			continue;
		}
		*at = p->next;
		free(p->path);
		free(p);
	}
}

static unsigned count_turns(const struct storage_watch *s)
{
	unsigned n = 0;

	for (const struct place *p = s->first; p; p = p->next)
		n += p->wanted;
	return n ? (n + STORAGE_AT_ONCE - 1) / STORAGE_AT_ONCE : 1;
}

static void on_timer(void *data)
{
	struct storage_watch *s = data;
	qb_loop_timer_handle t;
	unsigned turns, i = 0;

	drop_unwanted(s);
	turns = count_turns(s);
	s->turn++;
	for (struct place *p = s->first; p; p = p->next) {
		if (p->probe.child)
			look_after(p);
		else if (p->wanted && i % turns == s->turn % turns && !rests(p))
			begin(p);
		i += p->wanted;
	}
	qb_loop_timer_add(s->loop, QB_LOOP_LOW, STORAGE_EVERY_MS * 1000000ULL, s, on_timer, &t);
}

/* `storage`: the one that is at the place now, or NULL. */
static void set_storage(struct place *p, const Hv__StorageAdd *storage)
{
	enum storage_kind kind = storage ? storage_kind_find(storage->kind) : STORAGE_KIND_FOLDER;

	if (storage ? p->source && p->kind == kind && strcmp(p->source, storage->source) == 0
		    : !p->source)
		return;
	if (p->source && p->kind != kind && storage_kind_has(p->kind, NEEDS_MOUNT))
		p->to_detach = storage_kind_name(p->kind);
	free(p->source);
	p->source = storage ? hv_xstrdup(storage->source) : NULL;
	p->kind = kind;
	p->looked = p->was_writable = false;
	p->nfs.due_us = 0;
	p->outdated = true;
}

/* Returns the place's position, after which the next path is looked for. */
static struct place **want(struct storage_watch *s, struct place **at, const char *path)
{
	while (*at && strcmp((*at)->path, path) < 0)
		at = &(*at)->next;
	if (!*at || strcmp((*at)->path, path) != 0) {
		struct place *p = hv_xcalloc(1, sizeof(*p));

		p->owner = s;
		p->path = hv_xstrdup(path);
		p->next = *at;
		*at = p;
	}
	(*at)->wanted = true;
	return at;
}

struct storage_watch *storage_watch_new(qb_loop_t *loop, const char *program,
					const struct storage_hooks *hooks)
{
	struct storage_watch *s = hv_xcalloc(1, sizeof(*s));

	s->loop = loop;
	s->program = hv_xstrdup(program);
	s->hooks = *hooks;
	the_one = s;
	on_timer(s);
	return s;
}

void storage_watch(struct storage_watch *s, const Hv__HvStorages *wanted)
{
	char *const *paths = wanted->paths;
	struct place **at = &s->first;
	size_t k = 0;

	host_configure(wanted);
	for (struct place *p = s->first; p; p = p->next)
		p->wanted = false;
	for (size_t i = 0; i < wanted->n_paths; i++) {
		bool is_storage =
		    k < wanted->n_storages && strcmp(wanted->storages[k]->place, paths[i]) == 0;

		if (strlen(paths[i]) > HV_PATH_MAX || (i && strcmp(paths[i - 1], paths[i]) >= 0))
			break; /* no list of clusterd's */
		at = want(s, at, paths[i]);
		set_storage(*at, is_storage ? wanted->storages[k++] : NULL);
	}
	for (struct place *p = s->first; p; p = p->next) {
		if (p->wanted)
			continue;
		set_storage(p, NULL);
		p->outdated = true;
	}
	drop_unwanted(s);
	tell_now(s);
}

void storage_watch_hosts(struct storage_watch *s, const Hv__RbdHostsList *hosts)
{
	host_set_hosts(hosts);
	for (struct place *p = s->first; p; p = p->next) {
		if (!host_verbs_of(p->kind)->set_hosts)
			continue;
		p->outdated = true;
		if (p->probe.child) /* it may be about to block a host that is back */
			child_kill(p->probe.child);
	}
	begin_due(s);
}

/* ---- telling */

/* Resolving a link could hang, so a place that leads to NFS through one is left to `check`. */
static void raise_nfs_faults(const char *place)
{
	_cleanup_(nfs_mount_done) struct nfs_mount m = nfs_mount_find("/proc/self/mounts", place);
	const unsigned faults = m.options ? nfs_options_faults(m.options) & ~NFS_LOOKUP_CACHE : 0;

	if (faults)
		condition_raise(CONDITION_NFS_UNSAFE, place, "it is mounted %s",
				nfs_fault_words(faults));
}

void storage_raise_conditions(const struct storage_watch *s, const struct fitness_table *vms)
{
	condition_clear(CONDITION_STORAGE_READ_ONLY, NULL);
	condition_clear(CONDITION_NFS_UNSAFE, NULL);
	for (const struct place *p = s->first; p; p = p->next) {
		if (p->wanted && p->read_only &&
		    (p->was_writable || fitness_table_writes_to(vms, p->path)))
			condition_set(CONDITION_STORAGE_READ_ONLY, p->path, "");
		if (p->wanted && p->sight.remote && fitness_table_writes_to(vms, p->path))
			raise_nfs_faults(p->path);
	}
}

Hv__HvStorage *storage_report(const struct storage_watch *s)
{
	Hv__HvStorage *report = MESSAGE_NEW(hv_storage);

	for (const struct place *p = s->first; p; p = p->next) {
		if (p->wanted && p->bad && report->n_bad < HV_MAX_BAD_STORAGE) {
			Hv__StorageSeen *fault = MESSAGE_NEW(storage_seen);

			fault->path = hv_xstrdup(p->path);
			fault->text = hv_xstrdup(p->why);
			fault->hangs = p->hangs;
			fault->lasts = p->lasts;
			MESSAGE_APPEND(report, bad, fault);
		}
		if (p->source && p->looked) {
			Hv__StorageSight *sight = MESSAGE_NEW(storage_sight);

			sight->place = hv_xstrdup(p->path);
			sight->source = hv_xstrdup(p->source);
			sight->address = hv_xstrdup(p->sight.address);
			sight->marker = p->sight.marker;
			sight->remote = p->sight.remote;
			sight->empty = p->sight.empty;
			sight->redundancy = p->sight.redundancy;
			sight->paths = p->paths.paths;
			sight->paths_epoch = p->paths.epoch;
			sight->nfs_state = p->nfs.sight.state;
			sight->nfs_lease_s = p->nfs.sight.lease_s;
			sight->nfs_server = hv_xstrdup(p->nfs.sight.server);
			sight->nfs_client = hv_xstrdup(p->nfs.sight.client);
			sight->used_percent = (uint32_t)p->sight.used_percent;
			/* The texts of all storages would not fit in a frame. */
			sight->text =
			    hv_xstrdup(report->n_sights < HV_MAX_BAD_STORAGE ? p->why : "");
			MESSAGE_APPEND(report, sights, sight);
		}
	}
	return report;
}

enum hv_rc query_storage_space(struct query *q, const Hv__SpaceQuery *request, Hv__HostSpace *reply)
{
	for (const struct place *p = the_one ? the_one->first : NULL; p; p = p->next) {
		Hv__StorageSpace *space;

		if (!p->source || !p->looked || !p->sight.marker)
			continue;
		space = MESSAGE_NEW(storage_space);
		space->place = hv_xstrdup(p->path);
		space->size_bytes = p->sight.size_bytes;
		space->free_bytes = p->sight.free_bytes;
		space->trash_bytes = trash_watch_bytes(p->path);
		space->used_percent = (uint32_t)p->sight.used_percent;
		MESSAGE_APPEND(reply, storages, space);
	}
	return HV_OK;
}
