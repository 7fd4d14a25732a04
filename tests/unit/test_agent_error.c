/* SPDX-License-Identifier: GPL-2.0-or-later */
/* libvirt's errors about a guest's agent, in the codes and words of 9.0 and of 11.3. */
#include "hypervisor/guest/agent.h"

#include <criterion/criterion.h>
#include <libvirt/virterror.h>
#include <string.h>

#define REFUSAL "unable to execute QEMU agent command 'guest-exec': it is disabled"

Test(agent_error, a_time_out_and_a_refusal_mean_the_same_in_each_libvirt)
{
	static const struct {
		int code;
		enum hv_rc rc;
		const char *message, *says;
	} cases[] = {
	    {VIR_ERR_AGENT_UNRESPONSIVE, HV_TIMEOUT, "Guest agent is not responding", "not answer"},
	    {112, HV_TIMEOUT, "guest agent command timed out", "not answer"},
	    {113, HV_TIMEOUT, "guest agent command failed: Guest agent disappeared", "not answer"},
	    {VIR_ERR_INTERNAL_ERROR, HV_FAILED, "internal error: " REFUSAL, "in 'guest-exec': it"},
	    {113, HV_FAILED, "guest agent command failed: " REFUSAL, "in 'guest-exec': it"},
	    {VIR_ERR_RPC, HV_FAILED, "end of file", "cannot be asked: end of file"},
	};

	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		struct agent_error error = agent_error_of(cases[i].code, cases[i].message);

		cr_expect(error.rc == cases[i].rc && strstr(error.text, cases[i].says), "%s: %s",
			  cases[i].message, error.text);
		cr_expect_eq(agent_was_silent(cases[i].code, cases[i].message),
			     cases[i].rc == HV_TIMEOUT, "%s", cases[i].message);
	}
}
