/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "setup/host.h"

#include "base/child.h"
#include "pki/files.h"
#include "setup/command.h"

#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#define CPG_LIST_MAX 65536
#define CPG_LIST_MS 10000

/* ---------------------------------------------------------------- corosync.conf */

/* A cluster of its own host, by an address that no other host can reach. */
static bool is_sample(const struct ring_conf *r, const char *cluster)
{
	const struct ring_node *n = &r->nodes[0];

	return r->n_nodes == 1 && cluster && strcmp(cluster, "debian") == 0 && n->name &&
	       strcmp(n->name, "node1") == 0 && n->address[0] &&
	       strcmp(n->address[0], "127.0.0.1") == 0;
}

static char *names_of(const struct ring_conf *r)
{
	char *text = hv_xstrdup("");

	for (size_t i = 0; i < r->n_nodes; i++) {
		const struct ring_node *n = &r->nodes[i];
		char *longer = hv_xasprintf("%s%s%s", text, *text ? ", " : "",
					    n->name ? n->name : n->address[0]);

		free(text);
		text = longer;
	}
	return text;
}

static bool is_begun(const struct ring_conf *r)
{
	char name[HV_NAME_MAX + 1];
	_cleanup_free_ char *why = NULL;

	return strncmp(r->base, HOST_MARK, strlen(HOST_MARK)) == 0 && r->n_nodes == 1 &&
	       r->nodes[0].name && host_name(name, &why) == HV_OK &&
	       strcmp(r->nodes[0].name, name) == 0;
}

enum hv_rc host_read_conf(const char *root, struct ring_conf *ret, char **ret_why)
{
	_cleanup_free_ char *path = hv_xasprintf("%s" COROSYNC_CONF, root);
	_cleanup_datum_ gnutls_datum_t text = {0};
	enum hv_rc rc = pki_file_read(path, &text, ret_why);

	return rc == HV_OK ? ring_conf_read((const char *)text.data, ret, ret_why) : rc;
}

uint32_t host_corosync_number(const char *key, uint32_t fallback)
{
	char line[256];
	const char *is = command_ask(ARGV("corosync-cmapctl", "-g", key), line, sizeof(line))
			     ? strstr(line, " = ")
			     : NULL;
	int64_t n;

	return is && hv_parse_number(is + 3, 0, UINT32_MAX, &n) ? (uint32_t)n : fallback;
}

void host_look(const char *root, struct host_found *ret)
{
	_cleanup_free_ char *path = hv_xasprintf("%s" COROSYNC_CONF, root);
	struct ring_conf conf = {0};

	memset(ret, 0, sizeof(*ret));
	if (access(path, F_OK) != 0)
		return;
	ret->before = HOST_OTHER;
	if (host_read_conf(root, &conf, &ret->why) != HV_OK)
		return;
	ret->cluster = ring_conf_value(&conf, "totem", "cluster_name");
	ret->members = names_of(&conf);
	if (is_sample(&conf, ret->cluster)) {
		host_found_done(ret);
		ret->before = HOST_NEW;
	} else if (unit_is("active", "clusterd") && unit_is("enabled", "clusterd")) {
		ret->before = HOST_MEMBER;
	} else if (is_begun(&conf)) {
		ret->before = HOST_BEGUN;
	}
	ring_conf_done(&conf);
}

void host_found_done(struct host_found *f)
{
	free(f->cluster);
	free(f->members);
	free(f->why);
	memset(f, 0, sizeof(*f));
}

/* ---------------------------------------------------------------- the rest */

enum hv_rc host_name(char ret[HV_NAME_MAX + 1], char **ret_why)
{
	char name[HOST_NAME_MAX + 1] = "";

	if (gethostname(name, sizeof(name) - 1) != 0)
		*name = '\0';
	name[strcspn(name, ".")] = '\0';
	if (!hv_name_valid(name) || strcmp(name, "localhost") == 0) {
		*ret_why = hv_xasprintf("this host's name is '%.80s', by which others cannot know "
					"it",
					name);
		return HV_REFUSED;
	}
	memcpy(ret, name, strlen(name) + 1);
	return HV_OK;
}

static const struct {
	const char *unit, *name;
} rivals[] = {
    {"pacemaker", "Pacemaker"},
    {"pve-cluster", "Proxmox VE"},
    {"vdsmd", "oVirt"},
    {"nova-compute", "OpenStack Nova"},
    {"cloudstack-agent", "CloudStack"},
    {"ganeti-noded", "Ganeti"},
};

bool host_rival(const char **ret_name, const char **ret_unit)
{
	for (size_t i = 0; i < ARRAY_SIZE(rivals); i++) {
		if (!unit_is("active", rivals[i].unit) && !unit_is("enabled", rivals[i].unit))
			continue;
		*ret_name = rivals[i].name;
		*ret_unit = rivals[i].unit;
		return true;
	}
	return false;
}

/* corosync-cpgtool prints a line "GROUP,PID,NODEID" for each process. */
bool host_rival_in_ring(const char **ret_name, hv_node_id *ret_node)
{
	static const struct {
		const char *prefix, *name;
	} groups[] = {{"crmd", "Pacemaker"}, {"pacemaker", "Pacemaker"}, {"pve_", "Proxmox VE"}};
	_cleanup_free_ char *text = hv_xcalloc(1, CPG_LIST_MAX);
	char *rest = text, *line, node[16];
	int64_t id;

	child_ask(ARGV("corosync-cpgtool", "-d", ","), CPG_LIST_MS, text, CPG_LIST_MAX);
	while ((line = strsep(&rest, "\n"))) {
		if (sscanf(line, "%*[^,],%*[^,],%15[0-9]", node) != 1 ||
		    !hv_parse_number(node, 1, UINT32_MAX, &id))
			continue;
		for (size_t i = 0; i < ARRAY_SIZE(groups); i++) {
			if (strncmp(line, groups[i].prefix, strlen(groups[i].prefix)) != 0)
				continue;
			*ret_name = groups[i].name;
			*ret_node = (hv_node_id)id;
			return true;
		}
	}
	return false;
}

/* "IP Address              : 10.9.0.1" */
bool host_bmc(const char *root, char ret[64])
{
	_cleanup_free_ char *device = hv_xasprintf("%s/dev/ipmi0", root);
	char text[4096], *line;

	if (access(device, F_OK) != 0 ||
	    !command_ask(ARGV("ipmitool", "lan", "print"), text, sizeof(text)))
		return false;
	line = strstr(text, "IP Address  ");
	if (!line || sscanf(line, "IP Address : %63s", ret) != 1)
		return false;
	return strcmp(ret, "0.0.0.0") != 0;
}
