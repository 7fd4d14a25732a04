/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "setup/member.h"

#include "base/child.h"
#include "base/watchdog_sysfs.h"
#include "pki/files.h"
#include "setup/command.h"
#include "setup/host.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define HOOKS "/etc/libvirt/hooks/qemu.d"
#define HOOK_PROGRAM "hvcluster-qemu-hook"

void member_done(struct member *m)
{
	free(m->corosync_conf);
	m->corosync_conf = NULL;
}

bool member_has_watchdog(const struct member *m)
{
	return *m->watchdog.path || m->watchdog.load;
}

static enum hv_rc write_text(const char *path, const char *text, mode_t mode, char **ret_why)
{
	const gnutls_datum_t data = {(unsigned char *)text, (unsigned)strlen(text)};

	return pki_file_write(path, &data, mode, (gid_t)-1, ret_why);
}

/* ---------------------------------------------------------------- corosync */

/* A host that is made a member twice keeps what was there first. */
static enum hv_rc keep_former(const char *path, const gnutls_datum_t *text, char **ret_why)
{
	_cleanup_free_ char *beside = hv_xasprintf("%s.orig", path);

	if (strncmp((const char *)text->data, HOST_MARK, strlen(HOST_MARK)) == 0 ||
	    access(beside, F_OK) == 0)
		return HV_OK;
	return pki_file_write(beside, text, 0644, (gid_t)-1, ret_why);
}

enum hv_rc member_write_corosync_conf(const struct member *m, char **ret_why)
{
	_cleanup_free_ char *path = hv_xasprintf("%s" COROSYNC_CONF, m->root);
	_cleanup_datum_ gnutls_datum_t former = {0};
	enum hv_rc rc = HV_OK;

	if (access(path, F_OK) == 0) {
		rc = pki_file_read(path, &former, ret_why);
		if (rc == HV_OK && strcmp((const char *)former.data, m->corosync_conf) == 0)
			return HV_OK;
		if (rc == HV_OK)
			rc = keep_former(path, &former, ret_why);
	}
	return rc == HV_OK ? write_text(path, m->corosync_conf, 0644, ret_why) : rc;
}

/* Does the corosync that runs have this value? */
static bool runs_with(const char *key, const char *value)
{
	char line[256];
	const char *is;

	if (!command_ask(ARGV("corosync-cmapctl", "-g", key), line, sizeof(line)))
		return false;
	is = strstr(line, " = ");
	return is && strcmp(is + 3, value) == 0;
}

enum hv_rc member_run_corosync(const struct member *m, char **ret_why)
{
	char version[16];
	enum hv_rc rc;

	snprintf(version, sizeof(version), "%u", m->version);
	rc = command_run(ARGV("systemctl", "enable", "--quiet", "corosync"), ret_why);
	if (rc != HV_OK || (runs_with("totem.cluster_name", m->cluster) &&
			    runs_with("totem.config_version", version)))
		return rc;
	return command_run(ARGV("systemctl", "restart", "corosync"), ret_why);
}

/* ---------------------------------------------------------------- libvirt */

/* *ret_new: libvirtd has to be started again to see it. */
static enum hv_rc link_hook(const struct member *m, bool *ret_new, char **ret_why)
{
	_cleanup_free_ char *folder = hv_xasprintf("%s" HOOKS, m->root);
	_cleanup_free_ char *path = hv_xasprintf("%s/hvcluster", folder);
	_cleanup_free_ char *program = child_program(HOOK_PROGRAM);
	enum hv_rc rc = pki_folder_make(folder, 0755, ret_why);

	*ret_new = false;
	if (rc != HV_OK || access(path, X_OK) == 0)
		return rc;
	unlink(path); /* leads to nothing */
	if (symlink(program, path) != 0) {
		*ret_why = hv_xasprintf("cannot make the link %s: %s", path, strerror(errno));
		return HV_IO;
	}
	*ret_new = true;
	return HV_OK;
}

/* While libvirtd runs, systemd refuses to open another socket for it. */
static enum hv_rc open_tls(char **ret_why)
{
	_cleanup_free_ char *ignored = NULL;
	enum hv_rc rc =
	    command_run(ARGV("systemctl", "enable", "--quiet", "libvirtd-tls.socket"), ret_why);

	if (rc == HV_OK)
		rc = command_run(ARGV("systemctl", "stop", "libvirtd.socket", "libvirtd.service"),
				 ret_why);
	if (rc != HV_OK)
		return rc;
	command_run(ARGV("systemctl", "reset-failed", "libvirtd.service"), &ignored);
	rc = command_run(ARGV("systemctl", "start", "libvirtd-tls.socket", "libvirtd.service"),
			 ret_why);
	if (rc != HV_OK) { /* better without migrations than without libvirt */
		free(ignored);
		ignored = NULL;
		command_run(ARGV("systemctl", "start", "libvirtd.socket", "libvirtd.service"),
			    &ignored);
	}
	return rc;
}

enum hv_rc member_set_libvirt(const struct member *m, char **ret_why)
{
	bool hook_is_new;
	enum hv_rc rc = link_hook(m, &hook_is_new, ret_why);

	if (rc != HV_OK)
		return rc;
	if (!unit_is("active", "libvirtd-tls.socket") || !unit_is("enabled", "libvirtd-tls.socket"))
		return open_tls(ret_why);
	return hook_is_new ? command_run(ARGV("systemctl", "restart", "libvirtd.service"), ret_why)
			   : HV_OK;
}

/* ---------------------------------------------------------------- clusterd */

enum hv_rc member_set_watchdog(const struct member *m, char **ret_why)
{
	_cleanup_free_ char *path = hv_xasprintf("%s" WATCHDOG_DEFAULTS, m->root), *text = NULL;
	_cleanup_datum_ gnutls_datum_t former = {0};
	_cleanup_free_ char *name = NULL;
	struct watchdog_device device = m->watchdog;
	enum hv_rc rc = HV_OK;

	if (device.load) {
		rc = softdog_load(m->root, ret_why);
		watchdog_device_find(m->root, &device);
	}
	if (rc != HV_OK || !*device.path)
		return rc;
	if (access(path, F_OK) == 0)
		rc = pki_file_read(path, &former, ret_why);
	if (rc != HV_OK)
		return rc;
	name = watchdog_stable_name(m->root, device.path);
	text = watchdog_option_add(former.data ? (const char *)former.data : "", name);
	if (former.data && strcmp((const char *)former.data, text) == 0)
		return HV_OK;
	return write_text(path, text, 0644, ret_why);
}

enum hv_rc member_run_clusterd(const struct member *m, char **ret_why)
{
	enum hv_rc rc = command_run(ARGV("systemctl", "enable", "--quiet", "clusterd"), ret_why);

	/* One that runs already began with other options and another corosync. */
	return rc == HV_OK ? command_run(ARGV("systemctl", "restart", "clusterd"), ret_why) : rc;
}
