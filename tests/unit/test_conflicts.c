/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The answer to each command about a VM in each condition, against conflicts.golden.
 * With HV_REWRITE=1 that file and doc/reference/conflicts.md are written instead.
 * Conditions are planted, alone and in pairs. The answers of level 17 are those of its release.
 */
#include "resource/controller/conflict_list.h"
#include "tests/unit/local_world.h"

#include "base/text.h"
#include "proto/message.h"
#include "proto/tags.h"
#include "proto/vmfiles.pb-c.h"
#include "resource/controller/admin.h"
#include "resource/controller/task/task_kind.h"
#include "resource/state/operation.h"

#define IS(word) (strcmp(name, word) == 0)

/* clang-format off */
static const char *const conditions[] = {
	"plain", "host-copy", "host-failover", "host-leftovers", "site-none", "site-source", "site-taken",
	"site-handing", "site-taking", "site-superseded", "site-copy", "site-partial", "site-ended",
	"site-kept", "site-closed", "test", "fill", "task", "held", "unmanaged", "locked", "saved", "doubt",
	"template", "cloned", "clone-snapshot", "half-reverted", "snapshots", "removing", "starting",
	"wanted", "claimed", "peer-ended", "peer-removed"};

/* A body of Command, or a kind of task with its data; then fields as PATH=VALUE. +PATH adds an item. */
#define RESTORE "replace backup.target=nas backup.uuid=UUID replacement.xml=x stop_first=1"
static const char *const commands[] = {
	"vm_start", "vm_start node=host1", "vm_start node=host2 force=1", "vm_stop", "vm_pause",
	"vm_resume", "vm_reset", "vm_reboot", "vm_restart", "vm_save", "vm_migrate node=host3", "vm_overlay",
	"vm_lock reason=why", "vm_lock", "vm_remove stop_first=1", "vm_backup target=nas",
	"guest_access what=console",
	"vm_set attributes.key=priority attributes.value=1",
	"vm_set attributes.key=backup_skip attributes.value=vdb",
	"vm_set attributes.key=managed attributes.value=on",
	"vm_set attributes.key=managed attributes.value=off",
	"replica_add site=west link=l", "replica_add site=host2 to_host=1 link=l", "replica_set",
	"replica_remove", "replica_switch how=0", "replica_switch how=1", "replica_switch how=2",
	"clone", "clone live=1", "template", "template undo=1", RESTORE,
	(RESTORE " replacement.keeps_disks=1"), "fill", "abandon stop_first=1", "export",
	"rename name=new xml=x", "delete stop_first=1", "discard", "change verb=nic_add",
	"change verb=disk_add", "change verb=disk_remove old_file=/x", "resize",
	"move volumes.from=/x place=/srv/own", "carry", "snapshot action=0 name=new",
	"snapshot action=1 name=old", "snapshot action=2 name=old", "snapshot action=3",
	"snapshot action=4",
	"vm_start node=none", "vm_migrate node=none", "vm_backup target=none", "replica_add site=none",
	"vm_set attributes.key=managed attributes.value=bad",
	"vm_set attributes.key=priority attributes.value=1 +attributes.key=managed attributes.value=off",
	"vm_set attributes.key=managed attributes.value=off +attributes.key=none attributes.value=1",
	"vm_remove", "delete", "move", "clone thin=1", "clone snapshot=none", "clone tests_replica=1",
	"clone tests_replica=1 node=none", "template node=none",
	"change verb=disk_remove old_file=/x mem_mib=999999999"};
/* clang-format on */

/* ---- conditions */

static void plant_role(struct vm *db, const char *name)
{
	struct vm_replica *r = db->replica = hv_xcalloc(1, sizeof(*r));

	db->n_replica = 1;
	text_set(&r->site, "west");
	text_set(&r->ca, "ca");
	text_set(&r->link, "l");
	r->role = IS("none")	     ? ROLE(NONE)
		  : IS("source")     ? ROLE(SOURCE)
		  : IS("taken")	     ? ROLE(TAKEN)
		  : IS("handing")    ? ROLE(HANDING_OVER)
		  : IS("taking")     ? ROLE(TAKING_OVER)
		  : IS("superseded") ? ROLE(SUPERSEDED)
				     : ROLE(COPY);
	r->their_role = ROLE(COPY);
	r->whole = !IS("partial");
	r->removed = IS("ended") || IS("kept") || IS("closed");
	r->keeper = IS("kept");
	r->closed = IS("closed");
}

static void plant_copy(struct vm *db, const char *name)
{
	struct host_copy *k = db->copy = hv_xcalloc(1, sizeof(*k));

	db->n_copy = 1;
	k->source = 1;
	k->host = IS("leftovers") ? 0 : 2;
	k->phase = IS("failover") ? COPY_CLOSING : COPY_KEPT;
	k->holders = hv_xcalloc(1, sizeof(*k->holders));
	*k->holders = (struct copy_holder){.node = 2, .has_old_disks = true};
	k->n_holders = IS("leftovers");
}

static void plant_task(struct cluster *c, struct vm *of, const char *kind, const char *step_name)
{
	_cleanup_message_ Hv__VmFiles *files = MESSAGE_NEW(vm_files);
	struct vm_task *t = of->task = hv_xcalloc(1, sizeof(*t));
	ProtobufCBinaryData data;

	files->fill = MESSAGE_NEW(fill);
	files->fill->source = MESSAGE_NEW(backup_source);
	data = message_pack(&files->base);
	t->data = content_new(data.data, data.len);
	free(data.data);
	of->n_task = 1;
	text_set(&t->kind, kind);
	text_set(&t->step, step_name);
	text_set(&t->summary, kind);
	t->op = op_begin(c, &(struct op_spec){.kind = OP_VM_TASK, .vm = of}, NULL)->id;
	t->flags = strcmp(kind, "fill") == 0 ? STEP_FILLS : 0;
	t->shares_other = strcmp(kind, "clone") == 0;
	text_set_optional(&t->other, t->shares_other ? uuid_of("db") : "");
	set_add(&c->tasks, of);
}

static void plant_claim(struct cluster *c, struct vm *of)
{
	if (!of->task)
		plant_task(c, of, "export", "copy");
	of->task->claims = hv_xcalloc(1, sizeof(char *));
	of->task->claims[of->task->n_claims++] = hv_xstrdup("/claimed");
}

static void plant(struct cluster *c, const char *name)
{
	struct vm *db = vm_find_name(c, "db");

	if (text_starts(name, "site-"))
		plant_role(db, text_after(name, "site-"));
	if (text_starts(name, "host-"))
		plant_copy(db, text_after(name, "host-"));
	if (IS("fill") || IS("task"))
		plant_task(c, db, IS("fill") ? "fill" : "export", "backup-fill");
	if (text_starts(name, "clone"))
		plant_task(c, vm_find_name(c, "kid"), "clone",
			   IS("cloned") ? "copy" : "take-snapshot");
	if (IS("locked"))
		text_set(&db->lock, "why");
	if (IS("saved"))
		text_set(&db->saved.file, "db.save");
	if (IS("snapshots") || IS("half-reverted"))
		snapshot_add(&db->snapshots, "old")->definition =
		    snapshot_file_add(&db->snapshots, OWN "/old.xml", NULL, 0)->id;
	if (IS("claimed"))
		plant_claim(c, vm_find_name(c, "kid"));
	if (IS("starting") && db->node)
		db->state = VM_STARTING;
	if (IS("wanted"))
		db->intent = INTENT_STARTED;
	c->sites.peers->ended |= IS("peer-ended");
	c->sites.peers->forget_us |= IS("peer-removed");
	db->removing |= IS("removing");
	db->held_by_task |= IS("held");
	db->tests_replica |= IS("test");
	db->managed &= !IS("unmanaged");
	db->find_overlays |= IS("doubt");
	db->is_template |= IS("template");
	db->snapshots.half_reverted |= IS("half-reverted");
}

/* Conditions of one family exclude each other, since each refuses what leads to the other. */
static bool can_meet(const char *a, const char *b)
{
	static const char *const families[] = {"host,site",
					       "fill,task,held,unmanaged",
					       "fill,task,held,locked,removing",
					       "fill,saved",
					       "cloned,clone",
					       "half,snapshots"};
	_cleanup_free_ char *first = hv_xstrndup(a, strcspn(a, "-"));
	_cleanup_free_ char *second = hv_xstrndup(b, strcspn(b, "-"));

	for (size_t i = 0; i < ARRAY_SIZE(families); i++)
		if (tags_have(families[i], first) && tags_have(families[i], second))
			return false;
	return true;
}

static void plant_site_and_target(struct cluster *c)
{
	c->sites.peers = hv_xcalloc(1, sizeof(*c->sites.peers));
	c->backups.targets = hv_xcalloc(1, sizeof(*c->backups.targets));
	c->sites.n_peers = c->backups.n_targets = 1;
	text_set(&c->sites.peers->name, "west");
	text_set(&c->sites.peers->ca, "ca");
	text_set(&c->backups.targets->name, "nas");
}

/* ---- commands */

/* In a list, the last item is meant. False: there is no such field. */
static bool put(ProtobufCMessage *m, const char *path, const char *value)
{
	bool adds = *path == '+';
	_cleanup_free_ char *name = hv_xstrndup(path + adds, strcspn(path + adds, ".="));
	const ProtobufCFieldDescriptor *f =
	    protobuf_c_message_descriptor_get_field_by_name(m->descriptor, name);
	void *at;

	if (!f)
		return false;
	at = (char *)m + f->offset;
	if (f->label == PROTOBUF_C_LABEL_REPEATED) {
		size_t *count = (size_t *)((char *)m + f->quantifier_offset);

		if (!*count)
			*(void **)at = hv_xcalloc(2, sizeof(void *));
		*count += adds || !*count;
		at = *(void ***)at + *count - 1;
	}
	if (f->type == PROTOBUF_C_TYPE_MESSAGE) {
		if (!*(void **)at)
			*(void **)at = message_new(f->descriptor);
		return put(*(void **)at, path + adds + strlen(name) + 1, value);
	}
	if (f->type == PROTOBUF_C_TYPE_STRING)
		message_set(at, strcmp(value, "UUID") == 0 ? uuid_of("db") : value);
	else
		*(int *)at = (int)strtol(value, NULL, 10);
	if (IS("verb"))
		(*(char **)at)[strcspn(value, "_")] = ' ';
	return true;
}

static void put_all(ProtobufCMessage *m, char *words)
{
	for (const char *word; (word = strsep(&words, " "));)
		hv_assert(put(m, word, word + strcspn(word, "=") + 1));
}

static void fill_task(Hv__VmTask *task, const char *name, char *words)
{
	_cleanup_message_ ProtobufCMessage *data = message_new(task_kind_find(name)->data);

	put_all(&task->base, (char[]){"claims=/claimed"});
	message_set(&task->node, IS("carry") ? "host3" : "");
	for (const char *word; (word = strsep(&words, " "));) {
		const char *value = word + strcspn(word, "=") + 1;

		hv_assert(put(data, word, value) || put(&task->base, word, value));
	}
	if (IS("rename"))
		((Hv__VmRename *)data)->former_xml_sum = (ProtobufCBinaryData){
		    CONTENT_NAME_LEN, hv_xmemdup(vm(w, "db")->xml->name, CONTENT_NAME_LEN)};
	task->data = message_pack(data);
	message_set(&task->kind, name);
	if (!IS("clone"))
		return;
	put_all(&task->base, (char[]){"name=new other=db new_uuid=1 create.name=new create.xml=x"});
	message_set(&task->create->uuid, uuid_of("new"));
}

static Hv__Command *command_of(const char *line)
{
	_cleanup_free_ char *copy = hv_xstrdup(line);
	char *words = copy;
	const char *name = strsep(&words, " ");
	const ProtobufCFieldDescriptor *f = protobuf_c_message_descriptor_get_field_by_name(
	    &hv__command__descriptor, task_kind_find(name) ? "vm_task" : name);
	ProtobufCMessage *body = message_new(f->descriptor);
	Hv__Command *cmd = MESSAGE_NEW(command);

	cmd->body_case = (Hv__Command__BodyCase)f->id;
	cmd->vm_task = (Hv__VmTask *)body; /* of a union */
	hv_assert(put(body, "name", "db") || put(body, "vm", "db") || put(body, "vms", "db"));
	if (task_kind_find(name))
		fill_task(cmd->vm_task, name, words);
	else
		put_all(body, words);
	return cmd;
}

static const char *answer_to(const struct image *state, const char *condition, const char *second,
			     const char *line)
{
	_cleanup_message_ Hv__Command *cmd = command_of(line);
	struct cluster *c = brain_copy(state);
	Hv__Event ev = HV__EVENT__INIT;

	action_list_clear(&w->out);
	c->out = &w->out;
	plant_site_and_target(c);
	plant(c, condition);
	plant(c, second);
	ev.body_case = HV__EVENT__BODY_COMMAND;
	ev.command = cmd;
	admin_command(c, &ev);
	cluster_free(c);
	return hv_rc_name(w->out.items[w->out.count - 1].rc);
}

/* ---- the files */

/* Of two conditions with different answers `alone`, the first one answers, unless the pair is printed. */
static void print_pairs(struct buffer *b, const struct image *state, const char *line,
			const char *const *alone)
{
	for (size_t i = 0; i < ARRAY_SIZE(conditions); i++) {
		for (size_t k = i + 1; k < ARRAY_SIZE(conditions); k++) {
			bool differ = alone[i] && alone[k] && strcmp(alone[i], alone[k]) != 0;
			const char *rc;

			if (!differ || !can_meet(conditions[i], conditions[k]))
				continue;
			rc = answer_to(state, conditions[i], conditions[k], line);
			if (strcmp(rc, alone[i]) != 0)
				buffer_printf(b, " %s+%s=%s", conditions[i], conditions[k], rc);
		}
	}
}

/* Conditions that do not change the answer are left out. */
static void print_answers(struct buffer *b, uint32_t level)
{
	struct image *state = brain_encode(w->c);

	for (size_t i = 0; i < ARRAY_SIZE(commands); i++) {
		const char *plain = answer_to(state, "plain", "plain", commands[i]);
		const char *alone[ARRAY_SIZE(conditions)];

		buffer_printf(b, "%u %s, %s: %s;", level, vm_state_name(vm(w, "db")->state),
			      commands[i], plain);
		for (size_t k = 0; k < ARRAY_SIZE(conditions); k++) {
			const char *rc = answer_to(state, conditions[k], "plain", commands[i]);

			alone[k] = strcmp(rc, plain) != 0 ? rc : NULL;
			if (alone[k])
				buffer_printf(b, " %s=%s", conditions[k], rc);
		}
		if (level == 17)
			print_pairs(b, state, commands[i], alone);
		buffer_printf(b, "\n");
	}
	image_unref(state);
}

static void assert_file(const char *path, const struct buffer *b)
{
	_cleanup_free_ char *stored = hv_xcalloc(1, b->len + 2);
	FILE *f = fopen(path, getenv("HV_REWRITE") ? "w+" : "r");
	size_t len;

	cr_assert(f, "%s", path);
	if (getenv("HV_REWRITE"))
		fputs(b->data, f);
	cr_assert_eq(fseek(f, 0, SEEK_SET), 0);
	len = fread(stored, 1, b->len + 1, f);
	fclose(f);
	cr_assert(len == b->len && strcmp(stored, b->data) == 0,
		  "%s differs: run this test with HV_REWRITE=1, and read the diff", path);
}

Test(conflicts, each_pair_has_its_recorded_answer)
{
	_cleanup_buffer_ struct buffer b = {0};

	for (uint32_t level = 17; level <= 18; level++) {
		setup_in(world_of_level(3, level));
		vm_add(w, "kid", 1, 0, false);
		print_answers(&b, level);
		vm_stop(w, "db", true);
		all_succeed(w);
		print_answers(&b, level);
		teardown();
	}
	assert_file(SOURCE "/tests/unit/conflicts.golden", &b);
}

Test(conflicts, a_refusal_names_the_condition, .init = setup, .fini = teardown)
{
	vm_lock(w, "db", "a backup");
	vm_stop(w, "db", false);
	assert_refused("is locked: a backup");
}

static const struct {
	const char *cells, *words;
} effects[] = {
#define X(name, cells, words) {cells, words},
    EFFECT_LIST(X)
#undef X
};

static void print_cell(struct buffer *b, size_t column, const char *verdicts)
{
	_cleanup_buffer_ struct buffer list = {0};

	for (size_t i = 0; i < ARRAY_SIZE(effects); i++) {
		cr_assert(strchr(".xlgopqrw?", effects[i].cells[column]), "%s", effects[i].words);
		if (strchr(verdicts, effects[i].cells[column]))
			buffer_join(&list, "; ", "%s", effects[i].words);
	}
	buffer_printf(b, " %s |", list.len ? list.data : "-");
}

Test(conflicts, the_manual_has_the_table)
{
	static const char *const words[] = {
#define X(name, group, refusal, text, test) text,
	    VM_CONDITION_LIST(X)
#undef X
	};
	_cleanup_buffer_ struct buffer b = {0};

	buffer_printf(&b, "# What works with what\n\n"
			  "<!-- generated from resource/controller/conflict_list.h -->\n"
			  "Several rows may apply to one VM. A command may also need the VM "
			  "running or stopped.\n\n"
			  "| While the VM | refused | may wait or be refused |\n|---|---|---|\n");
	for (size_t i = 0, column = 0; i < ARRAY_SIZE(words); i++, column++) {
		column += effects[0].cells[column] == ' ';
		buffer_printf(&b, "| %s |", words[i]);
		print_cell(&b, column, "xlg");
		print_cell(&b, column, "?qr");
		buffer_printf(&b, "\n");
	}
	assert_file(SOURCE "/doc/reference/conflicts.md", &b);
}
