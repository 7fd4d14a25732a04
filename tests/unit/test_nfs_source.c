/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The spellings of an export. No case needs a name server. */
#include "storage/nfs/nfs_source.h"

#include "base/base.h"

#include <criterion/criterion.h>

Test(nfs_source, an_export_is_known_under_its_other_names)
{
	static const struct {
		const char *mounted, *wanted;
		bool v3, same;
	} cases[] = {
	    {"nas:/vms", "nas:/vms/", false, true},
	    {"nas://srv//vms", "NAS:/srv/./vms", false, true},
	    {"nas:/", "nas://", false, true},
	    {"127.0.0.1:/vms", "localhost:/vms", false, true},
	    {"[fd00:0::01]:/vms", "[fd00::1]:/vms", false, true},
	    {"nas:/export/vms", "nas:/vms", true, true},
	    {"nas:/export/vms", "nas:/vms", false, false},
	    {"nas:/oldvms", "nas:/vms", true, false},
	    {"nas:/vms", "nas:/", true, false},
	    {"nas:/vms/a", "nas:/vms", false, false},
	    {"127.0.0.2:/vms", "127.0.0.1:/vms", false, false},
	    {"[fd00::2]:/vms", "[fd00::1]:/vms", false, false},
	    {"/dev/sda1", "nas:/vms", false, false},
	    {"", "nas:/vms", false, false},
	};

	for (size_t i = 0; i < ARRAY_SIZE(cases); i++)
		cr_expect_eq(nfs_source_compare(cases[i].mounted, cases[i].v3, cases[i].wanted),
			     cases[i].same ? NFS_SAME : NFS_OTHER, "%s and %s", cases[i].mounted,
			     cases[i].wanted);
}
