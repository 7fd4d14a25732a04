/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * LVM allocates the extents, and never touches their data or the device mapper.
 *
 * The catalog knows of a volume before LVM makes it, and forgets its extents before LVM frees them. So a crash
 * leaves LVM with more than the catalog, never with less.
 */
#include "storage/lvm/server/files.h"

#define WORDS_MAX 32
#define UNMAP_MS 10000

/* With the system ID, a host's own LVM takes the group for another machine's, and leaves it alone. */
#define CONFIGURATION                                                                              \
	"global { activation=0 notify_dbus=0 system_id_source=\"lvmlocal\" locking_dir=\"%s\" }\n" \
	"local { system_id=\"hvcluster\" }\n"                                                      \
	"devices { hints=\"none\" issue_discards=0 obtain_device_list_from_udev=0\n"               \
	"  md_component_detection=0 data_alignment_offset_detection=0 }\n"                         \
	"backup { backup=1 archive=0 backup_dir=\"%s\" }\n"

bool lvm_prepare(void)
{
	_cleanup_free_ char *path = path_join(server.run_dir, "lvm.conf");
	_cleanup_free_ char *text = hv_xasprintf(CONFIGURATION, server.run_dir, server.run_dir);

	return file_replace(path, text, strlen(text),
			    &(struct file_options){.flags = FILE_VOLATILE}) ||
	       refuse(EIO, "cannot write %s: %m", path);
}

char *lvm_output(const Hv__LunCatalog *t, bool with_room, const char *const *words)
{
	const char *argv[WORDS_MAX + MAX_LUNS] = {"lvm", words[0], "--driverloaded=n", "--devices"};
	_cleanup_buffer_ struct buffer devices = {0}, ranges = {0};
	size_t n = 4;

	for (size_t lun = 0; lun < t->n_luns; lun++) {
		_cleanup_free_ char *device = member_device(t, lun);

		if (!device)
			return NULL;
		buffer_join(&devices, ",", "%s", device);
		if (with_room && t->luns[lun]->extents)
			buffer_join(&ranges, ",", "%s:1-%u", device, t->luns[lun]->extents - 1);
	}
	argv[n++] = devices.data;
	while (*++words)
		argv[n++] = *words;
	for (char *rest = ranges.data; rest;)
		argv[n++] = strsep(&rest, ",");
	return request_run(argv);
}

/* Each change writes it anew, so one that exists after lvm_run() is current. */
static char *backup_path(const struct change *c)
{
	return path_join(server.run_dir, c->t->group);
}

bool lvm_run(const struct change *c, bool with_room, const char *const *words)
{
	_cleanup_free_ char *backup = backup_path(c), *output = NULL;

	hv_assert(c->locked);
	unlink(backup);
	output = lvm_output(c->t, with_room, words);
	request_advanced();
	return output != NULL;
}

static pthread_mutex_t damage_mutex = PTHREAD_MUTEX_INITIALIZER;
static char *damage;

char *lvm_damage(void)
{
	GUARD(&damage_mutex);

	return damage ? hv_xstrdup(damage) : NULL;
}

static void note_damage(const char *text)
{
	GUARD(&damage_mutex);

	text_set_optional(&damage, text);
}

/* EIO: LVM has failed or disagrees. */
static bool survey(Hv__LunCatalog *t)
{
	_cleanup_free_ char *own = hv_xasprintf("--select=vg_name=%s", t->group);
	const char *const words[] = {"pvs",
				     "--readonly",
				     "--segments",
				     "--noheadings",
				     "--separator=,",
				     "--sort=lv_name,seg_start",
				     "--options",
				     SURVEY_FIELDS,
				     own,
				     NULL};
	_cleanup_free_ char *report = lvm_output(t, false, words);
	_cleanup_free_ char *fault = report ? survey_merge(t, report) : NULL;

	return fault ? refuse(EIO, "%s", fault) : report != NULL;
}

bool lvm_commit(struct change *c)
{
	_cleanup_free_ char *backup = backup_path(c), *text = NULL;
	size_t len;

	if ((access(backup, F_OK) != 0 && !LVM(c, "vgcfgbackup", c->t->group)) || !survey(c->t)) {
		if (request.error != EIO)
			return false;
		note_damage(request.text);
		return refuse(EUCLEAN,
			      "LVM's metadata of storage %s is damaged (%.200s): " REPAIR_ADVICE,
			      server.name, request.text);
	}
	note_damage("");
	text = file_load(backup, LVM_METADATA_MAX, &len);
	if (!text)
		return refuse(EIO, "cannot read %s: %m", backup);
	return change_blob(c, &c->t->lvm_metadata, text, len) && change_commit(c);
}

bool lvm_adopt(Hv__LunCatalog **old)
{
	_cleanup_message_ Hv__LunCatalog *t = message_copy(&(*old)->base);
	const size_t n_entries = t->n_entries;
	bool ok;

	for (size_t i = 0; i < t->n_volumes; i++)
		table_clear_volume(t->volumes[i]);
	t->n_entries = 1; /* the files are not judged yet */
	ok = survey(t);
	t->n_entries = n_entries;
	if (!ok)
		return false;
	for (size_t i = 0; i < t->n_volumes; i++)
		if (!t->volumes[i]->n_segments && !table_is_unused(t, t->volumes[i]))
			table_drop_entry(t, t->volumes[i]->number);
	message_freep(old);
	*old = steal_ptr(t);
	return true;
}

bool lvm_compare(struct change *c)
{
	_cleanup_free_ char *backup = backup_path(c);

	unlink(backup);
	return lvm_commit(c);
}

/* Without the lock a disagreement may be another host's change, so only a second look under it counts. */
bool lvm_scrub(const struct catalog *now)
{
	_cleanup_message_ Hv__LunCatalog *t = message_copy(&now->t->base);
	_cleanup_free_ char *known = lvm_damage();
	_cleanup_change_ struct change c = {0};

	if (!survey(t))
		return known || (change_begin(&c, FOR_WORK) && lvm_compare(&c));
	note_damage("");
	return true;
}

static char *name_of(const struct change *c, uint64_t number)
{
	return hv_xasprintf("%s/v%" PRIu64, c->t->group, number);
}

/* ---- removing */

/* All hosts see an unused volume at once. With `if_idle`, one that has the lock is left to it. */
static bool seems_removable(const Hv__LunCatalog *t, const Hv__LunVolume *v, bool if_idle)
{
	_cleanup_message_ Hv__LunAnswer *answer = NULL;

	if (!table_is_unused(t, v) || file_is_known(v->number))
		return false;
	answer = log_try(LOG_REQUEST(LOOK, .volume = v->number));
	return answer && answer->others == MODE(NONE) &&
	       !(if_idle && *answer->lock_holder && !answer->has_lock);
}

static bool remove_volume(struct change *c, uint64_t number)
{
	_cleanup_message_ Hv__LunAnswer *answer = log_try(LOG_REQUEST(FORGET, .volume = number));
	_cleanup_free_ char *name = name_of(c, number);
	Hv__LunVolume *v = table_volume(c->t, number);
	struct request outcome;

	if (!answer || answer->result != RESULT(GRANTED))
		return answer != NULL;
	table_clear_volume(v);
	if (!change_commit(c))
		return false;
	LVM(c, "lvremove", "--yes", name); /* fails if it was never made */
	outcome = request;
	if (!lvm_commit(c))
		return false;
	if (v->n_segments)
		return refuse(EIO, "%s", outcome.text);
	table_drop_volume(c->t, number);
	return change_commit(c);
}

/* Takes the lock for each volume, so that growth gets its turn. */
bool lvm_collect(const struct catalog *before)
{
	for (size_t i = 0; i < before->t->n_volumes; i++) {
		const Hv__LunVolume *v = before->t->volumes[i];
		_cleanup_change_ struct change c = {0};

		if (!seems_removable(before->t, v, true))
			continue;
		if (log_facts().unmaps && !log_facts().is_caretaker)
			break;
		if (log_facts().unmaps && !unmap_unused(v))
			break;
		if (!change_begin(&c, FOR_WORK))
			return false;
		v = table_volume(c.t, v->number);
		if (!v) /* another host is at it */
			break;
		if (table_is_unused(c.t, v) && !remove_volume(&c, v->number))
			return false;
	}
	return true;
}

/* From 2.03.17 on LVM looks for a file system first, and refuses an inactive volume. Before that it lacks the option. */
bool lvm_reduce(struct change *c, uint64_t number)
{
	const uint64_t extents = table_capacity(table_volume(c->t, number)) / LUN_EXTENT_BYTES;
	_cleanup_free_ char *size = hv_xasprintf("--extents=%" PRIu64, extents);
	_cleanup_free_ char *name = name_of(c, number);
	const bool reduced = LVM(c, "lvreduce", "--force", "--fs=ignore", size, name) ||
			     LVM(c, "lvreduce", "--force", size, name);
	const struct request outcome = request;

	return lvm_commit(c) && (reduced || refuse(outcome.error, "%s", outcome.text));
}

/* ---- making and growing */

bool lvm_refuse_as_full(struct space s, uint64_t bytes)
{
	_cleanup_free_ char *lack = NULL;

	bytes = roundup(bytes, LUN_EXTENT_BYTES);
	s.trash_bytes = 0;
	lack = bytes <= s.free_bytes ? room_lack(server.place, s, bytes, ROOM_ORDINARY) : NULL;
	if (lack)
		return refuse(ENOSPC, "%s", lack);
	return refuse(ENOSPC, "storage %s is full: %s more are needed, and %s are free",
		      server.name, HV_SIZE_TEXT(bytes), HV_SIZE_TEXT(s.free_bytes));
}

/* Removes one volume for each turn of the lock: a host that keeps it for long is fenced. */
static bool make_room(struct change *c, uint64_t extents, bool is_new)
{
	const bool lacks =
	    c->t->free_extents < extents || (is_new && c->t->n_volumes == LUN_MAX_VOLUMES);

	for (size_t i = 0; lacks && i < c->t->n_volumes; i++)
		if (seems_removable(c->t, c->t->volumes[i], false))
			return remove_volume(c, c->t->volumes[i]->number) && refuse_plainly(EAGAIN);
	return !is_new || c->t->n_volumes < LUN_MAX_VOLUMES ||
	       refuse(EDQUOT,
		      "storage %s has %d volumes, which is the limit: use a further storage",
		      server.name, LUN_MAX_VOLUMES);
}

static bool resize(struct change *c, uint64_t number, uint64_t extents)
{
	_cleanup_free_ char *size = hv_xasprintf("--extents=%" PRIu64, extents);
	_cleanup_free_ char *name = name_of(c, number), *tag = lvm_tag(c->t, number);

	if (table_volume(c->t, number)->n_segments)
		return lvm_run(c, true, (const char *const[]){"lvextend", size, name, NULL});
	return lvm_run(c, true,
		       (const char *const[]){"lvcreate", size, "--name", path_base(name),
					     "--addtag", tag, "--activate=n", "--zero=n",
					     "--wipesignatures=n", c->t->group, NULL});
}

static bool allocate(struct change *c, uint64_t number, struct need need)
{
	struct request outcome = {0};

	if (!table_entry(c->t, number))
		return refuse_plainly(ESTALE);
	/* The first try fails if LVM has a change that a crash has kept from the catalog. */
	for (int tries = 0; tries < 2; tries++) {
		const bool is_new = !table_volume(c->t, number);
		const uint64_t has = table_capacity(table_volume(c->t, number));
		const uint64_t lacks = MAX(need.least, has) - has;
		const uint64_t free_now = c->t->free_extents * LUN_EXTENT_BYTES;
		struct space space = table_space(c->t);
		const uint64_t bytes = MIN(growth_grant(space, has, need), has + free_now);
		bool resized;

		if (!make_room(c, howmany(lacks, LUN_EXTENT_BYTES), is_new))
			return false;
		if (lacks > free_now) /* deleted volumes are still held */
			space.free_bytes = free_now;
		if (bytes < need.least)
			return lvm_refuse_as_full(space, lacks);
		if (bytes == has)
			return true;
		if (is_new)
			table_add_volume(c->t, number);
		if (is_new && !change_commit(c))
			return false;
		resized = resize(c, number, bytes / LUN_EXTENT_BYTES);
		outcome = request;
		if (!lvm_commit(c))
			return false;
		if (resized)
			return true;
	}
	return refuse(outcome.error, "%s", outcome.text);
}

bool lvm_allocate(struct change *c, enum urgency urgency, uint64_t number, struct need need)
{
	const uint64_t until_ms = mono_ms() + UNMAP_MS;

	while (!change_begin(c, urgency) || !allocate(c, number, need)) {
		/* Between two slices of unmapping, a deleted volume can be taken. */
		const bool waits = request.error == ENOSPC && c->t && log_facts().unmaps &&
				   table_free_bytes(c->t) > c->t->free_extents * LUN_EXTENT_BYTES &&
				   mono_ms() < until_ms;

		change_end(c);
		if (waits ? !request_pause() : request.error != EAGAIN)
			return false;
	}
	return true;
}
