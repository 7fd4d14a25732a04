/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "setup/api_probe.h"

#include "base/file.h"
#include "pki/files.h"
#include "setup/command.h"
#include "setup/join_ask.h"

#include <netdb.h>
#include <sys/socket.h>

#define PROBE_MS 1000
#define NEIGHBOUR_LOOKS 5
#define NEIGHBOUR_LOOK_US 250000
#define DISCARD_PORT "9"

static int shake_hands(gnutls_session_t session, gnutls_certificate_credentials_t none, int fd,
		       char **ret)
{
	_cleanup_datum_ gnutls_datum_t pem = {0};
	const gnutls_datum_t *chain;
	int r = gnutls_set_default_priority(session);
	unsigned n = 0;

	if (r == 0)
		r = gnutls_credentials_set(session, GNUTLS_CRD_CERTIFICATE, none);
	if (r < 0)
		return r;
	gnutls_handshake_set_timeout(session, PROBE_MS);
	gnutls_transport_set_int(session, fd);
	do {
		r = gnutls_handshake(session);
	} while (r < 0 && !gnutls_error_is_fatal(r));
	if (r < 0)
		return r;
	chain = gnutls_certificate_get_peers(session, &n);
	r = n ? gnutls_pem_base64_encode2("CERTIFICATE", chain, &pem)
	      : GNUTLS_E_NO_CERTIFICATE_FOUND;
	if (r >= 0)
		*ret = hv_xstrndup((const char *)pem.data, pem.size);
	gnutls_bye(session, GNUTLS_SHUT_WR);
	return r;
}

enum hv_rc api_probe(const char *address, unsigned port, char **ret, char **ret_why)
{
	_cleanup_close_ int fd = tcp_connect(address, port, PROBE_MS, ret_why);
	gnutls_certificate_credentials_t none = NULL;
	gnutls_session_t session = NULL;
	int r;

	if (fd < 0)
		return HV_NO_DAEMON;
	r = gnutls_certificate_allocate_credentials(&none);
	if (r == 0)
		r = gnutls_init(&session, GNUTLS_CLIENT | GNUTLS_NO_SIGNAL);
	if (r == 0)
		r = shake_hands(session, none, fd, ret);
	if (session)
		gnutls_deinit(session);
	if (none)
		gnutls_certificate_free_credentials(none);
	if (r >= 0)
		return HV_OK;
	*ret_why = hv_xasprintf("port %u does not answer with TLS: %s", port, gnutls_strerror(r));
	return HV_PROTOCOL;
}

/* An empty datagram makes the kernel ask the link. No firewall hides the answer, unlike a ping's. */
static bool ask_link(const char *ip)
{
	const struct addrinfo hints = {.ai_socktype = SOCK_DGRAM, .ai_flags = AI_NUMERICHOST};
	_cleanup_close_ int fd = -1;
	struct addrinfo *a;
	bool sent;

	if (getaddrinfo(ip, DISCARD_PORT, &hints, &a) != 0)
		return false;
	fd = socket(a->ai_family, SOCK_DGRAM | SOCK_CLOEXEC, 0);
	sent = fd >= 0 && sendto(fd, "", 0, MSG_DONTROUTE, a->ai_addr, a->ai_addrlen) == 0;
	freeaddrinfo(a);
	return sent;
}

bool api_address_answers(const char *ip)
{
	char line[256];

	command_ask(ARGV("ip", "neighbour", "flush", "to", ip), line, sizeof(line));
	if (!ask_link(ip))
		return false;
	for (int i = 0; i < NEIGHBOUR_LOOKS; i++) {
		usleep(NEIGHBOUR_LOOK_US);
		if (command_ask(ARGV("ip", "neighbour", "show", "to", ip, "nud", "reachable"), line,
				sizeof(line)) &&
		    *line)
			return true;
	}
	return false;
}
