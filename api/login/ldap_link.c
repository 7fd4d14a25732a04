/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "api/login/ldap_link.h"

#include "api/login/ad_account.h"
#include "base/file.h"
#include "base/text.h"

#include <dlfcn.h>
#include <gnutls/gnutls.h>
#include <signal.h>
#include <stdlib.h>
#include <sys/socket.h>

#define HOST_CAS "/etc/ssl/certs/ca-certificates.crt"
#define MESSAGE_MAX (1 << 20)
#define TLS_REASON_MAX 200
#define OPENSSL_PARTIAL_CHAIN 0x80000 /* X509_V_FLAG_PARTIAL_CHAIN */
#define DEBUG_TRACE 1		      /* libldap's level, as in `ldapsearch -d` */
#define SILENT "does not answer in time"

static bool fail(struct ldap_link *l, const char *why)
{
	text_set(&l->why, why);
	return false;
}

static int note(struct ldap_link *l, const char *what, int rc)
{
	char *detail = NULL;

	if (rc == LDAP_SUCCESS)
		return rc;
	ldap_get_option(l->ld, LDAP_OPT_DIAGNOSTIC_MESSAGE, &detail);
	l->ad_cause = rc == LDAP_INVALID_CREDENTIALS && detail ? ad_cause_in(detail) : 0;
	free(l->why);
	l->why = rc == LDAP_TIMEOUT ? hv_xstrdup(SILENT)
		 : rc == LDAP_SERVER_DOWN
		     ? hv_xstrdup("has closed the connection")
		     : hv_xasprintf("refuses %s: %s%s%.120s", what, ldap_err2string(rc),
				    detail && *detail ? ": " : "", detail ? detail : "");
	ldap_memfree(detail);
	return rc;
}

static bool set_number(LDAP *ld, int option, int value)
{
	return ldap_set_option(ld, option, &value) == LDAP_OPT_SUCCESS;
}

static bool set_options(LDAP *ld, unsigned step_s)
{
	const struct timeval limit = {.tv_sec = step_s};

	return set_number(ld, LDAP_OPT_PROTOCOL_VERSION, LDAP_VERSION3) &&
	       ldap_set_option(ld, LDAP_OPT_REFERRALS, LDAP_OPT_OFF) == LDAP_OPT_SUCCESS &&
	       ldap_set_option(ld, LDAP_OPT_NETWORK_TIMEOUT, &limit) == LDAP_OPT_SUCCESS &&
	       ldap_set_option(ld, LDAP_OPT_TIMEOUT, &limit) == LDAP_OPT_SUCCESS &&
	       set_number(ld, LDAP_OPT_X_TLS_REQUIRE_CERT, LDAP_OPT_X_TLS_DEMAND) &&
	       /* The common name counts only in a certificate without alternative names. */
	       set_number(ld, LDAP_OPT_X_TLS_REQUIRE_SAN, LDAP_OPT_X_TLS_TRY) &&
	       set_number(ld, LDAP_OPT_X_TLS_PROTOCOL_MIN, LDAP_OPT_X_TLS_PROTOCOL_TLS1_2);
}

/*
 * libldap uses GnuTLS on Debian 12, which trusts each certificate in the file. On Debian 13 it uses
 * OpenSSL, which does so only with a flag that libldap has no option for. The functions are looked
 * up, because they must be those of the library that libldap has loaded.
 */
static int allow_partial_chain(LDAP *ld, void *session, void *context, void *user)
{
	void *(*parameters_of)(void *) = dlsym(RTLD_DEFAULT, "SSL_get0_param");
	int (*set_flags)(void *, unsigned long) =
	    dlsym(RTLD_DEFAULT, "X509_VERIFY_PARAM_set_flags");
	char *library = NULL;

	ldap_get_option(ld, LDAP_OPT_X_TLS_PACKAGE, &library);
	if (library && strcmp(library, "OpenSSL") == 0 && parameters_of && set_flags)
		set_flags(parameters_of(session), OPENSSL_PARTIAL_CHAIN);
	ldap_memfree(library);
	return 0;
}

static bool trust(LDAP *ld, const char *ca)
{
	_cleanup_close_ int file = file_in_memory("ca", ca, strlen(ca));
	_cleanup_free_ char *path = hv_xasprintf("/proc/self/fd/%d", file);

	return ldap_set_option(ld, LDAP_OPT_X_TLS_CACERTFILE, *ca ? path : HOST_CAS) ==
		   LDAP_OPT_SUCCESS &&
	       ldap_set_option(ld, LDAP_OPT_X_TLS_CONNECT_CB, allow_partial_chain) ==
		   LDAP_OPT_SUCCESS &&
	       set_number(ld, LDAP_OPT_X_TLS_NEWCTX, 0);
}

/* Always ldap://, so that connecting and TLS are two steps with two causes. NULL: malformed. */
static char *plain_url(const char *url)
{
	LDAPURLDesc *parts = NULL;
	char *plain = NULL;

	if (ldap_url_parse(url, &parts) == LDAP_URL_SUCCESS && parts->lud_host)
		plain =
		    hv_xasprintf(strchr(parts->lud_host, ':') ? "ldap://[%s]:%d" : "ldap://%s:%d",
				 parts->lud_host, parts->lud_port);
	ldap_free_urldesc(parts);
	return plain;
}

static bool connect_to(struct ldap_link *l)
{
	ber_len_t most = MESSAGE_MAX;
	Sockbuf *socket = NULL;

	errno = 0;
	if (ldap_connect(l->ld) != LDAP_SUCCESS)
		return fail(l, errno == ETIMEDOUT || errno == EINPROGRESS ? SILENT
			       : errno == ENOTCONN || errno == ECONNREFUSED
				   ? "refuses the connection, or cannot be reached"
				   : "cannot be reached, or its name is unknown");
	if (ldap_get_option(l->ld, LDAP_OPT_SOCKBUF, &socket) == LDAP_OPT_SUCCESS)
		ber_sockbuf_ctrl(socket, LBER_SB_OPT_SET_MAX_INCOMING, &most);
	return true;
}

static volatile sig_atomic_t watched_socket, was_cut;

static void cut_socket(int number)
{
	was_cut = true;
	shutdown(watched_socket, SHUT_RDWR);
}

/* libldap 2.5 keeps no time limit in a handshake, so a server that hangs would hide the next one. */
static int shake_hands(LDAP *ld, bool at_once, unsigned step_s)
{
	int fd = -1, rc;

	ldap_get_option(ld, LDAP_OPT_DESC, &fd);
	ldap_set_option(ld, LDAP_OPT_NETWORK_TIMEOUT, &(struct timeval){.tv_sec = -1});
	watched_socket = fd;
	was_cut = false;
	signal(SIGALRM, cut_socket);
	alarm(step_s);
	rc = at_once ? ldap_install_tls(ld) : ldap_start_tls_s(ld, NULL, NULL);
	alarm(0);
	return was_cut ? LDAP_TIMEOUT : rc;
}

/* libldap gives GnuTLS's verdict on a certificate only as a number. */
static char *tls_reason_of(const char *line)
{
	const char *status = text_after(line, "peer cert untrusted or revoked (");
	gnutls_datum_t words = {0};
	char *reason;
	size_t len;

	if (status && gnutls_certificate_verification_status_print(
			  (unsigned)strtoul(status, NULL, 16), GNUTLS_CRT_X509, &words, 0) == 0)
		line = (const char *)words.data;
	for (len = strnlen(line, TLS_REASON_MAX); len && strchr(". \n", line[len - 1]);)
		len--;
	reason = hv_xstrndup(line, len);
	gnutls_free(words.data);
	return reason;
}

static struct ldap_link *traced_link;

static void keep_tls_reason(const char *line)
{
	const char *rest = text_after(line, "TLS: can't connect: ");
	_cleanup_free_ char *reason = NULL;

	if (!rest)
		rest = text_after(line, "TLS: ");
	if (!rest || !traced_link || traced_link->tls_reason)
		return;
	reason = tls_reason_of(rest);
	text_set_optional(&traced_link->tls_reason, reason);
}

/* With GnuTLS, libldap's message is "(unknown error code)", and only its trace has the reason. */
static void trace(struct ldap_link *l)
{
	traced_link = l;
	ber_set_option(NULL, LBER_OPT_LOG_PRINT_FN, keep_tls_reason);
	set_number(NULL, LDAP_OPT_DEBUG_LEVEL, l ? DEBUG_TRACE : 0);
}

static bool start_tls(struct ldap_link *l, bool at_once)
{
	int rc;

	trace(l);
	rc = shake_hands(l->ld, at_once, l->step_s);
	trace(NULL);
	if (rc >= 0 || rc == LDAP_TIMEOUT)
		text_set_optional(&l->tls_reason, "");
	if (rc == LDAP_SUCCESS)
		return true;
	if (rc == LDAP_TIMEOUT)
		return fail(l, SILENT);
	if (rc > 0)
		return note(l, "StartTLS", rc) == LDAP_SUCCESS;
	return fail(l,
		    "has a certificate that is not trusted, has expired or has another name, or it "
		    "speaks no TLS there; an own CA needs --ca-file");
}

bool link_open(struct ldap_link *l, const char *url, const char *ca, unsigned step_s)
{
	_cleanup_free_ char *plain = NULL;

	/* The host's ldap.conf could turn the checks off. */
	setenv("LDAPNOINIT", "1", 1);
	l->step_s = step_s;
	plain = plain_url(url);
	if (!plain || ldap_initialize(&l->ld, plain) != LDAP_SUCCESS || !set_options(l->ld, step_s))
		return fail(l, "is no URL that libldap can use");
	if (!trust(l->ld, ca))
		return fail(l,
			    "cannot be checked, because the certificates of its CA cannot be read");
	return connect_to(l) && start_tls(l, text_starts(url, "ldaps:"));
}

void link_done(struct ldap_link *l)
{
	if (l->ld)
		ldap_unbind_ext_s(l->ld, NULL, NULL);
	free(l->why);
	free(l->tls_reason);
	*l = (struct ldap_link){0};
}

int link_bind(struct ldap_link *l, const char *dn, const char *password)
{
	struct berval secret = {.bv_len = strlen(password), .bv_val = (char *)password};

	if (!*dn != !*password)
		return note(l, "the password", LDAP_INVALID_CREDENTIALS);
	if (!ldap_tls_inplace(l->ld))
		return note(l, "TLS", LDAP_SERVER_DOWN);
	return note(l, "the login",
		    ldap_sasl_bind_s(l->ld, dn, LDAP_SASL_SIMPLE, &secret, NULL, NULL, NULL));
}

int link_search(struct ldap_link *l, const char *base, int scope, const char *filter,
		const char *const *attributes, int most, LDAPMessage **ret)
{
	struct timeval limit = {.tv_sec = l->step_s};

	*ret = NULL;
	return note(l, "the search",
		    ldap_search_ext_s(l->ld, base, scope, filter, (char **)attributes, 0, NULL,
				      NULL, &limit, most, ret));
}
