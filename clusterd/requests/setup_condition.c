/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/requests/setup_condition.h"

#include "base/utf8.h"
#include "proto/phrases.h"
#include "resource/controller/alerts/node_condition.h"
#include "resource/state/migration_link.h"
#include "resource/state/setup.h"

#include <string.h>

static const struct {
	const char *code, *severity;
} rows[] = {
#define X(id, code, severity, meaning) {code, #severity},
    SETUP_CONDITION_LIST(X)
#undef X
};

/* The sentences of the other rows are "FAULT; REMEDY", or "FAULT: REMEDY". */
static const char *const remedies[SETUP_ROWS] = {
    [SETUP_ROW_FIRMWARE_COPY] = "remove the cause; the host tries again by itself",
    [SETUP_ROW_NETWORK] = ("restore the bridge, the uplink or its link; or leave the host out with "
			   "'hvcluster network set --hosts'"),
};

static char *lock_differs(const struct node *n, const char *wanted)
{
	const char *has = n->setup.disk_lock;

	if (strcmp(wanted, "none") == 0)
		return hv_xasprintf(
		    "its libvirt locks the VMs' disks with %s, and disk_lock is none: "
		    "'hvcluster settings set disk_lock %s', or take lock_manager out of "
		    "/etc/libvirt/qemu.conf and restart libvirtd",
		    has, has);
	return hv_xasprintf("disk_lock is %s, and its libvirt uses %s: lock_manager = \"%s\" in "
			    "/etc/libvirt/qemu.conf, then restart libvirtd",
			    wanted, strcmp(has, "none") == 0 ? "no lock manager" : has, wanted);
}

/*
 * libvirt of node `n` has to find `to` by its name, and cannot. Not shown while `to` has faults of
 * its own, because its next certificate has the address.
 */
static char *cannot_find(const struct cluster *c, const struct node *n, const struct node *to)
{
	const struct host_setup *there = &to->setup;
	bool tls = cluster_migration_tls(c);

	if (!there->hook || !setup_lists(n->setup.unknown_names, to->name) ||
	    *(tls ? there->tls_address : there->tcp_address) ||
	    (tls && (*there->certificate || *there->listener)))
		return NULL;
	return hv_xasprintf(
	    "it does not know the name %s, so no VM can move live to %s: add '%s %s' to "
	    "/etc/hosts%s",
	    to->name, to->name, *there->memory_address ? there->memory_address : "ADDRESS",
	    to->name,
	    tls ? ", or give that host a certificate with its address ('hvcluster pki issue', "
		  "'pki install')"
		: "");
}

/* libvirt uses the first line that sets host_uuid. */
#define NEW_UUID                                                                                   \
	"sed -i '/^host_uuid *=/d' /etc/libvirt/libvirtd.conf; "                                   \
	"echo \"host_uuid = \\\"$(cat /proc/sys/kernel/random/uuid)\\\"\" "                        \
	">>/etc/libvirt/libvirtd.conf"

/* Of two hosts with one UUID the second is named. */
static char *same_uuid(const struct node *n, const struct node *before)
{
	if (before->id >= n->id || !before->setup.host_uuid || !*n->setup.host_uuid ||
	    strcmp(n->setup.host_uuid, before->setup.host_uuid) != 0)
		return NULL;
	return hv_xasprintf(
	    "its libvirt has the same UUID as that of %s (%s), and refuses to move VMs "
	    "live between the two; " NEW_UUID "; systemctl restart libvirtd",
	    before->name, n->setup.host_uuid);
}

static char *lacks_migration_network(const struct cluster *c, const struct node *n)
{
	const char *subnet = cluster_setting(c, MIGRATION_NETWORK);

	if (!migration_network_lacking(n, subnet))
		return NULL;
	return hv_xasprintf(
	    "it has no address with a link in the migration network %s, so its "
	    "migrations and replication share corosync's link; see 'ip address' there",
	    subnet);
}

static char *said_if(bool counts, const char *text)
{
	return counts && text && *text ? hv_xstrdup(text) : NULL;
}

static char *lock_fault(const struct cluster *c, const struct node *n)
{
	const char *wanted = cluster_setting(c, "disk_lock");

	if (*n->setup.disk_lock && strcmp(n->setup.disk_lock, wanted) != 0)
		return lock_differs(n, wanted);
	return said_if(strcmp(wanted, "none") != 0, n->setup.disk_lock_text);
}

/* The host's sentence begins with the guests that are cut off, which get a row of their own. */
static char *network_fault(const struct node *n)
{
	const char *text = n->setup.lacking_networks;

	if (!node_has_condition(n, "uplink-lost"))
		return said_if(true, text);
	return said_if(true, n->setup.codes & CODE_KNOWN ? text + strnlen(text, n->setup.lacking_at)
							 : phrases_lacking_networks(text));
}

static char *own_fault(const struct cluster *c, const struct node *n, enum setup_row row)
{
	const struct host_setup *s = &n->setup;

	switch (row) {
	case SETUP_ROW_HOOK:
		return said_if(!codes_among(s->codes, CODE_HOOK_REFUSED, s->hook), s->hook);
	case SETUP_ROW_APPARMOR:
		return said_if(codes_among(s->codes, CODE_HOOK_REFUSED, s->hook), s->hook);
	case SETUP_ROW_CERTIFICATE:
		return said_if(cluster_migration_tls(c), s->certificate);
	case SETUP_ROW_LISTENER:
		return said_if(cluster_migration_tls(c), s->listener);
	case SETUP_ROW_DISK_LOCK:
		return lock_fault(c, n);
	case SETUP_ROW_FIRMWARE_COPY:
		return setup_uncopied_text(s);
	case SETUP_ROW_NETWORK:
		return network_fault(n);
	case SETUP_ROW_MIGRATION_NETWORK:
		return lacks_migration_network(c, n);
	case SETUP_ROW_SAME_UUID:
	case SETUP_ROW_NAME_UNKNOWN:
	case SETUP_ROWS:
		break;
	}
	return NULL;
}

static char *fault_with(const struct cluster *c, const struct node *n, const struct node *other,
			enum setup_row row)
{
	if (other == n)
		return own_fault(c, n, row);
	if (!other->configured || !other->setup.hook)
		return NULL;
	if (row == SETUP_ROW_SAME_UUID)
		return same_uuid(n, other);
	return row == SETUP_ROW_NAME_UNKNOWN ? cannot_find(c, n, other) : NULL;
}

static const char *cut_off_remedy(char *words)
{
	const char *remedy = phrases_cut_remedy(words);

	return remedy ? remedy : "journalctl -u clusterd";
}

bool setup_condition_next(const struct cluster *c, const struct node *n, struct setup_walk *w,
			  Hv__Condition *ret)
{
	size_t hosts = cluster_node_count(c);
	_cleanup_free_ char *fault = NULL;

	for (; n->setup.hook && !fault && w->next < SETUP_ROWS * hosts; w->next++) {
		w->row = (enum setup_row)(w->next / hosts);
		fault = fault_with(c, n, cluster_node_at(c, w->next % hosts), w->row);
	}
	if (!fault)
		return false;
	/* A row that is reported must fit an event. */
	utf8_copy_lines(w->words,
			w->row == SETUP_ROW_FIRMWARE_COPY ? sizeof(w->words) : HV_TEXT_MAX + 1,
			fault, strlen(fault));
	hv__condition__init(ret);
	ret->code = (char *)rows[w->row].code;
	ret->severity = (char *)rows[w->row].severity;
	if (w->row == SETUP_ROW_CERTIFICATE && codes_among(n->setup.codes, CODE_EXPIRES, fault))
		ret->severity = (char *)"warning"; /* pki_ends_soon(): still valid */
	ret->unprotects = (char *)"none";
	ret->text = w->words;
	ret->remedy = (char *)(remedies[w->row] ? remedies[w->row] : cut_off_remedy(w->words));
	return true;
}

bool setup_condition_has_code(const char *code)
{
	for (size_t i = 0; i < SETUP_ROWS; i++)
		if (strcmp(rows[i].code, code) == 0)
			return true;
	return false;
}
