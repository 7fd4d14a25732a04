/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cli/config_backup/restore_local.h"

#include "cli/query.h"
#include "proto/message.h"
#include "proto/storage_kind.h"
#include "resource/placement/local_disks.h"
#include "resource/state/level.h"

#include <string.h>

/* Names of hosts; NULL: there is none. */
struct findings {
	const char *saved; /* had the disks at the time of the backup */
	const char *first, *second, *runner;
	const char *unasked; /* `saved`, if that is one of them */
	bool is_shared;	     /* the VM has no local disk */
	char path[HV_TEXT_MAX];
};

static bool same_host(const char *a, const char *b)
{
	return a && b && strcmp(a, b) == 0;
}

static void add_place(Hv__LocalDisksQuery *q, const char *place, bool local)
{
	if (local)
		MESSAGE_APPEND(q, places, hv_xstrdup(place));
	else
		MESSAGE_APPEND(q, shared, hv_xstrdup(place));
}

/* The storages as they will be after the restore. */
static void add_places(const struct disk_search *s, Hv__LocalDisksQuery *q)
{
	for (size_t i = 0; i < cluster_storage_count(s->c); i++) {
		const struct storage *there = cluster_storage_at(s->c, i);

		if (!there->automatic)
			add_place(q, there->place, !storage_kind_has(there->kind, CAN_SHARE));
	}
	for (size_t i = 0; i < s->backup->n_commands; i++) {
		const Hv__Command *cmd = s->backup->commands[i];
		const struct storage *there;

		if (cmd->body_case != HV__COMMAND__BODY_STORAGE_ADD)
			continue;
		there = cluster_storage_by_place(s->c, cmd->storage_add->place);
		if (!there || there->automatic)
			add_place(q, cmd->storage_add->place,
				  !storage_kind_has(storage_kind_find(cmd->storage_add->kind),
						    CAN_SHARE));
	}
}

static void note_unasked(struct findings *f, const char *host)
{
	if (!same_host(f->unasked, f->saved))
		f->unasked = host;
}

static void ask_host(struct disk_search *s, size_t index, const Hv__LocalDisksQuery *q,
		     struct findings *f)
{
	const char *host = cluster_node_at(s->c, index)->name;
	const struct host_query query = {
	    .kind = HV_QUERY_LOCAL_DISKS, .request = &q->base, .node = host, .quiet = true};
	_cleanup_replies_ struct host_replies replies = {0};
	const Hv__LocalDisks *has =
	    !s->silent[index] && cli_query_one(s->cli, &query, &replies) == HV_OK
		? replies.at[0].body
		: NULL;

	s->silent[index] = !has;
	f->is_shared = has && !has->named;
	if (!has || (has->lacks_place && same_host(host, f->saved)))
		note_unasked(f, host);
	if (!has || !*has->found)
		return;
	*(f->first ? &f->second : &f->first) = host;
	snprintf(f->path, sizeof(f->path), "%s", has->found);
	if (has->runs)
		f->runner = host;
}

static void find(struct disk_search *s, const Hv__VmAdd *add, struct findings *f)
{
	_cleanup_message_ Hv__LocalDisksQuery *q = MESSAGE_NEW(local_disks_query);

	message_set(&q->uuid, add->uuid);
	message_set(&q->xml, add->xml);
	message_set(&q->changes, add->changes);
	add_places(s, q);
	f->is_shared = !q->n_places;
	for (size_t i = 0; i < s->backup->n_disk_hosts; i++)
		if (strcmp(s->backup->disk_hosts[i]->key, add->uuid) == 0 &&
		    hv_name_valid(s->backup->disk_hosts[i]->value))
			f->saved = s->backup->disk_hosts[i]->value;
	if (s->recorded)
		f->saved = s->recorded;
	for (size_t i = 0; i < s->backup->n_nodes; i++)
		if (!cluster_node_by_name(s->c, s->backup->nodes[i]->name))
			note_unasked(f, s->backup->nodes[i]->name);
	for (size_t i = 0; !f->is_shared && i < cluster_node_count(s->c) && i < HV_MAX_NODES; i++)
		if (cluster_node_at(s->c, i)->configured)
			ask_host(s, i, q, f);
}

char *restore_find_disks(struct disk_search *s, Hv__VmAdd *add, bool *ret_skip)
{
	const struct vm *vm = cluster_vm(s->c, add->uuid);
	const char *tied = vm ? local_host_name(s->c, vm) : NULL, *host;
	struct findings f = {0};

	find(s, add, &f);
	if (f.is_shared)
		return NULL;
	*ret_skip = f.second && !f.runner;
	if (*ret_skip)
		return hv_xasprintf("both %s and %s have %s%s%s. Keep the VM's files where it ran "
				    "last, move the others away, and restore again",
				    f.first, f.second, f.path,
				    f.saved ? ", and the backup names " : "",
				    f.saved ? f.saved : "");
	host = f.runner								      ? f.runner
	       : same_host(f.unasked, f.saved) && cluster_node_by_name(s->c, f.saved) ? f.saved
										      : f.first;
	if (host && gate_open(s->c, GATE_RESTORE_DISK_HOST))
		message_set(&add->disk_host, host);
	/* Lost disks are restored where they were, which has suited the VM's rules and the room. */
	if (!host && f.saved && cluster_node_by_name(s->c, f.saved) &&
	    gate_open(s->c, GATE_RECOVERY))
		message_set(&add->disk_host, f.saved);
	if (f.runner)
		return NULL;
	if (f.unasked)
		return hv_xasprintf("%s cannot be searched, and %s", f.unasked,
				    same_host(f.unasked, f.saved)
					? "had its local disks at the time of the backup"
					: "may have newer local disks of it");
	if (host && tied && !same_host(host, tied))
		return hv_xasprintf(
		    "its local disks are on %s, not on %s, so name that host with --force", host,
		    tied);
	return host ? NULL : hv_xstrdup("no host has its local disks");
}
