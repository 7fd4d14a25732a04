/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "hypervisor/backup/mirror.h"

#include "hypervisor/backup/pull.h"

#include <poll.h>
#include <string.h>
#include <unistd.h>

#define JOB_PREFIX "hvcluster-mirror-"
#define LOOK_MS 20
#define LOOKS 250

/* The jobs whose names begin so. */
static json_t *jobs_of(virDomainPtr d, const char *prefix)
{
	json_t *jobs = qemu_ask(d, "query-block-jobs", json_object());

	for (size_t i = json_array_size(jobs); i-- > 0;) {
		const char *name =
		    json_string_value(json_object_get(json_array_get(jobs, i), "device"));

		if (!name || strncmp(name, prefix, strlen(prefix)) != 0)
			json_array_remove(jobs, i);
	}
	return jobs;
}

/* Unlike blockdev-mirror, drive-mirror leaves no node when its job ends. */
bool mirror_begin(virDomainPtr d, const json_t *node, const char *disk)
{
	_cleanup_free_ char *socket = pull_path(d, MIRROR_SOCKET);
	_cleanup_free_ char *name = hv_xasprintf(JOB_PREFIX "%s.job", disk);

	if (!qemu_tell(d, "drive-mirror",
		       json_pack("{ss sO ss+ ss ss ss ss}", "job-id", name, "device",
				 json_object_get(node, "node-name"), "target",
				 "nbd+unix://?socket=", socket, "format", "raw", "mode", "existing",
				 "sync", "none", "copy-mode", "write-blocking")))
		return false;
	for (int i = 0; i < LOOKS; i++, poll(NULL, 0, LOOK_MS)) {
		json_auto_t *jobs = jobs_of(d, name);

		if (json_is_true(json_object_get(json_array_get(jobs, 0), "ready")))
			return true;
	}
	return false;
}

bool mirror_server_start(virDomainPtr d, const char *socket)
{
	return qemu_tell(
	    d, "nbd-server-start",
	    json_pack("{s{ss s{ss}}}", "addr", "type", "unix", "data", "path", socket));
}

bool mirror_server_stop(virDomainPtr d)
{
	return qemu_tell(d, "nbd-server-stop", json_object());
}

void mirrors_end(virDomainPtr d)
{
	_cleanup_free_ char *socket = pull_path(d, MIRROR_SOCKET);

	if (access(socket, F_OK) != 0)
		return;
	mirror_server_stop(d);
	for (int i = 0; i < LOOKS; i++, poll(NULL, 0, LOOK_MS)) {
		json_auto_t *jobs = jobs_of(d, JOB_PREFIX);

		if (!json_array_size(jobs))
			return;
		qemu_tell(
		    d, "job-cancel",
		    json_pack("{sO}", "id", json_object_get(json_array_get(jobs, 0), "device")));
	}
}
