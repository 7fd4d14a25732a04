/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "storage/lvm/call.h"

#include "base/clock.h"
#include "base/file.h"
#include "base/frame_io.h"
#include "base/text.h"
#include "proto/message.h"

#include <sys/socket.h>
#include <sys/un.h>

char *lun_storage_of(const char *path)
{
	const char *name = text_after(path, LUN_PLACES);

	if (!name)
		name = text_after(path, LUN_DEVICES);
	return name && *name && *name != '/' ? hv_xstrndup(name, strcspn(name, "/")) : NULL;
}

char *lun_socket(const char *storage)
{
	return hv_xasprintf(LUN_RUN "%s.socket", storage);
}

char *lun_protection_note(const char *storage)
{
	return hv_xasprintf(LUN_RUN "%s.read-only", storage);
}

bool lun_is_write_protected(const char *path)
{
	_cleanup_free_ char *storage = lun_storage_of(path);
	_cleanup_free_ char *note = storage ? lun_protection_note(storage) : NULL;

	return note && access(note, F_OK) == 0;
}

static Hv__LunReply *failure(enum hv_rc rc, const char *storage, const char *what)
{
	Hv__LunReply *reply = MESSAGE_NEW(lun_reply);

	reply->rc = rc;
	reply->text = hv_xasprintf("storage %s %s: see 'hvcluster storage'", storage, what);
	return reply;
}

/* False: errno. */
static bool connect_to(int fd, const char *storage)
{
	_cleanup_free_ char *path = lun_socket(storage);
	struct sockaddr_un address = {.sun_family = AF_UNIX};

	snprintf(address.sun_path, sizeof(address.sun_path), "%s", path);
	return connect(fd, (struct sockaddr *)&address, sizeof(address)) == 0;
}

pid_t lun_server_pid(const char *storage)
{
	_cleanup_close_ int fd = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
	struct ucred peer = {0};
	socklen_t len = sizeof(peer);

	return connect_to(fd, storage) && getsockopt(fd, SOL_SOCKET, SO_PEERCRED, &peer, &len) == 0
		   ? peer.pid
		   : 0;
}

static Hv__LunReply *ask(const char *storage, const Hv__LunCall *call, unsigned patience_ms,
			 uint64_t end_ms, void (*advanced)(void *user), void *user)
{
	_cleanup_close_ int fd = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);

	if (!connect_to(fd, storage))
		return errno == EAGAIN
			   ? failure(HV_TIMEOUT, storage, "does not answer")
			   : failure(HV_NO_DAEMON, storage, "is not attached on this host");
	frame_send(fd, &call->base, patience_ms);
	for (;;) {
		_cleanup_message_ Hv__LunReply *reply = NULL;
		enum hv_rc rc = frame_receive(fd, &hv__lun_reply__descriptor, patience_ms, &reply);

		if (rc == HV_TIMEOUT)
			return failure(rc, storage, "does not answer");
		if (rc != HV_OK)
			return failure(HV_NO_DAEMON, storage, "has lost its server on this host");
		if (!reply->working)
			return steal_ptr(reply);
		if (mono_ms() >= end_ms)
			return failure(HV_TIMEOUT, storage, "is busy");
		if (advanced)
			advanced(user);
	}
}

Hv__LunReply *lun_call(const char *storage, const Hv__LunCall *call, unsigned patience_ms,
		       void (*advanced)(void *user), void *user)
{
	return ask(storage, call, patience_ms, UINT64_MAX, advanced, user);
}

Hv__LunReply *lun_call_within(const char *storage, const Hv__LunCall *call, unsigned limit_ms)
{
	return ask(storage, call, limit_ms, mono_ms() + limit_ms, NULL, NULL);
}
