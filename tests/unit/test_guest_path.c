/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "proto/lun_place.h"
#include "storage/guest_path.h"

#include <criterion/criterion.h>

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
