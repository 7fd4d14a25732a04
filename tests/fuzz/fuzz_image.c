/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Any bytes as a disk image. For `vm create --image` and `vm import`: refused, or of a format that
 * makes QEMU open no other file. For the search for overlays: no line, or one that is well-formed.
 */
#include "hypervisor/programs/overlay_scan.h"

#include "hypervisor/storage/image.h"
#include "tests/fuzz/vm_files_run.h"

#include <errno.h>
#include <sys/stat.h>
#include <unistd.h>

static char image[128], disk[128];
static const char *format;
static bool scanning;

/* The image may name any path as its base. libFuzzer calls this, too. */
FUZZ_WRAP(stat);
int __wrap_stat(const char *path, struct stat *ret)
{
	if (!scanning ||
	    (strncmp(path, image, strlen(fuzz_folder()) + 1) == 0 && !strstr(path, "..")))
		return __real_stat(path, ret);
	errno = ENOENT;
	return -1;
}

static void find_format(void)
{
	format = untrusted_image_format(image);
}

static bool is_overlay_of_disk(void)
{
	_cleanup_free_ char *text = NULL, *end = hv_xasprintf("\t%s\t%s\n", image, disk);
	size_t len = 0;
	FILE *out = open_memstream(&text, &len);

	scanning = true;
	hv_assert(out && overlay_scan((char *[]){disk}, 1, (char *[]){image}, 1, out));
	scanning = false;
	fclose(out);
	hv_assert(!len || strcmp(text + strspn(text, "0123456789 "), end) == 0);
	return len > 0;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	static int fd = -1;
	bool qcow2 = size >= 4 && memcmp(data, "QFI\xfb", 4) == 0, accepted;
	uint64_t bytes;

	if (fd < 0) {
		fd = fuzz_file("/image");
		close(fuzz_file("/disk"));
		snprintf(image, sizeof(image), "%s/image", fuzz_folder());
		snprintf(disk, sizeof(disk), "%s/disk", fuzz_folder());
	}
	fuzz_fill(fd, data, size);
	accepted = vm_files_run(find_format);
	arena_reset();
	if (accepted) {
		hv_assert(qcow2 == (strcmp(format, "qcow2") == 0));
		hv_assert(!qcow2 || !qcow2_names_files(data, size));
		hv_assert(strcmp(format, "raw") != 0 || (size && size % 512 == 0));
	}
	if (image_size(fd, &bytes))
		hv_assert(qcow2 && bytes <= INT64_MAX);
	if (is_overlay_of_disk())
		hv_assert(qcow2 && !accepted);
	return 0;
}
