/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The VMs of other products in a folder, such as a datastore of ESXi. Only names are read. */
#include "hypervisor/vm_files/vm_files.h"
#include "proto/foreign_vm.h"
#include "proto/storage_kind.h"

#include <dirent.h>
#include <sys/stat.h>

#define DEPTH_MAX 4
#define DEFINITIONS_MAX 1000

/* Proxmox VE names a definition after the VM's number. */
static bool is_definition(const char *name)
{
	static const char *const suffixes[] = {".vmx", FOREIGN_VMX_TEMPLATE, ".ovf", ".ova",
					       ".vhdx"};
	size_t digits = strspn(name, "0123456789");

	for (size_t i = 0; i < ARRAY_SIZE(suffixes); i++)
		if (path_has_suffix(name, suffixes[i]))
			return true;
	return (digits && strcmp(name + digits, ".conf") == 0) ||
	       strcmp(name, "qemu-server.conf") == 0;
}

/* A NAS keeps its snapshots, with old copies of each VM, in folders such as .snapshot and #snapshot. */
static int is_visible(const struct dirent *entry)
{
	return !strchr(".#@~", *entry->d_name) && strcmp(entry->d_name, "lost+found") != 0 &&
	       !storage_is_vm_folder(entry->d_name);
}

static void search(const char *top, const char *below, unsigned depth, Hv__VmPlan *plan);

static void visit(const char *top, const char *below, const char *entry, unsigned depth,
		  Hv__VmPlan *plan)
{
	_cleanup_free_ char *name = *below ? path_join(below, entry) : hv_xstrdup(entry);
	_cleanup_free_ char *path = path_join(top, name);
	struct stat st;

	if (lstat(path, &st) != 0)
		return;
	if (S_ISDIR(st.st_mode) && depth < DEPTH_MAX)
		search(top, name, depth + 1, plan);
	if (!S_ISREG(st.st_mode) || !is_definition(entry))
		return;
	if (plan->n_definitions == DEFINITIONS_MAX)
		fail(HV_LIMIT, "%s holds more than %d VMs: import its folders one by one", top,
		     DEFINITIONS_MAX);
	MESSAGE_APPEND(plan, definitions, steal_ptr(name));
}

static void search(const char *top, const char *below, unsigned depth, Hv__VmPlan *plan)
{
	_cleanup_free_ char *folder = path_join(top, below);
	struct dirent **entries;
	int count = scandir(folder, &entries, is_visible, versionsort);

	if (count < 0)
		fail_errno("read", folder);
	for (int i = 0; i < count; i++) {
		visit(top, below, entries[i]->d_name, depth, plan);
		free(entries[i]);
	}
	free((void *)entries);
}

void datastore_list(const char *folder, Hv__VmPlan *plan)
{
	search(folder, "", 1, plan);
	if (!plan->n_definitions)
		fail(
		    HV_BAD_INPUT,
		    "%s is a folder without a .vmx, a NUMBER.conf of Proxmox VE, an OVA, an OVF or "
		    "a VHDX: check that the share is mounted",
		    folder);
}
