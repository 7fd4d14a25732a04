/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Files that name a disk as their base, in a folder of this test's. */
#include "hypervisor/programs/overlay_scan.h"

#include <criterion/criterion.h>
#include <endian.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

/* A qcow2 file as QEMU makes it: header, the name of its base, one table. */
static void write_overlay(const char *path, const char *base, bool has_data)
{
	uint8_t image[1024] = "QFI\xfb";
	uint32_t version = htobe32(3), len = htobe32((uint32_t)strlen(base)), tables = htobe32(1);
	uint64_t base_at = htobe64(256), table_at = htobe64(512);
	int fd = open(path, O_WRONLY | O_CREAT | O_TRUNC, 0600);

	memcpy(image + 4, &version, 4);
	memcpy(image + 8, &base_at, 8);
	memcpy(image + 16, &len, 4);
	memcpy(image + 36, &tables, 4);
	memcpy(image + 40, &table_at, 8);
	snprintf((char *)image + 256, 256, "%s", base);
	image[519] = has_data;
	cr_assert_eq(write(fd, image, sizeof(image)), (ssize_t)sizeof(image));
	close(fd);
}

/* The findings about overlays on ./disk, without the times. */
static void scan(char *said, size_t size, bool *ret_ok, char *place)
{
	char *disks[] = {(char *)"disk"};
	char *text = NULL;
	size_t len = 0;
	FILE *out = open_memstream(&text, &len);

	*ret_ok = overlay_scan(disks, 1, &place, 1, out);
	fclose(out);
	said[0] = '\0';
	text[strcspn(text, "\n")] = '\0';
	if (*text)
		snprintf(said, size, "%s", strrchr(text, ' ') - 1);
	free(text);
}

static void go_to_new_folder(void)
{
	char folder[] = "/tmp/overlay-scan-XXXXXX";

	cr_assert(mkdtemp(folder) && chdir(folder) == 0);
	write_overlay("disk", "", false);
}

static void leave(void)
{
	char folder[256];

	cr_assert(getcwd(folder, sizeof(folder)));
	unlink("disk");
	unlink("snap");
	unlink("top");
	cr_assert_eq(rmdir(folder), 0);
}

Test(overlay_scan, an_overlay_of_the_disk_is_found, .init = go_to_new_folder, .fini = leave)
{
	static const char *const bases[] = {
	    "disk", "./disk", "file:disk",
	    "json:{\"driver\":\"raw\",\"file\":{\"driver\":\"file\",\"filename\":\"disk\"}}"};
	char said[256];
	bool ok;

	for (size_t i = 0; i < ARRAY_SIZE(bases); i++) {
		write_overlay("snap", bases[i], i % 2);
		scan(said, sizeof(said), &ok, (char *)".");
		cr_assert(ok);
		cr_assert_str_eq(said, i % 2 ? "1 0\t./snap\tdisk" : "0 0\t./snap\tdisk");
	}
}

/* All lines about overlays on ./disk. The caller frees. */
static char *scan_all(char *const *places, size_t count)
{
	char *text = NULL;
	size_t len = 0;
	FILE *out = open_memstream(&text, &len);

	cr_assert(overlay_scan((char *[]){(char *)"disk"}, 1, places, count, out));
	fclose(out);
	return text;
}

Test(overlay_scan, a_chain_is_found_in_either_order_of_its_files, .init = go_to_new_folder,
     .fini = leave)
{
	static const char *const names[] = {"snap", "top"};

	for (size_t i = 0; i < 2; i++) {
		_cleanup_free_ char *line = hv_xasprintf("\t./%s\t./%s\n", names[!i], names[i]),
				    *text = NULL;

		write_overlay(names[i], "disk", true);
		write_overlay(names[!i], names[i], true);
		text = scan_all((char *[]){(char *)"."}, 1);
		cr_assert(strstr(text, line), "%s", text);
	}
}

Test(overlay_scan, a_named_file_brings_its_chain_and_is_listed_once, .init = go_to_new_folder,
     .fini = leave)
{
	write_overlay("snap", "disk", true);
	write_overlay("top", "snap", true);
	for (size_t places = 1; places <= 2; places++) {
		_cleanup_free_ char *text =
		    scan_all((char *[]){(char *)"./top", (char *)"."}, places);
		const char *second = strchr(text, '\n') + 1;

		cr_assert(strstr(text, "\t./top\t") && strstr(second, "snap\tdisk\n"), "%s", text);
		cr_assert_str_eq(strchr(second, '\n'), "\n");
	}
}

Test(overlay_scan, other_files_are_not, .init = go_to_new_folder, .fini = leave)
{
	char said[256];
	bool ok;

	write_overlay("snap", "elsewhere", true);
	write_overlay("top", "", true);
	scan(said, sizeof(said), &ok, (char *)".");
	cr_assert(ok && !*said, "%s", said);
	scan(said, sizeof(said), &ok, (char *)"no-such-folder");
	cr_assert(ok && !*said, "%s", said);
}
