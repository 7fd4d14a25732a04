/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "setup/query/granted_reply.h"

#include "base/plan_seal.h"
#include "base/text.h"
#include "proto/control.pb-c.h"
#include "proto/filter.pb-c.h"
#include "proto/firewall_rule.h"
#include "proto/ids.h"
#include "proto/image_name.h"
#include "proto/message.h"
#include "proto/query_kind.h"
#include "proto/rc.h"
#include "proto/sieve.h"

static int by_text(const void *text, const void *item)
{
	return strcmp(text, *(char *const *)item);
}

static bool is_among(char *const *sorted, size_t count, const char *text)
{
	return count && bsearch(text, sorted, count, sizeof(*sorted), by_text);
}

static bool hides(const void *user, const char *word)
{
	const Hv__Sight *s = user;

	return is_among(s->hidden_names, s->n_hidden_names, word);
}

static bool sees(const Hv__Sight *s, const char *uuid)
{
	return is_among(s->uuids, s->n_uuids, uuid);
}

static bool by_uuid(const void *user, void *item)
{
	const ProtobufCFieldDescriptor *f = protobuf_c_message_descriptor_get_field_by_name(
	    ((ProtobufCMessage *)item)->descriptor, "uuid");

	return sees(user, *(char **)((char *)item + f->offset));
}

static bool of_image(const void *user, void *item)
{
	const Hv__Sight *s = user;
	const Hv__StoredImage *image = item;

	return image_is_listed(s->images, s->n_images, image->storage, image->name);
}

static bool of_image_storage(const void *user, void *item)
{
	const Hv__Sight *s = user;

	return image_is_listed(s->images, s->n_images, ((Hv__ImageStorage *)item)->name, NULL);
}

static bool of_space(const void *user, void *item)
{
	const Hv__Sight *s = user;

	return texts_have(s->places, s->n_places, ((Hv__StorageSpace *)item)->place);
}

static bool of_network(const void *user, void *item)
{
	const Hv__Sight *s = user;

	return texts_have(s->networks, s->n_networks, ((Hv__NetworkSight *)item)->name);
}

/* The counters of the administrators' groups tell of other projects' traffic. */
static bool of_rule_count(const void *user, void *item)
{
	const Hv__Sight *s = user;
	_cleanup_free_ char *project = firewall_group_project(((Hv__FilterRuleCount *)item)->group);

	return project && texts_have(s->projects, s->n_projects, project);
}

/* A sentence about a repository begins with its UUID. */
static bool of_points(const void *user, void *item)
{
	Hv__BackupList *list = item;
	size_t kept = 0;

	for (size_t i = 0; i < list->n_unreadable; i++) {
		_cleanup_free_ char *uuid = hv_xstrndup(list->unreadable[i], HV_UUID_LEN);

		if (sees(user, uuid))
			list->unreadable[kept++] = list->unreadable[i];
		else
			free(list->unreadable[i]);
	}
	list->n_unreadable = kept;
	return true;
}

static bool of_ended(const void *user, void *item);

/* clang-format off */
#define ROW(type, fields, admits) {&hv__##type##__descriptor, fields, admits}
static const struct sieve_row rows[] = {
	ROW(no_arguments, "", NULL),
	ROW(host_addresses, "vms", NULL),
	ROW(vm_addresses, "*", by_uuid),
	ROW(host_stats, "vms", NULL),
	ROW(vm_stats, "name,uuid,vcpus,figures,paused,unresponsive,emulated", by_uuid),
	ROW(figures, "*", NULL),
	ROW(series, "*", NULL),
	ROW(load_points, "first_s,points,problem", NULL),
	ROW(load_point, "*", NULL),
	ROW(action_lines, "lines,problem,ops", NULL),
	ROW(action_line, "id,wall_ms,user,action,vm,uuid,node,target,~details,result,~text,took_ms,op", by_uuid),
	ROW(ended_op, "op,wall_ms,info", of_ended),
	ROW(op_info, "id,kind,state,vm,uuid,node,target,attempt,rc,~text,done,total,permille,age_ms,ended,~summary,switched_off", by_uuid),
	ROW(usage, "disks,age_ms", NULL),
	ROW(disk_usage, "*", NULL),
	/* The worker hands the definition on to clusterd, which checks it and finds the NICs' addresses. */
	ROW(revert_needs, "xml,defined,saved,obstacles,~refusal", NULL),
	ROW(revert_size, "*", NULL),
	ROW(revert_obstacle, "node,~text", NULL),
	ROW(can_run_answer, "obstacles", NULL),
	ROW(obstacle, "kind,~text", NULL),
	ROW(image_list, "images,storages", NULL),
	ROW(stored_image, "id,storage,name,kind,path,size_bytes,modified_wall_ms", of_image),
	ROW(image_storage, "name,is_default,error,local", of_image_storage),
	ROW(host_space, "storages", NULL),
	ROW(storage_space, "*", of_space),
	ROW(host_networks, "sights,private_mtu", NULL),
	ROW(network_sight, "name,problem,mtu", of_network),
	ROW(filter_counts, "rules,ports", NULL),
	ROW(filter_rule_count, "*", of_rule_count),
	ROW(filter_port_count, "*", by_uuid),
	ROW(backup_list, "points,more,unreadable", of_points),
	ROW(backup_point, "*", by_uuid),
	ROW(trash_list, "entries", NULL),
	ROW(trash_entry, "*", by_uuid),
	{0},
};
/* clang-format on */

static void repack(ProtobufCBinaryData *packed, const ProtobufCMessage *m)
{
	free(packed->data);
	*packed = m ? message_pack(m) : (ProtobufCBinaryData){0};
}

static bool of_ended(const void *user, void *item)
{
	Hv__EndedOp *ended = item;
	_cleanup_message_ ProtobufCMessage *op =
	    message_unpack(&hv__op_info__descriptor, ended->info);

	if (!op || !sieve_message(&(struct sieve){rows, hides, user}, op))
		return false;
	repack(&ended->info, op);
	return true;
}

static void seal(const Hv__QueryPlan *plan, ProtobufCMessage *body)
{
	Hv__VmPlan *vm = body->descriptor == &hv__vm_plan__descriptor ? (Hv__VmPlan *)body
			 : body->descriptor == &hv__trash_plan__descriptor
			     ? ((Hv__TrashPlan *)body)->plan
			     : ((Hv__BackupPlan *)body)->plan;

	if (vm && vm->files)
		plan_seal(plan->seal_key, vm->xml, vm->files);
}

void granted_reply(const Hv__QueryPlan *plan, Hv__QueryReply *reply)
{
	const struct sieve sieve = {rows, hides, plan->sight};
	_cleanup_message_ ProtobufCMessage *body = NULL;

	if (!plan->sight && !plan->seal_key.len)
		return;
	if (reply->rc == HV_OK)
		body = message_unpack(query_kind_find(plan->query->kind)->reply, reply->body);
	if (body && plan->seal_key.len)
		seal(plan, body);
	if (reply->rc == HV_OK && (!body || (plan->sight && !sieve_message(&sieve, body))))
		reply->rc = HV_PROTOCOL;
	if (plan->sight) {
		sieve_sentence(&sieve, &reply->text);
		sieve_sentence(&sieve, &reply->hint);
		sieve_wording(&sieve, reply->wording);
	}
	repack(&reply->body, reply->rc == HV_OK ? body : NULL);
}
