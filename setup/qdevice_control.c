/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * qdevice-control - this host's part when the cluster adds or removes its quorum device
 * (resource/controller/members/quorum_device.h). clusterd runs it through corosync-control.
 *
 *   qdevice-control prepare MEMBER WITNESS   fetch the certificate from MEMBER, try to reach WITNESS
 *   qdevice-control start                    run the client if the device has a vote, else stop it
 *   qdevice-control stop
 *
 * On failure the exit status is 1, and the reason is on standard output.
 */
#include "setup/corosync_conf.h"
#include "setup/join_ask.h"
#include "setup/qdevice.h"

#include <stdio.h>
#include <string.h>

#define ASK_MS 5000

static enum hv_rc fetch_certificate(const char *member, char **ret_why)
{
	struct join_members members = {.root = "", .list = &member, .n_list = 1};
	Hv__JoinRequest request = HV__JOIN_REQUEST__INIT;
	Hv__JoinQdevice body = HV__JOIN_QDEVICE__INIT;
	Hv__JoinResponse *answer = NULL;
	struct join_answered who;
	struct pki_uses uses;
	enum hv_rc rc;

	request.version = JOIN_VERSION;
	request.body_case = HV__JOIN_REQUEST__BODY_QDEVICE;
	request.qdevice = &body;
	pki_uses_find("", &uses);
	rc = pki_crt_id(uses.at[PKI_LIBVIRT_SERVER].ca, members.ca, ret_why);
	join_listens(member, ASK_MS); /* the join server may start only with this change */
	if (rc == HV_OK)
		rc = join_ask(&members, &request, ASK_MS, &answer, &who, ret_why);
	if (rc != HV_OK)
		return rc;
	if (answer->qdevice) {
		rc = qdevice_db_write("", answer->qdevice, ret_why);
	} else {
		*ret_why = hv_xstrdup(answer->text);
		rc = HV_FAILED;
	}
	hv__join_response__free_unpacked(answer, NULL);
	return rc;
}

static enum hv_rc prepare(const char *member, const char *witness, char **ret_why)
{
	_cleanup_free_ char *why = NULL;

	if (!qdevice_installed(""))
		*ret_why = hv_xstrdup("corosync-qdevice is not installed: " QDEVICE_INSTALL);
	else if (!tcp_reachable(witness, WITNESS_PORT, &why))
		*ret_why = hv_xasprintf("the witness %s cannot be reached at TCP port %d: %s",
					witness, WITNESS_PORT, why);
	else if (fetch_certificate(member, &why) != HV_OK)
		*ret_why = hv_xasprintf("the certificate cannot be fetched (TCP port %d): %s",
					JOIN_PORT, why);
	else
		return qdevice_enable(ret_why);
	return HV_FAILED;
}

static enum hv_rc start(char **ret_why)
{
	enum hv_rc rc = qdevice_enable(ret_why);

	return rc == HV_OK ? qdevice_start(ret_why) : rc;
}

int main(int argc, char **argv)
{
	_cleanup_free_ char *why = NULL;
	enum hv_rc rc;

	if (argc == 4 && strcmp(argv[1], "prepare") == 0) {
		rc = prepare(argv[2], argv[3], &why);
	} else if (argc == 2 && strcmp(argv[1], "start") == 0) {
		rc = qdevice_wanted("") ? start(&why) : qdevice_stop("", &why);
	} else if (argc == 2 && strcmp(argv[1], "stop") == 0) {
		rc = qdevice_stop("", &why);
	} else {
		fputs("usage: qdevice-control prepare MEMBER WITNESS | start | stop\n", stderr);
		return 2;
	}
	if (rc != HV_OK)
		fputs(why, stdout);
	return rc != HV_OK;
}
