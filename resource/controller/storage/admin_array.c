/* SPDX-License-Identifier: GPL-2.0-or-later */
/* array add, array remove, storage recount. */
#include "resource/controller/admin.h"

#include "base/text.h"
#include "proto/message.h"
#include "resource/state/disk_array.h"
#include "resource/state/journal.h"
#include "resource/state/lun.h"

#define HELP "hvcluster help array add"
#define ALL_ARRAYS "hvcluster array list"

static void add_missing(char ***list, size_t *count, char *const *more, size_t n_more)
{
	for (size_t i = 0; i < n_more; i++) {
		if (texts_have(*list, *count, more[i]))
			continue;
		*list = hv_xrealloc(*list, *count + 1, sizeof(**list));
		(*list)[(*count)++] = hv_xstrdup(more[i]);
	}
}

/* The array after the command. The caller frees. */
static Hv__ArrayAdd *merged(const struct disk_array *old, const Hv__ArrayAdd *cmd)
{
	Hv__ArrayAdd *all =
	    old && !cmd->replaces ? disk_array_command(old) : MESSAGE_NEW(array_add);

	message_set(&all->name, cmd->name);
	add_missing(&all->portals, &all->n_portals, cmd->portals, cmd->n_portals);
	add_missing(&all->targets, &all->n_targets, cmd->targets, cmd->n_targets);
	if (*cmd->user) {
		message_set(&all->user, cmd->user);
		message_set(&all->secret, cmd->secret);
	}
	return all;
}

static struct answer check_array(const struct cluster *c, const Hv__ArrayAdd *all)
{
	if (array_add_fault(all))
		return answer_no(HV_BAD_INPUT, HELP, "%s", array_add_fault(all));
	if (!all->n_portals)
		return answer_no(HV_BAD_INPUT, HELP, "a new array needs " OPT("--portals"));
	if (!cluster_array(c, all->name) && c->n_arrays == ARRAYS_MAX)
		return answer_no(HV_LIMIT, ALL_ARRAYS, "the cluster has the maximum of %u arrays",
				 ARRAYS_MAX);
	for (const struct disk_array *a = c->arrays; a && a < c->arrays + c->n_arrays; a++)
		for (size_t i = 0; strcmp(a->name, all->name) != 0 && i < all->n_portals; i++)
			if (texts_have(a->portals, a->n_portals, all->portals[i]))
				return answer_no(HV_EXISTS, ALL_ARRAYS,
						 "%s is a portal of array " SUBJECT " already",
						 all->portals[i], a->name);
	return answer_ok(0);
}

struct answer admin_array_add(struct cluster *c, const char *actor, const Hv__ArrayAdd *cmd)
{
	struct disk_array *a = cluster_array(c, cmd->name);
	_cleanup_message_ Hv__ArrayAdd *all = NULL;
	struct answer verdict;

	if (array_add_fault(cmd))
		return answer_no(HV_BAD_INPUT, HELP, "%s", array_add_fault(cmd));
	all = merged(a, cmd);
	verdict = check_array(c, all);
	if (verdict.rc != HV_OK)
		return verdict;
	journal_why(c, SEV_NOTICE, "array", cmd->name, a ? "added" : "new", a ? "changed" : "added",
		    WHY(ADMIN, .subject = actor));
	if (!a)
		a = disk_array_make(c, cmd->name);
	texts_set(&a->portals, &a->n_portals, all->portals, all->n_portals);
	texts_set(&a->targets, &a->n_targets, all->targets, all->n_targets);
	text_set_optional(&a->user, all->user);
	text_set_optional(&a->secret, all->secret);
	a->index = c->arrays_index = c->index;
	return verdict;
}

struct answer admin_array_remove(struct cluster *c, const char *actor, const Hv__ArrayRemove *cmd)
{
	struct disk_array *a = cluster_array(c, cmd->name);

	if (!a)
		return answer_no(HV_NOT_FOUND, ALL_ARRAYS, "there is no array " SUBJECT,
				 hv_name_valid(cmd->name) ? cmd->name : "?");
	for (size_t i = 0; i < cmd->n_portals; i++)
		if (!texts_have(a->portals, a->n_portals, cmd->portals[i]))
			return answer_no(HV_NOT_FOUND, ALL_ARRAYS,
					 "array " SUBJECT " has no portal %s", a->name,
					 portal_valid(cmd->portals[i]) ? cmd->portals[i] : "?");
	for (size_t i = 0; i < cmd->n_portals; i++)
		texts_drop(a->portals, &a->n_portals, cmd->portals[i]);
	journal_why(c, SEV_NOTICE, "array", a->name, "added",
		    cmd->n_portals && a->n_portals ? "changed" : "removed",
		    WHY(ADMIN, .subject = actor));
	if (!cmd->n_portals || !a->n_portals)
		disk_array_delete(c, a);
	for (size_t i = 0; i < cmd->n_storages; i++)
		if (cluster_lun(c, cmd->storages[i]))
			lun_recount_paths(c, cluster_lun(c, cmd->storages[i]));
	c->arrays_index = c->index;
	return answer_ok(0);
}

struct answer admin_paths_recount(struct cluster *c, const char *actor, const Hv__PathsRecount *cmd)
{
	struct lun *l = cluster_lun(c, cmd->storage);

	if (!l)
		return answer_no(HV_NOT_FOUND, "hvcluster storage list",
				 "there is no storage " SUBJECT " on a shared LUN",
				 hv_name_valid(cmd->storage) ? cmd->storage : "?");
	journal_why(c, SEV_NOTICE, "storage", l->storage, "paths", "recounted",
		    WHY(ADMIN, .subject = actor));
	lun_recount_paths(c, l);
	return answer_ok(0);
}
