/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/requests/trash_question.h"

#include "base/text.h"
#include "clusterd/requests/clash.h"
#include "clusterd/requests/task_prepare.h"
#include "clusterd/requests/vm_xml.h"
#include "clusterd/views/view_items.h"
#include "proto/code_list.h"
#include "proto/message.h"
#include "resource/controller/task/trash.h"
#include "resource/state/former_ties.h"

#define SUFFIX_MAX 15 /* "-restored-10000" */

static char *free_name(const struct cluster *c, const char *former)
{
	char *name = hv_xstrdup(former);

	for (unsigned n = 1; cluster_vm_by_name(c, name); n++) {
		free(name);
		name = n == 1
			   ? hv_xasprintf("%.*s-restored", HV_NAME_MAX - SUFFIX_MAX, former)
			   : hv_xasprintf("%.*s-restored-%u", HV_NAME_MAX - SUFFIX_MAX, former, n);
	}
	return name;
}

/* The other VM is not named: it may be another project's. */
static const char *why_new_identity(const struct cluster *c, const Hv__TrashQuery *asked)
{
	if (cluster_vm(c, asked->uuid))
		return "another VM has its UUID";
	for (size_t i = 0; i < asked->n_macs; i++) {
		_cleanup_free_ char *clash = clash_one_mac(c, "", asked->macs[i]);

		if (clash)
			return "another VM has one of its MAC addresses";
	}
	return "";
}

/* With disks missing, the replica is more than the entry, and must not be overwritten. */
static bool site_is_free(const struct cluster *c, const Hv__TrashQuery *asked)
{
	const struct peer_site *s = trashed_vm_site(c, cluster_trashed_vm(c, asked->uuid));

	return s && !asked->partly && texts_have(asked->free_sites, asked->n_free_sites, s->name);
}

static enum hv_rc check_entry(const struct view *v, const Hv__TrashQuery *asked,
			      Hv__ControlResponse *r)
{
	struct answer a;

	if (!asked || asked->n_ids != 1 || !trash_id_valid(asked->ids[0]) ||
	    !hv_name_valid(asked->vm) || !hv_uuid_valid(asked->uuid) ||
	    (*asked->name && !hv_name_valid(asked->name)))
		return view_fail(r, HV_BAD_INPUT, NULL, "the query is malformed");
	if (untrash_vm_of(v->c, asked->ids[0]))
		return view_fail(r, HV_BUSY, "hvcluster op list", "entry %s is being restored",
				 asked->ids[0]);
	a = untrash_check_source(v->c, asked->uuid);
	if (a.rc != HV_OK)
		view_pass_on(r, a.rc, a.hint, a.text, a.wording);
	free(a.text);
	answer_drop_hint(&a);
	return a.rc;
}

static enum hv_rc add_present(const struct cluster *c, Hv__TrashQuery *asked,
			      Hv__ControlResponse *r)
{
	const struct vm *vm = cluster_vm(c, asked->uuid);
	_cleanup_free_ char *xml = NULL, *why = NULL;
	size_t len;

	if (!vm)
		return view_fail(r, HV_NOT_FOUND, SAME_WITHOUT("--swap"),
				 "the VM of entry " SUBJECT " is no longer in the cluster",
				 asked->ids[0]);
	if (!vm_xml(vm, &xml, &len, &why))
		return view_fail(r, HV_BAD_XML, NULL, "%s", why);
	message_set(&asked->present_xml, xml);
	message_set(&asked->name, vm->name);
	return HV_OK;
}

enum hv_rc trash_question(const struct view *v, Hv__Query *query, Hv__ControlResponse *r)
{
	_cleanup_message_ Hv__TrashQuery *asked =
	    message_unpack(&hv__trash_query__descriptor, query->body);
	enum hv_rc rc = query->kind == HV_QUERY_TRASH_LIST ? HV_OK : check_entry(v, asked, r);
	_cleanup_free_ char *name = NULL;

	if (rc != HV_OK || query->kind != HV_QUERY_TRASH_PLAN)
		return rc;
	rc = asked->swap ? add_present(v->c, asked, r) : HV_OK;
	if (rc != HV_OK)
		return rc;
	name = *asked->name ? hv_xstrdup(asked->name) : free_name(v->c, asked->vm);
	message_set(&asked->name, name);
	message_set(&asked->new_identity, why_new_identity(v->c, asked));
	asked->site_is_free = site_is_free(v->c, asked);
	free(query->body.data);
	query->body = message_pack(&asked->base);
	return HV_OK;
}

Hv__TrashNote *trash_question_note(const Hv__Query *query)
{
	_cleanup_message_ Hv__TrashQuery *asked =
	    message_unpack(&hv__trash_query__descriptor, query->body);
	Hv__TrashNote *note = MESSAGE_NEW(trash_note);

	message_set(&note->vm, asked->vm);
	message_set(&note->uuid, asked->uuid);
	message_set(&note->what, "requested");
	note->text =
	    hv_xasprintf("%s entry %s", query->kind == HV_QUERY_TRASH_EMPTY ? "delete" : "restore",
			 asked->ids[0]);
	note->codes = CODE_KNOWN | (query->kind == HV_QUERY_TRASH_EMPTY ? 0 : CODE_RESTORES);
	return note;
}

/* With a new UUID the VM would not find its project by itself. */
enum hv_rc prepare_untrash(const struct cluster *c, Hv__VmTask *task, struct command_plan *plan)
{
	_cleanup_message_ Hv__VmFiles *files =
	    message_unpack(&hv__vm_files__descriptor, task->data);
	_cleanup_message_ Hv__TrashReturn *back = files ? untrash_way(files) : NULL;
	const struct project *p = back ? project_of_uuid(c, back->uuid) : NULL;

	if (p && task->create && !*task->create->project)
		message_set(&task->create->project, p->name);
	return HV_OK;
}
