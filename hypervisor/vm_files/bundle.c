/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "hypervisor/vm_files/bundle.h"

#include "base/size.h"
#include "base/text.h"
#include "base/text_decode.h"
#include "hypervisor/foreign/foreign.h"
#include "hypervisor/vm_files/pack.h"
#include "hypervisor/vm_files/vm_files.h"

#include <dirent.h>
#include <fcntl.h>
#include <nettle/nettle-meta.h>
#include <sys/stat.h>
#include <unistd.h>

#define MEMBERS_MAX 4096
#define PART_DIGITS 9 /* DSP0243, "File references" */

/* The bytes of the definition, which the manifest's checksum is about. */
struct stored {
	char *data;
	size_t len;
};

static void add_file(struct bundle *b, const char *name, uint64_t start, uint64_t size)
{
	b->files = hv_xrealloc(b->files, b->n_files + 1, sizeof(*b->files));
	b->files[b->n_files++] = (struct bundle_file){
	    hv_xstrdup(name), b->folder ? path_join(b->folder, name) : hv_xstrdup(b->path), start,
	    size};
}

const struct bundle_file *bundle_find(const struct bundle *b, const char *reference)
{
	const struct bundle_file *found = NULL;

	for (size_t i = 0; i < b->n_files; i++) {
		if (!foreign_same_file(b->files[i].name, reference))
			continue;
		if (found)
			fail(HV_BAD_INPUT, "%s has two files of the name %.100s: remove one",
			     b->folder ? b->folder : b->path, found->name);
		found = &b->files[i];
	}
	return found;
}

static char *part_name(const char *reference, size_t index)
{
	return hv_xasprintf("%s.%0*zu", reference, PART_DIGITS, index);
}

const struct bundle_file *bundle_find_part(const struct bundle *b, const char *reference,
					   size_t index)
{
	_cleanup_free_ char *name = part_name(reference, index);

	return bundle_find(b, name);
}

/* NULL: the data are no text. */
static char *decode(const struct stored *stored)
{
	_cleanup_free_ char *text = hv_xmemdup(stored->data, stored->len + 1);
	size_t len = stored->len;

	if (len > FOREIGN_TEXT_MAX)
		return NULL;
	text_decode(&text, &len);
	if (!text_shows_encoding((const char *)stored->data, stored->len))
		vmx_decode(&text, &len);
	text_normalize(&text, &len);
	return strlen(text) == len ? steal_ptr(text) : NULL;
}

static void read_manifest(struct bundle *b, struct pack *p)
{
	struct stored stored;

	stored.data = pack_read_all(p, FOREIGN_TEXT_MAX, &stored.len);
	if (b->manifest)
		fail(HV_BAD_INPUT, "%s holds two manifests (*.mf): remove one", b->path);
	b->manifest = decode(&stored);
	free(stored.data);
	if (!b->manifest)
		fail(HV_CORRUPT, "the manifest of %s is no text: copy it again", b->path);
}

static void read_archive(struct bundle *b, struct pack *p, bool whole, struct stored *ret)
{
	for (const char *name; !b->is_export && !b->is_partial && (name = pack_next_file(p));) {
		if (b->n_files == MEMBERS_MAX)
			fail(HV_LIMIT, "%s holds more than %d files", b->path, MEMBERS_MAX);
		b->is_export = strcmp(name, EXPORT_MANIFEST) == 0;
		if (!pack_is_plain(p))
			continue;
		add_file(b, name, pack_position(p), (uint64_t)archive_entry_size(p->entry));
		if (path_has_suffix(name, ".mf"))
			read_manifest(b, p);
		if (!path_has_suffix(name, ".ovf"))
			continue;
		if (b->name)
			fail(HV_BAD_INPUT,
			     "%s holds several descriptors: unpack it, and import one", b->path);
		b->name = hv_xstrdup(name);
		ret->data = pack_read_all(p, FOREIGN_TEXT_MAX, &ret->len);
		b->is_partial = !whole && pack_is_compressed(p);
	}
}

/* A link could lead anywhere. */
static void list_folder(struct bundle *b)
{
	DIR *dir = opendir(b->folder);
	struct stat st;

	if (!dir)
		fail_errno("read", b->folder);
	for (const struct dirent *entry; (entry = readdir(dir));)
		if (*entry->d_name != '.' &&
		    fstatat(dirfd(dir), entry->d_name, &st, AT_SYMLINK_NOFOLLOW) == 0 &&
		    S_ISREG(st.st_mode))
			add_file(b, entry->d_name, 0, (uint64_t)st.st_size);
	closedir(dir);
}

static void read_folder(struct bundle *b, struct stored *ret)
{
	const char *name = basename(b->path), *dot = strrchr(name, '.');
	_cleanup_free_ char *manifest =
	    hv_xasprintf("%.*s.mf", (int)(dot ? (size_t)(dot - name) : strlen(name)), name);
	const struct bundle_file *file;
	struct pack p;

	b->folder = path_folder(b->path);
	b->name = hv_xstrdup(name);
	pack_open_file(&p, b->path, false);
	ret->data = pack_read_all(&p, FOREIGN_TEXT_MAX, &ret->len);
	pack_close(&p);
	list_folder(b);
	file = bundle_find(b, manifest);
	if (file && !path_has_suffix(name, ".mf")) {
		pack_open_file(&p, file->path, false);
		read_manifest(b, &p);
		pack_close(&p);
	}
}

/* NULL: no manifest lists the file. */
static char *listed_sum(const struct bundle *b, const char *name, const struct nettle_hash **ret)
{
	char *sum = b->manifest ? manifest_find(b->manifest, name, ret) : NULL;

	if (sum && !*sum)
		fail(HV_CORRUPT,
		     "the manifest of %s has a damaged checksum of %.100s: copy it again", b->path,
		     name);
	return sum;
}

static bool is_listed(const struct bundle *b, const char *name)
{
	const struct nettle_hash *hash;
	_cleanup_free_ char *sum = b->manifest ? manifest_find(b->manifest, name, &hash) : NULL;

	return sum;
}

bool bundle_omits(const struct bundle *b, const char *name)
{
	return b->manifest && !is_listed(b, name);
}

static bool lists_all(const struct bundle *b)
{
	for (size_t i = 0; i < b->n_files; i++)
		if (!is_listed(b, b->files[i].name) && !path_has_suffix(b->files[i].name, ".mf") &&
		    !path_has_suffix(b->files[i].name, ".cert"))
			return false;
	return true;
}

static void compare_sums(const struct bundle *b, const char *name, const char *listed,
			 const char *actual)
{
	if (listed && strcmp(listed, actual) != 0)
		fail(
		    HV_CORRUPT,
		    "%.100s of %s has another checksum than in the manifest: copy it again; if you "
		    "have changed it, delete the manifest (*.mf)",
		    name, b->path);
}

static char *sum_of(const struct stored *stored, const struct nettle_hash *hash)
{
	_cleanup_free_ void *context = hv_xcalloc(1, hash->context_size);

	hash->init(context);
	hash->update(context, stored->len, (const uint8_t *)stored->data);
	return hash_finish(hash, context);
}

static void accept_definition(struct bundle *b, const struct stored *stored)
{
	const struct nettle_hash *hash = &nettle_sha256;
	_cleanup_free_ char *listed = NULL, *actual = NULL;

	b->text = decode(stored);
	if (!b->text)
		return;
	b->sum = sum_of(stored, hash);
	listed = listed_sum(b, b->name, &hash);
	actual = sum_of(stored, hash);
	compare_sums(b, b->name, listed, actual);
}

/* The compression's own checksum is at its end, which a reader of tar does not reach. */
static void verify_compression(const char *path)
{
	_cleanup_(pack_close) struct pack p;

	pack_open_file(&p, path, true);
	pack_extract(&p, NULL, NULL);
}

void bundle_open(struct bundle *b, const char *path, bool whole)
{
	struct stored stored = {0};
	struct pack p;

	*b = (struct bundle){.path = path};
	if (pack_open_archive(&p, path))
		read_archive(b, &p, whole, &stored);
	else
		read_folder(b, &stored);
	if (whole && !b->folder && pack_is_compressed(&p) && !lists_all(b))
		verify_compression(path);
	pack_close(&p);
	if (stored.data && !b->is_export)
		accept_definition(b, &stored);
	free(stored.data);
}

void bundle_close(struct bundle *b)
{
	for (size_t i = 0; i < b->n_files; i++) {
		free(b->files[i].name);
		free(b->files[i].path);
	}
	free(b->files);
	free(b->folder);
	free(b->name);
	free(b->text);
	free(b->manifest);
	free(b->sum);
}

bool bundle_image(const struct bundle *b, const struct bundle_file *file, struct foreign_image *ret)
{
	*ret = (struct foreign_image){file->path, file->name, file->start, file->size, NULL};
	return (b->folder || file->start) && !foreign_image_is_compressed(ret);
}

void bundle_check_size(const struct foreign_image *image, const char *disk, uint64_t bytes)
{
	uint64_t own = foreign_image_bytes(image);

	if (own + HV_MIB <= bytes && !foreign_image_describe(image))
		fail(HV_BAD_INPUT,
		     "%s has %s, but %s has %s by its definition: it is incomplete, or another "
		     "disk. If it is the right one, correct the size in the definition",
		     image->name, HV_SIZE_TEXT(own), disk, HV_SIZE_TEXT(bytes));
}

/* An archive that is open is read on, because starting again would decompress it again. */
static void go_to(const struct bundle *b, const struct bundle_file *file, struct pack *p)
{
	if (p->archive && !b->folder && pack_skip_to(p, file->name))
		return;
	if (p->archive)
		pack_close(p);
	if (b->folder)
		pack_open_file(p, file->path, false);
	else if (!pack_open_archive(p, file->path) || !pack_skip_to(p, file->name))
		fail(HV_TRY_AGAIN, "%s was replaced meanwhile: repeat the command", b->path);
}

/* Reads the open member for its checksum, and appends it to `copy` unless that is NULL. */
static void read_checked(const struct bundle *b, struct pack *p, const char *name, int fd,
			 const char *copy)
{
	const struct nettle_hash *hash = NULL;
	_cleanup_free_ char *listed = listed_sum(b, name, &hash);
	_cleanup_free_ char *actual = pack_append(p, fd, copy, hash);

	compare_sums(b, name, listed, actual);
}

/* `copy` may be NULL. */
static void verify(const struct bundle *b, const struct bundle_file *file, const char *copy)
{
	struct pack p = {0};
	int fd;

	if (!copy && !is_listed(b, file->name))
		return;
	go_to(b, file, &p);
	fd = copy ? file_create(copy) : -1;
	read_checked(b, &p, file->name, fd, copy);
	pack_close(&p);
	if (copy)
		file_finish(fd, copy);
}

/* The data of NAME.vmdk may be in NAME-flat.vmdk, or in NAME-s001.vmdk and so on. */
static void verify_extents(const struct bundle *b, const struct bundle_file *file)
{
	bool is_vmdk = b->folder && b->manifest && path_has_suffix(file->name, ".vmdk");
	size_t stem = is_vmdk ? strlen(file->name) - strlen(".vmdk") : 0;

	for (size_t i = 0; is_vmdk && i < b->n_files; i++)
		if (strncmp(b->files[i].name, file->name, stem) == 0 &&
		    b->files[i].name[stem] == '-')
			verify(b, &b->files[i], NULL);
}

static size_t count_parts(const struct bundle *b, const char *reference)
{
	_cleanup_free_ char *next = NULL;
	size_t count = 0, files = 0;

	while (bundle_find_part(b, reference, count))
		count++;
	for (size_t i = 0; i < b->n_files; i++) {
		const char *name = b->files[i].name, *dot = strrchr(name, '.');
		_cleanup_free_ char *stem = dot ? hv_xstrndup(name, (size_t)(dot - name)) : NULL;

		files += dot && strspn(dot + 1, "0123456789") == PART_DIGITS &&
			 foreign_same_file(stem, reference);
	}
	next = part_name(reference, count);
	if (files > count || is_listed(b, next))
		fail(HV_NOT_FOUND, "%s lacks %.100s, a part of a disk: copy it again", b->path,
		     next);
	return count;
}

/* Snapshots with such names would pass for their base. A VMDK's last two sectors repeat its header. */
static void refuse_whole_image(const struct foreign_image *part)
{
	const char *kind = part->size > 2 * (uint64_t)SECTOR ? foreign_image_describe(part) : NULL;

	if (kind && strstr(kind, "VMDK"))
		fail(HV_BAD_INPUT,
		     "%s is no part of a disk but an image of its own: delete the VM's snapshots, "
		     "and export it again",
		     part->name);
}

/* The manifest may have the checksum of each part, and that of the whole. */
static void join_parts(const struct bundle *b, const char *reference, const char *to)
{
	size_t count = count_parts(b, reference);
	_cleanup_free_ char *name = foreign_unescape(reference);
	int fd = file_create(to);
	struct pack p = {0};

	for (size_t i = 0; i < count; i++) {
		const struct bundle_file *part = bundle_find_part(b, reference, i);
		uint64_t start = (uint64_t)lseek(fd, 0, SEEK_CUR);

		progress_piece(i, count);
		go_to(b, part, &p);
		read_checked(b, &p, part->name, fd, to);
		if (start)
			refuse_whole_image(
			    &(struct foreign_image){to, part->name, start, part->size, NULL});
	}
	progress_piece(0, 1);
	pack_close(&p);
	file_finish(fd, to);
	if (!is_listed(b, name))
		return;
	pack_open_file(&p, to, false);
	read_checked(b, &p, name, -1, NULL);
	pack_close(&p);
}

void bundle_convert(const struct bundle *b, const char *reference, const char *to, const char *into,
		    uint64_t bytes)
{
	const struct bundle_file *file = bundle_find(b, reference);
	_cleanup_free_ char *packed = hv_xasprintf("%s.packed", to);
	struct foreign_image image;

	if (!file && !bundle_find_part(b, reference, 0))
		fail(HV_NOT_FOUND, "%s lacks the disk %.100s: export it again", b->path, reference);
	if (file && (bundle_image(b, file, &image) || b->folder)) {
		verify(b, file, NULL);
		verify_extents(b, file);
	} else {
		if (file)
			verify(b, file, packed);
		else
			join_parts(b, reference, packed);
		image =
		    (struct foreign_image){.path = packed, .name = file ? file->name : reference};
		bundle_check_size(&image, "the disk", bytes);
	}
	progress_next_half();
	image.into = into;
	foreign_image_convert(&image, to, bytes);
	file_delete(packed, DELETE_SCRATCH);
}
