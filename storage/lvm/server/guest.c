/* SPDX-License-Identifier: GPL-2.0-or-later */
/* What hypervisord asks for its guests (proto/luncall.proto). */
#include "storage/lvm/server/files.h"

#include "hypervisor/storage/image.h"

#define PROGRAM_MS 3000 /* for a program that has just ended */
#define DEFAULT_CLUSTER_BYTES (64 << 10)

/* With its leading slash. NULL: the path lies elsewhere. */
static const char *within(const Hv__LunCall *call)
{
	const char *rest = text_after(call->path, server.place);

	return rest && *rest == '/' ? rest : NULL;
}

/* A guest's device counts before the name, which may have changed since. */
static struct file *find(const Hv__LunCall *call, struct look *l)
{
	_cleanup_catalog_ struct catalog *c = catalog_get();
	const Hv__LunEntry *e = c && within(call) ? table_resolve(c->t, within(call)) : NULL;
	uint64_t number =
	    c && within(call) && call->verb != LUN_CALL(USE) ? device_at(within(call)) : 0;
	_cleanup_file_ struct file *f = NULL;

	if (!number && e && S_ISREG(e->mode))
		number = e->number;
	if (c && !number)
		request_note(ENOENT, "%s does not exist", call->path);
	f = number ? file_ref(number) : NULL;
	return f && file_look_in(f, c, l) ? steal_ptr(f) : NULL;
}

/* libvirt formats some images itself, so one may have no header yet. */
static bool measure(const Hv__LunCall *call, const struct look *l, struct growth *ret)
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

static void describe(const struct file *f, struct growth g, Hv__LunReply *reply)
{
	reply->bytes = g.capacity = f->device_bytes;
	reply->used_bytes = g.image.used_bytes;
	reply->threshold_bytes =
	    g.image.cluster_bytes && f->mapped == MODE(WRITE) ? growth_threshold(&g) : 0;
}

/* With `busy`. Beyond the end of a file that does not fill its volume lies a former volume's data. */
static bool hold_and_map(struct file *f, struct look *l, Hv__LunMode mode, const char *arriving_vm)
{
	uint64_t logged, bytes;

	if (!file_hold(f, l, mode, arriving_vm, &logged))
		return false;
	bytes = l->length.fills_volume ? logged : roundup(l->length.bytes, members_sector_bytes());
	if (!bytes)
		return refuse(EINVAL, "%s is empty", l->entry->name);
	if (bytes > logged || l->length.valid < l->length.bytes)
		return refuse(EBUSY, "%s has just been changed on another host", l->entry->name);
	return device_map(f, l, mode, bytes);
}

/* ---- use */

/* QEMU would see these programs' locks if it opened the file itself. */
static bool await_programs(struct file *f, const Hv__LunCall *call)
{
	const uint64_t until_ms = mono_ms() + PROGRAM_MS;

	while (f->writers || (call->writes && f->mapped != MODE(WRITE) &&
			      byte_is_locked(byte_locks_open(f), QEMU_BARS_WRITERS, 1)))
		if (!file_pause(f, until_ms))
			return refuse(EBUSY, "%s is in use by a program on this host", call->path);
	return true;
}

/* Only an image's first use waits for the storage's lock. */
static bool prepare(struct file *f, struct look *l, const Hv__LunCall *call)
{
	struct image_use image;
	struct growth g;

	if (!content_seal(f, l, false))
		return false;
	if (l->length.fills_volume && !call->qcow2)
		return refuse(EINVAL, "%s is a qcow2 image: give the disk that format", call->path);
	if (l->length.fills_volume || !call->qcow2 || !call->writes)
		return true;
	if (!content_measure(l, &image) || !measure(call, l, &g))
		return false;
	if (l->length.bytes && !image.cluster_bytes)
		return refuse(EINVAL, "%s is no qcow2 image, or its header is damaged", call->path);
	return volume_grow(f, l, growth_least(&g), growth_wanted(&g), FOR_WORK) &&
	       content_seal(f, l, true);
}

/*
 * A hold is returned only after its device is gone. So the device proves the hold without the log, and no
 * other host has written to the volume or grown it. Only a migration gives a second host a hold for writing.
 */
static bool is_usable_without_log(const struct file *f, Hv__LunMode mode, const Hv__LunCall *call)
{
	Hv__LunMode others;

	return f->mapped >= mode && !f->is_doubtful && !call->arrives &&
	       log_is_stalled(f->number, &others) && others != MODE(WRITE);
}

static bool activate(struct file *f, struct look *l, const Hv__LunCall *call)
{
	const Hv__LunMode mode = call->writes ? MODE(WRITE) : MODE(READ);
	GUARD(&f->busy);

	if (!await_programs(f, call) || !prepare(f, l, call) || !request_goes_on())
		return false;
	if (!is_usable_without_log(f, mode, call) &&
	    !hold_and_map(f, l, MAX(mode, f->mapped), call->arrives ? call->vm : ""))
		return false;
	if (!device_link(f, l, within(call)))
		return false;
	device_pin(f, call->vm, MAX(call->pin_s, 1));
	file_release(f);
	return true;
}

static bool read_backing(struct look *l, uint64_t cluster_bytes, Hv__LunReply *reply)
{
	_cleanup_free_ void *header = hv_xcalloc(cluster_bytes, 1);
	char name[IMAGE_BASE_SIZE] = "", format[IMAGE_FORMAT_SIZE];
	_cleanup_close_ int fd = -1;

	if (!volume_read(l, header, cluster_bytes, 0))
		return false;
	fd = file_in_memory("header", header, cluster_bytes);
	if (fd < 0)
		return refuse_plainly(errno);
	image_base_name(fd, name);
	image_base_format(fd, format);
	message_set(&reply->backing, name);
	message_set(&reply->backing_format, format);
	return true;
}

bool guest_use(const Hv__LunCall *call, Hv__LunReply *reply)
{
	_cleanup_look_ struct look l = {0};
	_cleanup_file_ struct file *f = find(call, &l);
	struct growth g = {0};

	if (!f || !activate(f, &l, call))
		return false;
	if (call->writes) { /* this host may die before it notices the first write */
		date_watch(f);
		date_set(f, wall_ns());
	}
	if (!date_store(f) || (call->qcow2 && !(measure(call, &l, &g) &&
						read_backing(&l, g.image.cluster_bytes, reply))))
		return false;
	describe(f, g, reply);
	return true;
}

/* ---- ending */

static bool make_read_only(struct file *f, const struct look *l)
{
	GUARD(&f->busy);

	if (f->mapped != MODE(WRITE) || byte_is_locked(device_open(f), QEMU_WRITES, 1))
		return true;
	if (!device_map(f, l, MODE(READ), f->device_bytes))
		return false;
	file_release(f);
	return true;
}

bool guest_stop_writing(const Hv__LunCall *call)
{
	_cleanup_look_ struct look l = {0};
	_cleanup_file_ struct file *f = find(call, &l);

	return f && make_read_only(f, &l) && date_store(f);
}

static void unpin(struct file *f, void *vm)
{
	device_pin(f, vm, 0);
}

void guest_unpin(const Hv__LunCall *call)
{
	files_each(unpin, call->vm);
	devices_sweep();
}

/* ---- room */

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
	return content_extend(f, l, call->disk_bytes) && hold_and_map(f, l, MODE(WRITE), "");
}

static bool enlarge_device(struct file *f, struct look *l, const Hv__LunCall *call)
{
	GUARD(&f->busy);

	if (f->mapped != MODE(WRITE))
		return true;
	return hold_and_map(f, l, MODE(WRITE), "") &&
	       (f->device_bytes == table_capacity(l->volume) || refuse_while_shared(call));
}

/* Waits for the lock without `busy`, so that the guest may end and start elsewhere meanwhile. */
static bool grow_image(struct file *f, struct look *l, const Hv__LunCall *call,
		       const struct growth *g)
{
	const uint64_t wanted = growth_wanted(g);
	struct growth thin = *g;

	/* A disk from before the choice of full size may not fit as a whole, and must still grow. */
	thin.full_size &= call->disk_bytes != 0;
	if (wanted > g->capacity &&
	    !volume_grow(f, l, MAX(growth_least(&thin), g->capacity + 1), wanted, FOR_GUEST) &&
	    !(request.error == ENOSPC && f->device_bytes < g->capacity &&
	      growth_least(&thin) == g->capacity))
		return false;
	return f->device_bytes == table_capacity(l->volume) || enlarge_device(f, l, call);
}

bool guest_room(const Hv__LunCall *call, Hv__LunReply *reply)
{
	_cleanup_look_ struct look l = {0};
	_cleanup_file_ struct file *f = find(call, &l);
	struct growth g = {0};
	bool ok = true;

	if (!f || !f->mapped)
		return f != NULL;
	if ((l.length.fills_volume || call->qcow2) && !measure(call, &l, &g))
		return false;
	if (f->mapped == MODE(WRITE) && l.length.fills_volume)
		ok = grow_image(f, &l, call, &g);
	else if (f->mapped == MODE(WRITE) && call->disk_bytes > f->device_bytes)
		ok = resize_raw(f, &l, call);
	describe(f, g, reply);
	return ok;
}
