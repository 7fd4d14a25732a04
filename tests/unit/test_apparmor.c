/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Which programs a profile of AppArmor lets libvirtd run. */
#include "hypervisor/host/apparmor.h"

#include <criterion/criterion.h>

/* The form of Debian's profile: comments, rules for other things, a profile within. */
static const char profile[] =
    "#include <tunables/global>\n"
    "@{LIBVIRT}=\"libvirt\"\n"
    "\n"
    "profile libvirtd /usr/sbin/libvirtd flags=(attach_disconnected) {\n"
    "  #include <abstractions/base>\n"
    "  capability kill,\n"
    "  mount options=(rw, move) /dev/ -> /{,var/}run/libvirt/qemu/*{,/},\n"
    "  signal (read, send) peer=libvirt-*,\n"
    "  /** rwmkl,\n"
    "  /usr/sbin/* PUx,\n"
    "  /usr/{lib,lib64}/xen-*/bin/[a-c]? PUx,\n"
    "  audit deny /{usr/,}sbin/apparmor_parser rwxl,\n"
    "  /etc/libvirt/hooks/** rmix,\n"
    "  profile qemu_bridge_helper {\n"
    "    /usr/libexec/** rmix,\n"
    "  }\n"
    "  owner /srv/tools/* ix, # the site's\n"
    "}\n";

TestSuite(apparmor, .timeout = 60);

Test(apparmor, the_rules_of_the_profile_itself_decide)
{
	static const struct {
		const char *path;
		bool may;
	} cases[] = {
	    {"/usr/sbin/hvcluster-qemu-hook", true},
	    {"/usr/libexec/hvcluster/qemu-hook", false},
	    {"/usr/local/sbin/hvcluster-qemu-hook", false},
	    {"/usr/sbin/deeper/hook", false},
	    {"/usr/sbin/apparmor_parser", false},
	    {"/etc/libvirt/hooks/qemu.d/hvcluster", true},
	    {"/usr/lib64/xen-4.17/bin/b1", true},
	    {"/usr/lib64/xen-4.17/bin/d1", false},
	    {"/srv/tools/hook", true},
	};

	for (size_t i = 0; i < ARRAY_SIZE(cases); i++)
		cr_assert_eq(apparmor_allows(profile, 'x', cases[i].path), cases[i].may, "%s",
			     cases[i].path);
}

Test(apparmor, the_helper_reads_in_some_folders_and_by_suffix)
{
	static const char helper[] = "profile virt-aa-helper /usr/lib/libvirt/virt-aa-helper {\n"
				     "  audit deny @{HOME}/.*/** mrwkl,\n"
				     "  @{HOME}/** r,\n"
				     "  /{media,mnt,opt,srv}/** r,\n"
				     "  /**.qcow{,2} r,\n"
				     "}\n"
				     "/nas/** r,\n";

	cr_expect_not(apparmor_allows(helper, 'r', "/data/web1-disk0"));
	cr_expect_not(apparmor_allows(helper, 'r', "/root/.vms/web1.qcow2"));
	cr_expect(apparmor_allows(helper, 'r', "/data/web1.qcow2"));
	cr_expect(apparmor_allows(helper, 'r', "/srv/vms/web1-disk0"));
	cr_expect(apparmor_allows(helper, 'r', "/home/ann/web1-disk0"));
	cr_expect(apparmor_allows(helper, 'r', "/nas/web1-disk0"));
}

Test(apparmor, wildcards_are_those_of_its_manual)
{
	static const struct {
		const char *pattern, *path;
		bool match;
	} cases[] = {
	    {"/a/*", "/a/b", true},
	    {"/a/*", "/a/b/c", false},
	    {"/a/**", "/a/b/c", true},
	    {"/a/**/d", "/a/b/c/d", true},
	    {"/a?", "/ab", true},
	    {"/a?b", "/a/b", false},
	    {"/{a,b{c,d}}/e", "/bd/e", true},
	    {"/{a,b}/e", "/c/e", false},
	    {"/{,x/}a", "/a", true},
	    {"/[^a]", "/b", true},
	    {"/[^a]", "/a", false},
	    {"/[^a]b", "//b", false},
	    {"/a\\*", "/a*", true},
	    {"/a\\*", "/ab", false},
	    {"/a", "/ab", false},
	    {"/ab", "/a", false},
	    {"/{a", "/a", true},
	    {"/[a", "/a", true},
	    {"/{{{{", "/", false},
	    {"", "", true},
	};

	for (size_t i = 0; i < ARRAY_SIZE(cases); i++)
		cr_assert_eq(apparmor_matches(cases[i].pattern, cases[i].path), cases[i].match,
			     "%s %s", cases[i].pattern, cases[i].path);
}
