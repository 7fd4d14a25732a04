/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Any bytes as the archive of `vm import`: a printable reason, or a VM whose disks are in its own
 * folder and which, without --trust, has no device of the host. No file is made outside that
 * folder, and qemu-img never sees an image that names other files.
 *
 * The first byte has the flags below. Then come the members, separated by form feeds: each is tar's
 * letter for its type, its name, a newline and its content. They get right headers, and an empty
 * SHA256SUMS gets the right sums, so that what they hold is looked at.
 */
#include "hypervisor/vm_files/pack.h"
#include "storage/qemu_img.h"

#include "tests/fuzz/vm_files_run.h"

#include <libxml/parser.h>
#include <sys/stat.h>
#include <unistd.h>

enum { TRUST = 1, NEW_NAME = 2, CUT_SHORT = 4, AS_IT_IS = 8 };

#define BLOCK 512
#define MEMBERS_MAX 16
#define OPEN_MAX 64

static char archive[128];
static uint8_t flags;
static Hv__VmPlan *plan;

/* ---- what a failure leaves open */

static struct {
	xmlDocPtr docs[OPEN_MAX];
	struct archive *archives[OPEN_MAX];
	int fds[OPEN_MAX];
	size_t n_docs, n_archives, n_fds;
} opened;

#define REMEMBER(list, item)                                                                       \
	({                                                                                         \
		hv_assert(opened.n_##list < OPEN_MAX);                                             \
		opened.list[opened.n_##list++] = (item);                                           \
	})

FUZZ_WRAP(xml_read);
xmlDocPtr __wrap_xml_read(const char *xml)
{
	xmlDocPtr doc = __real_xml_read(xml);

	return REMEMBER(docs, doc);
}

/* The block is smaller than the program's, because a MiB is slow to allocate under the sanitizer. */
FUZZ_WRAP(archive_read_open_fd);
int __wrap_archive_read_open_fd(struct archive *a, int fd, size_t block)
{
	return __real_archive_read_open_fd(REMEMBER(archives, a), fd, 4 * BLOCK);
}

FUZZ_WRAP(file_open);
int __wrap_file_open(const char *path)
{
	int fd = __real_file_open(path);

	return REMEMBER(fds, fd);
}

/* Freed with the others, after the run. */
FUZZ_WRAP(archive_read_free);
int __wrap_archive_read_free(struct archive *a)
{
	return ARCHIVE_OK;
}

static void close_all(bool planned)
{
	while (opened.n_docs && !planned)
		xmlFreeDoc(opened.docs[--opened.n_docs]);
	while (opened.n_archives)
		__real_archive_read_free(opened.archives[--opened.n_archives]);
	while (opened.n_fds)
		close(opened.fds[--opened.n_fds]);
	opened.n_docs = 0;
}

/* ---- what must hold */

static bool is_planned(const char *path)
{
	size_t len = strlen(plan->files->folder);

	if (strncmp(path, plan->files->folder, len) != 0 || path[len] != '/' ||
	    strchr(path + len + 1, '/'))
		return false;
	for (size_t i = 0; i < plan->files->n_files; i++)
		if (strcmp(path + len + 1, plan->files->files[i]->name) == 0)
			return true;
	return false;
}

FUZZ_WRAP(file_create);
int __wrap_file_create(const char *path)
{
	int fd;

	hv_assert(is_planned(path));
	fd = __real_file_create(path);
	return REMEMBER(fds, fd);
}

FUZZ_WRAP(qemu_img_info);
enum hv_rc __wrap_qemu_img_info(const char *path, const char *format, struct disk_image *ret,
				char **ret_why)
{
	uint8_t header[BLOCK] = {0};
	int fd = file_open(path);

	hv_assert(read(fd, header, sizeof(header)) > 0 && close(fd) == 0);
	hv_assert(strcmp(format, "qcow2") == 0 && !qcow2_names_files(header, sizeof(header)));
	return HV_OK;
}

/* Progress would be printed. */
FUZZ_WRAP(progress);
void __wrap_progress(uint64_t done, uint64_t total)
{
}

static void check_disk(xmlNodePtr disk)
{
	hv_assert(tree_is(disk, NULL, "type", "file") && !tree_child(disk, "backingStore"));
	TREE_NAMED (source, disk, "source") {
		const char *path = tree_get(source, NULL, "file");

		hv_assert(is_planned(path) && !xmlFirstElementChild(source));
		/* Only disks are checked for backing files. */
		hv_assert(strstr(basename(path), ".qcow2") ||
			  tree_is(disk, "driver", "type", "raw"));
	}
}

static void check_untrusted(xmlNodePtr section)
{
	static const char *const forbidden[] = {"hostdev", "filesystem", "emulator", "shmem",
						"kernel",  "initrd",	 "seclabel", "commandline"};

	TREE_EACH (n, section) {
		_cleanup_xml_ char *nvram =
		    tree_is_element(n, "nvram") ? (char *)xmlNodeGetContent(n) : NULL;

		for (size_t i = 0; i < ARRAY_SIZE(forbidden); i++)
			hv_assert(strcmp((const char *)n->name, forbidden[i]) != 0);
		hv_assert(!nvram || !*nvram || is_planned(nvram));
		hv_assert(!*tree_get(n, "source", "path") && !*tree_get(n, "log", "file"));
		if (tree_is_element(n, "disk"))
			check_disk(n);
	}
}

static void check_plan(void)
{
	_cleanup_doc_ xmlDocPtr doc = tree_read(plan->xml);
	const char *folder = plan->files->folder;
	size_t len = strlen(fuzz_folder());

	hv_assert(doc && hv_name_valid(plan->name) && hv_uuid_valid(plan->uuid));
	hv_assert(strncmp(folder, archive, len + 1) == 0 && !strchr(folder + len + 1, '/'));
	if (flags & TRUST)
		return;
	TREE_EACH (n, xmlDocGetRootElement(doc)) {
		hv_assert(!n->ns && !tree_is_element(n, "seclabel"));
		if (tree_is_element(n, "devices") || tree_is_element(n, "os"))
			check_untrusted(n);
	}
}

/* ---- the archive */

/* POSIX's ustar. A link's target is its content. */
static void put_member(FILE *tar, char type, const char *name, const char *content, size_t len)
{
	static const char zeros[BLOCK];
	char header[BLOCK] = {0};
	unsigned sum = 0;

	snprintf(header, 100, "%s", name);
	if (type == '1' || type == '2') {
		snprintf(header + 157, 100, "%.*s", (int)len, content);
		len = 0;
	}
	snprintf(header + 100, 8, "0000600");
	snprintf(header + 124, 12, "%011o", (unsigned)len);
	memset(header + 148, ' ', 8);
	header[156] = type;
	snprintf(header + 257, 6, "ustar");
	memset(header + 263, '0', 2);
	for (size_t i = 0; i < BLOCK; i++)
		sum += (uint8_t)header[i];
	snprintf(header + 148, 8, "%06o", sum & 0777777);
	fwrite(header, 1, BLOCK, tar);
	fwrite(content, 1, len, tar);
	fwrite(zeros, 1, -len % BLOCK, tar);
}

static void put_members(FILE *tar, const char *at, const char *end)
{
	char sums[MEMBERS_MAX * 200];
	size_t used = 0;

	for (size_t i = 0; i < MEMBERS_MAX && at < end; i++) {
		const char *next = memchr(at, '\f', (size_t)(end - at)) ?: end;
		const char *content = memchr(at, '\n', (size_t)(next - at));
		_cleanup_free_ char *name = NULL, *sum = NULL;
		struct sha256_ctx sha;
		size_t len;

		if (!content || content == at)
			return;
		name = hv_xstrndup(at + 1, (size_t)(content - at - 1));
		len = (size_t)(next - ++content);
		if (!len && strcmp(name, EXPORT_SUMS) == 0)
			put_member(tar, *at, name, sums, used);
		else
			put_member(tar, *at, name, content, len);
		sha256_init(&sha);
		sha256_update(&sha, len, (const uint8_t *)content);
		sum = sum_finish(&sha);
		used += (size_t)snprintf(sums + used, 200, "%s  %.100s\n", sum, name);
		at = next < end ? next + 1 : end;
	}
}

static void write_archive(int fd, const uint8_t *data, size_t size)
{
	_cleanup_free_ char *bytes = NULL;
	size_t len = 0;
	FILE *tar = open_memstream(&bytes, &len);

	hv_assert(tar);
	if (flags & AS_IT_IS)
		fwrite(data, 1, size, tar);
	else
		put_members(tar, (const char *)data, (const char *)data + size);
	fclose(tar);
	fuzz_fill(fd, bytes, flags & CUT_SHORT ? fuzz_hash(data, size) % (len + 1) : len);
}

/* ---- the import */

static void make_plan(void)
{
	Hv__VmSpec spec = HV__VM_SPEC__INIT;

	spec.archive = archive;
	spec.parent_folder = (char *)fuzz_folder();
	spec.name = flags & NEW_NAME ? "copy" : "";
	spec.trust = flags & TRUST;
	plan = plan_make(&spec);
}

static void make_its_files(void)
{
	import_files(plan);
}

static void import(void)
{
	hv_assert(mkdir(plan->files->folder, 0700) == 0);
	vm_files_run(make_its_files);
	close_all(true);
	for (size_t i = 0; i < plan->files->n_files; i++) {
		_cleanup_free_ char *path =
		    path_join(plan->files->folder, plan->files->files[i]->name);

		unlink(path);
	}
	hv_assert(rmdir(plan->files->folder) == 0);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	static int fd = -1;
	bool planned;

	if (fd < 0) {
		fd = fuzz_file("/archive");
		snprintf(archive, sizeof(archive), "%s/archive", fuzz_folder());
	}
	flags = fuzz_take_byte(&data, &size);
	write_archive(fd, data, size);
	planned = vm_files_run(make_plan);
	close_all(planned);
	if (planned) {
		check_plan();
		import();
	}
	arena_reset();
	return 0;
}
