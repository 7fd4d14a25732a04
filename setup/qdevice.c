/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "setup/qdevice.h"

#include "base/clock.h"
#include "pki/files.h"
#include "setup/command.h"
#include "setup/host.h"

#include <glob.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#define VOTE_MS 15000 /* clusterd ends the caller after 20 s */
#define POLL_NS 100000000L

bool qdevice_installed(const char *root)
{
	_cleanup_free_ char *path = hv_xasprintf("%s/usr/sbin/corosync-qdevice", root);

	return access(path, X_OK) == 0;
}

bool qdevice_wanted(const char *root)
{
	_cleanup_(ring_conf_done) struct ring_conf conf = {0};
	_cleanup_free_ char *why = NULL, *votes = NULL;

	if (host_read_conf(root, &conf, &why) != HV_OK || !ring_has_device(conf.base))
		return false;
	votes = ring_device_value(conf.base, "votes");
	return !votes || strcmp(votes, "0") != 0;
}

static void unlink_matching(const char *root, const char *pattern)
{
	_cleanup_free_ char *full = hv_xasprintf("%s%s", root, pattern);
	glob_t found;

	if (glob(full, 0, NULL, &found) != 0)
		return;
	for (size_t i = 0; i < found.gl_pathc; i++)
		unlink(found.gl_pathv[i]);
	globfree(&found);
}

/* ---------------------------------------------------------------- the database */

static bool read_part(const char *root, const char *name, ProtobufCBinaryData *ret)
{
	_cleanup_free_ char *path = hv_xasprintf("%s" QDEVICE_DB "/%s", root, name), *why = NULL;
	_cleanup_datum_ gnutls_datum_t data = {0};

	if (pki_file_read(path, &data, &why) != HV_OK)
		return false;
	ret->len = data.size;
	ret->data = memcpy(hv_xcalloc(data.size + 1, 1), data.data, data.size);
	return true;
}

Hv__QdeviceDb *qdevice_db_read(const char *root)
{
	_cleanup_qdevice_db_ Hv__QdeviceDb *db = hv_xcalloc(1, sizeof(*db));

	hv__qdevice_db__init(db);
	if (!read_part(root, "cert9.db", &db->certificates) ||
	    !read_part(root, "key4.db", &db->keys))
		return NULL;
	return steal_ptr(db);
}

void qdevice_db_freep(Hv__QdeviceDb **db)
{
	if (*db)
		hv__qdevice_db__free_unpacked(*db, NULL);
}

static enum hv_rc write_part(const char *folder, const char *name, const ProtobufCBinaryData *part,
			     char **ret_why)
{
	_cleanup_free_ char *path = hv_xasprintf("%s/%s", folder, name);
	const gnutls_datum_t data = {part->data, (unsigned)part->len};

	return pki_file_write(path, &data, 0600, (gid_t)-1, ret_why);
}

enum hv_rc qdevice_db_write(const char *root, const Hv__QdeviceDb *db, char **ret_why)
{
	_cleanup_free_ char *folder = hv_xasprintf("%s" QDEVICE_DB, root);
	enum hv_rc rc = pki_folder_make(folder, 0700, ret_why);

	if (rc == HV_OK)
		rc = write_part(folder, "key4.db", &db->keys, ret_why);
	return rc == HV_OK ? write_part(folder, "cert9.db", &db->certificates, ret_why) : rc;
}

void qdevice_db_delete(const char *root)
{
	unlink_matching(root, QDEVICE_DB "/*");
}

/* ---------------------------------------------------------------- the service */

enum hv_rc qdevice_enable(char **ret_why)
{
	return command_run(ARGV("systemctl", "add-wants", "corosync.service", QDEVICE_UNIT),
			   ret_why);
}

static void reset_failed(void)
{
	_cleanup_free_ char *ignored = NULL;

	command_run(ARGV("systemctl", "reset-failed", QDEVICE_UNIT), &ignored);
}

static bool has_vote(void)
{
	char text[4096];

	return command_ask(ARGV("corosync-qdevice-tool", "-s", "-v"), text, sizeof(text)) &&
	       strstr(text, "\tConnected") && strstr(text, "(cast vote)");
}

enum hv_rc qdevice_start(char **ret_why)
{
	uint64_t end = mono_ms() + VOTE_MS;
	enum hv_rc rc;

	if (has_vote())
		return HV_OK;
	reset_failed();
	rc = command_run(ARGV("systemctl", "restart", QDEVICE_UNIT), ret_why);
	while (rc == HV_OK && !has_vote()) {
		if (mono_ms() >= end) {
			*ret_why = hv_xstrdup(
			    "the witness gave no vote: see 'journalctl -u corosync-qdevice' on "
			    "that host and 'journalctl -u corosync-qnetd' on the witness");
			return HV_TIMEOUT;
		}
		nanosleep(&(struct timespec){.tv_nsec = POLL_NS}, NULL);
	}
	return rc;
}

enum hv_rc qdevice_stop(const char *root, char **ret_why)
{
	enum hv_rc rc;

	if (!qdevice_installed(root) || access("/run/systemd/system", F_OK) != 0)
		return HV_OK;
	unlink_matching(root, "/etc/systemd/system/*.wants/" QDEVICE_UNIT);
	rc = command_run(ARGV("systemctl", "daemon-reload"), ret_why);
	if (rc == HV_OK)
		rc = command_run(ARGV("systemctl", "stop", QDEVICE_UNIT), ret_why);
	reset_failed();
	return rc;
}
