/* SPDX-License-Identifier: GPL-2.0-or-later */
/* `vm send-keys`. */
#include "hypervisor/query/guest_call.h"
#include "hypervisor/query/screen_call.h"

#include <string.h>
#include <unistd.h>

/* QEMU waits this long after each key goes down or up. Firmware loses keys that come faster. */
#define HOLD_MS 20

/* 0: the request is malformed. */
static size_t count_presses(ProtobufCBinaryData codes)
{
	size_t presses = 0, held = 0;

	for (size_t i = 0; i < codes.len; i++) {
		if (codes.data[i] ? held == KEYS_AT_ONCE_MAX : held == 0)
			return 0;
		presses += !codes.data[i];
		held = codes.data[i] ? held + 1 : 0;
	}
	return held || presses > KEY_PRESSES_MAX ? 0 : presses;
}

/* QEMU drops the keys of a paused guest without an error. */
static enum hv_rc check_running(struct query *q)
{
	int state;

	if (virDomainGetState(q->domain, &state, NULL, 0) != 0)
		return screen_call_failed(q);
	if (state == VIR_DOMAIN_RUNNING)
		return HV_OK;
	return query_fail(q, HV_REFUSED, "hvcluster vm show",
			  "vm %s is paused or has stopped, and takes no keys", q->head->vm);
}

static enum hv_rc press(struct query *q, const uint8_t *keys, size_t count)
{
	unsigned codes[KEYS_AT_ONCE_MAX];
	enum hv_rc rc = query_abandoned(q) ? HV_CANCELLED : check_running(q);
	int sent;

	if (rc == HV_OK)
		rc = guest_call_begin(q);
	if (rc != HV_OK)
		return rc;
	for (size_t i = 0; i < count; i++)
		codes[i] = keys[i];
	sent = virDomainSendKey(q->domain, VIR_KEYCODE_SET_LINUX, HOLD_MS, codes, (int)count, 0);
	guest_call_end(q);
	if (sent != 0)
		return screen_call_failed(q);
	/* The call only queues the keys, and QEMU's queue drops what does not fit. */
	usleep((useconds_t)(2 * count * HOLD_MS * 1000));
	return HV_OK;
}

enum hv_rc query_send_keys(struct query *q, const Hv__KeyPresses *request,
			   Hv__NoArguments *reply _unused_)
{
	const uint8_t *keys = request->codes.data;
	size_t presses = count_presses(request->codes), done = 0;
	enum hv_rc rc;

	if (!presses)
		return query_fail(q, HV_BAD_INPUT, NULL, "the query is malformed");
	rc = screen_call_check(q, NULL);
	while (rc == HV_OK && done < presses) {
		size_t count = strlen((const char *)keys);

		rc = press(q, keys, count);
		done += rc == HV_OK;
		keys += count + 1;
	}
	if (rc == HV_OK || !done)
		return rc;
	/* Not HV_TRY_AGAIN: the same command would type the beginning twice. */
	return query_fail(q, HV_FAILED, CMD("hvcluster vm screenshot") ", to see what has arrived",
			  "only %zu of %zu keys were pressed: %s", done, presses, q->reply->text);
}
