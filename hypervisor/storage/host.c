/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "hypervisor/storage/host.h"

#include "base/file.h"
#include "hypervisor/storage/pool_listing.h"
#include "hypervisor/xml/libvirt_doc.h"
#include "proto/message.h"

#define DISK_ERRORS_MAX 64

static const struct host_verbs no_verbs = {0};

/* A row of STORAGE_KINDS without a line here does not compile. */
#define VERBS_FOLDER folder_host_verbs
#define VERBS_DEVICE no_verbs
#define VERBS_POOL pool_host_verbs
#define VERBS_NFS no_verbs
#define VERBS_RBD rbd_host_verbs
#define VERBS_LOCAL no_verbs
#define VERBS_LVM lun_host_verbs

static const struct host_verbs *const verbs[] = {
#define X(NAME, ...) &VERBS_##NAME,
    STORAGE_KINDS(X)
#undef X
};

const struct host_verbs *host_verbs_of(enum storage_kind kind)
{
	return kind < STORAGE_KIND_COUNT ? verbs[kind] : &no_verbs;
}

const struct call_verbs *host_calls_of(enum storage_kind kind)
{
	const struct call_verbs *calls = host_verbs_of(kind)->calls;

	hv_assert(calls);
	return calls;
}

const struct call_verbs *host_calls_at(const char *name)
{
	return host_calls_of(storage_kind_at(name));
}

const struct disk_verbs *host_disk_verbs(xmlNodePtr disk)
{
	return host_verbs_of(disk_kind(disk))->disks;
}

/* ---- storages */

void host_storage_init(const char *run_dir)
{
	for (size_t i = 0; i < ARRAY_SIZE(verbs); i++)
		if (verbs[i]->init)
			verbs[i]->init(run_dir);
}

void host_configure(const Hv__HvStorages *storages)
{
	for (size_t i = 0; i < ARRAY_SIZE(verbs); i++)
		if (verbs[i]->configure)
			verbs[i]->configure(storages);
}

void host_set_paths(const Hv__HvPaths *wanted)
{
	for (size_t i = 0; i < ARRAY_SIZE(verbs); i++)
		if (verbs[i]->set_paths)
			verbs[i]->set_paths(wanted);
}

struct path_count host_count_paths(enum storage_kind kind, const char *place)
{
	const struct host_verbs *own = host_verbs_of(kind);

	return own->count_paths ? own->count_paths(place) : (struct path_count){0};
}

void host_set_hosts(const Hv__RbdHostsList *hosts)
{
	for (size_t i = 0; i < ARRAY_SIZE(verbs); i++)
		if (verbs[i]->set_hosts)
			verbs[i]->set_hosts(hosts);
}

bool host_keeps_files(const char *name)
{
	const struct host_verbs *kind = host_verbs_of(storage_kind_at(name));

	return kind->keeps_files && kind->keeps_files(name);
}

/* ---- ways */

Hv__RbdImage *host_way_to_storage(const char *place)
{
	const struct host_verbs *kind = host_verbs_of(storage_kind_at(place));

	return kind->way_to_storage ? kind->way_to_storage(place) : NULL;
}

Hv__RbdImage *host_way_to_disk(virConnectPtr v, xmlNodePtr disk)
{
	const struct host_verbs *kind = host_verbs_of(disk_kind(disk));

	return kind->way_to_disk ? kind->way_to_disk(v, disk) : NULL;
}

void host_ways_add(virConnectPtr v, const char *xml, Hv__RbdImage ***ways, size_t *count)
{
	_cleanup_doc_ xmlDocPtr doc = tree_read(xml && *xml ? xml : NULL);
	struct {
		Hv__RbdImage **ways;
		size_t n_ways;
	} all = {*ways, *count};

	TREE_NAMED (disk, tree_section(doc, "devices"), "disk") {
		Hv__RbdImage *way = host_way_to_disk(v, disk);

		if (way)
			MESSAGE_APPEND(&all, ways, way);
	}
	*ways = all.ways;
	*count = all.n_ways;
}

void host_ways_clear(Hv__RbdImage ***ways, size_t *count)
{
	while (*count)
		message_freep(&(*ways)[--*count]);
	free(steal_ptr(*ways));
}

bool host_open_disks(struct opening *o, xmlNodePtr top)
{
	for (size_t i = 0; o->rc == HV_OK && i < ARRAY_SIZE(verbs); i++)
		if (verbs[i]->open_disks)
			verbs[i]->open_disks(o, top);
	if (o->rc != HV_OK && o->job)
		job_finish(o->job, o->rc, "%s", o->why);
	return o->rc == HV_OK;
}

bool host_open_xml(struct opening *o, char **xml)
{
	_cleanup_doc_ xmlDocPtr doc = libvirt_doc_read(*xml);

	if (host_open_disks(o, xmlDocGetRootElement(doc)) && o->changed) {
		free(*xml);
		*xml = tree_text(xmlDocGetRootElement(doc));
	}
	return o->rc == HV_OK;
}

void opening_done(struct opening *o)
{
	while (o->n_fds)
		closep(&o->fds[--o->n_fds]);
	free(steal_ptr(o->fds));
}

/* ---- a VM's life */

struct prepared {
	void *of[STORAGE_KIND_COUNT];
};

bool host_prepare_start(struct job *j, virConnectPtr v, enum job_step *ret_step)
{
	struct prepared *p = j->state ? j->state : hv_xcalloc(1, sizeof(*p));

	j->state = p;
	for (size_t i = 0; i < ARRAY_SIZE(verbs); i++)
		if (verbs[i]->prepare_start && !verbs[i]->prepare_start(j, v, &p->of[i], ret_step))
			return false;
	return true;
}

char *host_start_warning(const struct job *j)
{
	const struct prepared *p = j->state;
	char *warning = NULL;

	for (size_t i = 0; p && !warning && i < ARRAY_SIZE(verbs); i++)
		if (p->of[i])
			warning = verbs[i]->start_warning(p->of[i]);
	return warning;
}

void host_prepare_release(struct job *j)
{
	_cleanup_free_ struct prepared *p = steal_ptr(j->state);

	for (size_t i = 0; p && i < ARRAY_SIZE(verbs); i++)
		if (p->of[i])
			verbs[i]->prepare_release(p->of[i]);
}

void host_resumed(virDomainPtr d)
{
	for (size_t i = 0; i < ARRAY_SIZE(verbs); i++)
		if (verbs[i]->resumed)
			verbs[i]->resumed(d);
}

bool host_must_close(pid_t qemu)
{
	for (size_t i = 0; i < ARRAY_SIZE(verbs); i++)
		if (verbs[i]->must_close && verbs[i]->must_close(qemu))
			return true;
	return false;
}

void host_tidy_replica(const char *xml, const char *uuid)
{
	for (size_t i = 0; i < ARRAY_SIZE(verbs); i++)
		if (verbs[i]->tidy_replica)
			verbs[i]->tidy_replica(xml, uuid);
}

/* ---- volumes under a running guest */

void host_listen(virConnectPtr events)
{
	for (size_t i = 0; i < ARRAY_SIZE(verbs); i++)
		if (verbs[i]->guests)
			verbs[i]->guests->listen(events);
}

void host_libvirt_up(struct conn *c)
{
	for (size_t i = 0; i < ARRAY_SIZE(verbs); i++)
		if (verbs[i]->guests)
			verbs[i]->guests->libvirt_up(c);
}

void host_vm_changed(const char *uuid)
{
	for (size_t i = 0; i < ARRAY_SIZE(verbs); i++)
		if (verbs[i]->guests)
			verbs[i]->guests->vm_changed(uuid);
}

void host_job_ended(const struct job *j, struct conn *c)
{
	for (size_t i = 0; i < ARRAY_SIZE(verbs); i++)
		if (verbs[i]->guests)
			verbs[i]->guests->job_ended(j, c);
}

bool host_prepare_writes(struct job *j, const struct coming_writes *w)
{
	bool ok = true;

	for (size_t i = 0; ok && i < ARRAY_SIZE(verbs); i++)
		if (verbs[i]->guests)
			ok = verbs[i]->guests->prepare_writes(j, w);
	return ok;
}

bool host_name_bases(virDomainPtr d, const char *disk)
{
	bool ok = true;

	for (size_t i = 0; ok && i < ARRAY_SIZE(verbs); i++)
		if (verbs[i]->guests)
			ok = verbs[i]->guests->name_bases(d, disk);
	return ok;
}

enum disk_room host_disk_room(virDomainPtr d, const char *disk)
{
	enum disk_room room = DISK_ROOM_UNTOLD;

	for (size_t i = 0; room == DISK_ROOM_UNTOLD && i < ARRAY_SIZE(verbs); i++)
		if (verbs[i]->guests)
			room = verbs[i]->guests->disk_room(d, disk);
	return room;
}

bool host_prepare_departure(const struct job *j, virDomainPtr d)
{
	bool opens = false;

	for (size_t i = 0; i < ARRAY_SIZE(verbs); i++)
		if (verbs[i]->guests)
			opens |= verbs[i]->guests->prepare_departure(j, d);
	return opens;
}

char *host_departure_obstacle(const char *uuid)
{
	char *why = NULL;

	for (size_t i = 0; !why && i < ARRAY_SIZE(verbs); i++)
		if (verbs[i]->guests)
			why = verbs[i]->guests->departure_obstacle(uuid);
	return why;
}

void host_resume_grown(virDomainPtr d)
{
	virDomainDiskError errors[DISK_ERRORS_MAX];
	int count, grown = 0;

	if (!conn_is_paused_by_disk(d))
		return;
	count = virDomainGetDiskErrors(d, errors, DISK_ERRORS_MAX, 0);
	for (int i = 0; i < count; i++) {
		grown += errors[i].error == VIR_DOMAIN_DISK_ERROR_NO_SPACE &&
			 host_disk_room(d, errors[i].disk) == DISK_HAS_ROOM;
		free(errors[i].disk);
	}
	if (grown && grown == count)
		virDomainResume(d);
}
