/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The steps of a copy. Each arrow is a write of the state.
 *
 *   open round -> sealed: the overlays go into the layers -> lowering: the layers go into the disks -> open round
 *
 * A held copy leaves out the lowering, and is `ahead` until it is free again.
 */
#include "hypervisor/vm_replica/keep.h"

#include "base/clock.h"
#include "hypervisor/backup/bitmap.h"
#include "hypervisor/definition/domain_guest.h"
#include "hypervisor/definition/hardware.h"
#include "hypervisor/vm_replica/host_files.h"

#include <string.h>

#define FIRST_TERM 1
#define FROZEN_WAIT_MS 45000   /* a hold waits so long for a frozen round to begin, */
#define FROZEN_ROUND_MS 600000 /* and so long for one whose blocks are arriving */

static Hv__KeptRound *round_copy(const Hv__KeptRound *from)
{
	Hv__KeptRound *r = MESSAGE_NEW(kept_round);

	*r = *from;
	r->xml = hv_xstrdup(from->xml);
	return r;
}

const char *copy_definition(const struct keeper *k, const Hv__KeptRound *r)
{
	return r && *r->xml ? r->xml : k->duty->xml;
}

static bool is_torn(const Hv__KeptCopy *copy)
{
	return !copy->applied || *copy->applied->xml || copy->lowering;
}

void copy_store(struct keeper *k)
{
	/* Blocks go straight to the disks of a copy that is not whole. */
	KEPT_EACH (d, k->copy)
		if (!k->copy->latest)
			d->moved_bytes = 0;
	k->copy->moved_round = k->copy->applied ? k->copy->applied->date_ms : 0;
	damage_note_disks(k);
	state_store(k);
}

/* ---- a whole round */

static char *adopt(const struct keeper *k, const Hv__RoundFiles *files, const char *home)
{
	_cleanup_free_ char *folder = home ? hv_xstrdup(home) : place_new_folder(k, NULL);

	return definition_adopt(&(struct arrival){
	    files->xml, copy_definition(k, k->copy->latest), k->duty->uuid, k->duty->name,
	    k->duty->keep, files->bridges, files->n_bridges, k->copy, files->seed.len, folder,
	    k->duty->term > FIRST_TERM, files->remapped, files->n_remapped, home != NULL});
}

static void take_small_files(Hv__KeptCopy *copy, const Hv__RoundFiles *files)
{
	message_freep(&copy->firmware);
	copy->firmware = files->firmware ? message_copy(&files->firmware->base) : NULL;
	free(copy->seed.data);
	copy->seed = files->seed;
	copy->seed.data = copy->seed.len ? hv_xmemdup(copy->seed.data, copy->seed.len) : NULL;
}

/* Only in memory: a refusal ends the program, and the stored state is as before. */
static void take_files(struct keeper *k, Hv__RoundPoint *point, Hv__KeptRound *round)
{
	struct session *s = &k->session;
	Hv__KeptCopy *copy = k->copy;
	_cleanup_free_ char *xml = NULL;

	if (point->files) {
		message_freep(&s->files);
		s->files = steal_ptr(point->files);
		take_small_files(copy, s->files);
	}
	KEPT_EACH (d, copy) {
		if (level_for_blocks(k, d) == LEVEL_DISK) /* its date goes into the stamp */
			level_sync(k, d, LEVEL_DISK);
		d->bytes = disks_is_announced(k, d) ? round_disk(s->disks, d->name)->bytes : 0;
		d->fresh = false;
	}
	xml = k->duty->keep->of_host ? NULL : adopt(k, s->files, NULL);
	if (xml)
		message_set(&round->xml, xml);
	levels_check_room(k);
}

void copy_seal(struct keeper *k, Hv__RoundPoint *point)
{
	Hv__KeptRound *round = MESSAGE_NEW(kept_round);
	struct session *s = &k->session;
	Hv__KeptCopy *copy = k->copy;
	bool idle = !s->changed && !point->files;

	message_set(&round->xml, copy->latest ? copy->latest->xml : "");
	if (!idle)
		take_files(k, point, round);
	state_age(k);
	round->date_ms = s->begun_date_ms;
	round->age_ms = k->aged_ms - s->begun_ms;
	round->frozen = point->frozen;
	round->stopped = point->stopped;
	round->last_round = point->last_round;
	round->serial = k->duty->keep->of_host ? s->serial : 0;
	message_freep(&copy->latest);
	copy->latest = round;
	message_set(&copy->damage, "");
	copy->held &= !copy->in_doubt; /* only the new round may be read */
	copy->in_doubt = false;
	copy->sealed = !idle;
	copy->ahead |= !idle;
	copy->lowering = copy->ahead && !copy->held;
	if (!copy->ahead) {
		message_freep(&copy->applied);
		copy->applied = round_copy(round);
	}
	s->changed = false;
	copy_store(k);
}

static void lower(struct keeper *k)
{
	Hv__KeptCopy *copy = k->copy;

	state_mark_torn(k, true);
	KEPT_EACH (d, copy)
		if (d->bytes)
			level_merge(k, d, LEVEL_LAYER);
	if (copy->has_bitmap)
		turn_remove_bitmaps(k);
	place_small_files(k, copy_definition(k, copy->latest));
	place_drop_nvram(k, copy_definition(k, copy->applied), copy_definition(k, copy->latest));
	damage_note_small_files(k, copy_definition(k, copy->latest));
	disks_remove_gone(k);
	message_freep(&copy->applied);
	copy->applied = round_copy(copy->latest);
	message_freep(&copy->firmware);
	copy->firmware = NULL;
	free(steal_ptr(copy->seed.data));
	copy->seed.len = 0;
	copy->ahead = copy->lowering = false;
}

void copy_merge(struct keeper *k)
{
	Hv__KeptCopy *copy = k->copy;

	if (!copy->sealed && !copy->lowering)
		return;
	KEPT_EACH (d, copy)
		if (copy->sealed && d->bytes)
			level_merge(k, d, LEVEL_ROUND);
	copy->sealed = false;
	if (copy->lowering)
		lower(k);
	copy_store(k);
	state_mark_torn(k, is_torn(copy));
}

void copy_take_paths(struct keeper *k, const char *home)
{
	_cleanup_free_ char *xml = adopt(k, k->session.files, home);

	hv_assert(xml);
	message_set(&k->copy->latest->xml, xml);
	take_small_files(k->copy, k->session.files);
	k->copy->ahead = k->copy->lowering = true;
	copy_store(k);
	copy_merge(k);
}

/* ---- opening */

/* The disks of the duty's definition are all there is. `round` is the one in them; NULL: none is known. */
static void begin_anew(struct keeper *k, const Hv__KeptRound *round)
{
	_cleanup_message_ Hv__KeptRound *known = round ? round_copy(round) : NULL;
	_cleanup_doc_ xmlDocPtr own = xml_read(k->duty->xml);
	_cleanup_message_ Hv__KeptCopy *former = k->copy;
	Hv__KeptCopy *copy = MESSAGE_NEW(kept_copy);
	bool whole = known != NULL;

	for (size_t i = 0; k->copy && i < k->copy->n_disks; i++)
		move_abandon(k, k->copy->disks[i]);
	k->copy = copy;
	move_inherit_leftovers(k, former);
	TREE_NAMED (disk, tree_section(own, "devices"), "disk") {
		_cleanup_free_ char *path = disks_own_file(disk);
		Hv__KeptDisk *d;

		if (!path || is_skipped(k->duty->keep, device_key(disk)))
			continue;
		place_prepare(k, path);
		if (!disk_exists(path)) {
			whole = false;
			continue;
		}
		d = disks_add(copy, device_key(disk), path);
		if (storage_at_has(path, CAN_TRACK)) /* it was the source until now */
			image_tidy(path, REPLICA_BITMAP_PREFIX, NULL, 0);
		level_delete(k, d, LEVEL_ROUND, DELETE_SCRATCH);
		level_delete(k, d, LEVEL_LAYER, DELETE_COPIED);
		if (damage_of_file(NULL, path, path, true))
			d->bytes = 1; /* not known; damage_examine() says why */
		else
			d->bytes = level_bytes(k, d, LEVEL_DISK);
	}
	if (whole) {
		copy->latest = steal_ptr(known);
		copy->applied = round_copy(copy->latest);
	}
	damage_examine(k);
	damage_note_small_files(k, k->duty->xml);
}

/* Has somebody given a disk another file at this site? */
static bool has_moved(const struct keeper *k)
{
	_cleanup_doc_ xmlDocPtr own = xml_read(copy_definition(k, k->copy->latest));

	KEPT_EACH (d, k->copy) {
		_cleanup_free_ char *path = disks_own_file(device_find(own, d->name));

		if (d->bytes && path && strcmp(path, d->path) != 0)
			return true;
	}
	return false;
}

static bool has_lost_a_layer(const struct keeper *k)
{
	KEPT_EACH (d, k->copy)
		if (d->bytes && k->copy->latest && !k->copy->lowering &&
		    damage_took_overlay(k, d, LEVEL_LAYER))
			return true;
	return false;
}

static void fall_back_to_disks(struct keeper *k)
{
	_cleanup_free_ char *doubt = k->copy->in_doubt ? hv_xstrdup(k->copy->damage) : NULL;

	begin_anew(k, is_torn(k->copy) ? NULL : k->copy->applied);
	if (!doubt || !k->copy->latest)
		return;
	message_set(&k->copy->damage, doubt);
	k->copy->in_doubt = true;
}

/* The files go first, because a storage that they have filled takes no state. */
static void drop_open_round(struct keeper *k)
{
	KEPT_EACH (d, k->copy)
		level_delete(k, d, LEVEL_ROUND, DELETE_SCRATCH);
	if (k->copy->latest)
		disks_remove_fresh(k);
	message_freep(&k->copy->basis);
	k->copy->basis = NULL;
}

/*
 * Is the stored state still true? The VM may have run here since the copy was closed, but not in the
 * same term. A failover that is cancelled may leave the only definition that fits the disks here.
 */
static bool still_counts(const struct keeper *k)
{
	const Hv__KeptCopy *copy = k->copy;
	bool needed = k->duty->keep->close || k->duty->keep->of_host || copy->in_doubt ||
		      (copy->applied && *copy->applied->xml);

	return strcmp(copy->link, k->duty->link) == 0 &&
	       (!copy->closed || (needed && copy->term == k->duty->term));
}

/* A copy that was closed before it was whole has never run. */
static bool is_cut_short(const struct keeper *k)
{
	return k->copy->closed && !k->copy->latest && k->copy->term == k->duty->term;
}

static void load(struct keeper *k)
{
	const Hv__KeepDuty *keep = k->duty->keep;
	Hv__KeptRound logged = HV__KEPT_ROUND__INIT;

	logged.date_ms = keep->whole_s * 1000;
	k->copy = state_load(k);
	if (!k->copy) {
		begin_anew(k, keep->whole && !state_is_torn(k) ? &logged : NULL);
	} else if (!still_counts(k)) {
		begin_anew(k, keep->whole && !is_cut_short(k) ? &logged : NULL);
	} else if (has_moved(k)) {
		begin_anew(k, NULL);
	} else {
		/* A keeper of 0.17.0 merges rounds into the disks alone. */
		KEPT_EACH (d, k->copy)
			if (!k->copy->applied || k->copy->applied->date_ms != k->copy->moved_round)
				d->moved_bytes = 0;
		damage_examine(k);
		if (has_lost_a_layer(k))
			fall_back_to_disks(k);
	}
}

/*
 * A killed keeper leaves blocks and renamed files that are not durable. The sender skips blocks whose
 * hashes match, and QEMU flushes no image that it has not written to.
 */
static void sync_files(const struct keeper *k)
{
	storage_sync(k->home);
	KEPT_EACH (d, k->copy)
		for (enum level level = LEVEL_DISK; level <= LEVEL_ROUND; level++)
			level_sync(k, d, level);
}

void copy_open(struct keeper *k)
{
	k->home = host_home(k->duty);
	if (!k->home)
		k->home = state_home(k, k->duty->xml);
	load(k);
	sync_files(k);
	copy_merge(k);
	k->copy->closed &= k->duty->keep->close;
	if (!k->copy->closed)
		state_mark_torn(k, is_torn(k->copy));
	if (k->copy->term != k->duty->term || k->duty->keep->close)
		drop_open_round(k);
	if (k->duty->keep->of_host && !*k->copy->link)
		turn_take_basis(k);
	message_set(&k->copy->link, k->duty->link);
	k->copy->term = k->duty->term;
	copy_store(k);
}

/* ---- the duty */

static void move_home(struct keeper *k, char *home)
{
	_cleanup_free_ char *former = k->home;
	_cleanup_free_ char *next = state_path(k, home, "");

	place_prepare(k, next);
	k->home = home;
	copy_store(k);
	state_mark_torn(k, is_torn(k->copy));
	state_leave(k, former);
	disks_tidy_folder(k, former);
}

static void follow_definition(struct keeper *k)
{
	Hv__KeptRound *applied = k->copy->applied, *latest = k->copy->latest;
	_cleanup_free_ char *home = state_home(k, k->duty->xml);

	if (applied && *applied->xml && definition_same(applied->xml, k->duty->xml)) {
		if (strcmp(latest->xml, applied->xml) == 0)
			message_set(&latest->xml, "");
		message_set(&applied->xml, "");
		copy_store(k);
		state_mark_torn(k, false);
	}
	if (strcmp(home, k->home) != 0 && !k->duty->keep->of_host)
		move_home(k, steal_ptr(home));
	if (has_moved(k))
		fail(HV_TRY_AGAIN,
		     "a disk of the replica has another file, so it is compared anew");
}

static bool may_hold(const struct keeper *k)
{
	const Hv__KeptRound *r = k->copy->applied;
	bool may_come =
	    !k->freeze_tried && k->session.fd >= 0 && strstr(k->duty->xml, DOMAIN_AGENT_CHANNEL);
	bool under_way = k->session.asked_frozen && k->session.changed;

	return r && (!k->duty->keep->want_frozen || !may_come || r->stopped || r->frozen ||
		     mono_ms() - k->hold_ms >= (under_way ? FROZEN_ROUND_MS : FROZEN_WAIT_MS));
}

static void release(struct keeper *k)
{
	session_rest(&k->session);
	k->copy->held = false;
	k->copy->lowering = k->copy->ahead;
	copy_store(k);
	copy_merge(k);
}

/* Without the last round of a handover, the guest will have gone back in time. */
static void next_generation(struct keeper *k)
{
	Hv__KeptCopy *copy = k->copy;
	_cleanup_doc_ xmlDocPtr doc = xml_read(copy_definition(k, copy->latest));
	_cleanup_free_ char *xml = NULL;

	if (copy->latest->last_round || !hardware_next_generation(doc))
		return;
	xml = xml_text(doc);
	message_set(&copy->latest->xml, xml);
	message_set(&copy->applied->xml, xml);
}

static void close_copy(struct keeper *k)
{
	if (k->session.fd >= 0)
		sender_refuse(k->session.fd, HV_REFUSED,
			      "the replica is being taken over, and takes no more syncs");
	session_end(k, HV_OK, NULL);
	free(steal_ptr(k->problem));
	KEPT_EACH (d, k->copy)
		move_abandon(k, d);
	drop_open_round(k);
	release(k);
	if (k->copy->latest) {
		disks_remove_gone(k);
		place_renew_firmware(copy_definition(k, k->copy->latest));
		next_generation(k);
	}
	k->copy->closed = true;
	copy_store(k);
	state_mark_torn(k, !k->copy->latest);
}

void copy_follow(struct keeper *k)
{
	const Hv__KeepDuty *keep = k->duty->keep;
	bool hold = keep->hold && !keep->close;

	if (!hold || !k->hold_ms) {
		k->hold_ms = hold ? mono_ms() : 0;
		k->freeze_tried = k->session.asked_frozen = false;
	}
	if (keep->close && !k->copy->closed) {
		close_copy(k);
	} else if (!hold && k->copy->held) {
		release(k);
	} else if (hold && !k->copy->held && may_hold(k)) {
		copy_need_untouched(k);
		k->copy->held = true;
		copy_store(k);
	}
}

void copy_take_duty(struct keeper *k)
{
	copy_need_untouched(k);
	follow_definition(k);
	move_delete_leftovers(k);
	copy_follow(k);
}
