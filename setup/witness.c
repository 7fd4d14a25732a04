/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "setup/witness.h"

#include "base/child.h"
#include "pki/files.h"
#include "proto/ids.h"
#include "setup/command.h"

#include <errno.h>
#include <fcntl.h>
#include <gnutls/crypto.h>
#include <string.h>
#include <unistd.h>

#define PEM_BEGIN "-----BEGIN CERTIFICATE-----"
#define PEM_END "-----END CERTIFICATE-----"
#define SSH_FAILED 255
/* corosync-qdevice(8) looks for these nicknames. */
#define QNETD_DB "/etc/corosync/qnetd/nssdb"
#define CA_NICKNAME "QNet CA"
#define CLUSTER_NICKNAME "Cluster Cert"

#define SCRIPT                                                                                     \
	"# Run as root on the witness: signs a cluster's certificate, and prints it.\n"            \
	"set -eu\n"                                                                                \
	"cluster=%s\n"                                                                             \
	"request=%s\n"                                                                             \
	"db=" QNETD_DB "\n"                                                                        \
	"fail() { echo \"witness: $1\" >&2; exit 1; }\n"                                           \
	"command -v corosync-qnetd >/dev/null ||\n"                                                \
	"    fail 'corosync-qnetd is missing: apt-get install corosync-qnetd'\n"                   \
	"[ -e $db/cert9.db ] || corosync-qnetd-certutil -i >/dev/null\n"                           \
	"corosync-qnetd-tool -s >/dev/null 2>&1 ||\n"                                              \
	"    systemctl enable --quiet --now corosync-qnetd >&2\n"                                  \
	"[ -z \"$(corosync-qnetd-tool -l -c $cluster)\" ] ||\n"                                    \
	"    fail \"another cluster named $cluster uses this witness\"\n"                          \
	"echo $request | base64 -d >$db/cluster-$cluster.crq\n"                                    \
	"corosync-qnetd-certutil -s -c $db/cluster-$cluster.crq -n $cluster >/dev/null\n"          \
	"certutil -L -d $db -n '" CA_NICKNAME "' -a\n"                                             \
	"echo " PEM_BEGIN "\n"                                                                     \
	"base64 -w 64 $db/cluster-$cluster.crt\n"                                                  \
	"echo " PEM_END "\n"

static const char noise_file[] = QDEVICE_DB "/noise.txt";
static const char request_file[] = QDEVICE_DB "/qdevice-net-node.crq";
static const char import_file[] = QDEVICE_DB "/import.pem";

static enum hv_rc write_file(const char *path, const void *data, size_t len, char **ret_why)
{
	const gnutls_datum_t d = {(unsigned char *)data, (unsigned)len};

	return pki_file_write(path, &d, 0600, (gid_t)-1, ret_why);
}

static enum hv_rc make_key(const char *cluster, char **ret_why)
{
	_cleanup_free_ char *subject = hv_xasprintf("CN=%s", cluster);
	enum hv_rc rc = pki_folder_make(QDEVICE_DB, 0700, ret_why);
	uint8_t noise[32] = {0};

	qdevice_db_delete("");
	/* NSS seeds itself, but without a noise file certutil asks for keystrokes. */
	gnutls_rnd(GNUTLS_RND_NONCE, noise, sizeof(noise));
	if (rc == HV_OK)
		rc = write_file(noise_file, noise, sizeof(noise), ret_why);
	if (rc == HV_OK)
		rc = command_run(ARGV("certutil", "-N", "-d", QDEVICE_DB, "--empty-password"),
				 ret_why);
	if (rc == HV_OK)
		rc = command_run(ARGV("certutil", "-R", "-d", QDEVICE_DB, "-s", subject, "-z",
				      noise_file, "-o", request_file),
				 ret_why);
	return rc;
}

enum hv_rc witness_request(const char *cluster, char **ret_why)
{
	_cleanup_datum_ gnutls_datum_t request = {0}, base64 = {0};
	_cleanup_free_ char *script = NULL;
	enum hv_rc rc;

	if (!hv_name_valid(cluster)) {
		*ret_why = hv_xstrdup("a witness needs a cluster_name of letters, digits, '.', '_' "
				      "and '-' in corosync.conf");
		return HV_REFUSED;
	}
	rc = make_key(cluster, ret_why);
	if (rc == HV_OK)
		rc = pki_file_read(request_file, &request, ret_why);
	if (rc == HV_OK)
		rc = pki_folder_make("/etc/hvcluster", 0755, ret_why);
	if (rc != HV_OK)
		return rc;
	if (gnutls_base64_encode2(&request, &base64) < 0) {
		*ret_why = hv_xasprintf("%s cannot be encoded", request_file);
		return HV_FAILED;
	}
	script = hv_xasprintf(SCRIPT, cluster, (const char *)base64.data);
	return write_file(WITNESS_SCRIPT, script, strlen(script), ret_why);
}

enum hv_rc witness_sign(const char *login, char **ret_why)
{
	const char *shell = strncmp(login, "root@", 5) == 0 ? "sh" : "sudo -n sh";
	const struct child_spec ssh = {
	    .argv = ARGV("ssh", "-o", "ConnectTimeout=10", "--", login, shell),
	    .in = open(WITNESS_SCRIPT, O_RDONLY | O_CLOEXEC),
	    .out = open(WITNESS_ANSWER, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600)};
	int status = -errno;

	if (ssh.in >= 0 && ssh.out >= 0)
		status = child_run(&ssh);
	if (ssh.in >= 0)
		close(ssh.in);
	if (ssh.out >= 0)
		close(ssh.out);
	if (status == 0)
		return HV_OK;
	if (status < 0)
		*ret_why = hv_xasprintf("ssh cannot be run: %s", strerror(-status));
	else if (status == SSH_FAILED)
		*ret_why = hv_xasprintf("ssh cannot log in as %s", login);
	else
		*ret_why = hv_xstrdup("the witness did not sign the cluster's certificate");
	return status < 0 || status == SSH_FAILED ? HV_IO : HV_FAILED;
}

/* The next certificate in *rest, which moves behind it. The caller frees; NULL: none. */
static char *next_pem(const char **rest)
{
	const char *begin = strstr(*rest, PEM_BEGIN), *end = begin ? strstr(begin, PEM_END) : NULL;

	if (!end)
		return NULL;
	*rest = end + strlen(PEM_END);
	return hv_xstrndup(begin, (size_t)(*rest - begin));
}

static enum hv_rc import(const char *pem, const char *nickname, const char *trust, char **ret_why)
{
	enum hv_rc rc = write_file(import_file, pem, strlen(pem), ret_why);
	char ignored[1];

	/* An earlier try may have imported another answer. */
	command_ask(ARGV("certutil", "-D", "-d", QDEVICE_DB, "-n", nickname), ignored,
		    sizeof(ignored));
	if (rc == HV_OK)
		rc = command_run(ARGV("certutil", "-A", "-d", QDEVICE_DB, "-n", nickname, "-t",
				      trust, "-a", "-i", import_file),
				 ret_why);
	unlink(import_file);
	return rc;
}

/* certutil marks a certificate with "u" when the database has its private key. */
static bool has_private_key(void)
{
	char list[1024];

	return command_ask(ARGV("certutil", "-L", "-d", QDEVICE_DB), list, sizeof(list)) &&
	       strstr(list, "u,u,u");
}

enum hv_rc witness_import(const char *answer_file, char **ret_why)
{
	_cleanup_datum_ gnutls_datum_t text = {0};
	enum hv_rc rc = pki_file_read(answer_file, &text, ret_why);
	const char *rest = rc == HV_OK ? (const char *)text.data : "";
	_cleanup_free_ char *ca = next_pem(&rest), *certificate = next_pem(&rest);

	if (rc != HV_OK)
		return rc;
	if (!ca || !certificate) {
		*ret_why = hv_xasprintf("%s lacks the two certificates that the witness prints",
					answer_file);
		return HV_BAD_INPUT;
	}
	rc = import(ca, CA_NICKNAME, "CT,c,c", ret_why);
	if (rc == HV_OK)
		rc = import(certificate, CLUSTER_NICKNAME, ",,", ret_why);
	if (rc != HV_OK || has_private_key())
		return rc;
	*ret_why =
	    hv_xasprintf("%s is not the answer to this host's latest " WITNESS_SCRIPT, answer_file);
	return HV_BAD_INPUT;
}

bool witness_was_here(const char *cluster)
{
	_cleanup_free_ char *path = hv_xasprintf(QNETD_DB "/cluster-%s.crt", cluster);

	return access(path, F_OK) == 0;
}
