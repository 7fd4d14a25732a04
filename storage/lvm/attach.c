/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "storage/lvm/attach.h"

#include "base/child.h"
#include "base/file.h"
#include "base/scope.h"
#include "proto/message.h"
#include "proto/rc.h"
#include "storage/cover.h"
#include "storage/lvm/call.h"
#include "storage/probe.h"

#include <sys/mount.h>

#define PATIENCE_MS 600000 /* hypervisord judges whether a probe hangs */
#define QUIT_TRIES 20
#define PAUSE_US 200000

static int start_server(const char *name, const char *wwid)
{
	_cleanup_free_ char *program = child_program("lun-server"), *said = NULL;
	_cleanup_free_ char *description =
	    hv_xasprintf("--description=hvcluster: storage %s", name);
	const char *const *argv = OUTLIVING(description, program, name, wwid);
	struct child *c;
	int ends[2];

	if (pipe2(ends, O_CLOEXEC) != 0)
		return failed("its server cannot be started");
	c = child_start(&(struct child_spec){.argv = argv, .in = CHILD_NOTHING, .out = ends[1]});
	close(ends[1]);
	said = child_start_error(c)
		   ? hv_xasprintf("%s: %s", argv[0], strerror(child_start_error(c)))
		   : fd_load(ends[0], HV_TEXT_MAX, NULL);
	close(ends[0]);
	child_detach(c);
	if (said && *said)
		printf("%s\n", said);
	return said && *said;
}

/* Returns the reply's rc, and prints its error unless that is `expected`. */
static unsigned ask(const char *name, Hv__LunCall__Verb verb, const char *wwid, unsigned expected)
{
	_cleanup_message_ Hv__LunReply *reply = NULL;
	Hv__LunCall call = HV__LUN_CALL__INIT;

	call.verb = verb;
	call.wwid = (char *)wwid;
	reply = lun_call(name, &call, PATIENCE_MS, NULL, NULL);
	if (reply->rc != HV_OK && reply->rc != expected)
		printf("%s\n", reply->text);
	return reply->rc;
}

int lun_attach(const char *place, const char *source)
{
	_cleanup_free_ char *name = lun_storage_of(place),
			    *wwid = hv_xstrndup(source, strcspn(source, ","));
	_cleanup_free_ char *real = NULL;
	struct mounts m = {0};
	unsigned rc;

	errno = EINVAL;
	if (!name)
		return failed("its place is wrong");
	rc = ask(name, LUN_CALL(STATUS), wwid, HV_NO_DAEMON);
	if (rc != HV_NO_DAEMON)
		return rc != HV_OK;
	if (cover_look(place, true, &real, &m) != 0 || (!m.covers && cover_put(real, COVER) != 0) ||
	    start_server(name, wwid) != 0)
		return 1;
	return ask(name, LUN_CALL(STATUS), wwid, HV_OK) != HV_OK;
}

int lun_detach(const char *place)
{
	_cleanup_free_ char *name = lun_storage_of(place), *real = NULL;
	struct mounts m = {0};

	for (int tries = 1; name && ask(name, LUN_CALL(QUIT), "", HV_NO_DAEMON) != HV_NO_DAEMON;
	     tries++) {
		if (tries == QUIT_TRIES)
			return 1;
		usleep(PAUSE_US);
	}
	if (cover_look(place, true, &real, &m) != 0)
		return 1;
	while (m.covers && umount2(real, MNT_DETACH | UMOUNT_NOFOLLOW) == 0)
		continue; /* each killed server has left one */
	rmdir(real);
	return 0;
}
