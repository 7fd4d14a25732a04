/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Another host's name, its TCP ports, and TLS with its libvirtd. */
#include "setup/check/probe.h"

#include "setup/join_ask.h"

#include <errno.h>
#include <gnutls/gnutls.h>
#include <netdb.h>
#include <string.h>
#include <unistd.h>

#define NAME_ADDRESSES_MAX 16
#define TLS_MS 8000

void probe_name(void *name_facts, const void *name)
{
	const struct addrinfo hints = {.ai_socktype = SOCK_STREAM};
	Hv__NameFacts *f = name_facts;
	struct addrinfo *list = NULL;
	char text[HV_NAME_MAX + 1];

	if (getaddrinfo(name, NULL, &hints, &list) != 0)
		return;
	for (const struct addrinfo *a = list; a && f->n_addresses < NAME_ADDRESSES_MAX;
	     a = a->ai_next)
		if (getnameinfo(a->ai_addr, a->ai_addrlen, text, sizeof(text), NULL, 0,
				NI_NUMERICHOST) == 0)
			MESSAGE_APPEND(f, addresses, hv_xstrdup(text));
	freeaddrinfo(list);
}

static int connect_to(Hv__PortFacts *f)
{
	_cleanup_free_ char *why = NULL;
	int fd = join_connect(f->address, f->port, &why);

	message_set(&f->error, fd < 0 ? why : "");
	return fd;
}

void probe_port(void *port_facts, const void *unused _unused_)
{
	int fd = connect_to(port_facts);

	if (fd >= 0)
		close(fd);
}

void probe_idle_port(void *port_facts, const void *unused _unused_)
{
	Hv__PortFacts *f = port_facts;

	probe_port(f, NULL);
	if (strcmp(f->error, strerror(ECONNREFUSED)) == 0)
		message_set(&f->error, "");
}

/* ---- TLS */

static bool load_client(gnutls_certificate_credentials_t credentials)
{
	struct pki_uses uses;
	const struct pki_use *use = &uses.at[PKI_LIBVIRT_CLIENT];

	pki_uses_find("", &uses);
	return gnutls_certificate_set_x509_trust_file(credentials, use->ca, GNUTLS_X509_FMT_PEM) >
		   0 &&
	       gnutls_certificate_set_x509_key_file(credentials, use->cert, use->key,
						    GNUTLS_X509_FMT_PEM) >= 0;
}

static const char *certificate_fault(unsigned status)
{
	if (status & GNUTLS_CERT_UNEXPECTED_OWNER)
		return "the server's certificate is for another name";
	if (status & (GNUTLS_CERT_EXPIRED | GNUTLS_CERT_NOT_ACTIVATED))
		return "the server's certificate is not valid at this time";
	return "the server's certificate is not signed by the client's CA";
}

/* Returns "" or the fault. libvirtd sends the byte 1 when it has accepted the client's certificate. */
static const char *handshake(gnutls_session_t session, int fd, const char *address)
{
	char accepted = 0;
	ssize_t r;

	gnutls_session_set_verify_cert(session, address, 0);
	gnutls_handshake_set_timeout(session, TLS_MS);
	gnutls_record_set_timeout(session, TLS_MS);
	gnutls_transport_set_int(session, fd);
	do {
		r = gnutls_handshake(session);
	} while (r < 0 && !gnutls_error_is_fatal((int)r));
	if (r == GNUTLS_E_CERTIFICATE_VERIFICATION_ERROR)
		return certificate_fault(gnutls_session_get_verify_cert_status(session));
	if (r < 0)
		return gnutls_strerror((int)r);
	do {
		r = gnutls_record_recv(session, &accepted, 1);
	} while (r == GNUTLS_E_AGAIN || r == GNUTLS_E_INTERRUPTED);
	if (r == GNUTLS_E_TIMEDOUT)
		return gnutls_strerror((int)r);
	gnutls_bye(session, GNUTLS_SHUT_WR);
	return accepted == 1 ? "" : "libvirtd refuses the client's certificate";
}

void probe_libvirt_tls(void *port_facts, const void *unused _unused_)
{
	Hv__PortFacts *f = port_facts;
	gnutls_certificate_credentials_t credentials = NULL;
	gnutls_session_t session = NULL;
	int fd = connect_to(f);

	if (fd < 0)
		return;
	if (gnutls_certificate_allocate_credentials(&credentials) == 0 &&
	    load_client(credentials) && gnutls_init(&session, GNUTLS_CLIENT) == 0 &&
	    gnutls_set_default_priority(session) == 0 &&
	    gnutls_credentials_set(session, GNUTLS_CRD_CERTIFICATE, credentials) == 0)
		message_set(&f->tls_error, handshake(session, fd, f->address));
	else
		message_set(&f->tls_error, "the client's certificate cannot be loaded");
	if (session)
		gnutls_deinit(session);
	if (credentials)
		gnutls_certificate_free_credentials(credentials);
	close(fd);
}
