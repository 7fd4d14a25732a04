/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "pki/nodes.h"

#include "base/subnet.h"
#include "base/text_decode.h"

#include <ctype.h>
#include <netdb.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#define COROSYNC_CONF "/etc/corosync/corosync.conf"

/* ---- reading. A file that setup/corosync_conf.c accepts must have the same nodes here. */

static char *trim(char *s)
{
	size_t len;

	s += strspn(s, " \t\r\v\f");
	len = strlen(s);
	while (len && isspace((unsigned char)s[len - 1]))
		s[--len] = '\0';
	return s;
}

static void take(struct pki_node *n, const char *key, const char *value)
{
	char what[8];
	unsigned link;

	if (strlen(value) > HV_NAME_MAX)
		return;
	if (strcmp(key, "name") == 0)
		snprintf(n->name, sizeof(n->name), "%s", value);
	else if (sscanf(key, "ring%1u_%7s", &link, what) == 2 && strcmp(what, "addr") == 0 &&
		 link < PKI_LINKS)
		snprintf(n->addresses[link], sizeof(n->addresses[link]), "%s", value);
}

/* A section's name ends in "{"; nodes are sections of nodelist. */
static void read_line(char *line, struct pki_nodes *ret, unsigned *depth, bool *listed)
{
	char *brace = strchr(line, '{'), *colon = strchr(line, ':');

	if (brace) {
		*brace = '\0';
		if (*depth == 0)
			*listed = strcmp(trim(line), "nodelist") == 0;
		else if (*depth == 1 && *listed && ret->count < HV_MAX_NODES)
			ret->count++;
		(*depth)++;
	} else if (*line == '}' && !colon) {
		*depth -= *depth > 0;
	} else if (colon && *depth == 2 && *listed && ret->count) {
		*colon = '\0';
		take(&ret->at[ret->count - 1], trim(line), trim(colon + 1));
	}
}

void pki_nodes_read(const char *root, struct pki_nodes *ret)
{
	_cleanup_free_ char *path = hv_xasprintf("%s" COROSYNC_CONF, root);
	FILE *f = fopen(path, "re");
	unsigned depth = 0;
	bool listed = false;
	char *line = NULL;
	size_t room = 0;

	memset(ret, 0, sizeof(*ret));
	for (bool first = true; f && getline(&line, &room, f) > 0; first = false) {
		char *text = trim(first ? line + text_mark_len(line) : line);

		if (*text && *text != '#')
			read_line(text, ret, &depth, &listed);
	}
	free(line);
	if (f)
		fclose(f);
}

/* ---- which one */

static bool same_label(const char *a, const char *b)
{
	size_t len = strcspn(a, ".");

	return len && len == strcspn(b, ".") && strncasecmp(a, b, len) == 0;
}

const struct pki_node *pki_node_of(const struct pki_nodes *nodes, const char *host)
{
	for (size_t i = 0; i < nodes->count; i++)
		if (strcasecmp(nodes->at[i].name, host) == 0)
			return &nodes->at[i];
	for (size_t i = 0; i < nodes->count; i++)
		if (same_label(nodes->at[i].name, host))
			return &nodes->at[i];
	return NULL;
}

/* Only an own address can be bound to. */
static bool can_bind(const struct addrinfo *a)
{
	int fd = socket(a->ai_family, SOCK_DGRAM | SOCK_CLOEXEC, 0);
	bool ok = fd >= 0 && bind(fd, a->ai_addr, a->ai_addrlen) == 0;

	if (fd >= 0)
		close(fd);
	return ok;
}

bool pki_address_is_shared(const char *address)
{
	char text[NI_MAXHOST] = "";
	struct ip_address shared, one;

	return readlink(PKI_SHARED_ADDRESS_FILE, text, sizeof(text) - 1) > 0 &&
	       ip_read(text, &shared) && ip_read(address, &one) &&
	       ip_same_prefix(&shared, &one, ip_bits(&one));
}

bool pki_address_is_own(const char *address)
{
	struct addrinfo hints = {.ai_flags = AI_NUMERICHOST, .ai_socktype = SOCK_DGRAM}, *a = NULL;
	bool own;

	if (strncmp(address, "127.", 4) == 0 || strcmp(address, "::1") == 0 ||
	    strspn(address, "0.:") == strlen(address) || pki_address_is_shared(address) ||
	    getaddrinfo(address, NULL, &hints, &a) != 0)
		return false;
	own = can_bind(a);
	freeaddrinfo(a);
	return own;
}

static void own_name(char ret[HV_NAME_MAX + 1])
{
	if (gethostname(ret, HV_NAME_MAX) != 0)
		ret[0] = '\0';
	ret[HV_NAME_MAX] = '\0';
}

const struct pki_node *pki_node_self(const struct pki_nodes *nodes)
{
	char host[HV_NAME_MAX + 1];
	const struct pki_node *n;

	own_name(host);
	n = pki_node_of(nodes, host);
	for (size_t i = 0; !n && i < nodes->count; i++)
		if (pki_address_is_own(nodes->at[i].addresses[0]))
			n = &nodes->at[i];
	return n;
}

static void add_name(const char *name, const char *names[PKI_NAMES_MAX], size_t *n)
{
	for (size_t i = 0; i < *n; i++)
		if (strcasecmp(names[i], name) == 0)
			return;
	if (*name && *n < PKI_NAMES_MAX)
		names[(*n)++] = name;
}

void pki_node_names(const struct pki_nodes *nodes, const char *host,
		    const char *names[PKI_NAMES_MAX], size_t *n)
{
	const struct pki_node *node = pki_node_of(nodes, host);

	if (!node)
		return;
	add_name(node->name, names, n);
	for (size_t i = 0; i < PKI_LINKS; i++)
		add_name(node->addresses[i], names, n);
}

void pki_self_name(const char *root, char ret[HV_NAME_MAX + 1])
{
	struct pki_nodes *nodes = hv_xcalloc(1, sizeof(*nodes));
	const struct pki_node *n;

	pki_nodes_read(root, nodes);
	n = pki_node_self(nodes);
	if (n && *n->name) {
		memcpy(ret, n->name, sizeof(n->name));
	} else {
		own_name(ret);
		ret[strcspn(ret, ".")] = '\0';
	}
	free(nodes);
}
