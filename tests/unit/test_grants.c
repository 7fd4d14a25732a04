/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Two of the three checks of grants, each alone: the cluster's and the filter. test_gate.c has the third. */
#include "base/access_token.h"
#include "base/plan_seal.h"
#include "base/text.h"
#include "clusterd/grants/granted.h"
#include "proto/change.pb-c.h"
#include "proto/message.h"
#include "proto/sieve.h"
#include "proto/trashkept.pb-c.h"
#include "resource/controller/access/quota.h"
#include "setup/query/granted_reply.h"
#include "tests/unit/brain_world.h"

#include <criterion/criterion.h>

#define THEIRS "their-db"
#define NEW_UUID "11111111-2222-4333-8444-555555555555"
#define DOMAIN(devices)                                                                            \
	"<domain type='qemu'><name>new</name><uuid>" NEW_UUID "</uuid><memory>65536</memory>"      \
	"<vcpu>1</vcpu><os><type>hvm</type></os><devices>" devices "</devices></domain>"
#define MESSAGE(Type, type, ...)                                                                   \
	({                                                                                         \
		static Hv__##Type made;                                                            \
		Hv__##Type *m = &made;                                                             \
		hv__##type##__init(m);                                                             \
		__VA_ARGS__;                                                                       \
		m;                                                                                 \
	})
#define COMMAND(BODY, body) command_of(HV__COMMAND__BODY_##BODY, body)

static struct world *w;
static struct rights rights;
static char *hash;

static Hv__Command *command_of(unsigned body_case, void *body)
{
	return MESSAGE(Command, command, m->body_case = body_case, m->vm_start = body);
}

static enum hv_rc run(Hv__Command *cmd)
{
	command(w, cmd);
	return w->rc;
}

static enum hv_rc grant(char *who, char *role, char *project, char *name)
{
	return run(COMMAND(GRANT_SET, MESSAGE(GrantSet, grant_set, m->who = who, m->role = role,
					      m->project = project, m->vm = name)));
}

static void add_ann(void)
{
	run(COMMAND(ACCESS_TOKEN_ADD, MESSAGE(AccessTokenAdd, access_token_add, m->name = "ann",
					      m->role = "none", m->hash = hash)));
}

/* The token "ann" owns the project "red", which has web1. */
static void begin(void)
{
	static char *given[] = {"storages", "images", "tags"}, *storage = "vms", *image = "vms:*",
		    *tag = "web", *own = "web1";

	w = world_with_web1(2, 1);
	hash = access_token_hash("ann");
	running_vm(w, THEIRS, 2);
	run(COMMAND(STORAGE_ADD, MESSAGE(StorageAdd, storage_add, m->name = storage,
					 m->kind = "folder", m->place = "/srv/vms")));
	cr_assert_eq(w->rc, HV_OK, "%s", w->text);
	run(COMMAND(PROJECT_SET, MESSAGE(ProjectSet, project_set, m->name = "red", m->adds = true,
					 m->given = given, m->n_given = 3, m->storages = &storage,
					 m->images = &image, m->tags = &tag,
					 m->n_storages = m->n_images = m->n_tags = 1)));
	run(COMMAND(PROJECT_ASSIGN, MESSAGE(ProjectAssign, project_assign, m->project = "red",
					    m->vms = &own, m->n_vms = 1)));
	add_ann();
	cr_assert_eq(grant("token:ann", "owner", "red", ""), HV_OK, "%s", w->text);
}

static void end(void)
{
	rights_done(&rights);
	free(hash);
	world_free(w);
}

TestSuite(grants, .init = begin, .fini = end, .timeout = 120);

static struct view view_as(bool ann)
{
	static struct rl_status status = {.phase = RL_ACTIVE, .coordinator = 1};
	static struct progress progress;
	const struct access_token *token = cluster_access_token(w->c, "ann");

	rights_done(&rights);
	rights_init(&rights, w->c, token);
	return (struct view){.c = w->c,
			     .status = &status,
			     .progress = &progress,
			     .self = 1,
			     .current = true,
			     .role = ann ? NO_ROLE : ADMIN,
			     .token = ann ? token : NULL,
			     .rights = ann ? &rights : NULL};
}

static enum hv_rc rc_of(struct answer a)
{
	free(a.text);
	answer_drop_hint(&a);
	return a.rc;
}

/* False: the message names no VM. */
static bool name_vm(ProtobufCMessage *m, const char *field, const char *name)
{
	const ProtobufCFieldDescriptor *f =
	    protobuf_c_message_descriptor_get_field_by_name(m->descriptor, field);

	if (!f || f->type != PROTOBUF_C_TYPE_STRING)
		return false;
	message_set((char **)((char *)m + f->offset), name);
	return true;
}

/* ---- grants */

Test(grants, the_highest_role_counts_and_follows_the_uuid)
{
	struct access_token login = {.user = "bob", .groups = (char *[]){"db"}, .n_groups = 1};

	grant("user:bob", "viewer", "", "");
	grant("group:db", "operator", "", THEIRS);
	grant("group:bob", "owner", "red", "");
	vm_remove(w, THEIRS, true);
	all_succeed(w);
	rights_init(&rights, w->c, &login);
	cr_assert_eq(rights_on_uuid(&rights, uuid_of(THEIRS)), OPERATOR);
	cr_assert_eq(rights_on_vm(&rights, vm(w, "web1")), VIEWER);
	cr_assert_eq(rights_on_vm(&rights, &(struct vm){.name = THEIRS, .uuid = NEW_UUID}), VIEWER);
	cr_assert_eq(grant("group:db", "", "", THEIRS), HV_OK);
	cr_assert_eq(grant("group:db", "", "", THEIRS), HV_NOT_FOUND);
}

Test(grants, wrong_grants_are_refused_and_a_tokens_end_with_it)
{
	cr_assert_eq(grant("bob", "owner", "red", ""), HV_BAD_INPUT);
	cr_assert_eq(grant("user:", "owner", "red", ""), HV_BAD_INPUT);
	cr_assert_eq(grant("user:bob", "owner", "", ""), HV_BAD_INPUT);
	cr_assert_eq(grant("user:bob", "administrator", "red", ""), HV_BAD_INPUT);
	cr_assert_eq(grant("token:ann", "administrator", "", ""), HV_BAD_INPUT);
	cr_assert_eq(grant("token:bob", "owner", "red", ""), HV_NOT_FOUND);
	cr_assert_eq(grant("user:bob", "owner", "blue", ""), HV_NOT_FOUND);
	cr_assert(grant("token:ann", "owner", "red", "") == HV_OK && w->no_change);
	run(COMMAND(ACCESS_TOKEN_REMOVE,
		    MESSAGE(AccessTokenRemove, access_token_remove, m->name = "ann")));
	add_ann();
	cr_assert_eq(cluster_projects(w->c)->n_grants, 0);
}

/* ---- the cluster's check */

static enum hv_rc run_as_ann(Hv__Command *cmd)
{
	cmd->grantee = hash;
	return run(cmd);
}

Test(grants, the_brain_judges_a_command_at_its_turn)
{
	Hv__VmStop *stop = MESSAGE(VmStop, vm_stop, m->name = THEIRS);

	cr_assert_eq(run_as_ann(COMMAND(VM_STOP, stop)), HV_NOT_FOUND);
	stop->name = "web1";
	grant("token:ann", "viewer", "red", "");
	cr_assert_eq(run_as_ann(COMMAND(VM_STOP, stop)), HV_NOT_PERMITTED);
	grant("token:ann", "operator", "red", "");
	cr_assert_eq(run_as_ann(COMMAND(VM_STOP, stop)), HV_OK);
	assert_vm(w, THEIRS, VM_RUNNING, 2);
}

Test(grants, no_command_reaches_a_foreign_vm_or_the_cluster)
{
	for (unsigned i = 0; i < hv__command__descriptor.n_fields; i++) {
		const ProtobufCFieldDescriptor *f = &hv__command__descriptor.fields[i];
		_cleanup_message_ ProtobufCMessage *body =
		    f->descriptor ? message_new(f->descriptor) : NULL;
		Hv__Command *cmd = command_of(f->id, body);
		enum hv_rc rc;

		if (!body)
			continue;
		name_vm(body, "name", THEIRS);
		cmd->grantee = hash;
		rc = rc_of(grant_check(w->c, cmd));
		cr_assert(rc == HV_NOT_FOUND || rc == HV_NOT_PERMITTED, "%s", f->name);
	}
}

Test(grants, attributes_and_tags_are_held_to_their_lists)
{
	static const struct {
		char *key, *value;
		enum hv_rc rc;
	} rows[] = {{"notes", "x", HV_OK},
		    {"tags+", "Web", HV_OK},
		    {"tags+", "prod", HV_NOT_PERMITTED},
		    {"tags", "web", HV_NOT_PERMITTED},
		    {"priority", "1", HV_NOT_PERMITTED},
		    {"live_migration", "off", HV_NOT_PERMITTED}};

	vm_set(w, "web1", "tags", "nightly");
	for (size_t i = 0; i < ARRAY_SIZE(rows); i++) {
		Hv__KeyValue *pair =
		    MESSAGE(KeyValue, key_value, m->key = rows[i].key, m->value = rows[i].value);

		run_as_ann(COMMAND(VM_SET, MESSAGE(VmSet, vm_set, m->name = "web1",
						   m->attributes = &pair, m->n_attributes = 1)));
		cr_assert_eq(w->rc, rows[i].rc, "%s: %s", rows[i].key, w->text);
	}
}

static enum hv_rc ann_asks_for(char *devices)
{
	Hv__KeyValue *pair = MESSAGE(KeyValue, key_value, m->key = "devices", m->value = devices);

	return run_as_ann(COMMAND(VM_SET, MESSAGE(VmSet, vm_set, m->name = "web1",
						  m->attributes = &pair, m->n_attributes = 1)));
}

static enum hv_rc quota_for_trashed_gpu(char *grantee)
{
	static char *key = "devices", *value = "gpu";
	Hv__TrashReturn *back =
	    MESSAGE(TrashReturn, trash_return, m->id = "0123456789", m->uuid = NEW_UUID);
	_cleanup_message_ Hv__VmFiles *files = MESSAGE_NEW(vm_files);
	Hv__VmTask *task = MESSAGE(VmTask, vm_task, m->kind = "untrash");
	Hv__Command *cmd = COMMAND(VM_TASK, task);
	enum hv_rc rc;

	back->record = MESSAGE(TrashRecord, trash_record, m->attributes = NULL);
	back->record->attributes =
	    MESSAGE(BackupSource, backup_source, m->attribute_keys = &key,
		    m->attribute_values = &value, m->n_attribute_keys = m->n_attribute_values = 1);
	files->from_trash = message_pack(&back->base);
	task->create =
	    MESSAGE(VmAdd, vm_add, m->name = "new", m->uuid = NEW_UUID, m->project = "red");
	task->data = message_pack(&files->base);
	cmd->grantee = grantee;
	rc = rc_of(quota_check(w->c, cmd));
	free(task->data.data);
	return rc;
}

Test(grants, an_owner_gets_only_the_projects_devices_up_to_its_quota)
{
	static char *given = "devices", *quota = "gpu:2";
	Hv__DevicePlace *place =
	    MESSAGE(DevicePlace, device_place, m->node = "host1", m->addresses = "vf:0000:65:00.0");

	run(COMMAND(DEVICE_ADD,
		    MESSAGE(DeviceAdd, device_add, m->name = "gpu", m->model = "10de:20b5",
			    m->places = &place, m->n_places = 1)));
	run(COMMAND(VM_STOP, MESSAGE(VmStop, vm_stop, m->name = "web1")));
	all_succeed(w);
	cr_assert_eq(ann_asks_for("gpu"), HV_NOT_PERMITTED);
	cr_assert_eq(ann_asks_for("unknown"), HV_NOT_PERMITTED);
	run(COMMAND(PROJECT_SET,
		    MESSAGE(ProjectSet, project_set, m->name = "red", m->given = &given,
			    m->devices = &quota, m->n_given = m->n_devices = 1)));
	cr_assert_eq(ann_asks_for("gpu:3"), HV_LIMIT);
	cr_assert_str_eq(w->hint, "hvcluster project show red");
	cr_assert_eq(quota_for_trashed_gpu(hash), HV_OK);
	cr_assert_eq(ann_asks_for("gpu:2"), HV_OK, "%s", w->text);
	cr_assert_eq(quota_for_trashed_gpu(hash), HV_LIMIT);
	cr_assert_eq(quota_for_trashed_gpu(""), HV_OK);
	cr_assert_eq(ann_asks_for("none"), HV_OK, "%s", w->text);
}

static enum hv_rc query(uint32_t kind, const char *name, const void *body)
{
	_cleanup_message_ Hv__QueryRequest *req = MESSAGE_NEW(query_request);
	const struct request_kind sends = {HV__CONTROL_REQUEST__BODY_QUERY, .query = kind};
	const struct view v = view_as(true);

	req->kind = kind;
	message_set(&req->vm, name);
	if (body)
		req->body = message_pack(body);
	return rc_of(granted_query(&v, req, role_granted(&sends)));
}

Test(grants, no_view_and_no_query_takes_a_foreign_vm)
{
#define X(number, ...) number,
	static const uint32_t kinds[] = {QUERY_KINDS(X)};
#undef X
	const struct view v = view_as(true);

	for (unsigned i = 0; i < hv__control_request__descriptor.n_fields; i++) {
		const ProtobufCFieldDescriptor *f = &hv__control_request__descriptor.fields[i];
		_cleanup_message_ void *body = f->descriptor ? message_new(f->descriptor) : NULL;
		Hv__ControlRequest req = {.body_case = f->id, .status = body};

		if (body && role_granted(&(struct request_kind){.request = f->id}) == VIEWER &&
		    name_vm(body, f->id == HV__CONTROL_REQUEST__BODY_VM_SHOW ? "name" : "vm",
			    THEIRS))
			cr_assert_eq(rc_of(granted_request(&v, &req, VIEWER)), HV_NOT_FOUND, "%s",
				     f->name);
	}
	for (size_t i = 0; i < ARRAY_SIZE(kinds); i++)
		cr_assert_eq(query(kinds[i], THEIRS, NULL), HV_NOT_FOUND, "%u", kinds[i]);
	cr_assert_eq(query(HV_QUERY_DISPLAY, "web1", NULL), HV_OK);
	cr_assert_eq(query(HV_QUERY_USAGE, "", NULL), HV_NOT_PERMITTED);
	cr_assert_eq(
	    query(HV_QUERY_LOAD, "", MESSAGE(LoadQuery, load_query, m->subject = "vm " NEW_UUID)),
	    HV_NOT_PERMITTED);
}

Test(grants, a_host_plans_only_with_the_projects_files)
{
	static const char *const wrong[][2] = {
	    {"image", "/etc/shadow"},	     {"image", "/srv/vms/db-1a2b3c.qcow2"},
	    {"cdrom", "/srv/vms/../x.iso"},  {"archive", "/srv/vms/x.iso"},
	    {"parent_folder", "/srv/vms/x"}, {"rbd_place", "rbd:pool"}};
	const Hv__VmSpec *good =
	    MESSAGE(VmSpec, vm_spec, m->name = "new", m->parent_folder = "/srv/vms",
		    m->cdrom = "/srv/vms/x.iso");

	cr_assert_eq(query(HV_QUERY_VM_PLAN, "", good), HV_OK);
	for (size_t i = 0; i < ARRAY_SIZE(wrong); i++) {
		_cleanup_message_ ProtobufCMessage *spec = message_copy(&good->base);

		name_vm(spec, wrong[i][0], wrong[i][1]);
		cr_assert_eq(query(HV_QUERY_VM_PLAN, "", spec), HV_NOT_PERMITTED, "%s",
			     wrong[i][1]);
	}
	cr_assert_eq(
	    query(HV_QUERY_CAN_RUN, "", MESSAGE(CanRunQuery, can_run_query, m->xml = DOMAIN(""))),
	    HV_NOT_PERMITTED);
}

static enum hv_rc prepare_task(char *kind, const void *data, Hv__VmAdd *add)
{
	_cleanup_(command_plan_done) struct command_plan plan = {0};
	const Hv__Command *sent =
	    COMMAND(VM_TASK, MESSAGE(VmTask, vm_task, m->kind = kind, m->create = add,
				     m->name = add ? "new" : "web1"));
	_cleanup_message_ Hv__Command *cmd = message_copy(&sent->base);

	cmd->vm_task->data = message_pack(data);
	message_set(&cmd->grantee, hash);
	return granted_prepare(w->c, cmd, &plan);
}

/* A host has planned `sealed`, and the worker sends `xml` and `folder`. */
static enum hv_rc create(const char *sealed, char *xml, const char *folder)
{
	_cleanup_message_ Hv__VmFiles *files = MESSAGE_NEW(vm_files);

	message_set(&files->folder, "/srv/vms/new");
	if (sealed)
		plan_seal(plan_seal_key(), sealed, files);
	message_set(&files->folder, folder);
	files->start = true;
	return prepare_task("create", files,
			    MESSAGE(VmAdd, vm_add, m->xml = xml, m->project = "red"));
}

Test(grants, a_definition_needs_its_seal_and_the_projects_lists)
{
	static char *const wrong[] = {
	    DOMAIN("<disk type='file'><source file='/etc/shadow'/><readonly/></disk>"),
	    DOMAIN("<disk type='file'><source file='/srv/vms/x.iso'/></disk>"),
	    DOMAIN("<interface type='bridge'><source bridge='br9'/></interface>"),
	    DOMAIN("<filesystem type='mount'><source dir='/'/></filesystem>"),
	    DOMAIN("<serial type='file'><source path='/etc/passwd'/></serial>")};

	cr_assert_eq(create(DOMAIN(""), DOMAIN(""), "/srv/vms/new"), HV_OK);
	cr_assert_eq(create(NULL, DOMAIN(""), "/srv/vms/new"), HV_NOT_PERMITTED);
	cr_assert_eq(create(DOMAIN(""), DOMAIN(""), "/srv/vms/db"), HV_NOT_PERMITTED);
	cr_assert_eq(create(DOMAIN(""), DOMAIN("<emulator>/tmp/x</emulator>"), "/srv/vms/new"),
		     HV_NOT_PERMITTED);
	for (size_t i = 0; i < ARRAY_SIZE(wrong); i++)
		cr_assert_eq(create(wrong[i], wrong[i], "/srv/vms/new"), HV_NOT_PERMITTED, "%s",
			     wrong[i]);
}

/* Restores web1 in place, or as a new VM. */
static enum hv_rc restore(bool in_place, bool as_itself)
{
	_cleanup_message_ Hv__VmFiles *files = MESSAGE_NEW(vm_files);

	message_set(&files->folder, "/srv/vms/new");
	files->backup = MESSAGE_NEW(backup_source);
	message_set(&files->backup->uuid, uuid_of("web1"));
	files->keeps_identity = as_itself;
	files->start = true;
	if (in_place) {
		files->replacement = MESSAGE_NEW(replacement);
		message_set(&files->replacement->xml, DOMAIN(""));
	}
	plan_seal(plan_seal_key(), DOMAIN(""), files);
	return in_place
		   ? prepare_task("replace", files, NULL)
		   : prepare_task("restore", files, MESSAGE(VmAdd, vm_add, m->xml = DOMAIN("")));
}

Test(grants, no_restore_starts_a_vm_that_a_paired_site_may_run)
{
	static uint8_t ca[32] = {1};
	Hv__SiteHost *host = MESSAGE(SiteHost, site_host, m->name = "far1");

	run(COMMAND(VM_STOP, MESSAGE(VmStop, vm_stop, m->name = "web1")));
	all_succeed(w);
	cr_assert_neq(restore(true, true), HV_NOT_PERMITTED);
	cr_assert_neq(restore(false, true), HV_NOT_PERMITTED);
	run(COMMAND(SITE_ADD, MESSAGE(SiteAdd, site_add, m->name = "west", m->hosts = &host,
				      m->n_hosts = 1, m->ca.data = ca, m->ca.len = sizeof(ca))));
	cr_assert_eq(w->rc, HV_OK, "%s", w->text);
	cr_assert_eq(restore(true, true), HV_NOT_PERMITTED);
	cr_assert_eq(restore(false, true), HV_NOT_PERMITTED);
	cr_assert_neq(restore(false, false), HV_NOT_PERMITTED);
}

Test(grants, a_tasks_data_names_no_file)
{
	static char *file = "/etc/passwd";
	const struct {
		char *kind;
		const void *data;
	} wrong[] = {
	    {"change", MESSAGE(VmChange, vm_change, m->verb = "vm edit")},
	    {"change", MESSAGE(VmChange, vm_change, m->verb = "vm set", m->xml = DOMAIN(""))},
	    {"change", MESSAGE(VmChange, vm_change, m->verb = "disk attach", m->source = file)},
	    {"change", MESSAGE(VmChange, vm_change, m->verb = "media insert", m->source = file)},
	    {"change", MESSAGE(VmChange, vm_change, m->verb = "nic add", m->source = "br9")},
	    {"delete", MESSAGE(VmFiles, vm_files, m->more_files = &file, m->n_more_files = 1)},
	    {"export", MESSAGE(VmFiles, vm_files, m->start = false)},
	    {"replace", MESSAGE(VmFiles, vm_files, m->folder = "/etc")},
	    {"snapshot", MESSAGE(SnapshotTask, snapshot_task, m->memory_file = file)},
	};

	for (size_t i = 0; i < ARRAY_SIZE(wrong); i++)
		cr_assert_eq(prepare_task(wrong[i].kind, wrong[i].data, NULL), HV_NOT_PERMITTED,
			     "%zu", i);
}

/* ---- the filter */

static bool holds(const void *message, const char *text)
{
	ProtobufCBinaryData packed = message_pack(message);
	bool found = memmem(packed.data, packed.len, text, strlen(text));

	free(packed.data);
	return found;
}

/* Returns whether the administrator's answer had the foreign VM. */
static bool filter(Hv__ControlResponse *r, const char *what)
{
	const struct view v = view_as(true);
	bool had = r->body_case && holds(r, THEIRS);

	sight_filter(&v, r);
	cr_assert(!holds(r, THEIRS) && !holds(r, uuid_of(THEIRS)), "%s", what);
	return had;
}

static bool shows_origin(const char *note)
{
	_cleanup_message_ Hv__ControlResponse *r = MESSAGE_NEW(control_response);

	r->body_case = HV__CONTROL_RESPONSE__BODY_VM_SHOW;
	r->vm_show = MESSAGE_NEW(vm_show_response);
	r->vm_show->vm = MESSAGE_NEW(vm_info);
	message_set(&r->vm_show->vm->name, "web1");
	message_set(&r->vm_show->origin, note);
	filter(r, note);
	return *r->vm_show->origin;
}

Test(grants, a_foreign_template_is_hidden_however_the_note_is_spelled)
{
	cr_assert(shows_origin("{\"template\":\"web1\"}") && shows_origin("{\"given\":[]}"));
	cr_assert(!shows_origin("{\"template\":\"" THEIRS "\"}"));
	cr_assert(!shows_origin("{\"template\": \"" THEIRS "\"}"));
	cr_assert(!shows_origin("{\"template\":\"" THEIRS "\","));
}

Test(grants, the_filter_alone_cleans_an_administrators_answers)
{
	unsigned had = 0;

	vm_set(w, THEIRS, "tags", "web");
	rule_add(w, "far", HV__RULE_KIND__RULE_APART, "web1 " THEIRS, "", true);
	vm_migrate(w, "web1", "host2");
	vm_reboot(w, THEIRS);
#define HANDLE(...)
#define ANSWER(BODY, name, Type, node, role)                                                       \
	for (int own = 0; own <= 1 && (role) == VIEWER; own++) {                                   \
		_cleanup_message_ Hv__ControlResponse *r = MESSAGE_NEW(control_response);          \
		_cleanup_message_ void *req =                                                      \
		    message_new(protobuf_c_message_descriptor_get_field_by_name(                   \
				    &hv__control_request__descriptor, #name)                       \
				    ->descriptor);                                                 \
		const struct view v = view_as(false);                                              \
                                                                                                   \
		name_vm(req, strcmp(#name, "vm_show") == 0 ? "name" : "vm",                        \
			own ? "web1" : THEIRS);                                                    \
		view_##name(&v, req, r);                                                           \
		had += filter(r, #name);                                                           \
	}
	REQUEST_LIST(ANSWER, HANDLE)
	ANSWER(EVENTS, events, , , VIEWER)
	cr_assert_geq(had, 12);
}

Test(grants, a_sentence_loses_foreign_names_but_no_ordinary_word)
{
	_cleanup_free_ char *text =
	    hv_xstrdup("the backup of web1 waits for '" THEIRS "', " THEIRS ".");
	struct view v;

	vm_add(w, "backup", 64, 0, false);
	v = view_as(true);
	sieve_sentence(&(struct sieve){.hides = sight_hides_word, .user = &v}, &text);
	cr_assert_str_eq(text, "the backup of web1 waits for '(another)', (another).");
}

Test(grants, the_relay_filters_a_hosts_reply)
{
	_cleanup_message_ Hv__QueryPlan *plan = MESSAGE_NEW(query_plan);
	_cleanup_message_ Hv__QueryReply *reply = MESSAGE_NEW(query_reply);
	Hv__ActionLine *lines[] = {
	    MESSAGE(ActionLine, action_line, m->uuid = vm(w, THEIRS)->uuid, m->user = "mark"),
	    MESSAGE(ActionLine, action_line, m->user = "mark"),
	    MESSAGE(ActionLine, action_line, m->uuid = vm(w, "web1")->uuid,
		    m->text = "for " THEIRS)};
	Hv__ActionLines all = HV__ACTION_LINES__INIT;
	const struct view v = view_as(true);

	plan->query = MESSAGE_NEW(query);
	plan->query->kind = HV_QUERY_ACTIONS;
	granted_query_plan(&v, plan);
	all.lines = lines;
	all.n_lines = ARRAY_SIZE(lines);
	reply->body = message_pack(&all.base);
	granted_reply(plan, reply);
	cr_assert(holds(reply, "for (another)") && !holds(reply, "mark"));
	plan->query->kind = HV_QUERY_FACTS;
	reply->body.len = 0;
	granted_reply(plan, reply);
	cr_assert_eq(reply->rc, HV_PROTOCOL, "a reply without a row is dropped");
}

/* ---- the trash */

static enum hv_rc ask_trash(uint32_t kind, const char *name)
{
	return query(kind, "", MESSAGE(TrashQuery, trash_query, m->uuid = (char *)uuid_of(name)));
}

static enum hv_rc untrash(const char *name)
{
	_cleanup_message_ Hv__VmFiles *files = MESSAGE_NEW(vm_files);
	_cleanup_message_ Hv__TrashReturn *back = MESSAGE_NEW(trash_return);

	message_set(&back->id, "0123456789");
	message_set(&back->uuid, uuid_of(name));
	back->record = MESSAGE_NEW(trash_record);
	back->record->attributes = MESSAGE_NEW(backup_source);
	files->from_trash = message_pack(&back->base);
	message_set(&files->folder, "/srv/vms/new");
	plan_seal(plan_seal_key(), DOMAIN(""), files);
	return prepare_task("untrash", files,
			    MESSAGE(VmAdd, vm_add, m->xml = DOMAIN(""), m->project = "red"));
}

Test(grants, only_its_owner_restores_or_deletes_an_entry_of_the_trash)
{
	vm_remove(w, "web1", true);
	all_succeed(w);
	cr_assert_null(vm(w, "web1"));
	grant("token:ann", "operator", "", THEIRS);
	cr_expect_eq(query(HV_QUERY_TRASH_LIST, "", NULL), HV_OK);
	cr_expect_eq(ask_trash(HV_QUERY_TRASH_PLAN, "web1"), HV_OK);
	cr_expect_eq(ask_trash(HV_QUERY_TRASH_EMPTY, "web1"), HV_OK);
	cr_expect_eq(untrash("web1"), HV_OK);
	cr_expect_eq(ask_trash(HV_QUERY_TRASH_PUT_BACK, "web1"), HV_NOT_PERMITTED);
	cr_expect_eq(ask_trash(HV_QUERY_TRASH_PLAN, THEIRS), HV_NOT_PERMITTED);
	cr_expect_eq(ask_trash(HV_QUERY_TRASH_EMPTY, THEIRS), HV_NOT_PERMITTED);
	cr_expect_eq(query(HV_QUERY_TRASH_EMPTY, "", NULL), HV_NOT_PERMITTED);
	cr_expect_eq(untrash(THEIRS), HV_NOT_PERMITTED);
	cr_expect_eq(
	    query(HV_QUERY_TRASH_LIST, "", MESSAGE(TrashQuery, trash_query, m->uuids = NEW_UUID)),
	    HV_NOT_PERMITTED);
}

Test(grants, the_relay_hides_foreign_entries_of_the_trash)
{
	_cleanup_message_ Hv__QueryPlan *plan = MESSAGE_NEW(query_plan);
	_cleanup_message_ Hv__QueryReply *reply = MESSAGE_NEW(query_reply);
	Hv__TrashEntry *entries[] = {
	    MESSAGE(TrashEntry, trash_entry, m->uuid = vm(w, THEIRS)->uuid, m->id = "mark"),
	    MESSAGE(TrashEntry, trash_entry, m->id = "mark"),
	    MESSAGE(TrashEntry, trash_entry, m->uuid = vm(w, "web1")->uuid, m->id = "mine")};
	Hv__TrashList all = HV__TRASH_LIST__INIT;
	const struct view v = view_as(true);

	plan->query = MESSAGE_NEW(query);
	plan->query->kind = HV_QUERY_TRASH_LIST;
	granted_query_plan(&v, plan);
	all.entries = entries;
	all.n_entries = ARRAY_SIZE(entries);
	all.unreadable = (char *[]){"/srv/mark"};
	all.n_unreadable = 1;
	reply->body = message_pack(&all.base);
	granted_reply(plan, reply);
	cr_assert(holds(reply, "mine") && !holds(reply, "mark"));
}
