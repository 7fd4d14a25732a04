/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * A file's data, as programs see it in the folder. A small file is changed in memory, and stored whole at a sync.
 * It gets a volume when it outgrows SMALL_MAX, turns out to be a qcow2 or ISO image, or is given to a guest.
 */
#include "storage/lvm/server/files.h"

#include "storage/guest_path.h"

#include <endian.h>

#define BASE_OFFSET_AT 8 /* in a qcow2 header */
#define ISO_MAGIC "CD001"
#define ISO_MAGIC_AT 32769
#define STEP_MIN (16 * HV_MIB)
#define STEP_PART 8
#define STEP_TIMES 15
#define SPARE_PART 64 /* of the room that is left */
#define CLUSTER_MAX (2 * HV_MIB)
#define DEVICE_MS 2000 /* for a guest that has just ended */

static void set_length(struct file *f, struct length length)
{
	GUARD(&f->view);

	f->length = length;
	f->is_dirty = true;
}

static void set_clean(struct file *f, uint64_t serial)
{
	GUARD(&f->view);

	f->is_dirty = false;
	f->serial = MAX(f->serial, serial);
}

void content_forget(struct file *f)
{
	if (f->is_dirty)
		free(steal_ptr(f->small));
	set_clean(f, 0);
}

/* ---- small files */

static void note_sum(struct file *f, const Hv__LunBlob *blob)
{
	memset(f->small_sum, 0, sizeof(f->small_sum));
	if (blob)
		memcpy(f->small_sum, blob->sum.data, sizeof(f->small_sum));
}

static bool is_loaded(const struct file *f, const struct look *l)
{
	const Hv__LunBlob *blob = l->entry->blob;

	if (!f->small || f->is_dirty || !table_entry(l->catalog->t, f->number))
		return f->small != NULL;
	return blob ? memcmp(f->small_sum, blob->sum.data, sizeof(f->small_sum)) == 0
		    : !f->small_bytes;
}

/* Afterwards the look has a volume, or the file has `small`. */
static bool look_and_load(struct file *f, struct look *l)
{
	for (uint64_t tried = 0; file_look(f, l); tried = l->catalog->t->serial) {
		_cleanup_free_ uint8_t *data = NULL;

		if (l->volume && f->small && f->is_dirty)
			return refuse(ESTALE, "%s was changed on two hosts at once",
				      l->entry->name);
		if (l->volume)
			free(steal_ptr(f->small));
		if (l->volume || is_loaded(f, l))
			return true;
		if (tried == l->catalog->t->serial)
			return refuse(EIO, "%s is damaged or cannot be read", l->entry->name);
		data = blocks_new(l->entry->bytes);
		if (l->entry->blob && !catalog_load_blob(l->entry->blob, data))
			continue;
		free(f->small);
		f->small = steal_ptr(data);
		f->small_bytes = l->entry->bytes;
		note_sum(f, l->entry->blob);
		return true;
	}
	return false;
}

static void resize_small(struct file *f, uint64_t bytes)
{
	f->small = hv_xrealloc(f->small, bytes + 1, 1);
	if (bytes > f->small_bytes)
		memset(f->small + f->small_bytes, 0, bytes - f->small_bytes);
	f->small_bytes = bytes;
	set_length(f, (struct length){.bytes = bytes});
}

static bool has_magic(const struct file *f, const char *magic, size_t at)
{
	return f->small_bytes >= at + strlen(magic) &&
	       memcmp(f->small + at, magic, strlen(magic)) == 0;
}

/* Nobody removes the new volume while this host has the lock, so filling it needs no hold. */
static bool move_to_volume(struct file *f)
{
	const uint64_t len = roundup(f->small_bytes, LUN_BLOCK);
	_cleanup_free_ void *blocks = memcpy(blocks_new(len), f->small, f->small_bytes);
	/* A failover may need a seed or an NVRAM, but never a new disk or overlay. */
	const struct need need = {
	    .least = SMALL_MAX, .purpose = has_magic(f, QCOW2_MAGIC, 0) ? FOR_COMMAND : FOR_WRITER};
	_cleanup_change_ struct change c = {0};
	Hv__LunEntry *e;

	if (!lvm_allocate(&c, FOR_WORK, f->number, need))
		return false;
	e = table_entry(c.t, f->number);
	if (e->on_volume) /* by another host */
		return true;
	if (!volume_transfer(c.t, table_volume(c.t, f->number), WRITES, blocks, len, 0))
		return false;
	change_blob(&c, &e->blob, "", 0);
	e->on_volume = true;
	e->bytes = e->valid_bytes = f->small_bytes;
	if (f->is_dirty)
		e->written_ns = wall_ns();
	if (!change_commit(&c))
		return false;
	set_clean(f, c.t->serial);
	return true;
}

static bool have_volume(struct file *f, struct look *l)
{
	return l->volume || (move_to_volume(f) && look_and_load(f, l));
}

/* ---- reading */

static bool read_small(struct file *f, struct look *l, void *data, size_t *len, uint64_t at)
{
	GUARD(&f->busy);

	if (!look_and_load(f, l))
		return false;
	if (l->volume)
		return true;
	at = MIN(at, f->small_bytes);
	*len = MIN(*len, f->small_bytes - at);
	memcpy(data, f->small + at, *len);
	return true;
}

/* After a merge QEMU names the base's device in a header, and AppArmor may keep it from correcting that. */
static bool show_base_as_file(struct look *l, char *data, size_t len, uint64_t at)
{
	char head[LUN_BLOCK + 1] = "";
	uint64_t name_at;

	/* A raw disk may begin with anything. */
	if (at >= LUN_BLOCK || !l->length.fills_volume)
		return true;
	if (!volume_read(l, head, LUN_BLOCK, 0))
		return false;
	memcpy(&name_at, head + BASE_OFFSET_AT, sizeof(name_at));
	name_at = be64toh(name_at);
	if (!text_starts(head, QCOW2_MAGIC) || name_at >= LUN_BLOCK ||
	    !text_starts(head + name_at, LUN_DEVICES))
		return true;
	guest_paths_to_files(head + name_at);
	memcpy(data, head + at, MIN(len, LUN_BLOCK - at));
	return true;
}

/* Has the file been what `then` says, as far as these bytes go? */
static bool has_stayed(const struct look *now, const struct look *then, uint64_t end)
{
	return now->volume && now->length.fills_volume == then->length.fills_volume &&
	       MIN(end, now->length.bytes) == MIN(end, then->length.bytes) &&
	       MIN(end, now->length.valid) == MIN(end, then->length.valid) &&
	       table_volume_keeps(now->volume, then->volume, MIN(end, then->length.valid));
}

/* Only the look after a read counts: the extents may have gone to another volume at any time before. */
bool content_read(struct file *f, void *data, size_t *len, uint64_t at)
{
	_cleanup_look_ struct look l = {0};
	const size_t wanted = *len;

	if (!file_recall(f, &l) &&
	    (!file_look(f, &l) || (!l.volume && !read_small(f, &l, data, len, at))))
		return false;
	while (l.volume) {
		_cleanup_look_ struct look then = l;

		l = (struct look){0};
		*len = at < then.length.bytes ? MIN(wanted, then.length.bytes - at) : 0;
		if (!volume_read(&then, data, *len, at) ||
		    !show_base_as_file(&then, data, *len, at) || !file_look(f, &l))
			return false;
		if (has_stayed(&l, &then, at + wanted))
			break;
	}
	return true;
}

bool content_measure(const struct look *l, struct image_use *ret)
{
	return growth_measure(volume_read, (void *)l, ret);
}

/* ---- writing */

static bool hold_for_writing(struct file *f, struct look *l)
{
	return f->held == MODE(WRITE) || file_hold(f, l, MODE(WRITE), "", NULL);
}

bool content_open(struct file *f, bool writes)
{
	const uint64_t until_ms = mono_ms() + DEVICE_MS;
	_cleanup_look_ struct look l = {0};

	look_and_load(
	    f,
	    &l); /* before another host replaces it; a damaged one may still be emptied or deleted */
	if (!l.entry || !writes)
		return l.entry != NULL;
	for (device_sweep(f); f->mapped; device_sweep(f))
		if (!file_pause(f, until_ms))
			return refuse(EBUSY, "%s is in use by a guest", l.entry->name);
	if (l.volume && !hold_for_writing(f, &l))
		return false;
	f->writers++;
	return true;
}

/* The date is stored first, so that a crash cannot hide the change. */
static bool begin_writing(struct file *f, struct look *l)
{
	if (!have_volume(f, l) || !hold_for_writing(f, l))
		return false;
	date_set(f, wall_ns());
	return !date_is_due(f) || date_store(f);
}

/*
 * lvextend is slow, so a volume grows in long steps if the storage has room to spare and will shrink it later.
 * A file whose length was set beforehand is expected to be filled.
 */
static uint64_t step_after(const struct look *l, uint64_t end)
{
	const Hv__LunCatalog *t = l->catalog->t;
	const uint64_t spare = log_facts().full_size ? 0 : room_left(table_space(t)) / SPARE_PART;
	const uint64_t expected = end <= l->length.bytes ? spare : MIN(end, spare) * STEP_TIMES;
	const uint64_t step = MAX(end / STEP_PART, MIN(expected, spare));

	return MAX(MIN(step, growth_ahead(table_bytes(t))), STEP_MIN);
}

static bool make_room_until(struct file *f, struct look *l, uint64_t end)
{
	const uint64_t capacity = table_capacity(l->volume);
	/* A hole takes room that its writer has not counted. */
	struct need need = {.least = end,
			    .purpose = end > capacity + STEP_MIN ? FOR_COMMAND : FOR_WRITER};

	if (end <= capacity)
		return true;
	if (l->length.fills_volume) /* the new extents must read as zeros */
		l->length = (struct length){.bytes = capacity, .valid = capacity};
	need.wanted = end + step_after(l, end);
	if (end <= l->length.bytes)
		need.wanted = MIN(need.wanted, l->length.bytes);
	set_length(f, l->length);
	return volume_grow(f, l, need, FOR_WORK);
}

static bool has_lost_nothing(const struct file *f)
{
	return !f->late_error ||
	       refuse(f->late_error, "an earlier write to volume v%" PRIu64 " has failed",
		      f->number);
}

static bool look_for_writing(struct file *f, struct look *l)
{
	/* While this host alone may write, only this server changes the volume. */
	return ((f->held == MODE(WRITE) && !f->small && file_recall(f, l)) ||
		look_and_load(f, l)) &&
	       has_lost_nothing(f);
}

static bool prepare_write(struct file *f, struct look *l, size_t len, uint64_t at)
{
	return begin_writing(f, l) && make_room_until(f, l, at + len) && volume_zero_until(l, at);
}

static void note_written(struct file *f, struct length length, uint64_t end)
{
	length.bytes = MAX(length.bytes, end);
	length.valid = MAX(length.valid, end);
	set_length(f, length);
}

static bool write_with_look(struct file *f, struct look *l, const void *data, size_t len,
			    uint64_t at)
{
	bool extends;

	if (!l->volume && at + len <= SMALL_MAX) {
		resize_small(f, MAX(f->small_bytes, at + len));
		memcpy(f->small + at, data, len);
		return true;
	}
	if (!prepare_write(f, l, len, at))
		return false;
	extends = at + len > l->length.valid;
	if (!volume_write(l, data, len, at))
		return false;
	if (extends)
		note_written(f, l->length, at + len);
	return true;
}

bool content_write(struct file *f, const void *data, size_t len, uint64_t at)
{
	_cleanup_look_ struct look l = {0};

	return look_for_writing(f, &l) && write_with_look(f, &l, data, len, at);
}

/* Only a write that continues the one before it goes beside that one, so no two of them overlap. */
static bool may_go_beside(struct file *f, struct look *l, size_t len, uint64_t at)
{
	return landing_goes_on_at(&f->landing, at) && !f->late_error && file_recall_at_once(f, l) &&
	       at + len <= table_capacity(l->volume);
}

/* A small file is written at once, and its look keeps no volume. */
static bool begin_behind(struct file *f, struct look *l, const void *blocks, size_t len,
			 uint64_t at, uint64_t *ret_turn)
{
	GUARD(&f->busy);
	const bool goes_beside = may_go_beside(f, l, len, at);

	if (!goes_beside && !look_for_writing(f, l))
		return false;
	if (!l->volume && at + len <= SMALL_MAX)
		return write_with_look(f, l, blocks, len, at);
	if (!(goes_beside ? begin_writing(f, l) : prepare_write(f, l, len, at)))
		return false;
	*ret_turn = landing_begin(&f->landing, at + len);
	return true;
}

bool content_write_behind(struct file *f, const void *blocks, size_t len, uint64_t at,
			  void (*answer)(void *user, size_t len), void *user)
{
	_cleanup_look_ struct look l = {0};
	uint64_t turn = 0;
	bool has_landed;

	if (!begin_behind(f, &l, blocks, len, at, &turn))
		return false;
	answer(user, len);
	if (!l.volume)
		return true;
	has_landed = volume_transfer(l.catalog->t, l.volume, WRITES, (void *)blocks, len, at);
	landing_await_turn(&f->landing, turn);
	if (!has_landed) {
		f->late_error = request.error;
		request_log();
	}
	/* Behind a lost write lies a former volume's data, which must not become valid (S7). */
	if (!f->late_error && at + len > l.length.valid)
		note_written(f, l.length, at + len);
	landing_end(&f->landing);
	return true;
}

bool content_truncate(struct file *f, uint64_t bytes)
{
	_cleanup_look_ struct look l = {0};

	if (!look_and_load(f, &l) && (bytes || !l.entry || l.volume))
		return false;
	if (bytes == l.length.bytes)
		return true;
	if (!l.volume && bytes <= SMALL_MAX) {
		resize_small(f, bytes);
		return true;
	}
	if (!begin_writing(f, &l))
		return false;
	set_length(f, (struct length){.bytes = bytes, .valid = MIN(l.length.valid, bytes)});
	return true;
}

/* ---- storing */

static bool store_entry(struct file *f)
{
	_cleanup_change_ struct change c = {0};
	Hv__LunEntry *e;

	if (!change_begin(&c, FOR_WORK))
		return false;
	e = table_entry(c.t, f->number);
	if (!e) /* deleted; whoever has it open keeps its length */
		return true;
	if (e->on_volume != !f->small)
		return refuse(ESTALE, "%s was changed on two hosts at once", e->name);
	if (f->small && !change_blob(&c, &e->blob, f->small, f->small_bytes))
		return false;
	if (f->small)
		e->written_ns = wall_ns();
	e->bytes = f->length.bytes;
	e->valid_bytes = f->length.valid;
	e->fills_volume = f->length.fills_volume;
	e->is_guessed &= e->fills_volume;
	if (!change_commit(&c))
		return false;
	note_sum(f, e->blob);
	set_clean(f, c.t->serial);
	return true;
}

/* A disk that does not fit fails when it is made, not at its first start. */
static bool give_full_size(struct file *f, struct look *l)
{
	struct growth g = {.capacity = table_capacity(l->volume),
			   .storage_bytes = table_bytes(l->catalog->t),
			   .full_size = true};

	if (!log_facts().full_size || f->mapped || (l->length.fills_volume && !f->writers))
		return true;
	if (!content_measure(l, &g.image))
		return false;
	return !g.image.disk_bytes || growth_least(&g) == g.capacity ||
	       volume_grow(f, l, (struct need){growth_least(&g), growth_wanted(&g), FOR_COMMAND},
			   FOR_WORK);
}

/* A seed is replaced while its guest runs, and the next start may be a failover. */
static bool is_image(const struct file *f)
{
	return has_magic(f, QCOW2_MAGIC, 0) || has_magic(f, ISO_MAGIC, ISO_MAGIC_AT);
}

bool content_sync(struct file *f)
{
	_cleanup_look_ struct look l = {0};

	if (!look_and_load(f, &l) || !has_lost_nothing(f))
		return false;
	if (!l.volume && (!f->is_dirty || (!is_image(f) && store_entry(f))))
		return true;
	if (!l.volume && !is_image(f) && request.error != EDQUOT)
		return false;
	return have_volume(f, &l) && date_store(f) &&
	       (f->is_dirty ? store_entry(f) : members_flush()) && give_full_size(f, &l);
}

static bool is_sealed(const struct look *l, bool fills_volume)
{
	return l->length.fills_volume || (!fills_volume && l->length.valid == l->length.bytes);
}

/* qcow2 expects zeros in the rest of a file's last cluster. What was zeroed counts even if the caller gives up. */
bool content_seal(struct file *f, struct look *l, bool fills_volume)
{
	struct request outcome;
	uint64_t end;
	bool done;

	if (!look_and_load(f, l) || !have_volume(f, l))
		return false;
	/* Another host may be sealing the same base. */
	if (!is_sealed(l, fills_volume) && !hold_for_writing(f, l))
		return file_look(f, l) && is_sealed(l, fills_volume);
	if (is_sealed(l, fills_volume))
		return true;
	end = fills_volume ? roundup(MAX(l->length.bytes, 1), CLUSTER_MAX) : l->length.bytes;
	if (!volume_grow(f, l, (struct need){.least = end, .purpose = FOR_COMMAND}, FOR_WORK))
		return false;
	done = volume_zero_until(l, end);
	outcome = request;
	set_length(f, (struct length){l->length.bytes, MIN(l->length.valid, l->length.bytes),
				      done && fills_volume});
	request.connection = 0;
	if (!store_entry(f)) {
		content_forget(f);
		request.connection = outcome.connection;
		return false;
	}
	request = outcome;
	return done && file_look(f, l);
}

/* The guest may be writing to its last sector. The file gets its new length only when all of that is zeroed. */
bool content_extend(struct file *f, struct look *l, uint64_t bytes)
{
	uint64_t from;

	if (!file_look(f, l) ||
	    !volume_grow(f, l, (struct need){.least = bytes, .purpose = FOR_COMMAND}, FOR_WORK))
		return false;
	if (bytes <= l->length.bytes)
		return true;
	from = roundup(l->length.bytes, members_sector_bytes());
	l->length.valid = roundup(from, LUN_BLOCK);
	if (!volume_transfer(l->catalog->t, l->volume, ZEROES, NULL, l->length.valid - from,
			     from) ||
	    !volume_zero_until(l, bytes))
		return false;
	set_length(f, (struct length){.bytes = bytes, .valid = bytes});
	if (store_entry(f))
		return true;
	content_forget(f);
	return false;
}
