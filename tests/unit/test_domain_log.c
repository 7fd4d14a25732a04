/* SPDX-License-Identifier: GPL-2.0-or-later */
/* How a domain's latest life ended, by libvirt's log of it. */
#include "hypervisor/running/domain_log.h"

#include <criterion/criterion.h>
#include <string.h>

#define AT "2026-01-01 10:00:00.000+0000: "

static bool left(const char *text)
{
	return domain_log_says(text, strlen(text)) == HV__CAUSE__CAUSE_MIGRATED;
}

Test(domain_log, the_last_life_counts)
{
	cr_assert(
	    left(AT "starting up libvirt version: 9.0.0\n" AT "shutting down, reason=migrated\n"));
	cr_assert_not(
	    left(AT "shutting down, reason=migrated\n" AT "starting up libvirt version: 9.0.0\n"));
	cr_assert_not(left(AT "shutting down, reason=migrated\n" AT
			      "starting up libvirt version: 9.0.0\n" AT
			      "shutting down, reason=shutdown\n"));
	cr_assert(left(AT "shutting down, reason=crashed\n" AT "starting up\nqemu: warning\n" AT
			  "shutting down, reason=migrated"));
}

Test(domain_log, every_other_end_is_none)
{
	static const char *const reasons[] = {"unknown", "shutdown", "destroyed", "crashed",
					      "saved",	 "failed",   "daemon",	  "migratedx",
					      "migrate", ""};

	for (size_t i = 0; i < ARRAY_SIZE(reasons); i++) {
		_cleanup_free_ char *text =
		    hv_xasprintf(AT "shutting down, reason=%s\n", reasons[i]);

		cr_assert_not(left(text), "%s", reasons[i]);
	}
	cr_assert_not(left(""));
	cr_assert_not(left("\n\n"));
}

Test(domain_log, what_qemu_prints_does_not_count)
{
	cr_assert_not(left("shutting down, reason=migrated\n"));
	cr_assert_not(left("guest says: " AT "shutting down, reason=migrated\n"));
	cr_assert_not(left("2026-01-01 10:00:00.000: shutting down, reason=migrated\n"));
	cr_assert_not(left(AT "says shutting down, reason=migrated\n"));
}

Test(domain_log, a_guest_that_shut_itself_down_is_known_by_it)
{
	static const char down[] = AT "starting up\n" AT "shutting down, reason=shutdown\n";
	static const char again[] = AT "shutting down, reason=shutdown\n" AT "starting up\n";

	cr_assert_eq(domain_log_says(down, strlen(down)), HV__CAUSE__CAUSE_GUEST_SHUTDOWN);
	cr_assert_eq(domain_log_says(again, strlen(again)), HV__CAUSE__CAUSE_NONE);
}

Test(domain_log, no_log_is_no_word)
{
	cr_assert_not(domain_log_left("there-is-no-such-vm"));
	cr_assert_not(domain_log_left("../../../etc/passwd"));
	cr_assert_not(domain_log_left(""));
}
