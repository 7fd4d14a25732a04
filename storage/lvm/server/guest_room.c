/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The room of volumes that a QEMU writes to. */
#include "storage/lvm/server/guest.h"

#define DEFAULT_CLUSTER_BYTES (64 << 10)
#define BEGIN_MS 3000 /* for a lock whose queue does not move */

/* libvirt formats some images itself, so one may have no header yet. */
bool guest_growth(const Hv__LunCall *call, const struct look *l, struct growth *ret)
{
	*ret = (struct growth){.capacity = table_capacity(l->volume),
			       .more_bytes = call->more_bytes,
			       .storage_bytes = table_bytes(l->catalog->t),
			       .full_size = log_facts().full_size};
	if (!content_measure(l, &ret->image))
		return false;
	if (!ret->image.cluster_bytes)
		ret->image.cluster_bytes = DEFAULT_CLUSTER_BYTES;
	ret->image.disk_bytes = MAX(ret->image.disk_bytes, call->disk_bytes);
	if (ret->image.used_bytes > ret->capacity + growth_ahead(ret->storage_bytes))
		ret->image.used_bytes = 0; /* damaged refcounts must not take the whole storage */
	ret->image.used_bytes = MAX(ret->image.used_bytes, MIN(call->used_bytes, ret->capacity));
	return true;
}

/* ---- when a volume is due */

/* It stays the same for a device's size, so that it tells whether the guest has written since. */
static uint64_t due_bytes(struct file *f, struct growth g)
{
	GUARD(&f->view);

	g.capacity = f->device_bytes;
	if (f->due_for != g.capacity)
		f->due_bytes = growth_due(&g);
	f->due_for = g.capacity;
	return f->due_bytes;
}

static void forget_due(struct file *f)
{
	GUARD(&f->view);

	f->due_for = 0;
}

static bool is_copy(struct file *f, Hv__LunCall__Purpose purpose)
{
	GUARD(&f->view);

	if (purpose != LUN_PURPOSE(UNTOLD) && purpose != LUN_PURPOSE(SPARE))
		f->is_copy = purpose == LUN_PURPOSE(COMMAND);
	return f->is_copy;
}

void guest_describe(struct file *f, struct growth g, Hv__LunReply *reply)
{
	reply->bytes = f->device_bytes;
	reply->used_bytes = g.image.used_bytes;
	reply->threshold_bytes =
	    g.image.cluster_bytes && f->mapped == MODE(WRITE) ? due_bytes(f, g) : 0;
}

/* ---- what it needs */

/* Something is about to be written at once. A disk from before the choice of full size may not fit as a whole. */
static struct need need_ahead(const Hv__LunCall *call, struct growth g)
{
	const bool is_command = call->purpose == LUN_PURPOSE(COMMAND);
	const uint64_t wanted = growth_wanted(&g);

	if (call->purpose == LUN_PURPOSE(SPARE))
		return (struct need){.wanted = wanted, .purpose = FOR_COMMAND};
	g.full_size &= is_command;
	return (struct need){growth_least(&g), wanted, is_command ? FOR_COMMAND : FOR_WRITER};
}

/* An idle guest gets room only where that is ample, or was promised. */
static struct need need_now(struct file *f, const struct look *l, struct growth g, bool copies)
{
	const struct space space = table_space(l->catalog->t);
	const uint64_t whole = growth_least(&g);
	const bool is_due = g.image.used_bytes >= due_bytes(f, g);
	uint64_t wanted;

	if (!is_due && whole > g.capacity && room_fits(space, whole - g.capacity, ROOM_ORDINARY))
		return (struct need){whole, growth_wanted(&g), FOR_COMMAND};
	g.full_size = false;
	wanted = growth_wanted(&g);
	if (is_due && wanted > g.capacity)
		return (struct need){g.capacity + 1, wanted, copies ? FOR_COMMAND : FOR_GROWTH};
	if (space.free_bytes < room_for_trash(space) + 2 * (wanted - g.capacity))
		wanted = 0;
	return (struct need){.wanted = wanted, .purpose = FOR_COMMAND};
}

/* ---- growing */

static bool refuse_while_shared(const Hv__LunCall *call)
{
	return refuse(EBUSY, "%s cannot grow while another host has it open", call->path);
}

static bool resize_raw(struct file *f, struct look *l, const Hv__LunCall *call)
{
	_cleanup_message_ Hv__LunAnswer *a = log_ask(LOG_REQUEST(LOOK, .volume = f->number));
	GUARD(&f->busy);

	if (!a || f->mapped != MODE(WRITE))
		return a != NULL;
	if (a->others)
		return refuse_while_shared(call);
	return content_extend(f, l, call->disk_bytes) && guest_map(f, l, MODE(WRITE), "");
}

static bool enlarge_device(struct file *f, struct look *l, const Hv__LunCall *call)
{
	GUARD(&f->busy);

	if (f->mapped != MODE(WRITE))
		return true;
	return guest_map(f, l, MODE(WRITE), "") &&
	       (f->device_bytes == table_capacity(l->volume) || refuse_while_shared(call));
}

/* Waits for the lock without `busy`, so that the guest may end and start elsewhere meanwhile. */
static bool grow_image(struct file *f, struct look *l, const Hv__LunCall *call, struct need need)
{
	/* The volume may have room that the device lacks, since a migration or a crash. */
	if (!volume_grow(f, l, need, FOR_GUEST) &&
	    !(request.error == ENOSPC && f->device_bytes < table_capacity(l->volume) &&
	      !call->disk_bytes && !call->more_bytes))
		return false;
	return f->device_bytes == table_capacity(l->volume) || enlarge_device(f, l, call);
}

void guest_begins(struct file *f, struct look *l, const Hv__LunCall *call, struct growth g)
{
	g.full_size = false;
	forget_due(f);
	if (call->arrives || !l->length.fills_volume || !growth_is_short(&g))
		return;
	request.patience_ms = BEGIN_MS;
	request_advanced();
	if (!grow_image(f, l, call,
			(struct need){.wanted = growth_wanted(&g), .purpose = FOR_COMMAND}))
		request_log();
	request.patience_ms = 0;
}

/* Of a stopped VM's disk. It cannot be made smaller again, and would not start without its room. */
static bool prepare_resize(struct file *f, struct look *l, const Hv__LunCall *call)
{
	const struct space space = table_space(l->catalog->t);
	struct need need = {.least = call->disk_bytes, .purpose = FOR_COMMAND};
	struct growth g;

	if (call->qcow2 && (!l->volume || !log_facts().full_size))
		return true;
	if (!l->volume)
		return room_fits(space, need.least, ROOM_ORDINARY) ||
		       lvm_refuse_as_full(space, need.least);
	if (call->qcow2 && !guest_growth(call, l, &g))
		return false;
	if (call->qcow2)
		need = need_ahead(call, g);
	return volume_grow(f, l, need, FOR_WORK);
}

bool guest_room(const Hv__LunCall *call, Hv__LunReply *reply)
{
	_cleanup_look_ struct look l = {0};
	_cleanup_file_ struct file *f = guest_find(call, &l);
	const bool copies = f && is_copy(f, call->purpose);
	const bool is_ahead = call->disk_bytes || call->more_bytes;
	struct growth g = {0};
	bool ok = true;

	if (!f || !f->mapped)
		return f && (!call->disk_bytes || prepare_resize(f, &l, call));
	if ((l.length.fills_volume || call->qcow2) && !guest_growth(call, &l, &g))
		return false;
	if (!call->qcow2 && call->disk_bytes % members_sector_bytes())
		return refuse(EINVAL,
			      "storage %s has sectors of %u bytes, and a raw disk there needs a "
			      "multiple of that: resize the disk",
			      server.name, members_sector_bytes());
	if (f->mapped == MODE(WRITE) && l.length.fills_volume)
		ok = grow_image(f, &l, call,
				is_ahead ? need_ahead(call, g) : need_now(f, &l, g, copies));
	else if (f->mapped == MODE(WRITE) && call->disk_bytes > f->device_bytes)
		ok = resize_raw(f, &l, call);
	if (call->disk_bytes)
		forget_due(f);
	guest_describe(f, g, reply);
	return ok;
}
