/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "resource/controller/storage_rules.h"

#include "base/text.h"
#include "proto/lun_place.h"
#include "proto/rbd_source.h"
#include "proto/volume_name.h"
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
		return answer_no(
		    HV_BAD_INPUT, HELP,
		    "a storage needs the full path of a %s below /, without '..' and of at "
		    "most %u bytes",
		    what, HV_PATH_MAX);
	if (!good_source)
		return answer_no(HV_BAD_INPUT, HELP,
				 "an NFS export is given as SERVER:/PATH, such as nas:/vms");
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

static struct answer check_lun(const Hv__StorageAdd *cmd)
{
	const char *name = text_after(cmd->place, LUN_PLACES);

	if (!name || strcmp(name, cmd->name) != 0 || !*cmd->source ||
	    strlen(cmd->source) > HV_PATH_MAX)
		return answer_no(HV_BAD_INPUT, HELP, "a storage on a LUN needs its WWID");
	return answer_ok(0);
}

/* A row of STORAGE_KINDS without its line here does not compile. */
#define RULES_FOLDER GATE_STORAGES, check_plain, NULL
#define RULES_DEVICE GATE_STORAGES, check_plain, NULL
#define RULES_POOL GATE_STORAGES, check_plain, NULL
#define RULES_NFS GATE_STORAGES, check_nfs, NULL
#define RULES_RBD GATE_RBD, check_rbd, check_plain
#define RULES_LOCAL GATE_LOCAL_STORAGE, check_local, NULL
#define RULES_LVM GATE_LUN, check_lun, NULL

static const struct {
	enum gate gate;
	struct answer (*check)(const Hv__StorageAdd *cmd);
	/* The refusal that old logs have from before the gate; NULL: the usual one. */
	struct answer (*closed)(const Hv__StorageAdd *cmd);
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

	if (gate_open(c, gate))
		return rows[kind].check(cmd);
	return rows[kind].closed ? rows[kind].closed(cmd)
				 : answer_closed(gate_level(gate), gate_what(gate));
}
