/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Any bytes as the answers of a guest's agent to `vm info`, `vm exec`, `vm time` and a freeze: the
 * query ends, each text of its reply is clean, and each address is one.
 *
 * The first byte chooses the query. Each line after it answers one command. A line "!CTEXT" is an
 * error of libvirt with the code C (a byte), whose text may quote the guest.
 */
#include "hypervisor/query/guest_call.h"

#include "tests/fuzz/arena.h"
#include "tests/fuzz/fuzz.h"

#include <libvirt/libvirt-qemu.h>
#include <libvirt/virterror.h>
#include <string.h>
#include <unistd.h>

static char *answers; /* NULL: none is left, and the VM is gone */
static int error_code;
static const char *error_text;

FUZZ_WRAP(virDomainQemuAgentCommand);
char *__wrap_virDomainQemuAgentCommand(virDomainPtr d, const char *command, int timeout,
				       unsigned flags)
{
	const char *line = strsep(&answers, "\n");
	bool failed = line && line[0] == '!' && line[1];

	error_code = failed ? (uint8_t)line[1] : line ? VIR_ERR_OK : VIR_ERR_NO_DOMAIN;
	error_text = failed ? line + 2 : "";
	return line && !failed ? hv_xstrdup(line) : NULL;
}

FUZZ_WRAP(virGetLastErrorCode);
int __wrap_virGetLastErrorCode(void)
{
	return error_code;
}

FUZZ_WRAP(virGetLastErrorMessage);
const char *__wrap_virGetLastErrorMessage(void)
{
	return error_text;
}

FUZZ_WRAP(virDomainIsActive);
int __wrap_virDomainIsActive(virDomainPtr d)
{
	return answers != NULL;
}

FUZZ_WRAP(usleep);
int __wrap_usleep(useconds_t us)
{
	return 0;
}

static void check_text(const ProtobufCFieldDescriptor *field, const char *text)
{
	size_t len = strlen(text);
	bool lines = strstr(field->name, "output");

	hv_assert(fuzz_text_clean(text, len, lines ? "\n\t" : ""));
	hv_assert(lines || len <= HV_TEXT_MAX);
	if (strcmp(field->name, "addresses") == 0)
		hv_assert(strspn(text, "0123456789abcdefABCDEF.:/") == len && strchr(text, '/'));
}

/* By the descriptor, so that a new field is checked too. */
static void check_message(const ProtobufCMessage *m)
{
	for (unsigned i = 0; i < m->descriptor->n_fields; i++) {
		const ProtobufCFieldDescriptor *f = &m->descriptor->fields[i];
		void *const *items = (void *const *)((const char *)m + f->offset);
		size_t count = 1;

		if (f->type != PROTOBUF_C_TYPE_STRING && f->type != PROTOBUF_C_TYPE_MESSAGE)
			continue;
		if (f->label == PROTOBUF_C_LABEL_REPEATED) {
			memcpy(&count, (const char *)m + f->quantifier_offset, sizeof(count));
			items = *items;
		}
		for (size_t k = 0; k < count; k++) {
			if (f->type == PROTOBUF_C_TYPE_STRING)
				check_text(f, items[k]);
			else if (items[k])
				check_message(items[k]);
		}
	}
}

static enum hv_rc ask_freeze(struct query *q)
{
	struct agent_error error;

	if (agent_is_thawed(q->domain, &error))
		return HV_OK;
	hv_assert(fuzz_text_clean(error.text, strlen(error.text), ""));
	agent_thaw(q->domain);
	return query_fail(q, error.rc, error.hint, "%s", error.text);
}

static enum hv_rc ask(struct query *q, uint8_t which, void **ret_reply)
{
	const Hv__NoArguments none = HV__NO_ARGUMENTS__INIT;
	Hv__GuestExec exec = HV__GUEST_EXEC__INIT;

	exec.argv = (char *[]){"id"};
	exec.n_argv = 1;
	exec.timeout_s = GUEST_EXEC_MAX_S;
	switch (which % 4) {
	case 0:
		return query_guest_info(q, &none, *ret_reply = MESSAGE_NEW(guest_info));
	case 1:
		return query_guest_exec(q, &exec, *ret_reply = MESSAGE_NEW(guest_exec_result));
	case 2:
		return query_guest_time_sync(q, &none, *ret_reply = MESSAGE_NEW(guest_time));
	default:
		return ask_freeze(q);
	}
}

static void check_query(const uint8_t *data, size_t size)
{
	uint8_t which = fuzz_take_byte(&data, &size);
	_cleanup_free_ char *text = hv_xstrndup((const char *)data, size);
	_cleanup_message_ Hv__QueryReply *envelope = MESSAGE_NEW(query_reply);
	_cleanup_message_ void *reply = NULL;
	const Hv__Query head = HV__QUERY__INIT;
	struct query q = {.head = &head, .fd = -1, .reply = envelope};

	answers = text;
	if (ask(&q, which, &reply) != HV_OK)
		hv_assert(*envelope->text);
	check_message(&envelope->base);
	if (reply)
		check_message(reply);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	arena_enter();
	check_query(data, size);
	hv_assert(arena_live() == 0);
	arena_reset();
	return 0;
}
