/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "hypervisor/snapshot/revert_needs.h"

#include "hypervisor/compat/can_run.h"
#include "hypervisor/compat/target.h"
#include "hypervisor/definition/domain_xml.h"
#include "hypervisor/query/query.h"
#include "hypervisor/storage/staging.h"
#include "hypervisor/xml/live_xml.h"
#include "hypervisor/xml/xpath.h"
#include "proto/message.h"

#define OBSTACLE_BYTES 200 /* so that all hosts' fit into a task's data beside a definition */

char *revert_read_memory(struct step *s, const Hv__SnapshotTask *d)
{
	char *xml;

	if (*d->memory_file != '/')
		return staging_describe(s->job, s->v, d->memory_file);
	xml = live_xml_saved(s->v, d->memory_file, 0);
	if (!xml)
		step_libvirt_failed(s, STAGING_UNREADABLE);
	return xml;
}

/* NULL: the XML is not usable. */
static Hv__RevertSize *size_of(const char *xml)
{
	struct domain_info info;
	Hv__RevertSize *size;

	if (domain_xml_parse(xml, strlen(xml), &info, NULL) != HV_OK)
		return NULL;
	size = MESSAGE_NEW(revert_size);
	size->mem_mib = (uint32_t)info.mem_mib;
	size->vcpus = info.current_vcpus;
	size->huge_pages = info.huge_pages;
	size->page_kib = info.page_kib;
	return size;
}

/* ---- the question to the hosts */

/*
 * With check='none' a guest may run on a CPU that libvirt's comparison rejects, as qemu64 under KVM.
 * The migratable XML has the CPU as saved memory names it: as it was asked for, not as QEMU made it.
 */
static bool cpu_compares(const struct step *s, xmlDocPtr saved)
{
	_cleanup_free_ char *live = NULL, *cpu = NULL;

	if (!xpath_node(saved, "/domain/cpu[@check='none']"))
		return true;
	live = s->domain ? live_xml(s->domain, VIR_DOMAIN_XML_MIGRATABLE) : NULL;
	cpu = live ? target_running_cpu(s->v, live) : NULL;
	return cpu != NULL;
}

/* A restore takes disks and NVRAM from the definition, so the files that the memory names may be gone. */
static void ask_for_memory(const struct step *s, const Hv__SnapshotTask *d, const char *xml,
			   Hv__CanRunQuery *ret)
{
	_cleanup_doc_ xmlDocPtr doc = tree_read(xml);
	_cleanup_free_ char *cpu = NULL, *hardware = NULL;

	if (!doc)
		return;
	tree_drop_all(tree_section(doc, "devices"), "disk");
	tree_drop(tree_child(tree_section(doc, "os"), "nvram"));
	hardware = tree_text(xmlDocGetRootElement(doc));
	if (!*d->memory_cpu && !target_cpu_is_hosts(doc) && cpu_compares(s, doc))
		cpu = xpath_xml(doc, "/domain/cpu[model]");
	ret->running = true;
	message_set(&ret->xml, hardware ? hardware : "");
	message_set(&ret->cpu, cpu ? cpu : d->memory_cpu);
}

static void ask_for_boot(const Hv__SnapshotTask *d, const char *xml, Hv__CanRunQuery *ret)
{
	message_set(&ret->xml, xml);
	for (size_t i = 0; i < d->n_disks; i++)
		if (*d->disks[i]->overlay == '/')
			MESSAGE_APPEND(ret, new_files, hv_xstrdup(d->disks[i]->overlay));
}

Hv__RevertNeeds *revert_needs_find(const struct step *s, const Hv__SnapshotTask *d, const char *xml,
				   const char *saved)
{
	_cleanup_message_ Hv__CanRunQuery *question = MESSAGE_NEW(can_run_query);
	_cleanup_message_ Hv__MoveCheckAnswer *answer = MESSAGE_NEW(move_check_answer);
	Hv__RevertNeeds *needs = MESSAGE_NEW(revert_needs);

	needs->defined = size_of(xml);
	needs->saved = saved ? size_of(saved) : NULL;
	if (saved && !needs->saved)
		needs->saved = size_of(xml);
	question->dry_run = true;
	if (saved)
		ask_for_memory(s, d, saved, question);
	else
		ask_for_boot(d, xml, question);
	if (*question->xml && d->n_asked_hosts <= HV_MAX_NODES)
		target_ask(question, d->asked_hosts, d->n_asked_hosts, NULL, answer);
	for (size_t i = 0; i < answer->n_targets; i++) {
		const Hv__MoveTarget *host = answer->targets[i];
		Hv__RevertObstacle *obstacle;

		if (!host->n_obstacles)
			continue;
		obstacle = MESSAGE_NEW(revert_obstacle);
		message_set(&obstacle->node, host->node);
		obstacle->text = hv_xstrndup(host->obstacles[0]->text, OBSTACLE_BYTES);
		MESSAGE_APPEND(needs, obstacles, obstacle);
	}
	return needs;
}

/* ---- the host query */

/* The step "branch" refuses this, too, whatever the other hosts have. */
static void add_refusal(const struct step *s, const Hv__SnapshotTask *d, Hv__RevertNeeds *needs)
{
	_cleanup_message_ Hv__CanRunQuery *question = MESSAGE_NEW(can_run_query);
	_cleanup_(can_run_done) Hv__CanRunAnswer answer = {0};

	ask_for_boot(d, needs->xml, question);
	can_run(s->v, question, &answer);
	if (answer.n_obstacles)
		message_set(&needs->refusal, answer.obstacles[0]->text);
}

static bool find_as_step(struct step *s, Hv__SnapshotTask *d, Hv__RevertNeeds *reply)
{
	_cleanup_free_ char *then = revert_read_definition(s, d);
	_cleanup_free_ char *saved = then && *d->memory_file ? revert_read_memory(s, d) : NULL;
	_cleanup_free_ Hv__RevertNeeds *needs = NULL; /* its members go to the reply */
	_cleanup_(reverted_done) struct reverted r = {0};

	if (!then || (*d->memory_file && !saved))
		return false;
	revert_xml(s, d, then, &r);
	if (!r.xml) {
		job_finish(s->job, HV_BAD_XML, "the snapshot's definition lacks one of its disks");
		return false;
	}
	needs = revert_needs_find(s, d, r.xml, saved);
	needs->xml = steal_ptr(r.xml);
	if (s->domain)
		add_refusal(s, d, needs);
	*reply = *needs;
	return true;
}

/* The step's functions report to a job, so one stands in that no queue knows. */
enum hv_rc query_revert_needs(struct query *q, const Hv__SnapshotTask *request,
			      Hv__RevertNeeds *reply)
{
	_cleanup_message_ Hv__SnapshotTask *d = message_copy(&request->base);
	_cleanup_free_ struct job *job = hv_xcalloc(1, sizeof(*job));
	_cleanup_domain_ virDomainPtr domain = NULL;
	Hv__HvTask task = HV__HV_TASK__INIT;
	struct step s = {.job = job, .task = &task, .xml = q->head->xml, .v = query_libvirt(q)};

	if (!s.v)
		return HV_HYPERVISOR_DOWN;
	snprintf(job->name, sizeof(job->name), "%s", q->head->vm);
	s.domain = domain = d->running ? virDomainLookupByUUIDString(s.v, q->head->uuid) : NULL;
	return find_as_step(&s, d, reply) ? HV_OK : query_fail(q, job->rc, NULL, "%s", job->text);
}
