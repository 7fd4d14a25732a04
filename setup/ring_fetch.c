/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * ring-fetch [COROSYNC-CONTROL] - for a host that was off while the cluster's node list changed. Its corosync ends with
 * "different than my config version", or hears nobody.
 *
 * clusterd runs it while this host has no quorum. It asks the other hosts of the old file for today's
 * one, writes that and has corosync read it. Exit status 0: there was a newer one.
 * A host that was removed meanwhile gets none, and stops its corosync and its quorum device.
 */
#include "base/file.h"
#include "pki/files.h"
#include "proto/ipc.h"
#include "setup/adoption.h"
#include "setup/command.h"
#include "setup/corosync_conf.h"
#include "setup/join_ask.h"
#include "setup/qdevice.h"

#include <stdio.h>
#include <string.h>
#include <unistd.h>

#define ASK_MS 10000

static int fail(const char *what, const char *why)
{
	fprintf(stderr, "ring-fetch: %s%s%s\n", what, why ? ": " : "", why ? why : "");
	return 1;
}

/* The text of a file with a higher version; NULL: this member has none. */
static char *ask_for_newer(const struct join_members *one, const struct ring_conf *conf,
			   bool *is_removed)
{
	Hv__JoinRequest request = HV__JOIN_REQUEST__INIT;
	Hv__JoinRing ring = HV__JOIN_RING__INIT;
	_cleanup_free_ char *why = NULL;
	Hv__JoinResponse *answer = NULL;
	struct ring_conf theirs = {0};
	struct join_answered who;
	char *text = NULL;

	request.version = JOIN_VERSION;
	request.body_case = HV__JOIN_REQUEST__BODY_RING;
	request.ring = &ring;
	if (join_ask(one, &request, ASK_MS, &answer, &who, &why) != HV_OK)
		return NULL; /* it may be off, too */
	*is_removed |= answer->rc == HV_NOT_FOUND && answer->list_version > conf->version;
	if (answer->rc != HV_OK)
		fail(one->list[0], answer->text);
	else if (ring_conf_read(answer->corosync_conf, &theirs, &why) != HV_OK)
		fail(one->list[0], why);
	else if (theirs.version > conf->version)
		text = hv_xstrdup(answer->corosync_conf);
	ring_conf_done(&theirs);
	hv__join_response__free_unpacked(answer, NULL);
	return text;
}

/* corosync takes a changed address only at its start. This host has no quorum to lose by that. */
static enum hv_rc reload_or_restart(char **ret_why)
{
	_cleanup_free_ char *refused = NULL;

	if (command_run(ARGV("corosync-cfgtool", "-R"), &refused) == HV_OK)
		return HV_OK;
	return command_run(ARGV("systemctl", "restart", "corosync"), ret_why);
}

static enum hv_rc put(const char *text, const gnutls_datum_t *former, char **ret_why)
{
	const gnutls_datum_t data = {(unsigned char *)text, (unsigned)strlen(text)};
	enum hv_rc rc = pki_file_write(COROSYNC_CONF ".old", former, 0644, (gid_t)-1, ret_why);

	if (rc == HV_OK)
		rc = pki_file_write(COROSYNC_CONF, &data, 0644, (gid_t)-1, ret_why);
	if (rc != HV_OK)
		return rc;
	if (unit_is("active", "corosync"))
		return reload_or_restart(ret_why);
	/* Not one that an administrator has stopped. */
	return unit_is("failed", "corosync")
		   ? command_run(ARGV("systemctl", "restart", "corosync"), ret_why)
		   : HV_OK;
}

/* The quorum device may have got or lost its vote meanwhile. */
static enum hv_rc update_qdevice(char **ret_why)
{
	enum hv_rc rc;

	if (!qdevice_wanted(""))
		return qdevice_stop("", ret_why);
	rc = qdevice_enable(ret_why);
	return rc == HV_OK && unit_is("active", "corosync") ? qdevice_start(ret_why) : rc;
}

/*
 * The witness knows the cluster only by its name, and would give this host the vote that the others need.
 * corosync would keep a member that has the former list, too, in a ring that stalls the cluster's.
 */
static int stand_down(const char *corosync_control)
{
	_cleanup_free_ char *why = NULL;

	if (access(REMOVED_MARK, F_OK) != 0) {
		if (qdevice_stop("", &why) == HV_OK)
			file_replace(REMOVED_MARK, "", 0,
				     &(struct file_options){.flags = FILE_VOLATILE});
		else
			fail("corosync-qdevice of a removed host", why);
		free(steal_ptr(why));
	}
	if (*corosync_control && command_run(ARGV(corosync_control, "stop"), &why) != HV_OK)
		return fail("corosync of a removed host", why);
	return 1;
}

int main(int argc, char **argv)
{
	_cleanup_datum_ gnutls_datum_t former = {0};
	_cleanup_free_ char *why = NULL, *ca = NULL;
	const char *list[HV_MAX_NODES];
	struct join_members members = {.root = "", .n_list = 1};
	_cleanup_(ring_conf_done) struct ring_conf conf = {0};
	struct pki_uses uses;
	bool is_removed = false;
	char *text = NULL;
	size_t n;

	pki_uses_find("", &uses);
	ca = hv_xstrdup(uses.at[PKI_LIBVIRT_SERVER].ca);
	if (pki_file_read(COROSYNC_CONF, &former, &why) != HV_OK ||
	    ring_conf_read((const char *)former.data, &conf, &why) != HV_OK)
		return fail(COROSYNC_CONF, why);
	if (!conf.version && !adoption_begun("")) /* it is kept by hand */
		return 1;
	if (pki_crt_id(ca, members.ca, &why) != HV_OK)
		return fail("nobody is asked", why);
	n = join_other_addresses(&conf, list);
	for (size_t i = 0; !text && i < n; i++) {
		members.list = &list[i];
		text = ask_for_newer(&members, &conf, &is_removed);
	}
	if (is_removed && !text)
		return stand_down(argc > 1 ? argv[1] : "");
	unlink(REMOVED_MARK);
	if (!text)
		return 1;
	if (put(text, &former, &why) != HV_OK)
		return fail("today's corosync.conf", why);
	free(text);
	return update_qdevice(&why) == HV_OK ? 0 : fail("corosync-qdevice", why);
}
