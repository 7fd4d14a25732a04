/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * kind.h - the kinds of objects in the document: their keys, how they are read from the cluster, and
 * the commands that add and change them.
 *
 * A *present* object is one of the cluster, and has its keys also at their defaults. A *wanted* one
 * has the keys that the file names. Keys that begin with '.' are never exported:
 *
 *   .usual     keys that are at a default which depends on the object
 *   .default   such defaults, for --exact; null: it is not known
 *   .empty     of a wanted object, and of the file: the lists and maps that have no value
 *   .foreign   why the object is not this cluster's to export, change or prune
 *   .readonly  the caller sees it, but may not change it, so --prune leaves it alone
 *   .vms       of a storage, network, device or firewall group: the first VMs that use it
 */
#ifndef HV_CLI_APPLY_KIND_H
#define HV_CLI_APPLY_KIND_H

#include "cli/apply/plan.h"

struct kind {
	const char *name; /* of its section: "backup_jobs" */
	const char *noun; /* "backup job" */
	const char *help;
	const struct config_field *(*fields)(void);
	enum phase phase, removal;
	/* Puts present objects into `into` by name: at least `name`, or all. A failure is reported. */
	enum hv_rc (*fetch)(struct present *p, const char *name, json_t *into);

	/* For compare.h. `have` is NULL for a new object. A refusal is reported. */
	void (*add)(struct plan *plan, json_t *want);
	/* `changed` has the wanted keys that differ, and `whole` the object afterwards. */
	enum hv_rc (*change)(struct plan *plan, json_t *changed, json_t *whole, const json_t *have);
	void (*remove)(struct plan *plan);
	/* These may be NULL. */
	/* Makes `want` canonical where that takes more than one key, and checks it. */
	enum hv_rc (*tidy)(struct plan *plan, json_t *want, const json_t *have);
	void (*add_secrets)(const struct cluster *c, const char *name, json_t *have);
	/* Waits a while until later steps can use an object that was just added. */
	void (*await)(struct cli *cli, const char *name);
	/* True: --prune leaves this object alone. */
	bool (*spares)(const struct plan *plan, const json_t *have);
	const char *identity; /* between commas: no two objects agree in all of these keys */
	bool named_by_vm;
	/* Plans the whole section, in place of all the above. */
	enum hv_rc (*plan)(struct plan *plan, json_t *section);
};

extern const struct kind kind_settings, kind_fence_devices, kind_zones, kind_arrays, kind_storages,
    kind_networks, kind_devices, kind_alerts, kind_vms, kind_rules, kind_backup_targets,
    kind_backup_jobs, kind_replicas, kind_projects, kind_grants, kind_boot_certificates,
    kind_firewall_groups, kind_proxy;

/* In the order of the document. NULL: there are no more, or there is no such kind. */
const struct kind *kind_at(size_t i);
const struct kind *kind_find(const char *name);
/* Defines the member `fields` of a kind with a fixed table. */
#define FIELDS_FUNCTION(function, table)                                                           \
	static const struct config_field *function(void)                                           \
	{                                                                                          \
		return table;                                                                      \
	}

#define SECRET_FORMS "{file: PATH}, {env: NAME} or {value: TEXT}"

/* rules.c: is a rule of this kind about one VM, and another that it needs? */
bool rule_kind_is_ordered(const char *kind);

void mark_usual(json_t *object, const char *key, bool is_usual);
/* A present object as it is exported: sorted, and without defaults and secrets. */
json_t *exported_object(const struct config_field *fields, json_t *object);

#endif
