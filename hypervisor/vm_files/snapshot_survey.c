/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Finds out which files of a VM's snapshots are there, what each lies on, and which the VM uses. */
#include "hypervisor/definition/kept.h"
#include "hypervisor/definition/pool_disk.h"
#include "hypervisor/vm_files/snapshots.h"
#include "hypervisor/vm_files/volumes.h"
#include "hypervisor/vm_files/walk.h"
#include "proto/message.h"
#include "proto/storage_kind.h"
#include "storage/tracking.h"

#include <dirent.h>
#include <errno.h>
#include <fnmatch.h>
#include <string.h>
#include <unistd.h>

#define STATE(name) HV__SNAPSHOT_FILE__STATE__##name
#define SURVEY_FILES_MAX 200 /* as a tree */

static bool is_qcow2(const Hv__SnapshotFile *file)
{
	return strcmp(file->format, "qcow2") == 0;
}

static bool same_folder(const char *a, const char *b)
{
	size_t len = (size_t)(basename(a) - a);

	return len == (size_t)(basename(b) - b) && strncmp(a, b, len) == 0;
}

/* From 1; 0: the file is not in the list, under any name. */
static uint32_t place_of(const Hv__SnapshotSurvey *s, const char *path)
{
	struct stat wanted, st;

	for (size_t i = 0; i < s->n_files; i++)
		if (strcmp(s->files[i]->path, path) == 0)
			return (uint32_t)i + 1;
	if (stat(path, &wanted) != 0)
		return 0;
	for (size_t i = 0; i < s->n_files; i++)
		if (stat(s->files[i]->path, &st) == 0 && st.st_dev == wanted.st_dev &&
		    st.st_ino == wanted.st_ino)
			return (uint32_t)i + 1;
	return 0;
}

static void look_at(const Hv__SnapshotSurvey *s, Hv__SnapshotFile *file)
{
	_cleanup_free_ char *base = NULL;
	struct stat st;
	int fd;

	file->attached = file->in_use = false;
	file->backing = 0;
	if (stat(file->path, &st) != 0) {
		file->state = errno == ENOENT ? STATE(GONE) : STATE(UNKNOWN);
		return;
	}
	file->state = STATE(PRESENT);
	file->written_s = (uint64_t)st.st_mtime;
	if (!is_qcow2(file))
		return;
	fd = image_open(file->path, &st);
	base = fd >= 0 ? image_base(fd, file->path) : NULL;
	if (!base && errno)
		file->state = STATE(UNKNOWN);
	if (fd >= 0)
		close(fd);
	if (base)
		file->backing = place_of(s, base);
}

/* A file counts as deleted only if another is left in its folder: the storage may be unmounted. */
static void doubt_empty_folders(const Hv__SnapshotSurvey *s)
{
	for (size_t i = 0; i < s->n_files; i++) {
		bool mounted = false;

		for (size_t k = 0; k < s->n_files; k++)
			mounted |= s->files[k]->state == STATE(PRESENT) &&
				   same_folder(s->files[i]->path, s->files[k]->path);
		if (!mounted)
			s->files[i]->state = STATE(UNKNOWN);
	}
}

/* Surveys all files in the storage of `part`, with one call. */
static void look_in_pool(const Hv__SnapshotSurvey *s, const char *part)
{
	_cleanup_free_ char *place = hv_xstrndup(part, strcspn(part, "/"));
	_cleanup_free_ char *present = NULL;
	char *names[SURVEY_FILES_MAX] = {0};
	size_t count = 0;
	Hv__SnapshotFile *asked[SURVEY_FILES_MAX] = {0};

	for (size_t i = 0; i < s->n_files; i++) {
		const char *path = s->files[i]->path;

		if (!storage_lies_in(path, place) || !path[strlen(place)])
			continue;
		asked[count] = s->files[i];
		names[count++] = s->files[i]->path;
	}
	present = volume_survey(place, names, count);
	for (size_t i = 0; i < count && asked[i]; i++)
		asked[i]->state = present[i] == '1' ? STATE(PRESENT) : STATE(GONE);
}

/* ---- strangers */

/* Overlays are called NAME-UUID4-TIME.TARGET.qcow2. True: one was added. */
static bool add_strangers(Hv__SnapshotSurvey *s, const char *beside)
{
	_cleanup_free_ char *folder = hv_xstrndup(beside, (size_t)(basename(beside) - beside));
	_cleanup_free_ char *pattern = hv_xasprintf("*-%.4s-[0-9a-f]*.*.qcow2", s->uuid);
	size_t before = s->n_files;
	const struct dirent *entry;
	struct stat st;
	DIR *dir = stat(folder, &st) == 0 ? fdopendir(image_open(folder, &st)) : NULL;

	while (dir && s->n_files < SURVEY_FILES_MAX && (entry = readdir(dir))) {
		_cleanup_free_ char *path = hv_xasprintf("%s%s", folder, entry->d_name);
		_cleanup_message_ Hv__SnapshotFile *file = NULL;

		if (fnmatch(pattern, entry->d_name, 0) != 0 || strlen(path) > HV_PATH_MAX ||
		    place_of(s, path))
			continue;
		file = MESSAGE_NEW(snapshot_file);
		message_set(&file->path, path);
		message_set(&file->format, "qcow2");
		look_at(s, file);
		if (file->backing && *s->files[file->backing - 1]->format)
			MESSAGE_APPEND(s, files, steal_ptr(file));
	}
	if (dir)
		closedir(dir);
	return s->n_files > before;
}

static void find_strangers(Hv__SnapshotSurvey *s)
{
	for (size_t i = 0, known = s->n_files; i < known; i++) {
		bool first = true;

		for (size_t k = 0; k < i; k++)
			first &= !same_folder(s->files[i]->path, s->files[k]->path);
		while (first && add_strangers(s, s->files[i]->path))
			;
	}
}

/*
 * A storage that was rolled back has a merged layer again. The records give its snapshot the file
 * below, so a revert would lose the layer's data.
 */
static void refuse_strangers_below(const Hv__SnapshotSurvey *s, size_t known)
{
	for (size_t i = 0; i < known && known < s->n_files; i++) {
		Hv__SnapshotFile again = *s->files[i];

		if (again.state != STATE(PRESENT) || again.backing || !is_qcow2(&again))
			continue;
		look_at(s, &again);
		if (again.backing > known)
			fail(
			    HV_REFUSED,
			    "%s lies on %s, which the records lack, as after a rollback of its "
			    "storage: with the VM stopped, merge the latter into the file below it "
			    "('qemu-img commit', then 'qemu-img rebase -u')",
			    again.path, s->files[again.backing - 1]->path);
	}
}

/* ---- the VM's chains */

/* A file that cannot be read ends its chain. The step that needs it says so. */
static void skip(struct walk *w _unused_, const char *path _unused_)
{
}

/* Returns the number of layers. A guest may have written a header into a raw file. */
static unsigned follow_chain(const Hv__SnapshotSurvey *s, const struct kept *k)
{
	_cleanup_chain_ struct chain chain = {.path = k->path};
	struct walk walk = {.unreadable = skip};
	bool more = walk_find(&walk, k->path, &chain.st) && !k->raw;
	unsigned layers = 0;

	do {
		uint32_t place = place_of(s, chain.path);
		Hv__SnapshotFile *file = place ? s->files[place - 1] : NULL;

		layers++;
		if (!file)
			continue;
		file->in_use = true;
		file->attached |= k->kind == KEPT_DISK && k->use != KEPT_READ_ONLY &&
				  strcmp(file->path, k->path) == 0;
		more &= is_qcow2(file);
	} while (more && chain_next(&walk, &chain));
	return layers;
}

static void follow_chains(const Hv__SnapshotSurvey *s)
{
	_cleanup_kept_ struct kept_list kept = {0};

	pool_disks_kept(s->xml, &kept);
	for (const struct kept *k = kept.at; k && k < kept.at + kept.count; k++) {
		unsigned layers = kept_is_device(k) && *k->path == '/' ? follow_chain(s, k) : 0;

		for (size_t i = 0; i < s->n_covered && layers >= SNAPSHOT_LAYERS_MAX; i++)
			if (strcmp(s->covered[i], k->path) == 0)
				fail(HV_LIMIT,
				     "disk %s has %u layers with its backing files, and a VM may "
				     "not "
				     "start with more than %d: delete a snapshot, finish merges "
				     "with "
				     "'hvcluster vm snapshot merge', or shorten the chain with "
				     "'qemu-img rebase' while the VM is stopped",
				     k->target, layers, SNAPSHOT_LAYERS_MAX);
	}
}

void snapshot_survey(Hv__SnapshotSurvey *survey)
{
	const size_t known = survey->n_files;

	if (survey->n_files > SURVEY_FILES_MAX)
		fail(HV_PROTOCOL, "the survey has too many files");
	for (size_t i = 0; i < survey->n_files; i++)
		look_at(survey, survey->files[i]);
	doubt_empty_folders(survey); /* leaves the parts in pools unknown */
	for (size_t i = 0; i < survey->n_files; i++)
		if (storage_at_has(survey->files[i]->path, CAN_SNAPSHOT) &&
		    survey->files[i]->state == STATE(UNKNOWN))
			look_in_pool(survey, survey->files[i]->path);
	if (hv_uuid_valid(survey->uuid) && !survey->n_cleanup)
		find_strangers(survey);
	refuse_strangers_below(survey, known);
	follow_chains(survey);
}
