/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/views/view_checklist.h"

#include "clusterd/views/view_items.h"
#include "proto/message.h"
#include "resource/controller/fence/disk_witness.h"
#include "resource/state/alert.h"
#include "resource/state/api.h"
#include "resource/state/setting.h"
#include "setup/check/codes.h"

static size_t host_count(const struct cluster *c)
{
	size_t count = 0;

	for (size_t i = 0; i < cluster_node_count(c); i++)
		count += cluster_node_at(c, i)->configured;
	return count;
}

static bool lacks_storage(const struct view *v)
{
	return cluster_storage_count(v->c) != 1 && !*cluster_setting(v->c, "vm_storage") &&
	       !*cluster_setting(v->c, "vm_folder");
}

static bool lacks_device(const struct node *n)
{
	return !n->n_devices;
}

static bool lacks_witness(const struct view *v)
{
	return host_count(v->c) == 2 && !(v->list && v->list->device_ms) &&
	       !disk_witness_storage(v->c);
}

static bool lacks_drill(const struct node *n)
{
	return !n->drill_wall_ms || node_drill_failures(n);
}

static bool lacks_vm(const struct view *v)
{
	return !cluster_vm_count(v->c);
}

static bool lacks_target(const struct view *v)
{
	for (size_t i = 0; i < cluster_backup_target_count(v->c); i++)
		if (!cluster_backup_target_at(v->c, i)->as_of_s)
			return false;
	return true;
}

/* A job for all VMs counts also for those that it leaves out, which somebody has decided. */
static bool is_scheduled(const struct cluster *c, const struct vm *vm)
{
	for (size_t i = 0; i < cluster_backup_job_count(c); i++) {
		const struct backup_job *job = cluster_backup_job_at(c, i);

		if (!job->paused && (!vm || job->all || backup_job_covers(job, vm)))
			return true;
	}
	return false;
}

static bool lacks_job(const struct view *v)
{
	for (size_t i = 0; i < cluster_vm_count(v->c); i++) {
		const struct vm *vm = cluster_vm_at(v->c, i);

		if (!vm_is_replica_copy(vm) && !vm->tests_replica && !is_scheduled(v->c, vm))
			return true;
	}
	return !is_scheduled(v->c, NULL);
}

static bool lacks_test(const struct view *v)
{
	for (size_t i = 0; i < cluster_vm_count(v->c); i++) {
		uint32_t outcome = cluster_vm_at(v->c, i)->backup.test.outcome;

		if (outcome == HV__BOOT_TEST__OUTCOME__PASSED ||
		    outcome == HV__BOOT_TEST__OUTCOME__UNCONFIRMED)
			return false;
	}
	return true;
}

static bool always(const struct view *v _unused_)
{
	return true;
}

/* A receiver does not count if all deliveries to it have failed. */
static bool lacks_receiver(const struct view *v)
{
	const struct alerts *all = cluster_alerts(v->c);

	for (size_t i = 0; i < all->n_programs; i++)
		if (all->programs[i].delivered || !all->programs[i].errors)
			return false;
	return true;
}

static bool lacks_page(const struct view *v)
{
	const struct api *api = cluster_api(v->c);
	bool has_login = api->provider.issuer || api->directory.n_urls;

	for (size_t i = 0; i < api->n_users; i++)
		has_login = has_login || !api->users[i].disabled;
	return !api->enabled || !has_login;
}

static const struct step {
	uint32_t number;
	const char *code, *text, *fix;
	bool (*is_open)(const struct view *v);
	bool (*is_open_on)(const struct node *n); /* in its place, for a step of each host */
} steps[] = {
    {4, "storage", "choose the storage for new VMs", "hvcluster help storage add", lacks_storage,
     NULL},
    {5, "fence-device", "add a fence device", "hvcluster help fence add", NULL, lacks_device},
    {6, "witness", "add a witness", "hvcluster help quorum disk", lacks_witness, NULL},
    {7, "second-network", "add a second network, or set network_outage_s",
     "hvcluster settings show network_outage_s", view_has_single_network, NULL},
    {8, "drill", "drill each host", "hvcluster help drill", NULL, lacks_drill},
    {9, "first-vm", "create a first VM", "hvcluster help vm create", lacks_vm, NULL},
    {10, "backup-target", "add a backup target", "hvcluster help backups target add", lacks_target,
     NULL},
    {11, "backup-job", "schedule backups of all VMs", "hvcluster help backups job add", lacks_job,
     NULL},
    {12, "backup-test", "test a backup", "hvcluster help backups test", lacks_test, NULL},
    {13, STEP_SAFE_COPY, "copy the backups to a bucket that keeps versions",
     "hvcluster help backups job set", always, NULL},
    {14, "alerts", "add a receiver of alerts", "hvcluster help alert add", lacks_receiver, NULL},
    {16, "web-page", "turn the web page on, and add a login", "hvcluster help api enable",
     lacks_page, NULL},
};

void view_open_steps(const struct view *v, Hv__CheckResponse *check)
{
	/* Nobody fences the only host. */
	size_t hosts = host_count(v->c) > 1 ? cluster_node_count(v->c) : 0;

	for (const struct step *s = steps; s < steps + ARRAY_SIZE(steps); s++) {
		_cleanup_message_ Hv__CheckStep *open = MESSAGE_NEW(check_step);

		for (size_t i = 0; s->is_open_on && i < hosts; i++) {
			const struct node *n = cluster_node_at(v->c, i);

			if (n->configured && s->is_open_on(n))
				MESSAGE_APPEND(open, nodes, view_str(n->name));
		}
		if (s->is_open ? !s->is_open(v) : !open->n_nodes)
			continue;
		open->number = s->number;
		open->code = view_str(s->code);
		open->text = view_str(s->text);
		open->fix = view_str(s->fix);
		MESSAGE_APPEND(check, open_steps, steal_ptr(open));
	}
}
