/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Finding and judging LUNs, in a made-up /sys and /dev, with a script in multipathd's place. */
#include "base/child.h"
#include "base/condition.h"
#include "base/file.h"
#include "base/remove_tree.h"
#include "base/text.h"
#include "cli/lun/lun.h"
#include "proto/lun_place.h"
#include "setup/check/report.h"
#include "storage/lvm/host/path_watch.h"
#include "storage/lvm/host/portal_watch.h"
#include "storage/lvm/paths.h"
#include "storage/lvm/sysfs.h"
#include "storage/lvm/wwid.h"

#include <criterion/criterion.h>
#include <unistd.h>

#define NAA "600a098038304437415d4b6a59684a52"
#define WWID "3" NAA
#define TARGET "iqn.2003-01.org.example:vms"

static char root[] = "/tmp/test_luns.XXXXXX";

/* Runs in the made-up root, with functions that add an iSCSI path and a map. */
static void shell(const char *script)
{
	_cleanup_free_ char *all = hv_xasprintf(
	    "cd %s; put() { mkdir -p \"${1%%/*}\"; printf \"$2\\n\" >\"$1\"; }\n"
	    "path() { d=devices/host$2/session$2/block/$1; put sys/$d/size 4194304\n"
	    "  ln -s ../$d sys/block/; put dev/$1; put sys/$d/dev 8:$2; d=sys/$d/device\n"
	    "  put $d/wwid \"${3:-naa." NAA "}\"; put $d/state running; put $d/rescan\n"
	    "  put $d/vendor 'ACME    '; put $d/model 'Array   '; }\n"
	    "map() { d=sys/block/dm-3; put $d/dm/uuid mpath-" WWID "; put $d/dm/name mpatha\n"
	    "  put $d/size 4194304; put dev/dm-3; for p; do put $d/slaves/$p; done; }\n%s",
	    root, script);

	cr_assert_eq(
	    child_run(&(struct child_spec){.argv = (const char *const[]){"sh", "-ec", all, NULL}}),
	    0);
}

static void begin(void)
{
	_cleanup_free_ char *path = NULL;

	cr_assert(mkdtemp(root));
	sysfs_root = root;
	path = hv_xasprintf("%s/bin:/usr/bin:/bin", root);
	setenv("PATH", path, 1);
	shell("mkdir -p sys/block dev/disk/by-id\n"
	      "put bin/multipathd \"#!/bin/sh\\ncd $PWD; echo \\$* >asked; cat said/\\$2\"\n"
	      "chmod +x bin/multipathd");
}

static void end(void)
{
	remove_tree(root);
}

TestSuite(luns, .init = begin, .fini = end);

static void expect_device(const char *name, const char *part)
{
	_cleanup_free_ char *why = NULL, *device = lun_device(name, &why);

	cr_expect(strstr(device ? device : why, part), "%s: %s", name, device ? device : why);
}

Test(luns, each_spelling_finds_the_lun)
{
	const char *const good[] = {(WWID),
				    NAA,
				    ("naa." NAA),
				    ("0x" NAA),
				    ("wwn-0x" NAA),
				    ("scsi-" WWID),
				    "NAA.600A098038304437415D4B6A59684A52",
				    "60:0a:09:80:38:30:44:37:41:5d:4b:6a:59:68:4a:52"};
	const char *const bad[] = {
	    "", "naa.", "naa.600xyz123", "../../etc/passwd", "36001405,36001406", "sdb"};

	shell("path sdb 1; path sdc 2 eui.0011223344556677");
	for (size_t i = 0; i < ARRAY_SIZE(good); i++)
		expect_device(good[i], "/dev/sdb");
	expect_device("eui.0011223344556677", "/dev/sdc");
	for (size_t i = 0; i < ARRAY_SIZE(bad); i++) {
		cr_expect_null(wwid_normalize(bad[i]), "%s", bad[i]);
		expect_device(bad[i], "does not see");
	}
}

Test(luns, one_of_several_paths_is_never_used)
{
	_cleanup_free_ char *alias = path_join(root, "dev/mpatha"),
			    *path = path_join(root, "dev/sdc");

	shell("path sdb 1; path sdc 2");
	expect_device(WWID, "no multipath device");
	shell("map sdb sdc; ln -s dm-3 dev/mpatha; put sys/block/dm-4/dm/uuid part1-mpath-" WWID);
	expect_device(WWID, "/dev/dm-3");
	expect_device(alias, "/dev/dm-3");
	expect_device(path, "/dev/dm-3");
}

Test(luns, the_first_path_at_boot_waits_for_its_map)
{
	shell("path sdb 1; put etc/multipath/wwids '# Valid WWIDs:\\n/" WWID "/'");
	expect_device(WWID, "no multipath device");
	shell("put etc/multipath/wwids '# Valid WWIDs:\\n#" WWID "/'");
	expect_device(WWID, "/dev/sdb");
	shell("put run/udev/data/b8:1 E:DM_MULTIPATH_DEVICE_PATH=1");
	expect_device(WWID, "no multipath device");
}

Test(luns, a_link_counts_only_where_the_kernel_has_no_name)
{
	shell("path sdb 1; ln -s ../../sdb dev/disk/by-id/scsi-35000000000000001\n"
	      "path sdc 2 't10.IET  01'; ln -s ../../sdc dev/disk/by-id/scsi-1IET_00010001");
	expect_device("35000000000000001", "does not see");
	expect_device("1IET_00010001", "/dev/sdc");
	shell("path sdd 3 't10.IET  01'");
	expect_device("1IET_00010001", "no multipath device");
}

Test(luns, nvme_has_its_own_paths)
{
	_cleanup_message_ Hv__HostLuns *all = NULL;

	shell("cd sys/block; for n in 0n1 0c0n1 0c1n1; do put nvme$n/wwid eui." NAA "; done\n"
	      "put nvme0n1/size 8; put nvme0c0n1/hidden 1; put nvme0c1n1/hidden 1\n"
	      "put nvme0c0n1/device/state live; put nvme0c1n1/device/state connecting");
	expect_device("nvme-eui." NAA, "/dev/nvme0n1");
	all = luns_list();
	cr_expect_eq(all->luns[0]->n_paths, 2);
	cr_expect_eq(lun_working_paths(all->luns[0]), 1);
}

Test(luns, nvme_paths_are_judged_by_ana_and_by_their_patience)
{
	_cleanup_message_ Hv__CheckReport *r = MESSAGE_NEW(check_report);
	_cleanup_message_ Hv__HostLuns *all = NULL, *mended = NULL;

	shell("cd sys/block; for n in 0n1 0c0n1 0c1n1; do put nvme$n/wwid eui." NAA "; done\n"
	      "put nvme0n1/size 8; for n in 0c0n1 0c1n1; do put nvme$n/hidden 1; done\n"
	      "put nvme0c0n1/ana_state non-optimized; put nvme0c1n1/ana_state inaccessible\n"
	      "put nvme0c0n1/device/ctrl_loss_tmo off; put nvme0c1n1/device/ctrl_loss_tmo 600");
	all = luns_list();
	cr_expect_eq(lun_working_paths(all->luns[0]), 1);
	lun_judge_paths("host1", all->luns[0], r);
	cr_assert(r->n_findings == 1 && strstr(r->findings[0]->text, "600 s"));
	shell("put sys/block/nvme0c1n1/device/ctrl_loss_tmo off");
	mended = luns_list();
	lun_judge_paths("host1", mended->luns[0], r);
	cr_expect_eq(r->n_findings, 1);
}

/* `part` NULL: no finding. */
static void expect_finding(const char *script, const char *part)
{
	_cleanup_message_ Hv__CheckReport *r = MESSAGE_NEW(check_report);
	_cleanup_message_ Hv__HostLuns *all = NULL;

	shell(script);
	all = luns_list();
	cr_expect_str_eq(all->luns[0]->model, "ACME Array");
	paths_ask_multipathd(all);
	paths_read_logins(all->luns[0]);
	lun_judge_paths("host1", all->luns[0], r);
	cr_assert_eq(r->n_findings, part != NULL, "%s", script);
	cr_expect(!part || strstr(r->findings[0]->text, part), "%s", script);
}

Test(luns, check_judges_paths_queueing_and_logins)
{
	expect_finding("path sdb 1", "only one path");
	expect_finding("path sdc 2; map sdb sdc", "multipathd does not");
	expect_finding("put said/paths; put said/maps '" WWID " -'", "queueing is off");
	expect_finding("put said/maps '" WWID " 12 chk'", "queueing is limited");
	expect_finding("put said/maps '3500 off\\n" WWID " on'", NULL);
	expect_finding("put sys/class/iscsi_session/session2/targetname " TARGET "\n"
		       "put sys/class/iscsi_connection/connection2:0/persistent_address 192.0.2.1\n"
		       "d=etc/iscsi/nodes/" TARGET "\n"
		       "put $d/192.0.2.10,3260,1/default 'node.startup = automatic'\n"
		       "put $d/192.0.2.1,3260,1/default 'node.startup = manual'",
		       TARGET);
	expect_finding("sed -i s/manual/automatic/ etc/iscsi/nodes/*/*/default", NULL);
}

static void expect_condition(const char *script, const char *part)
{
	_cleanup_message_ Hv__Conditions *raised = NULL;

	shell(script);
	path_watch_look();
	raised = conditions_raised();
	cr_assert_eq(raised->n_items, part != NULL, "%s", script);
	if (part)
		cr_expect(strstr(raised->items[0]->text, part) &&
			      strstr(raised->items[0]->text, WWID),
			  "%s", raised->items[0]->text);
}

static void watch_san(uint32_t paths, uint64_t epoch)
{
	Hv__HvPathCount san = HV__HV_PATH_COUNT__INIT;

	san.place = LUN_PLACES "san";
	san.source = WWID;
	san.paths = paths;
	san.epoch = epoch;
	path_watch_configure(&(Hv__HvPaths){.n_counts = 1, .counts = &(Hv__HvPathCount *){&san}});
}

Test(luns, a_lost_path_is_a_condition)
{
	watch_san(0, 0);
	expect_condition("path sdb 1; path sdc 2; map sdb sdc", NULL);
	expect_condition("put sys/block/sdb/device/state transport-offline", "sdb is down");
	expect_condition("put sys/block/sdb/device/state running; put said/maps '" WWID " on'\n"
			 "put said/paths 'sdb active\\nsdc failed'",
			 "1 of 2 paths left, sdc is down");
	expect_condition("put said/paths 'sdb active\\nsdc active'", NULL);
	expect_condition("rm sys/block/sdc", "1 of 2 paths left");
	path_watch_configure(&(Hv__HvPaths){0});
	expect_condition("", NULL);
}

Test(luns, a_path_that_the_log_knows_of_is_missed_from_the_boot_on_until_a_recount)
{
	shell("path sdb 1; map sdb");
	watch_san(2, 0);
	expect_condition("", "1 of 2 paths left");
	cr_expect(path_watch_look());
	watch_san(0, 7);
	expect_condition("", NULL);
	cr_expect_not(path_watch_look());
	cr_expect_eq(path_watch_count(LUN_PLACES "san").paths, 1);
	cr_expect_eq(path_watch_count(LUN_PLACES "san").epoch, 7);
}

static void want_portals(uint64_t index, size_t n_portals)
{
	Hv__ArrayAdd add = HV__ARRAY_ADD__INIT;
	Hv__HvArray array = HV__HV_ARRAY__INIT, *arrays = &array;
	Hv__HvPaths wanted = HV__HV_PATHS__INIT;
	Hv__HvPathCount count = HV__HV_PATH_COUNT__INIT, *counts = &count;

	count.source = WWID;
	wanted.counts = &counts;
	wanted.n_counts = 1;
	add.portals = (char *[]){"192.0.2.1:3260"};
	add.n_portals = n_portals;
	add.targets = (char *[]){TARGET};
	add.n_targets = 1;
	array.array = &add;
	array.index = wanted.index = index;
	wanted.arrays = &arrays;
	wanted.n_arrays = 1;
	portal_watch_configure(&wanted);
	while (!portal_watch_has_tried(index))
		usleep(10000);
}

static void make_sessions(void)
{
	shell("for n in 1 2; do c=sys/class/iscsi_connection/connection$n:0\n"
	      "  put $c/persistent_address 192.0.2.1; put $c/persistent_port 3260\n"
	      "  put sys/class/iscsi_session/session$n/state LOGGED_IN; done\n"
	      "put sys/class/iscsi_session/session1/targetname " TARGET "\n"
	      "put sys/class/iscsi_session/session2/targetname iqn.other\n"
	      "put said/offered '192.0.2.1:3260,1 " TARGET "\\n192.0.2.1:3260,1 iqn.other'\n"
	      "put bin/iscsiadm \"#!/bin/sh\\ncd $PWD; echo \\$* >>ran; cat said/offered\"\n"
	      "chmod +x bin/iscsiadm");
}

Test(luns, a_session_that_stays_down_is_made_anew_only_below_multipath, .timeout = 60)
{
	make_sessions();
	shell("path sdb 1; put sys/block/sdb/device/state transport-offline\n"
	      "put sys/class/iscsi_session/session1/state FREE");
	for (uint64_t round = 1; round < 10; round++)
		want_portals(round, 1);
	shell("test -z \"$(grep -e --logout ran)\"; map sdb");
	want_portals(10, 1);
	shell("grep -qx -e '-m session -r 1 --logout' ran; grep -q -e --login ran");
}

Test(luns, a_removed_portal_leaves_the_targets_alone_that_were_not_the_clusters, .timeout = 60)
{
	make_sessions();
	want_portals(1, 1);
	want_portals(2, 0);
	shell("test \"$(grep -e --logout ran)\" = '-m session -r 1 --logout'");
	shell("test \"$(grep delete ran)\" = '-m node -T " TARGET " -p 192.0.2.1:3260 -o delete'");
	shell("test -z \"$(ls var/lib/hvcluster/portals)\"");
}

static void expect_rescan(const char *script, const char *refusal)
{
	_cleanup_message_ Hv__HostLuns *all = NULL;
	_cleanup_free_ char *why = NULL;

	shell(script);
	all = luns_list();
	why = paths_rescan(all->luns[0]);
	cr_expect_str_eq(why ? why : "", refusal);
}

Test(luns, a_map_grows_when_all_its_paths_have)
{
	expect_rescan("path sdb 1; path sdc 2; map sdb sdc; put said/map ok", "");
	expect_rescan("put sys/block/sdb/size 8388608", "its paths show different sizes");
	shell("grep -qx 1 sys/block/sdc/device/rescan; test ! -e asked");
	expect_rescan("put sys/block/sdc/size 8388608", "");
	shell("grep -qx 'resize map mpatha' asked");
	expect_rescan("put sys/block/sdc/device/state blocked", "its path sdc is down");
}
