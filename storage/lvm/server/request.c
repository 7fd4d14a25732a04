/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "storage/lvm/server/server.h"

#include "base/child.h"
#include "base/frame_io.h"

#include <poll.h>
#include <signal.h>

#define PAUSE_US 50000
#define SAME_LINE_MS 60000

_Thread_local struct request request;

void request_note(int error, const char *fmt, ...)
{
	_cleanup_free_ char *text = NULL; /* an argument may be the former text */
	va_list ap;

	va_start(ap, fmt);
	text = hv_xvasprintf(fmt, ap);
	va_end(ap);
	request.error = error;
	snprintf(request.text, sizeof(request.text), "%s", text);
	hv_text_flatten(request.text);
}

void request_log(void)
{
	static pthread_mutex_t mutex = PTHREAD_MUTEX_INITIALIZER;
	static char last[sizeof(request.text)];
	static uint64_t last_ms;
	GUARD(&mutex);

	if (strcmp(request.text, strerror(request.error)) == 0 ||
	    (strcmp(request.text, last) == 0 && mono_ms() < last_ms + SAME_LINE_MS))
		return;
	memcpy(last, request.text, sizeof(last));
	last_ms = mono_ms();
	fprintf(stderr, "lun-server %s: %s\n", server.name, request.text);
}

/* FUSE's own interrupts also come for harmless signals, and programs do not expect EINTR from a file. */
static bool is_killed(pid_t thread)
{
	static const char key[] = "\nSigPnd:";
	_cleanup_free_ char *path = hv_xasprintf("/proc/%d/status", (int)thread);
	const char *pending;
	char status[4096];

	file_peek(path, status, sizeof(status));
	pending = strstr(status, key);
	return pending && strtoull(pending + strlen(key), NULL, 16) & 1ULL << (SIGKILL - 1);
}

bool request_goes_on(void)
{
	struct pollfd peer = {.fd = request.connection, .events = POLLRDHUP};

	if ((request.caller && is_killed(request.caller)) || (peer.fd && poll(&peer, 1, 0) > 0))
		return refuse_plainly(EINTR);
	if (request.patience_ms && mono_ms() >= request.advanced_ms + request.patience_ms)
		return refuse_plainly(ETIMEDOUT);
	return true;
}

bool request_pause(void)
{
	usleep(PAUSE_US);
	return request_goes_on();
}

void request_advanced(void)
{
	Hv__LunReply reply = HV__LUN_REPLY__INIT;

	reply.working = true;
	request.advanced_ms = mono_ms();
	if (request.connection)
		frame_send(request.connection, &reply.base, FRAME_SEND_MS);
}

/* lvm always warns that it leaves the device mapper alone. */
static char *without_warnings(char *errors)
{
	struct buffer said = {0};

	for (const char *line; (line = strsep(&errors, "\n"));)
		if (*line && !strstr(line, "WARNING: Activation disabled"))
			buffer_join(&said, " ", "%s", line + strspn(line, " "));
	return buffer_take(&said);
}

char *request_run(const char *const *argv)
{
	_cleanup_free_ char *dir = hv_xasprintf("LVM_SYSTEM_DIR=%s", server.run_dir), *said = NULL;
	/* lvm closes all descriptors but the first three. */
	_cleanup_child_ struct child *c =
	    child_start(&(struct child_spec){.argv = argv,
					     .env = (const char *const[]){dir, "LC_ALL=C", NULL},
					     .in = server.alive,
					     .out = CHILD_KEEP,
					     .err = CHILD_KEEP});
	const struct child_result *r = child_wait(c, CHILD_FOREVER);

	if (r->status == 0)
		return hv_xstrdup(r->output);
	said = without_warnings(r->errors);
	if (r->end == CHILD_NOT_STARTED)
		request_note(ENOPKG, "%s cannot be run (%s): install the package lvm2", argv[0],
			     strerror(r->code));
	else
		request_note(EIO, "%s %s has failed: %s", argv[0], argv[1],
			     *said ? said : "it was killed");
	return NULL;
}
