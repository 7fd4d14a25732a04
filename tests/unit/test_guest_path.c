/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "proto/lun_place.h"
#include "storage/guest_path.h"
#include "storage/program.h"

#include <criterion/criterion.h>
#include <string.h>

#define CHAIN(type, source)                                                                        \
	"<disk type='block'><source dev='/dev/sdb'/></disk>"                                       \
	"<disk type='" type "' device='disk'><driver type='qcow2'/><source " source                \
	"san/top' index='2'/>"                                                                     \
	"<backingStore type='file'><source file='/srv/middle'/>"                                   \
	"<backingStore type='" type "'><format type='raw'/><source " source                        \
	"san/base'/></backingStore></backingStore>"                                                \
	"<mirror type='" type "' job='copy'><source " source "other/top'/></mirror></disk>"

Test(guest_path, only_files_of_a_lun_become_devices)
{
	_cleanup_free_ char *lun = guest_path_of(LUN_PLACES "san/a"),
			    *file = guest_path_of("/srv/a");

	cr_assert_str_eq(lun, LUN_DEVICES "san/a");
	cr_assert_str_eq(file, "/srv/a");
	cr_assert_str_eq(guest_paths_to_files(lun), LUN_PLACES "san/a");
}

Test(guest_path, each_layer_becomes_a_file_and_other_devices_stay)
{
	char xml[] = CHAIN("block", "dev='" LUN_DEVICES);

	cr_assert_str_eq(guest_xml_to_files(xml), CHAIN("file", "file='" LUN_PLACES));
}

Test(guest_path, a_source_without_a_type_stays)
{
	char xml[] = "<source dev='" LUN_DEVICES "san/a'/>";

	cr_assert_str_eq(guest_xml_to_files(xml), "<source dev='" LUN_DEVICES "san/a'/>");
	cr_assert_null(guest_xml_to_files(NULL));
}

static void copy_says(const char *from, const char *to, const char *said, const char *expected)
{
	const char *const argv[] = {"sh", "-c", "echo \"$0\" >&2; exit 1", said, from, to, NULL};
	_cleanup_free_ char *why = NULL;

	cr_assert_eq(program_run(program_start(argv, NULL, 0), 60000, &why), HV_IO);
	cr_assert(strstr(why, expected ? expected : said), "%s", why);
}

Test(guest_path, only_a_luns_errno_is_explained)
{
	const char *full = "qemu-img: Failed to flush the L2 table cache: No space left on device";
	const char *lun = LUN_PLACES "san/a", *file = "/srv/a";

	copy_says(file, lun, full, "'hvcluster storage grow san'");
	copy_says(file, lun, "No locks available", "quorum");
	copy_says(file, lun, "Disk quota exceeded", "limit of volumes");
	copy_says(file, lun, "Device or resource busy", "another host");
	copy_says(lun, file, "Could not open '" LUN_PLACES "san/a': Structure needs cleaning",
		  "'hvcluster storage repair san'");
	copy_says(lun, file, full, NULL);
	copy_says(lun, "rbd:pool/a", full, NULL);
	copy_says(file, lun, "Could not open '/srv/a': No locks available", NULL);
	copy_says(file, lun, "error while reading at byte 0: Structure needs cleaning", NULL);
	copy_says(file, lun, "Input/output error; No space left on device", NULL);
}
