/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "api/login/ldap_link.h"

#include "base/file.h"
#include "base/text.h"

#include <signal.h>
#include <stdlib.h>
#include <sys/socket.h>

#define HOST_CAS "/etc/ssl/certs/ca-certificates.crt"
#define MESSAGE_MAX (1 << 20)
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

static bool set_options(LDAP *ld)
{
	const struct timeval limit = {.tv_sec = LINK_STEP_S};

	return set_number(ld, LDAP_OPT_PROTOCOL_VERSION, LDAP_VERSION3) &&
	       ldap_set_option(ld, LDAP_OPT_REFERRALS, LDAP_OPT_OFF) == LDAP_OPT_SUCCESS &&
	       ldap_set_option(ld, LDAP_OPT_NETWORK_TIMEOUT, &limit) == LDAP_OPT_SUCCESS &&
	       ldap_set_option(ld, LDAP_OPT_TIMEOUT, &limit) == LDAP_OPT_SUCCESS &&
	       set_number(ld, LDAP_OPT_X_TLS_REQUIRE_CERT, LDAP_OPT_X_TLS_DEMAND) &&
	       /* The common name counts only in a certificate without alternative names. */
	       set_number(ld, LDAP_OPT_X_TLS_REQUIRE_SAN, LDAP_OPT_X_TLS_TRY) &&
	       set_number(ld, LDAP_OPT_X_TLS_PROTOCOL_MIN, LDAP_OPT_X_TLS_PROTOCOL_TLS1_2);
}

static bool trust(LDAP *ld, const char *ca)
{
	_cleanup_close_ int file = file_in_memory("ca", ca, strlen(ca));
	_cleanup_free_ char *path = hv_xasprintf("/proc/self/fd/%d", file);

	return ldap_set_option(ld, LDAP_OPT_X_TLS_CACERTFILE, *ca ? path : HOST_CAS) ==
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
static int shake_hands(LDAP *ld, bool at_once)
{
	int fd = -1, rc;

	ldap_get_option(ld, LDAP_OPT_DESC, &fd);
	ldap_set_option(ld, LDAP_OPT_NETWORK_TIMEOUT, &(struct timeval){.tv_sec = -1});
	watched_socket = fd;
	was_cut = false;
	signal(SIGALRM, cut_socket);
	alarm(LINK_STEP_S);
	rc = at_once ? ldap_install_tls(ld) : ldap_start_tls_s(ld, NULL, NULL);
	alarm(0);
	return was_cut ? LDAP_TIMEOUT : rc;
}

static bool start_tls(struct ldap_link *l, bool at_once)
{
	int rc = shake_hands(l->ld, at_once);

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

bool link_open(struct ldap_link *l, const char *url, const char *ca)
{
	_cleanup_free_ char *plain = NULL;

	/* The host's ldap.conf could turn the checks off. */
	setenv("LDAPNOINIT", "1", 1);
	plain = plain_url(url);
	if (!plain || ldap_initialize(&l->ld, plain) != LDAP_SUCCESS || !set_options(l->ld))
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
	struct timeval limit = {.tv_sec = LINK_STEP_S};

	*ret = NULL;
	return note(l, "the search",
		    ldap_search_ext_s(l->ld, base, scope, filter, (char **)attributes, 0, NULL,
				      NULL, &limit, most, ret));
}
