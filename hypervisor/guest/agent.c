/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "hypervisor/guest/agent.h"

#include "base/clock.h"
#include "hypervisor/guest/text.h"

#include <libvirt/libvirt-qemu.h>
#include <libvirt/virterror.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#define AGENT_HINT "in the guest: systemctl status qemu-guest-agent"
#define CONNECT_MS 1500
#define REFUSED "unable to execute QEMU agent command "

/* Numbers of virterror.h in libvirt 11.3, which a build against an older one must know too. */
enum { COMMAND_TIMEOUT = 112, COMMAND_FAILED = 113 };

bool agent_was_silent(int code, const char *message)
{
	return code == VIR_ERR_AGENT_UNRESPONSIVE || code == COMMAND_TIMEOUT ||
	       (code == COMMAND_FAILED && !strstr(message, REFUSED));
}

static struct agent_error quote_libvirt(const char *message)
{
	struct agent_error error = {.rc = HV_FAILED};
	const char *refused = strstr(message, REFUSED);
	_cleanup_free_ char *text =
	    guest_text(refused ? refused + strlen(REFUSED) : message, HV_TEXT_MAX / 2);

	snprintf(error.text, sizeof(error.text), "the guest's agent %s %s",
		 refused ? "failed in" : "cannot be asked:", text);
	error.hint = refused ? "in the guest: journalctl -u qemu-guest-agent" : NULL;
	return error;
}

struct agent_error agent_error_of(int code, const char *message)
{
	switch (agent_was_silent(code, message) ? VIR_ERR_AGENT_UNRESPONSIVE : code) {
	case VIR_ERR_OK:
		return (struct agent_error){
		    HV_FAILED, "the answer of the guest's agent is malformed", AGENT_HINT};
	case VIR_ERR_AGENT_UNRESPONSIVE:
	case VIR_ERR_AGENT_UNSYNCED:
	case VIR_ERR_OPERATION_TIMEOUT:
		return (struct agent_error){HV_TIMEOUT, "the guest's agent does not answer",
					    AGENT_HINT};
	case VIR_ERR_ARGUMENT_UNSUPPORTED:
		return (struct agent_error){
		    HV_REFUSED, "the VM has no channel for a guest agent",
		    "add a <channel> named org.qemu.guest_agent.0 to its XML"};
	case VIR_ERR_OPERATION_INVALID:
	case VIR_ERR_NO_DOMAIN:
		return (struct agent_error){HV_REFUSED, "the VM does not run on its host now",
					    "hvcluster vm list"};
	default:
		return quote_libvirt(message);
	}
}

/* libvirt has one error for a VM that is paused and for one that is gone. */
static struct agent_error last_error(virDomainPtr d)
{
	int code = virGetLastErrorCode(), state;
	struct agent_error error = agent_error_of(code, virGetLastErrorMessage());

	if (code == VIR_ERR_OPERATION_INVALID && virDomainGetState(d, &state, NULL, 0) == 0 &&
	    state == VIR_DOMAIN_PAUSED)
		snprintf(error.text, sizeof(error.text), "the VM is paused");
	return error;
}

static json_t *call(virDomainPtr d, const char *command, json_t *arguments, int timeout_s,
		    struct agent_error *ret_error)
{
	json_auto_t *request = json_pack("{s:s,s:o*}", "execute", command, "arguments", arguments);
	_cleanup_free_ char *text = json_dumps(request, JSON_COMPACT);
	_cleanup_free_ char *said = virDomainQemuAgentCommand(d, text, timeout_s, 0);
	json_auto_t *answer = said ? json_loads(said, 0, NULL) : NULL;
	json_t *result = json_incref(json_object_get(answer, "return"));

	if (!result && ret_error)
		*ret_error = last_error(d);
	return result;
}

json_t *agent_call(virDomainPtr d, const char *command, json_t *arguments,
		   struct agent_error *ret_error)
{
	return call(d, command, arguments, AGENT_TIMEOUT_S, ret_error);
}

json_t *agent_glance(virDomainPtr d, const char *command, uint8_t timeout_s)
{
	return call(d, command, NULL, timeout_s, NULL);
}

json_t *agent_freeze(virDomainPtr d, uint8_t timeout_s, struct agent_error *ret_error)
{
	json_t *count = call(d, "guest-fsfreeze-freeze", NULL, timeout_s, ret_error);

	if (!count && ret_error->rc == HV_TIMEOUT)
		snprintf(ret_error->text, sizeof(ret_error->text),
			 "the guest's agent does not answer within %u s; the VM's attribute "
			 "freeze_timeout_s gives it longer",
			 timeout_s);
	return count;
}

json_t *agent_time_now(void)
{
	return json_pack("{s:I}", "time", (json_int_t)clock_us(CLOCK_REALTIME) * 1000);
}

/* Right after a restore libvirt may not have heard yet that the agent is connected. */
bool agent_set_time(virDomainPtr d)
{
	for (uint64_t end = mono_ms() + CONNECT_MS;; usleep(100000)) {
		json_auto_t *result = agent_call(d, "guest-set-time", agent_time_now(), NULL);

		if (result || virGetLastErrorCode() != VIR_ERR_AGENT_UNRESPONSIVE ||
		    mono_ms() >= end)
			return result != NULL;
	}
}

bool agent_is_thawed(virDomainPtr d, struct agent_error *ret_error)
{
	json_auto_t *status = agent_call(d, "guest-fsfreeze-status", NULL, ret_error);

	if (json_is_string(status) && strcmp(json_string_value(status), "thawed") == 0)
		return true;
	if (status && ret_error)
		*ret_error =
		    (struct agent_error){HV_BUSY, "another program has frozen the guest", NULL};
	return false;
}

bool agent_thaw(virDomainPtr d)
{
	json_auto_t *count = agent_call(d, "guest-fsfreeze-thaw", NULL, NULL);

	return json_integer_value(count) > 0;
}
