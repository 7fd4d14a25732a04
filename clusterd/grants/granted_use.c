/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Holds a definition to its project's lists. A host has planned it, but from a backup, a snapshot or a VM
 * that may have more than the project allows today.
 */
#include "base/text.h"
#include "clusterd/grants/granted.h"
#include "clusterd/requests/vm_xml.h"
#include "hypervisor/definition/host_use.h"
#include "hypervisor/definition/kept.h"
#include "proto/granted.h"
#include "proto/image_name.h"
#include "proto/new_files.h"
#include "proto/revert_refusal.h"
#include "proto/volume_name.h"
#include "resource/controller/task/swap.h"
#include "resource/state/network.h"

char *granted_xml_of(const struct vm *vm)
{
	_cleanup_free_ char *xml = NULL, *why = NULL;
	size_t len;

	return vm && vm_xml(vm, &xml, &len, &why) ? hv_xstrndup(xml, len) : NULL;
}

bool granted_image(const struct cluster *c, const struct project *p, const char *path)
{
	const struct storage *s = p ? cluster_storage_of(c, path) : NULL;
	_cleanup_free_ char *folder = s ? image_path_in(s->place, "") : NULL;
	const char *name = s ? text_after(path, folder) : NULL;

	return name && image_name_valid(name) &&
	       image_is_listed(p->images, p->n_images, s->name, name);
}

struct answer granted_place(const struct cluster *c, const struct project *p, const struct vm *vm,
			    const char *place)
{
	const struct storage *s = cluster_storage_of(c, place);

	for (size_t i = 0; s && vm && i < vm->n_storage; i++)
		if (cluster_storage_of(c, vm->storage[i]) == s)
			return answer_ok(0);
	if (s && project_lists(p, storages, s->name))
		return answer_ok(0);
	return answer_not_listed(p, "storage", s ? s->name : place);
}

struct use {
	const struct cluster *c;
	const struct project *p;
	const Hv__VmFiles *files;
	const struct vm *replaced; /* NULL: the VM is a new one */
	xmlDocPtr model;	   /* may be NULL */
};

/* ---- files */

static struct answer check_new_files(const struct use *u)
{
	const Hv__VmFiles *files = u->files;
	const char *home = *files->pool ? files->pool : files->folder;
	/* A swap that only overwrites the VM's own images has no new file. */
	struct answer a = !*home && !files->n_files && files_swap(files)
			      ? answer_ok(0)
			      : granted_place(u->c, u->p, u->replaced, home);

	for (size_t i = 0; a.rc == HV_OK && i < files->n_files; i++) {
		const Hv__NewFile *f = files->files[i];
		_cleanup_free_ char *place = new_file_name(files, f);

		if (f->kind == HV__NEW_FILE__KIND__DISK && *f->source && !*files->source_sum &&
		    !granted_image(u->c, u->p, f->source))
			return answer_not_listed(u->p, "image", f->source);
		if (*f->image || *f->folder)
			a = granted_place(u->c, u->p, u->replaced, place);
	}
	return a;
}

static struct answer check_disk(const struct use *u, xmlNodePtr disk)
{
	const char *source = device_source(disk);
	_cleanup_free_ char *name =
	    disk_image(disk) ? volume_name_of_stored(disk_image(disk)) : hv_xstrdup(source);
	xmlNodePtr same = device_find_source(u->model, source);

	if (!*source && device_is_drive(disk))
		return answer_ok(0);
	for (size_t i = 0; i < u->files->n_files; i++) {
		_cleanup_free_ char *place = new_file_name(u->files, u->files->files[i]);

		if (strcmp(place, name) == 0)
			return answer_ok(0);
	}
	if ((*source && same && disk_use(same) == disk_use(disk)) ||
	    (disk_use(disk) == KEPT_READ_ONLY && granted_image(u->c, u->p, name)))
		return answer_ok(0);
	return answer_not_listed(u->p, device_is_drive(disk) ? "image" : "disk", name);
}

/* ---- other devices */

static bool may_have_interface(const struct use *u, xmlNodePtr nic)
{
	return project_may_use(u->p, cluster_network_on(u->c, host_use_bridge(nic))) ||
	       (u->replaced && host_use_in_model(u->model, nic));
}

static struct answer check_interface(const struct use *u, xmlNodePtr nic)
{
	const char *bridge = device_source(nic);

	if (may_have_interface(u, nic))
		return answer_ok(0);
	return answer_no(
	    HV_NOT_PERMITTED,
	    u->p && (u->p->n_networks || project_network_count(u->c, u->p))
		? OPT("--net NETWORK") " for each interface; " CMD("hvcluster network list")
		: "ask an administrator to give the project a network",
	    "the VM would have an interface on " SUBJECT_CUT(
		64) ", which is no network of its project",
	    *bridge ? bridge : tree_get(nic, NULL, "type"));
}

struct answer granted_definition(const struct cluster *c, const struct project *p,
				 const struct vm *model, const char *xml, const Hv__VmFiles *files)
{
	_cleanup_free_ char *model_xml = granted_xml_of(model);
	_cleanup_doc_ xmlDocPtr doc = tree_read(xml), model_doc = tree_read(model_xml);
	_cleanup_free_ char *added = host_use_added(model_doc, doc);
	const struct use u = {c, p, files, files->replacement ? model : NULL, model_doc};
	struct answer a = doc ? check_new_files(&u) : answer_not_granted("this definition");

	TREE_EACH (n, tree_section(doc, "devices")) {
		if (a.rc != HV_OK)
			break;
		if (tree_is_element(n, "disk"))
			a = check_disk(&u, n);
		else if (tree_is_element(n, "interface"))
			a = check_interface(&u, n);
	}
	return a.rc == HV_OK && added ? answer_not_granted("a VM with %s", added) : a;
}

struct answer granted_revert(const struct cluster *c, const struct vm *vm, const char *xml)
{
	_cleanup_free_ char *present_xml = granted_xml_of(vm);
	_cleanup_doc_ xmlDocPtr doc = tree_read(xml), present = tree_read(present_xml);
	const struct use u = {c, cluster_project(c, vm->project), NULL, vm, present};

	TREE_NAMED (n, tree_section(doc, "devices"), "interface")
		if (!may_have_interface(&u, n))
			return answer_no(HV_REFUSED, GRANTED_HINT, UNLISTED_NETWORK_RETURNS,
					 device_key(n));
	if (host_use_opens_screen(present, doc))
		return answer_no(HV_REFUSED, GRANTED_HINT, "the VM would get back " FORMER_SCREEN);
	return answer_ok(0);
}
