/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "hypervisor/migration/addresses.h"

#include "base/file.h"
#include "base/uplink.h"
#include "hypervisor/job/job.h"
#include "pki/conf.h"

#include <arpa/inet.h>
#include <ctype.h>
#include <ifaddrs.h>
#include <linux/inet_diag.h>
#include <linux/netlink.h>
#include <linux/sock_diag.h>
#include <netdb.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>

#define LISTENING 0x0A /* include/net/tcp_states.h */
#define WORDS 4	       /* words of an IPv6 address, 8 digits each in /proc/net/tcp6 */

/* ---- who listens */

/*
 * The address as /proc/net/tcp (1 word) and tcp6 (4 words) write it. False: it is no such address.
 */
static bool in_hex(const char *address, size_t words, char ret[WORDS * 8 + 1])
{
	uint32_t raw[WORDS] = {0};

	if (inet_pton(words == 1 ? AF_INET : AF_INET6, address, raw) != 1)
		return false;
	for (size_t i = 0; i < words; i++)
		snprintf(ret + 8 * i, 9, "%08X", raw[i]);
	return true;
}

static void read_table(const char *net, const char *name, FILE *out)
{
	_cleanup_free_ char *path = hv_xasprintf("%s/%s", net, name);
	char line[512], on[WORDS * 8 + 1];
	unsigned port, state;
	FILE *f = fopen(path, "re");

	while (f && fgets(line, sizeof(line), f))
		if (sscanf(line, " %*u: %32[0-9A-F]:%x %*[0-9A-F]:%*x %x", on, &port, &state) ==
			3 &&
		    state == LISTENING)
			fprintf(out, " %s:%u ", on, port);
	if (f)
		fclose(f);
}

static void print_listener(const struct inet_diag_msg *m, FILE *out)
{
	fputc(' ', out);
	for (size_t i = 0; i < (m->idiag_family == AF_INET ? 1 : WORDS); i++)
		fprintf(out, "%08X", m->id.idiag_src[i]);
	fprintf(out, ":%u ", ntohs(m->id.idiag_sport));
}

/* Reading /proc/net/tcp walks the kernel's whole table of connections. False: the kernel lacks sock_diag. */
static bool ask_kernel(uint8_t family, FILE *out)
{
	_cleanup_close_ int fd = socket(AF_NETLINK, SOCK_RAW | SOCK_CLOEXEC, NETLINK_SOCK_DIAG);
	const struct {
		struct nlmsghdr head;
		struct inet_diag_req_v2 body;
	} question = {
	    {sizeof(question), SOCK_DIAG_BY_FAMILY, .nlmsg_flags = NLM_F_REQUEST | NLM_F_DUMP},
	    {family, IPPROTO_TCP, .idiag_states = 1 << LISTENING}};
	struct nlmsghdr answer[512];
	ssize_t left;

	if (fd < 0 || send(fd, &question, sizeof(question), 0) < 0)
		return false;
	while ((left = recv(fd, answer, sizeof(answer), 0)) > 0)
		for (struct nlmsghdr *h = answer; NLMSG_OK(h, left); h = NLMSG_NEXT(h, left)) {
			if (h->nlmsg_type != SOCK_DIAG_BY_FAMILY)
				return h->nlmsg_type == NLMSG_DONE && *(int *)NLMSG_DATA(h) == 0;
			print_listener(NLMSG_DATA(h), out);
		}
	return false;
}

char *addresses_listeners(const char *net)
{
	const bool is_own = strcmp(net, ADDRESSES_OWN_NET) == 0;
	char *listeners = NULL;
	size_t size;
	FILE *out = open_memstream(&listeners, &size);

	hv_assert(out);
	if (!is_own || !ask_kernel(AF_INET, out))
		read_table(net, "tcp", out);
	if (!is_own || !ask_kernel(AF_INET6, out))
		read_table(net, "tcp6", out);
	hv_assert(fclose(out) == 0);
	return listeners;
}

static bool is_bound(const char *listeners, size_t words, const char *address, unsigned port)
{
	char hex[WORDS * 8 + 1];
	_cleanup_free_ char *entry =
	    in_hex(address, words, hex) ? hv_xasprintf(" %s:%u ", hex, port) : NULL;

	return entry && strstr(listeners, entry);
}

bool addresses_listens(const char *listeners, const char *address, unsigned port)
{
	_cleanup_free_ char *anywhere = hv_xasprintf(":%u ", port);

	if (!*address)
		return strstr(listeners, anywhere);
	return is_bound(listeners, 1, "0.0.0.0", port) || is_bound(listeners, WORDS, "::", port) ||
	       is_bound(listeners, 1, address, port) || is_bound(listeners, WORDS, address, port);
}

/* ---- addresses */

static bool of_qemu_conf(const char *root, const char *key, char ret[HV_NAME_MAX + 1])
{
	char word[256] = "";

	if (!conf_word(root, CONF_QEMU, key, word, sizeof(word)) || !job_address_valid(word) ||
	    strspn(word, "0.:") == strlen(word))
		return false;
	memcpy(ret, word, strlen(word) + 1);
	return true;
}

/* While an address changes, link 0 is missing and the last link stands in for it. */
static const char *ring_address(const struct pki_node *self)
{
	const char *address = self->addresses[0];

	for (size_t i = PKI_LINKS - 1; !*address && i > 0; i--)
		address = self->addresses[i];
	return job_address_valid(address) ? address : "";
}

void addresses_find(const char *root, const char *listeners, const struct pki_node *self,
		    struct addresses *ret)
{
	const char *ring = self ? ring_address(self) : "";

	memset(ret, 0, sizeof(*ret));
	if (*ring && addresses_listens(listeners, ring, ADDRESSES_TCP_PORT))
		snprintf(ret->tcp, sizeof(ret->tcp), "%s", ring);
	if (*ring && addresses_listens(listeners, ring, ADDRESSES_TLS_PORT) &&
	    pki_covers(root, ring))
		snprintf(ret->tls, sizeof(ret->tls), "%s", ring);
	if (!of_qemu_conf(root, "migration_host", ret->memory) &&
	    !of_qemu_conf(root, "migration_address", ret->memory))
		snprintf(ret->memory, sizeof(ret->memory), "%s", ring);
}

static bool is_loopback(const struct sockaddr *a)
{
	const struct sockaddr_in *in = (const struct sockaddr_in *)(const void *)a;
	const struct sockaddr_in6 *in6 = (const struct sockaddr_in6 *)(const void *)a;

	if (a->sa_family == AF_INET6)
		return IN6_IS_ADDR_LOOPBACK(&in6->sin6_addr);
	return ntohl(in->sin_addr.s_addr) >> 24 == 127;
}

static bool has_link(const struct host_links *links, const struct ifaddrs *a)
{
	_cleanup_free_ char *fault = uplink_address_fault(links, a);

	return !fault;
}

void addresses_of_links(char ret[HV_OPTION_MAX])
{
	_cleanup_links_ struct host_links links = {0};
	struct ifaddrs *all = NULL;
	char text[NI_MAXHOST];
	size_t len = 0;

	ret[0] = '\0';
	if (getifaddrs(&all) != 0)
		return;
	free(host_links_read(&links));
	for (const struct ifaddrs *a = all; a; a = a->ifa_next) {
		int family = a->ifa_addr ? a->ifa_addr->sa_family : AF_UNSPEC;
		socklen_t size =
		    family == AF_INET ? sizeof(struct sockaddr_in) : sizeof(struct sockaddr_in6);

		if ((family != AF_INET && family != AF_INET6) || is_loopback(a->ifa_addr) ||
		    getnameinfo(a->ifa_addr, size, text, sizeof(text), NULL, 0, NI_NUMERICHOST) !=
			0)
			continue;
		/* Each guest's port has a link-local address, which is written with its interface. */
		if (!strchr(text, '%') && !pki_address_is_shared(text) && has_link(&links, a) &&
		    len + strlen(text) + 2 <= HV_OPTION_MAX)
			len += (size_t)snprintf(ret + len, HV_OPTION_MAX - len, "%s%s",
						len ? " " : "", text);
	}
	freeifaddrs(all);
}

/* ---- names */

bool addresses_known(const char *name)
{
	struct addrinfo hints = {.ai_socktype = SOCK_STREAM}, *list = NULL;
	bool known = false;

	if (getaddrinfo(name, NULL, &hints, &list) != 0)
		return false;
	for (const struct addrinfo *a = list; a && !known; a = a->ai_next)
		known = !is_loopback(a->ai_addr);
	freeaddrinfo(list);
	return known;
}

/* ---- the host's UUID (libvirtd.conf: host_uuid, host_uuid_source) */

/* Lower case, with dashes; libvirt takes no UUID whose digits are all the same. */
static bool take_uuid(const char *text, char ret[HV_UUID_LEN + 1])
{
	char digits[33];
	size_t n = 0;

	for (; *text && n < 32; text++)
		if (isxdigit((unsigned char)*text))
			digits[n++] = (char)tolower((unsigned char)*text);
		else if (*text != '-')
			return false;
	digits[n] = '\0';
	if (n != 32 || strspn(digits, (char[]){digits[0], '\0'}) == 32)
		return false;
	snprintf(ret, HV_UUID_LEN + 1, "%.8s-%.4s-%.4s-%.4s-%.12s", digits, digits + 8, digits + 12,
		 digits + 16, digits + 20);
	return true;
}

void addresses_host_uuid(const char *root, char ret[HV_UUID_LEN + 1])
{
	char word[64] = "";
	_cleanup_free_ char *path = NULL;
	FILE *f;

	ret[0] = '\0';
	if (conf_word(root, CONF_LIBVIRTD, "host_uuid", word, sizeof(word)) && take_uuid(word, ret))
		return;
	word[0] = '\0';
	conf_word(root, CONF_LIBVIRTD, "host_uuid_source", word, sizeof(word));
	path = hv_xasprintf("%s%s", root,
			    strcmp(word, "machine-id") == 0 ? "/etc/machine-id"
							    : "/sys/class/dmi/id/product_uuid");
	f = fopen(path, "re");
	if (f && fgets(word, sizeof(word), f)) {
		word[strcspn(word, "\n")] = '\0';
		take_uuid(word, ret);
	}
	if (f)
		fclose(f);
}
