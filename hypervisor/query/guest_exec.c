/* SPDX-License-Identifier: GPL-2.0-or-later */
/* `vm exec`: has the guest's agent run a program, and waits for its end. */
#include "base/clock.h"
#include "hypervisor/guest/text.h"
#include "hypervisor/query/guest_call.h"

#include <nettle/base64.h>
#include <string.h>
#include <unistd.h>

#define OUTPUT_MAX (1U << 20) /* of each stream */
#define POLL_MIN_US 20000
#define POLL_MAX_US 320000
#define UNCERTAIN_HINT "check its effect in the guest before you run it again"

/* NULL: an argument is not UTF-8. */
static json_t *exec_arguments(const Hv__GuestExec *request)
{
	_cleanup_free_ char *input =
	    hv_xcalloc(1, BASE64_ENCODE_RAW_LENGTH(request->input.len) + 1);
	json_auto_t *words = json_array();

	for (size_t i = 1; i < request->n_argv; i++)
		if (json_array_append_new(words, json_string(request->argv[i])) != 0)
			return NULL;
	if (request->input.len)
		base64_encode_raw(input, request->input.len, request->input.data);
	return json_pack("{s:s,s:O,s:b,s:s*}", "path", request->argv[0], "arg", words,
			 "capture-output", 1, "input-data", *input ? input : NULL);
}

static char *decode_output(const json_t *encoded, bool *cut)
{
	size_t size = json_string_length(encoded), len = 0;
	_cleanup_free_ uint8_t *raw = hv_xcalloc(1, BASE64_DECODE_LENGTH(size) + 1);
	struct base64_decode_ctx decoder;

	base64_decode_init(&decoder);
	if (size && !base64_decode_update(&decoder, &len, raw, size, json_string_value(encoded))) {
		*cut = true;
		len = 0;
	}
	return guest_lines((const char *)raw, len, OUTPUT_MAX, cut);
}

static void read_result(const json_t *status, Hv__GuestExecResult *reply)
{
	bool cut = json_is_true(json_object_get(status, "out-truncated")) ||
		   json_is_true(json_object_get(status, "err-truncated"));

	reply->exit_status = (uint32_t)json_integer_value(json_object_get(status, "exitcode"));
	reply->signal = (uint32_t)json_integer_value(json_object_get(status, "signal"));
	if (reply->signal)
		reply->exit_status = 128 + reply->signal;
	reply->output = decode_output(json_object_get(status, "out-data"), &cut);
	reply->error_output = decode_output(json_object_get(status, "err-data"), &cut);
	reply->truncated = cut;
}

/* A frozen agent refuses to tell the status, and a busy one is late: both pass. */
static bool may_recover(const struct query *q, enum hv_rc rc)
{
	if (rc == HV_FAILED)
		return strstr(q->reply->text, "disabled") != NULL;
	return virDomainIsActive(q->domain) == 1;
}

static enum hv_rc await_exit(struct query *q, json_int_t pid, uint32_t timeout_s,
			     Hv__GuestExecResult *reply)
{
	uint64_t end = mono_ms() + 1000ULL * timeout_s;

	for (unsigned us = POLL_MIN_US; mono_ms() < end && !query_abandoned(q);
	     us *= us < POLL_MAX_US ? 2 : 1) {
		json_auto_t *status = NULL;
		enum hv_rc rc;

		usleep(us);
		rc = guest_call_agent(q, "guest-exec-status", json_pack("{s:I}", "pid", pid),
				      &status);
		if (rc != HV_OK && !may_recover(q, rc))
			return query_fail(q, HV_UNCERTAIN, UNCERTAIN_HINT,
					  "%s; the result of process %lld is lost", q->reply->text,
					  pid);
		if (json_is_true(json_object_get(status, "exited"))) {
			read_result(status, reply);
			return HV_OK;
		}
	}
	return query_fail(q, HV_TIMEOUT, "a longer " OPT("--timeout"),
			  "vm %s: process %lld has not ended within %u s, and is left running",
			  q->head->vm, pid, timeout_s);
}

enum hv_rc query_guest_exec(struct query *q, const Hv__GuestExec *request,
			    Hv__GuestExecResult *reply)
{
	json_auto_t *arguments = request->n_argv ? exec_arguments(request) : NULL;
	json_auto_t *pong = NULL, *started = NULL;
	enum hv_rc rc;

	if (!arguments || !request->timeout_s || request->timeout_s > GUEST_EXEC_MAX_S)
		return query_fail(q, HV_BAD_INPUT, "hvcluster help vm exec",
				  "the command must be UTF-8, and have a time limit");
	/* The ping tells an agent that never got the command from one that may have run it. */
	rc = guest_call_agent(q, "guest-ping", NULL, &pong);
	if (rc != HV_OK)
		return rc;
	rc = guest_call_agent(q, "guest-exec", steal_ptr(arguments), &started);
	if (rc == HV_TIMEOUT)
		return query_fail(q, HV_UNCERTAIN, UNCERTAIN_HINT,
				  "%s; the program may have started", q->reply->text);
	if (rc != HV_OK)
		return rc;
	return await_exit(q, json_integer_value(json_object_get(started, "pid")),
			  request->timeout_s, reply);
}
