/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Which rules leave a VM's AppArmor profile before a merge. */
#include "base/child.h"
#include "base/remove_tree.h"
#include "hypervisor/snapshot/merge_apparmor.h"

#include <criterion/criterion.h>
#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>

#define UUID "0b5f1c2e-7a41-4c55-9d10-3e6a8f2b9c77"
#define LAYER(file) "<backingStore type='file'><source file='/nas/" file "'/>"
#define END "</backingStore>"
#define READ(file) "  \"/nas/" file "\" rk,\n"
#define DENY(file) "  deny \"/nas/" file "\" w,\n"
#define TOP "  \"/nas/top\" rwk,\n"

static const char xml[] =
    "<domain><devices><disk type='file'><source file='/nas/top'/><target dev='vda'/>" LAYER("c")
	LAYER("b") LAYER("a") LAYER("template") END END END END "</disk></devices></domain>";
static const char before[] =
    TOP READ("c") DENY("c") DENY("b") DENY("a") DENY("a.iso") DENY("template");
static char root[] = "/tmp/merge-apparmor.XXXXXX", after[1024];

static bool storage_hangs, linked;

/* These two stand in for storage-probe. /nas/c is a link to /nas/a.iso if `linked`. */
char *child_program(const char *name)
{
	return hv_xstrdup(name);
}

int child_ask(const char *const argv[], uint32_t ms _unused_, char *out, size_t size)
{
	snprintf(out, size, "%s",
		 linked && strcmp(argv[2], "/nas/c") == 0 ? "/nas/a.iso" : argv[2]);
	return storage_hangs ? CHILD_HANGS : 0;
}

static void begin(void)
{
	cr_assert_not_null(mkdtemp(root));
}

static void end(void)
{
	remove_tree(root);
}

TestSuite(merge_apparmor, .init = begin, .fini = end);

static const char *rules_for_merge_of(const char *overlay)
{
	static const char *const folders[] = {"etc", "etc/apparmor.d", "etc/apparmor.d/libvirt"};
	_cleanup_free_ char *path =
	    hv_xasprintf("%s/etc/apparmor.d/libvirt/libvirt-" UUID ".files", root);
	FILE *f;

	for (size_t i = 0; i < ARRAY_SIZE(folders); i++) {
		_cleanup_free_ char *folder = hv_xasprintf("%s/%s", root, folders[i]);

		cr_assert_eq(mkdir(folder, 0700), 0);
	}
	f = fopen(path, "we");
	cr_assert(f && fputs(before, f) >= 0 && fclose(f) == 0);
	cr_assert_eq(merge_apparmor_prepare(root, UUID, xml, overlay),
		     storage_hangs ? ETIMEDOUT : 0);
	f = fopen(path, "re");
	cr_assert(f && fread(after, 1, sizeof(after) - 1, f) > 0 && fclose(f) == 0);
	return after;
}

Test(merge_apparmor, the_newest_overlay_needs_its_base_alone)
{
	cr_assert_str_eq(rules_for_merge_of("/nas/top"),
			 TOP READ("c") DENY("b") DENY("a") DENY("a.iso") DENY("template"));
}

Test(merge_apparmor, an_older_one_needs_the_file_above_too)
{
	cr_assert_str_eq(rules_for_merge_of("/nas/b"),
			 TOP READ("c") DENY("b") DENY("a.iso") DENY("template"));
}

Test(merge_apparmor, links_are_resolved_by_another_process)
{
	linked = true;
	cr_assert_str_eq(rules_for_merge_of("/nas/top"),
			 TOP READ("c") DENY("c") DENY("b") DENY("a") DENY("template"));
}

Test(merge_apparmor, a_storage_that_hangs_changes_nothing)
{
	storage_hangs = true;
	cr_assert_str_eq(rules_for_merge_of("/nas/top"), before);
}

Test(merge_apparmor, a_vm_without_a_profile_needs_nothing)
{
	cr_assert_eq(merge_apparmor_prepare(root, UUID, xml, "/nas/top"), 0);
}
