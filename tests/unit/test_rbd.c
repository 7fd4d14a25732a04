/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Sources, keys and definitions of disks on Ceph. */
#include "cli/storage/ceph_monitors.h"
#include "hypervisor/definition/rbd_disk.h"

#include "hypervisor/storage/host.h"
#include "proto/message.h"
#include "proto/rbd_follow.h"
#include "proto/volume_name.h"

#include <criterion/criterion.h>

#define KEY "AQAAAAAAAAAAABAAaaaaaaaaaaaaaaaaaaaaaa=="
#define OTHER_KEY "AQAAAAAAAAAAABAAbbbbbbbbbbbbbbbbbbbbbb=="
#define SOURCE(name, host) "<source protocol='rbd' name='" name "'><host name='" host "'/></source>"
#define VM(disk) "<domain><name>a</name><devices><disk>" disk "</disk></devices></domain>"

Test(rbd, a_source_is_a_user_and_monitors)
{
	static const char *const bad[] = {"",	     "hv",	  "hv@",    "@a",     "hv@a,",
					  "hv@,a",   "hv@a b",	  "hv@a:",  "hv@a:0", "hv@a:65536",
					  "hv@[::1", "hv@[::1]x", "hv@::1", "h v@a",  "hv@a\"\nb"};

	for (size_t i = 0; i < ARRAY_SIZE(bad); i++)
		cr_assert(!rbd_source_valid(bad[i]), "%s", bad[i]);
	cr_assert(rbd_source_valid("hv@mon1,192.0.2.7:3300,[2001:db8::7]"));
}

Test(rbd, the_key_of_the_user_is_found)
{
	static const char *const rows[][2] = {
	    {KEY, KEY},
	    {" " KEY "\r\n", KEY},
	    {"[client.hv2]\n\tkey = " OTHER_KEY "\n[client.hv]\r\ncaps mon = \"x\"\nkey=" KEY, KEY},
	    {"[client.hv]\n[client.admin]\nkey = " OTHER_KEY "\n", ""},
	    {KEY "\n" OTHER_KEY, ""},
	    {"AQAA", ""},
	    {"", ""},
	};

	for (size_t i = 0; i < ARRAY_SIZE(rows); i++) {
		_cleanup_free_ char *key = rbd_key_find(rows[i][0], "hv");

		cr_assert_str_eq(key ? key : "", rows[i][1], "row %zu", i);
	}
}

Test(rbd, a_written_disk_reads_back)
{
	_cleanup_doc_ xmlDocPtr doc = tree_read("<disk><source file='/a'/></disk>");
	_cleanup_message_ Hv__RbdImage *image = NULL;

	cr_assert_null(rbd_disk_read(xmlDocGetRootElement(doc)));
	rbd_disk_write(xmlDocGetRootElement(doc), "rbd:vms", "hv@mon1,[2001:db8::7]:3300", "db");
	image = rbd_disk_read(xmlDocGetRootElement(doc));
	cr_assert_str_eq(image->monitors, "mon1,[2001:db8::7]:3300");
	cr_assert_str_eq(image->name, "db");
	cr_assert_str_eq(image->secret_usage, "hvcluster-vms");
}

Test(rbd, a_disk_has_its_kind_by_protocol_and_not_by_name)
{
	_cleanup_doc_ xmlDocPtr doc =
	    tree_read("<disk><source protocol='nbd' name='rbd:vms/db'/></disk>");
	xmlNodePtr disk = xmlDocGetRootElement(doc);
	_cleanup_free_ char *name = NULL, *like_a_path = NULL;

	cr_assert_not(disk_has(disk, NEEDS_OPEN));
	cr_assert_null(disk_volume(disk));
	cr_assert_null(host_way_to_disk(NULL, disk));
	disk_set_volume(disk, "rbd:vms", "hv@mon1", "db");
	name = disk_volume(disk);
	cr_assert_str_eq(name, "rbd:vms/db");
	cr_assert(disk_has(disk, CAN_SNAPSHOT) && disk_is_plain_volume(disk));
	tree_set(disk, "source", "name", "/srv/db");
	like_a_path = disk_volume(disk);
	cr_assert_str_eq(like_a_path, "rbd:/srv/db");
}

Test(rbd, names_of_volumes_and_paths_are_taken_apart)
{
	_cleanup_free_ char *image = volume_name_without_snapshot("rbd:vms/db@old");
	_cleanup_free_ char *file = volume_name_without_snapshot("/srv/db@old");
	_cleanup_free_ char *folder = volume_name_folder("/srv//db"),
			    *root = volume_name_folder("/db");

	cr_assert_str_eq(image, "rbd:vms/db");
	cr_assert_str_eq(file, "/srv/db@old");
	cr_assert_str_eq(folder, "/srv");
	cr_assert_str_eq(root, "/");
	cr_assert_null(volume_name_folder(image));
	cr_assert(volume_name_is_whole(image) && volume_name_is_whole(file));
	cr_assert(!volume_name_is_whole("vms/db") && !volume_name_is_whole("pool:images/db"));
}

Test(rbd, each_kind_has_the_verbs_that_its_row_promises)
{
	for (enum storage_kind kind = STORAGE_KIND_FOLDER; kind <= STORAGE_KIND_COUNT; kind++) {
		const struct host_verbs *verbs = host_verbs_of(kind);
		const struct call_verbs *c = verbs->calls;

		cr_assert_eq(c != NULL, storage_kind_has(kind, NEEDS_OPEN));
		cr_assert(c || !storage_kind_has(kind, CAN_SNAPSHOT));
		cr_assert(kind != STORAGE_KIND_RBD || (verbs->prepare_start && verbs->resumed));
		cr_assert(!c || (verbs->way_to_disk && c->start && c->start_by_way && c->rc &&
				 c->error && c->detach && c->watch && c->check_writable &&
				 verbs->disks && c->outside_storage));
	}
}

static bool clashes_with_db(const char *xml)
{
	_cleanup_kept_ struct kept_list list = {0};

	kept_add_disk("rbd:vms/db", &list);
	kept_read(xml, strlen(xml), &list);
	return kept_clash(&list.at[0], &list.at[list.count - 1]);
}

Test(rbd, an_image_is_known_by_pool_and_name)
{
	cr_assert(clashes_with_db(VM(SOURCE("vms/db", "192.0.2.7"))));
	cr_assert(clashes_with_db(
	    VM("<source file='/a'/><backingStore>" SOURCE("vms/db", "a") "</backingStore>")));
	cr_assert(!clashes_with_db(VM(SOURCE("fast/db", "a"))));
}

Test(rbd, a_renamed_vm_keeps_the_folder_of_its_images)
{
	const char *xml = VM(
	    SOURCE("vms/old-12345678-vda",
		   "a") "</disk><disk><readonly/><source file='/srv/old-12345678.hvm/seed.iso'/>");
	_cleanup_kept_ struct kept_list list = {0};

	kept_read(xml, strlen(xml), &list);
	cr_assert_str_eq(list.folder, "/srv/old-12345678.hvm");
	cr_assert(list.at[1].seed);
}

Test(rbd, only_the_disks_of_a_storage_follow_it)
{
	static const char *const rows[][3] = {
	    {"hv", "old1,old2", "next@new hvcluster-vms"},
	    {"hv", "old2:6789", "next@new hvcluster-vms"},
	    {"hv", "alias,new:3300", "next@new hvcluster-vms"},
	    {"own", "old1,new", "own@new mine"},
	    {"own", "old1", "own@old1 mine"},
	    {"hv", "other", "hv@other mine"},
	    {"hv", "old1,other", "hv@old1,other mine"},
	    {"hv", "new:3301", "hv@new:3301 mine"},
	    {"hv", "", "hv@ mine"},
	};
	Hv__RbdImage pool = HV__RBD_IMAGE__INIT;

	pool.pool = "vms";
	pool.monitors = "new";
	pool.user = "next";
	pool.former_sources = (char *[]){"hv@old1,old2"};
	pool.n_former_sources = 1;
	for (size_t i = 0; i < ARRAY_SIZE(rows); i++) {
		_cleanup_message_ Hv__RbdImage *disk = MESSAGE_NEW(rbd_image);
		_cleanup_free_ char *way = NULL;

		message_set(&disk->user, rows[i][0]);
		message_set(&disk->monitors, rows[i][1]);
		message_set(&disk->secret_usage, "mine");
		cr_assert_not(rbd_follow(disk, &pool), "another pool");
		message_set(&disk->pool, "vms");
		rbd_follow(disk, &pool);
		way = hv_xasprintf("%s@%s %s", disk->user, disk->monitors, disk->secret_usage);
		cr_expect_str_eq(way, rows[i][2]);
		cr_assert_not(rbd_follow(disk, &pool));
	}
}

Test(rbd, a_disk_keeps_its_further_monitors_until_the_storage_drops_one)
{
	_cleanup_message_ Hv__RbdImage *disk = MESSAGE_NEW(rbd_image);
	Hv__RbdImage pool = HV__RBD_IMAGE__INIT;

	message_set(&disk->monitors, "a,b,c");
	pool.monitors = "a";
	pool.former_sources = (char *[]){"hv@a", "hv@a,b"};
	pool.n_former_sources = 1;
	cr_assert_not(rbd_follow(disk, &pool));
	pool.n_former_sources = 2;
	cr_assert(rbd_follow(disk, &pool));
	cr_assert_str_eq(disk->monitors, "a");
}

Test(rbd, monitors_are_taken_as_ceph_spells_them)
{
	static const char *const cases[][2] = {
	    {"a b;c, d", "a,b,c,d"},
	    {"v1:6789,[::1]:3300,[::2]", "v1:6789,[::1]:3300,[::2]"},
	    {"[v2:a:3300/0,v1:a:6789/0] [v2:b:3301,v1:b:6789]", "a,b:3301,b:6789"},
	    {"[v2:[::1]:3300/0,v1:[::1]:6789/0]", "[::1]"},
	    {"v2:a:3300/0,b:6789/0", "a:3300,b:6789"},
	    {"[v2:a:3300", "[v2:a:3300"},
	    {"192.0.2.0/24", "192.0.2.0/24"}};

	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		_cleanup_free_ char *list = ceph_monitors_normalize(cases[i][0]);

		cr_expect_str_eq(list, cases[i][1], "%s: %s", cases[i][0], list);
	}
}
