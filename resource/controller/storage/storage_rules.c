/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "resource/controller/storage/storage_rules.h"

#include "base/text.h"
#include "proto/lun_place.h"
#include "proto/rbd_source.h"
#include "proto/volume_name.h"
#include "resource/state/lun.h"
#include "resource/state/storage_list.h"

#define HELP "hvcluster help storage add"

static bool place_valid(const char *place, enum storage_kind spelling)
{
	_cleanup_free_ char *tidy = hv_xstrdup(place);
	_cleanup_free_ char *ended = hv_xasprintf("%s/", place);

	storage_place_tidy(tidy);
	return storage_path_valid(place) && strcmp(tidy, place) == 0 && !strstr(ended, "/../") &&
	       strcmp(place, "/") != 0 && strcmp(place, HV_POOL) != 0 &&
	       storage_kind_at(place) == spelling;
}

/* SERVER:/EXPORT, where an IPv6 address stands in brackets. */
static bool source_valid(const char *source)
{
	const char *path = strstr(source, ":/");
	_cleanup_free_ char *server = NULL;
	size_t len = path ? (size_t)(path - source) : 0;

	if (!len || *source == '-' || strlen(source) > HV_PATH_MAX)
		return false;
	server = len > 2 && *source == '[' && source[len - 1] == ']'
		     ? hv_xstrndup(source + 1, len - 2)
		     : hv_xstrndup(source, len);
	return hv_address_valid(server) && (*source == '[' || !strchr(server, ':')) &&
	       storage_path_valid(path + 1);
}

static struct answer check_path(const Hv__StorageAdd *cmd, enum storage_kind spelling,
				const char *what, bool good_source)
{
	if (!place_valid(cmd->place, spelling))
		return answer_no(HV_BAD_INPUT, HELP,
				 ABOUT("PATH") "a storage needs the full path of a %s below /, "
					       "without '..' and of at most %u bytes",
				 what, HV_PATH_MAX);
	if (!good_source)
		return answer_no(
		    HV_BAD_INPUT, HELP,
		    ABOUT("--nfs") "an NFS export is given as SERVER:/PATH, such as nas:/vms");
	return answer_ok(0);
}

static struct answer check_plain(const Hv__StorageAdd *cmd)
{
	return check_path(cmd, storage_kind_find(cmd->kind), "folder or device", !*cmd->source);
}

static struct answer check_local(const Hv__StorageAdd *cmd)
{
	return check_path(cmd, STORAGE_KIND_FOLDER, "folder", !*cmd->source);
}

static struct answer check_nfs(const Hv__StorageAdd *cmd)
{
	return check_path(cmd, STORAGE_KIND_FOLDER, "folder", source_valid(cmd->source));
}

/* The key is not looked at: an exported history has none, and must give the same decisions. */
static struct answer check_rbd(const Hv__StorageAdd *cmd)
{
	if (storage_kind_at(cmd->place) != STORAGE_KIND_RBD ||
	    !hv_name_valid(volume_name_bare(cmd->place)) || !rbd_source_valid(cmd->source))
		return answer_no(HV_BAD_INPUT, HELP,
				 "a Ceph storage needs a pool, a user and monitors");
	return answer_ok(0);
}

/* ---- shared LUNs, whose source is a list of WWIDs */

static size_t wwid_length(const char *list)
{
	return strcspn(list, ",");
}

/* NULL: that was the last. */
static const char *next_wwid(const char *list)
{
	const char *comma = strchr(list, ',');

	return comma ? comma + 1 : NULL;
}

static bool same_wwid(const char *a, const char *b)
{
	return wwid_length(a) == wwid_length(b) && strncmp(a, b, wwid_length(a)) == 0;
}

static bool has_wwid(const char *list, const char *wwid)
{
	while (list && !same_wwid(list, wwid))
		list = next_wwid(list);
	return list != NULL;
}

/* A WWID becomes a part of paths and of programs' arguments. The characters are those that udev keeps. */
static bool wwid_valid(const char *wwid)
{
	size_t length = wwid_length(wwid);

	for (size_t i = 0; i < length; i++) {
		char ch = wwid[i];

		if (!(ch >= '0' && ch <= '9') && !(ch >= 'a' && ch <= 'z') &&
		    !(ch >= 'A' && ch <= 'Z') && !(i && strchr("#+-.:=@_", ch)))
			return false;
	}
	return length != 0;
}

static struct answer check_lun(const Hv__StorageAdd *cmd)
{
	const char *name = text_after(cmd->place, LUN_PLACES);

	if (!name || strcmp(name, cmd->name) != 0)
		return answer_no(HV_BAD_INPUT, HELP,
				 "a storage on a LUN is always at " LUN_PLACES "%s", cmd->name);
	if (strlen(cmd->source) > HV_PATH_MAX)
		return answer_no(HV_LIMIT, "enlarge one of its LUNs, or add another storage",
				 "the WWIDs of one storage may have %u characters in all",
				 HV_PATH_MAX);
	for (const char *wwid = cmd->source; wwid; wwid = next_wwid(wwid)) {
		if (!wwid_valid(wwid))
			return answer_no(HV_BAD_INPUT, HELP,
					 "a LUN is named by its WWID, as 'multipath -l' shows it, "
					 "without slashes or spaces");
		if (has_wwid(next_wwid(wwid), wwid))
			return answer_no(HV_BAD_INPUT, HELP, "LUN %.*s is named twice",
					 (int)wwid_length(wwid), wwid);
	}
	return answer_ok(0);
}

/* `s` is a storage on LUNs that the cluster has. */
static struct answer check_against_lun(const struct storage *s, enum storage_kind kind,
				       const Hv__StorageAdd *cmd)
{
	if (strcmp(s->name, cmd->name) == 0) {
		if (kind == s->kind && same_wwid(s->source, cmd->source))
			return answer_ok(0);
		return answer_no(
		    HV_EXISTS, "another name, or " QUOTED_CMD("hvcluster storage remove") " first",
		    "storage " SUBJECT
		    " is on LUN %.*s, and its kind, place and first LUN cannot change",
		    s->name, (int)wwid_length(s->source), s->source);
	}
	if (storage_lies_in(cmd->place, s->place))
		return answer_no(HV_EXISTS, "hvcluster storage list",
				 "%s belongs to storage " SUBJECT, cmd->place, s->name);
	for (const char *wwid = cmd->source; kind == s->kind && wwid; wwid = next_wwid(wwid))
		if (has_wwid(s->source, wwid))
			return answer_no(HV_EXISTS, "hvcluster storage list",
					 "LUN %.*s belongs to storage " SUBJECT,
					 (int)wwid_length(wwid), wwid, s->name);
	return answer_ok(0);
}

struct answer storage_rules_check_claims(const struct cluster *c, const char *name,
					 const struct storage *next)
{
	const struct lun *l = cluster_lun(c, name);

	for (size_t i = 0; l && i < l->n_hosts; i++) {
		const struct node *n = cluster_node(c, l->hosts[i].node);
		const char *what = l->holder == n->id	       ? "has the lock"
				   : lun_count_holds(l, n->id) ? "has open volumes"
				   : l->hosts[i].queued_index && node_is_member(n)
				       ? "waits for the lock"
				       : NULL;

		if (what && !(next && storage_is_for(next, n->name)))
			return answer_no(HV_BUSY,
					 "end what uses the storage there; if the host hangs or is "
					 "lost, " QUOTED_CMD("hvcluster fence host HOST"),
					 "host %s %s of storage " SUBJECT
					 ", and may still write to it",
					 n->name, what, name);
	}
	return answer_ok(0);
}

/* ---- all kinds */

static struct answer refuse_remount(const struct storage *s, const struct vm *vm)
{
	return answer_no(HV_REFUSED,
			 "stop the VMs that " QUOTED_CMD("hvcluster storage PATH") " lists",
			 "VM " SUBJECT " is using %s, so what is mounted there cannot change",
			 vm->name, s->place);
}

/* A row of STORAGE_KINDS without its line here does not compile. */
#define RULES_FOLDER GATE_STORAGES, check_plain, NULL, refuse_remount
#define RULES_DEVICE GATE_STORAGES, check_plain, NULL, refuse_remount
#define RULES_POOL GATE_STORAGES, check_plain, NULL, refuse_remount
#define RULES_NFS GATE_STORAGES, check_nfs, NULL, refuse_remount
#define RULES_RBD GATE_RBD, check_rbd, check_plain, NULL
#define RULES_LOCAL GATE_LOCAL_STORAGE, check_local, NULL, refuse_remount
#define RULES_LVM GATE_LUN, check_lun, NULL, refuse_remount

static const struct {
	enum gate gate;
	struct answer (*check)(const Hv__StorageAdd *cmd);
	/* The refusal that old logs have from before the gate; NULL: the usual one. */
	struct answer (*closed)(const Hv__StorageAdd *cmd);
	/* NULL: a running VM does not notice another source. */
	struct answer (*new_source)(const struct storage *s, const struct vm *vm);
} rows[] = {
#define X(NAME, ...) {RULES_##NAME},
    STORAGE_KINDS(X)
#undef X
};

enum gate storage_rules_gate(enum storage_kind kind)
{
	hv_assert(kind < STORAGE_KIND_COUNT);
	return rows[kind].gate;
}

struct answer storage_rules_check(const struct cluster *c, enum storage_kind kind,
				  const Hv__StorageAdd *cmd)
{
	enum gate gate = storage_rules_gate(kind);
	struct answer a;

	if (!gate_open(c, gate))
		return rows[kind].closed ? rows[kind].closed(cmd)
					 : answer_closed(gate_level(gate), gate_what(gate));
	a = rows[kind].check(cmd);
	for (size_t i = 0; a.rc == HV_OK && i < c->n_luns; i++)
		a = check_against_lun(cluster_storage_by_name(c, c->luns[i].storage), kind, cmd);
	return a;
}

struct answer storage_rules_check_new_source(const struct storage *s, const struct vm *vm)
{
	return rows[s->kind].new_source ? rows[s->kind].new_source(s, vm) : answer_ok(0);
}
