/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "hypervisor/compat/target.h"

#include "base/clock.h"
#include "base/frame_io.h"
#include "base/relay_spawn.h"
#include "hypervisor/compat/host_devices.h"
#include "hypervisor/compat/named_devices.h"
#include "hypervisor/firewall/admit.h"
#include "hypervisor/firewall/firewall.h"
#include "hypervisor/storage/host.h"
#include "hypervisor/storage/staging.h"
#include "hypervisor/compat/can_run.h"
#include "hypervisor/compat/host_cpu.h"
#include "hypervisor/definition/domain_xml.h"
#include "hypervisor/definition/originals.h"
#include "hypervisor/migration/carry.h"
#include "hypervisor/migration/replaced_disk.h"
#include "hypervisor/running/job_lock.h"
#include "hypervisor/network/networks.h"
#include "hypervisor/query/query.h"
#include "hypervisor/running/firmware_watch.h"
#include "hypervisor/running/lifecycle.h"
#include "hypervisor/running/save.h"
#include "hypervisor/vm_files/need_hosts.h"
#include "hypervisor/xml/live_xml.h"
#include "hypervisor/xml/xpath.h"
#include "proto/code_list.h"

#include <errno.h>
#include <libgen.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#define ANSWER_MS 15000
#define CANCEL_POLL_MS 100

/* ---- what the VM needs */

bool target_cpu_is_hosts(xmlDocPtr doc)
{
	return xpath_node(doc, "/domain/cpu[@mode='host-passthrough' or @mode='maximum']");
}

char *target_running_cpu(virConnectPtr v, const char *xml)
{
	_cleanup_doc_ xmlDocPtr doc = tree_read(xml);
	_cleanup_free_ char *type = xpath_first(doc, "/domain/@type");
	_cleanup_free_ char *cpu =
	    target_cpu_is_hosts(doc) ? host_cpu_xml(v, type) : xpath_xml(doc, "/domain/cpu[model]");

	if (!cpu || virConnectCompareHypervisorCPU(v, NULL, NULL, NULL, type, cpu, 0) <= 0)
		return NULL;
	return steal_ptr(cpu);
}

/* An interface whose bridge has no link here is shown as down, so that the target needs none. */
static char *running_xml(virDomainPtr d)
{
	_cleanup_free_ char *xml = live_xml(d, 0);
	_cleanup_doc_ xmlDocPtr doc = tree_read(xml);
	bool any = false;

	if (!doc)
		return steal_ptr(xml);
	TREE_NAMED (nic, tree_section(doc, "devices"), "interface") {
		if (!tree_is(nic, NULL, "type", "bridge") ||
		    !networks_lack_only_link(tree_get(nic, "source", "bridge")))
			continue;
		tree_set(nic, "link", "state", "down");
		any = true;
	}
	return any ? tree_text(xmlDocGetRootElement(doc)) : steal_ptr(xml);
}

/* `d`: the guest that is to go on at the target; NULL: the VM boots there from `definition`. */
static Hv__CanRunQuery *needs_of(virDomainPtr d, const char *definition, bool saves)
{
	_cleanup_free_ char *xml = d ? running_xml(d) : NULL;
	_cleanup_free_ char *cpu = xml ? target_running_cpu(virDomainGetConnect(d), xml) : NULL;
	Hv__CanRunQuery *needs = MESSAGE_NEW(can_run_query);

	if (xml)
		named_devices_strip(&xml); /* their addresses mean nothing at the target */
	needs->running = d != NULL;
	message_set(&needs->xml, xml ? xml : definition);
	message_set(&needs->cpu, cpu ? cpu : "");
	needs->devices = host_devices_as_here(needs->xml);
	if (saves && !staging_is_needed(definition))
		MESSAGE_APPEND(needs, new_files,
			       save_path(definition, strlen(definition), "memory"));
	return needs;
}

/* ---- asking */

/* Beside the path by which clusterd has started this program, as clusterd finds it. */
char *target_relay_program(void)
{
	_cleanup_free_ char *self = hv_xstrdup(program_invocation_name);

	return hv_xasprintf("%s/query-relay", dirname(self));
}

void target_relay_export(void)
{
	_cleanup_free_ char *program = target_relay_program();

	setenv(NEED_RELAY_VARIABLE, program, 1);
}

static void take_reply(const Hv__QueryReply *reply, Hv__MoveTarget *target)
{
	_cleanup_message_ Hv__CanRunAnswer *answer =
	    message_unpack(&hv__can_run_answer__descriptor, reply->body);

	if (reply->rc != HV_OK || !answer) {
		message_set(&target->unchecked, *reply->text ? reply->text : "no usable answer");
		return;
	}
	message_set(&target->unchecked, "");
	for (size_t i = 0; i < answer->n_obstacles; i++)
		MESSAGE_APPEND(target, obstacles, answer->obstacles[i]);
	answer->n_obstacles = 0;
}

static void read_replies(int fd, Hv__MoveCheckAnswer *answer, const atomic_bool *cancel)
{
	uint64_t end_us = mono_us() + ANSWER_MS * HV_US_PER_MS;

	while (mono_us() < end_us && !(cancel && atomic_load(cancel))) {
		_cleanup_message_ Hv__QueryReply *reply = NULL;

		if (poll(&(struct pollfd){.fd = fd, .events = POLLIN}, 1, CANCEL_POLL_MS) <= 0)
			continue;
		if (frame_receive(fd, &hv__query_reply__descriptor, ANSWER_MS, &reply) != HV_OK)
			return;
		for (size_t i = 0; i < answer->n_targets; i++)
			if (strcmp(answer->targets[i]->node, reply->node) == 0)
				take_reply(reply, answer->targets[i]);
	}
}

void target_ask(const Hv__CanRunQuery *needs, char *const *nodes, size_t count,
		const atomic_bool *cancel, Hv__MoveCheckAnswer *answer)
{
	_cleanup_message_ Hv__QueryPlan *plan = MESSAGE_NEW(query_plan);
	_cleanup_free_ char *program = target_relay_program();
	_cleanup_child_ struct child *relay = NULL;
	int fd;

	plan->query = MESSAGE_NEW(query);
	plan->query->kind = needs->carry ? HV_QUERY_CARRY : HV_QUERY_CAN_RUN;
	plan->query->body = message_pack(&needs->base);
	for (size_t i = 0; i < count; i++) {
		MESSAGE_APPEND(plan, targets, MESSAGE_NEW(query_target));
		message_set(&plan->targets[i]->node, nodes[i]);
		MESSAGE_APPEND(answer, targets, MESSAGE_NEW(move_target));
		message_set(&answer->targets[i]->node, nodes[i]);
		message_set(&answer->targets[i]->unchecked, "no answer");
	}
	if (!count || relay_spawn(program, plan, &relay, &fd) != 0)
		return;
	read_replies(fd, answer, cancel);
	close(fd);
}

/* ---- before a move */

static void refuse(struct job *j, const Hv__MoveTarget *target)
{
	char text[HV_TEXT_MAX] = "";

	for (size_t i = 0; i < target->n_obstacles; i++) {
		size_t len = strlen(text);

		snprintf(text + len, sizeof(text) - len, "%s%s", i ? ", and " : "",
			 target->obstacles[i]->text);
	}
	job_finish(j, HV_OBSTACLE, "%s", text);
}

Hv__CanRunQuery *target_needs(const struct job *j, virDomainPtr d, uint64_t migration,
			      char **ret_why)
{
	_cleanup_free_ char *definition = hv_xstrndup(j->xml_len ? (char *)j->xml : "", j->xml_len);
	Hv__CanRunQuery *needs = needs_of(j->restarts ? NULL : d, definition, *j->memory_file);

	if (j->restarts && needs->devices && j->devices) {
		message_freep(&needs->devices);
		needs->devices = message_copy(&j->devices->base);
	}
	*ret_why =
	    carry_offer(&(struct carry_request){d, definition, j->places, j->n_places, migration,
						NULL, j->scope, j->task ? j->task->question : NULL},
			needs);
	return needs;
}

bool target_prepares(struct job *j, virConnectPtr v, bool via_copy, Hv__Carry **ret_carry)
{
	_cleanup_message_ Hv__MoveCheckAnswer *answer = MESSAGE_NEW(move_check_answer);
	_cleanup_message_ Hv__CanRunQuery *needs = NULL;
	_cleanup_domain_ virDomainPtr d = NULL;
	_cleanup_free_ char *why = NULL;
	char *node = j->target_name;
	const bool filtered = ret_carry && firewall_filters(j->uuid);
	bool asks = j->check_target || j->n_places || filtered, opens;

	d = asks || ret_carry ? virDomainLookupByUUIDString(v, j->uuid) : NULL;
	opens = d && ret_carry && host_prepare_departure(j, d);
	if (!asks && !opens)
		return true;
	j->check_target = false;
	if (!d && !j->n_places)
		return true;
	atomic_store(&j->doing, "checking the target");
	needs = target_needs(j, d, ret_carry ? j->id : 0, &why);
	if (needs->carry) /* not in the source's record, whose files are no links */
		needs->carry->via_copy = via_copy;
	message_set(&needs->arrives, opens ? j->uuid : "");
	needs->filtered = filtered;
	if (!why)
		target_ask(needs, &node, 1, &j->cancel, answer);
	if (atomic_load(&j->cancel))
		lifecycle_cancelled(j);
	else if (why)
		job_finish(j, HV_OBSTACLE, "%s", why);
	else if (needs->carry && *answer->targets[0]->unchecked)
		job_finish(j, HV_FAILED, "%s cannot prepare for the local disks: %s", node,
			   answer->targets[0]->unchecked);
	else if (opens && *answer->targets[0]->unchecked)
		job_finish(j, HV_FAILED, "%s cannot open the disks: %s", node,
			   answer->targets[0]->unchecked);
	else if (filtered && *answer->targets[0]->unchecked)
		job_finish(j, HV_FAILED, "%s cannot load the firewall's rules: %s", node,
			   answer->targets[0]->unchecked);
	else if (needs->running && needs->devices && *answer->targets[0]->unchecked)
		job_finish(j, HV_FAILED, "%s cannot check the passed-through devices: %s", node,
			   answer->targets[0]->unchecked);
	else if (answer->targets[0]->n_obstacles)
		refuse(j, answer->targets[0]);
	else if (ret_carry)
		*ret_carry = steal_ptr(needs->carry);
	return j->rc == HV_OK;
}

bool target_accepts(struct job *j, virConnectPtr v)
{
	return target_prepares(j, v, false, NULL);
}

static enum job_step recheck_step(struct job *j, virConnectPtr v, struct sight *s _unused_)
{
	target_accepts(j, v);
	return JOB_DONE;
}

enum job_step target_recheck(struct job *j, struct conn *c)
{
	return lifecycle_after_look(j, c, recheck_step);
}

/* ---- host queries */

/* libvirt makes the NVRAM of an arriving guest only from a template. A failure is left to libvirt. */
static void provide_nvram(const char *xml)
{
	_cleanup_doc_ xmlDocPtr doc = tree_read(xml);
	_cleanup_message_ Hv__FirmwareFiles *files = firmware_files(xml, strlen(xml));
	_cleanup_free_ char *why = NULL;
	Hv__FirmwareJob job = HV__FIRMWARE_JOB__INIT;

	job.files = files;
	if (files && *files->nvram && *files->copy &&
	    !xpath_node(doc, "/domain/os/nvram[@template]"))
		program_run(firmware_program("expect", job), FIRMWARE_FLUSH_MS, &why);
}

static enum hv_rc open_for_arrival(struct query *q, const Hv__CanRunQuery *request)
{
	_cleanup_doc_ xmlDocPtr doc = tree_read(request->xml);
	struct opening o = {.purpose = OPEN_ARRIVAL, .uuid = request->arrives};

	if (!hv_uuid_valid(o.uuid))
		return query_fail(q, HV_BAD_INPUT, NULL, "the arriving VM's UUID is malformed");
	return host_open_disks(&o, xmlDocGetRootElement(doc))
		   ? HV_OK
		   : query_fail(q, o.rc, NULL, "%s", o.why);
}

/* Takes `text`, which may be NULL. */
static void add_obstacle(Hv__CanRunAnswer *reply, const char *kind, char *text)
{
	Hv__Obstacle *obstacle;

	if (!text)
		return;
	obstacle = MESSAGE_NEW(obstacle);
	message_set(&obstacle->kind, kind);
	obstacle->text = text;
	obstacle->codes = CODE_KNOWN;
	MESSAGE_APPEND(reply, obstacles, obstacle);
}

enum hv_rc query_can_run(struct query *q, const Hv__CanRunQuery *request, Hv__CanRunAnswer *reply)
{
	virConnectPtr v = query_libvirt(q);

	if (!v)
		return HV_HYPERVISOR_DOWN;
	can_run(v, request, reply);
	if (request->filtered && !reply->n_obstacles)
		add_obstacle(reply, "network", admit_arrival(v, request->xml));
	if (request->running && !request->carry && !request->dry_run && !reply->n_obstacles)
		provide_nvram(request->xml);
	return *request->arrives && !reply->n_obstacles ? open_for_arrival(q, request) : HV_OK;
}

enum hv_rc query_can_start(struct query *q, const Hv__NoArguments *request, Hv__CanRunAnswer *reply)
{
	Hv__CanRunQuery start = HV__CAN_RUN_QUERY__INIT;

	if (!*q->head->xml)
		return query_fail(q, HV_BAD_INPUT, NULL, "the query names no VM");
	start.xml = q->head->xml;
	start.starts = true;
	return query_can_run(q, &start, reply);
}

enum hv_rc query_carry(struct query *q, const Hv__CanRunQuery *request, Hv__CanRunAnswer *reply)
{
	enum hv_rc rc;

	if (!request->carry)
		return query_fail(q, HV_BAD_INPUT, NULL, "the query names no files");
	rc = query_can_run(q, request, reply);
	if (rc != HV_OK || reply->n_obstacles)
		return rc;
	if (query_abandoned(q))
		return query_fail(q, HV_CANCELLED, NULL, "the source has given up");
	add_obstacle(reply, "file", carry_receive(request->carry));
	if (!reply->n_obstacles && request->running && request->carry->migration)
		provide_nvram(request->xml); /* its copy may have come only now */
	return HV_OK;
}

/* Of the running guest's disks; malloc'ed, or NULL. */
static char *obstacle_of_disks(const struct query *q)
{
	char *why = originals_migration_obstacle(q->head->xml, strlen(q->head->xml), NULL);
	_cleanup_free_ char *xml = why ? NULL : live_xml(q->domain, 0);

	return why ? why : replaced_disk_obstacle(q->head->uuid, xml);
}

enum hv_rc query_move_check(struct query *q, const Hv__MoveCheckQuery *request,
			    Hv__MoveCheckAnswer *reply)
{
	bool restarts = !q->domain || strcmp(request->method, "restart") == 0;
	_cleanup_message_ Hv__CanRunQuery *needs = NULL;
	_cleanup_free_ char *why = NULL;
	struct domain_info info;

	for (size_t i = 0; i < request->n_nodes; i++)
		if (i == HV_MAX_NODES || !hv_name_valid(request->nodes[i]))
			return query_fail(q, HV_BAD_INPUT, NULL, "the list of hosts is malformed");
	if (!restarts &&
	    domain_xml_parse(q->head->xml, strlen(q->head->xml), &info, NULL) == HV_OK &&
	    *info.fixed)
		return query_fail(q, HV_OBSTACLE, NULL,
				  "libvirt neither migrates nor saves a VM with %s", info.fixed);
	if (!restarts && strcmp(request->method, "save") != 0 && conn_is_paused_by_disk(q->domain))
		return query_fail(q, HV_OBSTACLE, NULL,
				  "libvirt does not migrate a guest that is paused by an I/O "
				  "error: repair its storage, or make room there");
	if (!restarts && job_lock_is_lost(q->domain))
		return query_fail(q, HV_OBSTACLE, NULL, JOB_LOCK_LOST_TEXT);
	why = restarts ? NULL : obstacle_of_disks(q);
	if (why)
		return query_fail(q, HV_OBSTACLE, NULL, "%s", why);
	needs = needs_of(restarts ? NULL : q->domain, q->head->xml,
			 strcmp(request->method, "save") == 0);
	why = carry_offer(&(struct carry_request){q->domain, q->head->xml, q->head->local_places,
						  q->head->n_local_places, 0,
						  q->domain ? NULL : q->head->uuid, q->head->scope,
						  q->head->need},
			  needs);
	if (why)
		return query_fail(q, HV_OBSTACLE, NULL, "%s", why);
	for (size_t i = 0; needs->carry && i < needs->carry->n_files; i++)
		reply->disk_bytes += needs->carry->files[i]->allocated;
	needs->dry_run = needs->opens = true;
	target_ask(needs, request->nodes, request->n_nodes, NULL, reply);
	return HV_OK;
}
