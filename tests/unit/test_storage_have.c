/* SPDX-License-Identifier: GPL-2.0-or-later */
/* storage-probe on real images and rights, in a folder that also stands in for /etc. */
#include "hypervisor/programs/storage_probe.h"
#include "hypervisor/storage/file_use.h"
#include "proto/code_list.h"
#include "storage/program.h"

#include <criterion/criterion.h>
#include <linux/capability.h>
#include <sched.h>
#include <sys/inotify.h>
#include <sys/mount.h>
#include <sys/syscall.h>
#include <unistd.h>

#define DISK USE_QEMU USE_WRITE USE_IMAGE USE_CHAIN
#define CREATE "qemu-img create -q -f qcow2 "

static char folder[] = "/tmp/test_storage_have.XXXXXX";

static void shell(const char *script)
{
	_cleanup_free_ char *why = NULL;
	struct program *p =
	    program_start((const char *const[]){"sh", "-ec", script, NULL}, NULL, 0);

	cr_assert_eq(program_run(p, 60000, &why), HV_OK, "%s: %s", script, why);
}

static void setup(void)
{
	cr_assert(mkdtemp(folder) && chdir(folder) == 0);
	shell("umask 022; chmod 755 .; mkdir -p etc/libvirt own\n"
	      "printf 'user = \"+64999\"\\ngroup = \"+64998\"\\n' >etc/libvirt/qemu.conf");
}

static void teardown(void)
{
	_cleanup_free_ char *script = hv_xasprintf("rm -rf %s", folder);

	umount2("own", MNT_DETACH);
	shell(script);
}

TestSuite(storage_have, .init = setup, .fini = teardown);

static uint32_t codes; /* of the latest look */
static uint64_t seen;

/* `words` NULL: no obstacle. */
static void expect(const char *use, const char *file, const char *words)
{
	_cleanup_free_ char *path = hv_xasprintf("%s/%s", folder, file);
	uid_t before = geteuid();
	_cleanup_(path_user_done) struct path_user known = {.root = folder};
	_cleanup_free_ char *obstacle = path_lack(&known, use, path, &seen, &codes);

	cr_assert_eq(geteuid(), before);
	cr_assert(words ? obstacle && strstr(obstacle, words) : !obstacle, "%s as '%s': %s", file,
		  use, obstacle ? obstacle : "no obstacle");
}

static void need_root(void)
{
	if (geteuid() != 0)
		cr_skip_test("only root can look as another user");
}

/* ---- chains */

Test(storage_have, a_base_is_needed_at_any_depth)
{
	shell("truncate -s 1M own/a:1; " CREATE "-b $PWD/own/a:1 -F raw b\n" CREATE
	      "-o compat=0.10 -b b -F qcow2 c; " CREATE "-b c -F qcow2 top");
	expect(DISK, "top", NULL);
	shell("rm own/a:1");
	expect(DISK, "top", "/own/a:1, which does not exist");
	expect(USE_QEMU USE_IMAGE, "top", NULL); /* the XML names the bases */
	expect("", "none", "does not exist");
}

Test(storage_have, an_original_must_have_its_stamp)
{
	const char *use = USE_QEMU USE_STAMP "1024:1767225600000000005" USE_OWNER;

	shell(
	    "truncate -s 1K a b c; chmod 644 a b c; echo >>c; touch -d @1767225600.000000005 a c");
	expect(use, "a", NULL);
	expect(use, "b", "has changed");
	expect(use, "c", "has changed");
	cr_assert_eq(codes, CODE_CHANGED);
	expect(use, "none", "does not exist");
	cr_assert_eq(codes, CODE_UNUSABLE | CODE_MISSING);
	shell(CREATE "-u -b gone -F raw both 1M");
	expect(DISK USE_STAMP "1:1", "both", "has changed since the import, and lies on");
	cr_assert_eq(codes, CODE_UNUSABLE | CODE_MISSING | CODE_CHANGED | CODE_NO_DISK);
}

Test(storage_have, a_raw_base_and_one_on_the_network_end_the_chain)
{
	shell(CREATE "-u -b gone -F raw guests 1M; " CREATE "-b guests -F raw top\n" CREATE
		     "-u -b nbd://nas.invalid/a -F raw uri 1M\n" CREATE
		     "-u -b 'json:{\"driver\":\"rbd\"}' -F raw json 1M");
	expect(DISK, "top", NULL);
	expect(DISK, "uri", NULL);
	expect(DISK, "json", NULL);
}

/* Older tools wrote no format. The extension that has it is at byte 72 in version 2. */
Test(storage_have, a_base_of_unknown_format_may_have_no_base)
{
	shell(CREATE
	      "a 1M; " CREATE "-b a -F qcow2 b; " CREATE
	      "-o compat=0.10 -b a -F qcow2 on_a\n" CREATE "-o compat=0.10 -b b -F qcow2 on_b\n"
	      "for f in on_a on_b; do printf none | dd of=$f bs=1 seek=72 conv=notrunc; done");
	expect(DISK, "on_a", NULL);
	expect(DISK, "on_b", "whose format its overlay does not name");
}

Test(storage_have, a_loop_is_an_obstacle)
{
	shell(CREATE "-u -b b -F qcow2 a 1M; " CREATE "-u -b a -F qcow2 b 1M");
	expect(DISK, "a", "loop");
}

Test(storage_have, an_external_data_file_is_needed)
{
	shell(CREATE "-o data_file=$PWD/own/data a 1M; " CREATE "-b a -F qcow2 top");
	expect(DISK, "top", NULL);
	shell("rm own/data");
	expect(USE_IMAGE, "a", "has data in");
	expect(DISK, "top", "own/data, which does not exist");
}

Test(storage_have, a_qcow2_image_needs_its_header_at_any_depth)
{
	shell(CREATE "a 1M; " CREATE "-b a -F qcow2 top; touch empty");
	expect(DISK USE_QCOW2, "top", NULL);
	shell("dd if=/dev/zero of=a bs=64k count=1 conv=notrunc");
	expect(DISK USE_QCOW2, "top", "/a, which is no qcow2 image");
	expect(DISK USE_QCOW2, "a", "is no qcow2 image");
	cr_assert_eq(codes, CODE_UNUSABLE);
	expect(DISK USE_QCOW2, "empty", "is no qcow2 image");
	expect(DISK, "a", NULL); /* the XML names another format */
}

/* The mark is bit 1 of byte 79. */
Test(storage_have, a_corrupt_image_may_only_be_read)
{
	shell(CREATE "a 1M; " CREATE "-b a -F qcow2 top\n"
		     "printf '\\2' | dd of=a bs=1 seek=79 conv=notrunc");
	expect(DISK USE_QCOW2, "a", "is marked as corrupt");
	expect(USE_QEMU USE_IMAGE USE_QCOW2, "a", NULL);
	expect(DISK USE_QCOW2, "top", NULL);
}

/* Looks at a sound file. */
static bool is_opened(const char *file)
{
	int watch = inotify_init1(IN_NONBLOCK);
	char events[1024];
	bool opened;

	cr_assert_geq(inotify_add_watch(watch, file, IN_OPEN), 0);
	expect(DISK USE_QCOW2, file, NULL);
	opened = read(watch, events, sizeof(events)) > 0;
	close(watch);
	return opened;
}

Test(storage_have, an_unchanged_header_is_read_only_twice)
{
	static const char *const changes[][2] = {
	    {"dd if=/dev/zero of=a bs=4 count=1 conv=notrunc; touch -r sound a", "no qcow2 image"},
	    {"qemu-img rebase -u -b gone -F raw a", "gone, which does not exist"},
	    {"truncate -r a b; touch -r a b; mv b a", "no qcow2 image"},
	    {"rm a", "does not exist"}};

	shell(CREATE "sound 1M");
	for (size_t i = 0; i < ARRAY_SIZE(changes); i++) {
		shell("cp -p sound a; sleep 0.02");
		cr_assert(is_opened("a") && is_opened("a"));
		cr_assert_not(is_opened("a") || is_opened("a"));
		shell(changes[i][0]);
		expect(DISK USE_QCOW2, "a", changes[i][1]);
		expect(DISK USE_QCOW2, "a", changes[i][1]);
	}
}

Test(storage_have, an_unchanged_overlay_still_needs_its_base)
{
	shell(CREATE "a 1M; " CREATE "-b a -F qcow2 top");
	for (int i = 0; i < 3; i++)
		expect(DISK USE_QCOW2, "top", NULL);
	shell("rm a");
	expect(DISK USE_QCOW2, "top", "/a, which does not exist");
}

/* ---- rights */

Test(storage_have, libvirt_hands_over_a_file_but_no_folder)
{
	need_root();
	shell(CREATE "own/a 1M; " CREATE
		     "-b own/a -F qcow2 top; chmod 600 own/a top; ln -s own/a link");
	expect(DISK, "top", NULL);
	shell("chmod 750 own");
	expect(DISK, "own/a", "user +64999 may not enter /tmp/");
	expect(DISK, "top", "own/a, which is out of QEMU's reach");
	expect(DISK, "link", "may not follow its link");
	expect(USE_QEMU, "own", "may not enter");
	expect("", "own/a", NULL);
	expect(DISK USE_AS "+0:+0", "own/a", NULL);
	shell("chgrp 64998 own");
	expect(DISK, "top", NULL);
}

Test(storage_have, a_file_stays_closed_if_a_new_owner_is_forbidden_or_no_help)
{
	need_root();
	shell("touch a b; chmod 644 a; chmod 444 b");
	expect(DISK, "b", "even to its owner");
	expect(USE_QEMU, "b", NULL);
	expect(DISK USE_OWNER, "a", "cannot be written by QEMU's user +64999");
	shell("echo 'dynamic_ownership = 0' >>etc/libvirt/qemu.conf");
	expect(DISK, "a", "told not to change its owner");
	shell("chown 64999 a");
	expect(DISK, "a", NULL);
	expect(DISK USE_AS "+64000:+64000", "a", "user +64000");
}

/* Root without its right to override modes is refused as an NFS server with root_squash does. */
Test(storage_have, a_squashed_root_hands_over_nothing)
{
	struct __user_cap_header_struct head = {.version = _LINUX_CAPABILITY_VERSION_3};
	struct __user_cap_data_struct caps[2];

	need_root();
	shell("touch a; " CREATE "-u -b gone -F raw own/top 1M; chmod 600 a own/top\n"
	      "chown 64000 a; chown -R 64999 own; chmod 700 own");
	cr_assert_eq(syscall(SYS_capget, &head, caps), 0);
	caps[0].permitted &= ~(1U << CAP_DAC_OVERRIDE | 1U << CAP_DAC_READ_SEARCH);
	caps[0].effective &= caps[0].permitted;
	cr_assert_eq(syscall(SYS_capset, &head, caps), 0);
	expect(DISK, "a", "root_squash");
	expect(DISK, "own/none", "does not exist");
	expect(DISK, "own/top", "gone, which does not exist");
}

Test(storage_have, a_read_only_mount_serves_only_what_is_read)
{
	need_root();
	if (unshare(CLONE_NEWNS) != 0 || mount(NULL, "/", NULL, MS_REC | MS_PRIVATE, NULL) != 0 ||
	    mount("none", "own", "tmpfs", 0, "mode=755") != 0)
		cr_skip_test("no mount namespace");
	shell(CREATE "own/a 1M; " CREATE "-b own/a -F qcow2 top; touch own/b\n"
		     "chmod 644 own/a; chmod 600 own/b");
	cr_assert_eq(mount(NULL, "own", NULL, MS_REMOUNT | MS_RDONLY, NULL), 0);
	expect(DISK, "top", NULL);
	expect(DISK, "own/a", "is on a read-only mount");
	expect(USE_WRITE, "own", "is on a read-only mount");
	expect(USE_QEMU, "own/b", "its owner cannot be changed");
}

/* ---- many images in one probe */

#define IMAGES 3

/* Probes own/a/disk, own/b/disk and own/c/disk together. Returns a bit for each with an obstacle. */
static unsigned probe_all(uint64_t states[IMAGES])
{
	_cleanup_(path_user_done) struct path_user known = {.root = folder};
	unsigned lacking = 0;

	for (unsigned i = 0; i < IMAGES; i++) {
		_cleanup_free_ char *path = hv_xasprintf("%s/own/%c/disk", folder, 'a' + i);
		_cleanup_free_ char *obstacle = path_lack(&known, DISK, path, &states[i], &codes);

		lacking |= obstacle ? 1U << i : 0;
	}
	return lacking;
}

Test(storage_have, a_probe_that_remembers_finds_what_a_fresh_one_finds)
{
	static const char *const harms[][2] = {
	    {"chmod 700 own/b", "chmod 755 own/b"},
	    {"chmod 700 own", "chmod 755 own"},
	    {"chmod 444 own/c/disk", "chmod 644 own/c/disk"},
	    {"mv own/b/disk gone", "mv gone own/b/disk"},
	    {"mv own/c/disk kept; ln -s nowhere own/c/disk", "mv kept own/c/disk"},
	    {"echo 'dynamic_ownership = 0' >>etc/libvirt/qemu.conf",
	     "sed -i /dynamic/d etc/libvirt/qemu.conf"}};
	uint64_t states[IMAGES] = {0};

	need_root();
	shell("umask 022; for d in a b c; do mkdir own/$d; " CREATE "own/$d/disk 1M; done\n"
	      "chown 64999 own/a/disk");
	for (size_t i = 0; i < ARRAY_SIZE(harms); i++) {
		uint64_t none[IMAGES] = {0};
		unsigned fresh;

		for (unsigned round = 0; round < 3; round++)
			cr_assert_eq(probe_all(states), 0, "before %s", harms[i][0]);
		shell(harms[i][0]);
		fresh = probe_all(none);
		cr_assert_neq(fresh, 0, "%s", harms[i][0]);
		cr_assert_eq(probe_all(states), fresh, "%s", harms[i][0]);
		cr_assert_eq(geteuid(), 0);
		shell(harms[i][1]);
	}
}
