/* SPDX-License-Identifier: GPL-2.0-or-later */
/* What hypervisord asks for its guests (proto/luncall.proto). */
#include "storage/lvm/server/guest.h"

#include "hypervisor/storage/image.h"

#define PROGRAM_MS 3000 /* for a program that has just ended */

/* With its leading slash. NULL: the path lies elsewhere. */
static const char *within_of(const char *path)
{
	const char *rest = text_after(path, server.place);

	return rest && *rest == '/' ? rest : NULL;
}

/* A guest's device counts before the name, which may have changed since. */
struct file *guest_find(const Hv__LunCall *call, struct look *l)
{
	_cleanup_catalog_ struct catalog *c = catalog_get();
	const char *within = c ? within_of(call->path) : NULL;
	const Hv__LunEntry *e = within ? table_resolve(c->t, within) : NULL;
	uint64_t number = within && call->verb != LUN_CALL(USE) ? device_at(within) : 0;
	_cleanup_file_ struct file *f = NULL;

	if (!number && e && S_ISREG(e->mode))
		number = e->number;
	if (c && !number)
		request_note(ENOENT, "%s does not exist", call->path);
	f = number ? file_ref(number) : NULL;
	return f && file_look_in(f, c, l) ? steal_ptr(f) : NULL;
}

/* Beyond the end of a file that does not fill its volume lies a former volume's data. */
bool guest_map(struct file *f, struct look *l, Hv__LunMode mode, const char *arriving_vm)
{
	uint64_t logged, bytes;

	if (!file_hold(f, l, mode, arriving_vm, &logged))
		return false;
	bytes = l->length.fills_volume ? logged : roundup(l->length.bytes, members_sector_bytes());
	if (!bytes)
		return refuse(EINVAL, "%s is empty", l->entry->name);
	if (bytes > logged || (!l->length.fills_volume && l->length.valid < l->length.bytes))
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

/* A device has whole sectors. The file gets them too, or a copy would lack what the guest writes to the last one. */
static bool fill_last_sector(struct file *f, struct look *l)
{
	const uint64_t bytes = roundup(l->length.bytes, members_sector_bytes());

	return members_sector_bytes() == S_BLKSIZE || bytes == l->length.bytes ||
	       (file_hold(f, l, MODE(WRITE), "", NULL) && content_extend(f, l, bytes));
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
	if (l->length.fills_volume || !call->writes)
		return true;
	if (!call->qcow2)
		return call->arrives || fill_last_sector(f, l);
	if (!content_measure(l, &image) || !guest_growth(call, l, &g))
		return false;
	if (l->length.bytes && !image.cluster_bytes)
		return refuse(EINVAL, "%s is no qcow2 image, or its header is damaged", call->path);
	/* A disk from before the choice of full size may not fit as a whole, and must still start. */
	g.full_size &=
	    room_fits(table_space(l->catalog->t), growth_least(&g) - g.capacity, ROOM_ORDINARY);
	return volume_grow(f, l, (struct need){growth_least(&g), growth_wanted(&g), FOR_COMMAND},
			   FOR_WORK) &&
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
	    !guest_map(f, l, MAX(mode, f->mapped), call->arrives ? call->vm : ""))
		return false;
	if (!device_link(f, l, within_of(call->path)))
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
	_cleanup_file_ struct file *f = guest_find(call, &l);
	struct growth g = {0};

	if (!f || !activate(f, &l, call))
		return false;
	if (call->writes) { /* this host may die before it notices the first write */
		date_watch(f);
		date_set(f, wall_ns());
	}
	if (!date_store(f) || (call->qcow2 && !(guest_growth(call, &l, &g) &&
						read_backing(&l, g.image.cluster_bytes, reply))))
		return false;
	if (call->qcow2 && call->writes)
		guest_begins(f, &l, call, g);
	guest_describe(f, g, reply);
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
	_cleanup_file_ struct file *f = guest_find(call, &l);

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
