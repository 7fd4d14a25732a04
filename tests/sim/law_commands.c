/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Random commands of every row, valid and not. They are filled by their descriptors, so a new row needs
 * nothing here: a field gets one of the words that its name suggests.
 */
#include "tests/sim/law_priv.h"

#include <string.h>

#define DEPTH_MAX 3
#define ANY_OF(r, list) (list)[prng_range(r, 0, ARRAY_SIZE(list) - 1)]
#define BODY(name) HV__COMMAND__BODY_##name

/* The first row that fits counts. `message` is the beginning of a type's name; '|' parts the words. */
/* clang-format off */
static const struct pool {
	const char *message, *field, *words;
	unsigned permille; /* that the field is set */
} pools[] = {
	{"Rule", "name", "r1|r2|r3", 1000}, {"Firewall", "name", "g1|g2|p1:g", 1000}, {"Project", "name", "p1|p2", 1000},
	{"BackupJob", "name", "j1|j2", 1000}, {"BackupTarget", "name", "t1|t2", 1000}, {"Access", "name", "ann|bob", 1000},
	{"Vm", "name", "VM", 1000}, {"GuestAccess", "name", "VM", 1000}, {"NicGuard", "name", "VM", 1000},
	{"BackupUpkeep", "name", "VM", 700}, {"", "name", "x1|x2", 1000},
	{"Grant", "vm", "VM", 300}, {"", "vm", "VM", 1000}, {"RuleAdd", "vms", "VM", 850}, {"ProjectAssign", "vms", "VM", 1000},
	{"Access", "vms", "VM", 100}, {"", "vms", "VM", 400}, {"", "excluded_vms", "VM", 100},
	{"Vm", "node", "HOST", 400}, {"", "node", "HOST", 1000}, {"", "nodes", "HOST", 300}, {"", "hosts", "HOST", 100},
	{"ProjectAssign", "project", "p1|p2", 800}, {"", "project", "p1|p2", 400}, {"", "projects", "p1|p2", 100},
	{"RuleAdd", "tags", "a|b", 150}, {"ProjectSet", "tags", "a|b", 0}, {"", "tags", "a|b", 400},
	{"", "allow", "tcp/22|any|udp/53,to=10.0.0.2|ping,from=tag:a", 400}, {"", "deny", "tcp/25,to=any", 100},
	{"", "target", "t1", 700}, {"", "schedule", "02:30", 1000}, {"", "time_zone", "UTC", 1000},
	{"BackupJobSet", "fields", "keep.daily|tags|all|paused", 1000}, {"", "location", "/srv/backups", 1000},
	{"", "password", "a-long-enough-password", 1000}, {"", "who", "token:ann|token:bob", 1000},
	{"", "role", "viewer|operator|owner|none", 900}, {"", "device", "bmc|pdu", 1000}, {"", "agent", "fence_sim", 1000},
	{"AccessToken", "hash", "HASH", 1000}, {"VmLock", "reason", "a job", 400}, {"ZoneSet", "zone", "east|west", 800},
	{"", "bridge", "br0|br1", 1000}, {"VmTask", "kind", "change|snapshot|delete|rename|template", 1000},
	{"GuestAccess", "what", "console", 1000}, {"", "site", "x1", 500},
};

static const char *const attributes[][2] = {
	{"tags", "a"}, {"tags", "b"}, {"tags", "a,b"}, {"tags-", "a"}, {"tags-", "b"}, {"live_migration", "off"},
	{"live_migration", "on"}, {"priority", "5"}, {"failback", "off"}, {"firewall", "g1"}, {"firewall", "none"},
	{"guard", "on"}, {"guard", "off"}, {"managed", "off"}, {"managed", "on"}, {"managed", "on"}, {"priority", "high"},
};
static const char *const settings[][2] = {
	{"placement", "count"}, {"placement", "pack"}, {"placement", "balanced"}, {"preemption", "on"}, {"maintenance_return", "off"},
	{"maintenance_return", "on"}, {"viewers", "staff"}, {"start_parallel", "1"}, {"placement", "nonsense"}, {"nosuch", "1"},
};
/* Every second command is one of these, because most effects come from them. */
static const Hv__Command__BodyCase frequent[] = {
	BODY(VM_START), BODY(VM_START), BODY(VM_STOP), BODY(VM_MIGRATE), BODY(VM_SET), BODY(VM_SET), BODY(VM_RESTART),
	BODY(RULE_ADD), BODY(RULE_ADD), BODY(RULE_ADD), BODY(RULE_REMOVE), BODY(NODE_DRAIN), BODY(NODE_RESUME), BODY(NODE_RESUME),
	BODY(FIREWALL_SET), BODY(PROJECT_ASSIGN), BODY(BACKUP_JOB_ADD), BODY(ARM),
};
/* clang-format on */

struct dice {
	struct law *l;
	struct prng *r;
};

static const struct pool *pool_of(const ProtobufCMessage *m, const ProtobufCFieldDescriptor *f)
{
	for (const struct pool *p = pools; p < pools + ARRAY_SIZE(pools); p++)
		if (text_starts(m->descriptor->short_name, p->message) &&
		    strcmp(p->field, f->name) == 0)
			return p;
	return NULL;
}

static char *any_word(const struct dice *d, const struct pool *p)
{
	size_t count = 1;
	const char *at = p->words;

	if (prng_chance(d->r, 30))
		return hv_xstrdup("nosuch");
	if (strcmp(at, "VM") == 0)
		return hv_xstrdup(
		    vms_of(&d->l->s)->name[prng_range(d->r, 0, (uint64_t)d->l->n_vms - 1)]);
	if (strcmp(at, "HOST") == 0)
		return hv_xstrdup(d->l->s.hosts[prng_range(d->r, 0, d->l->s.n - 1)].name);
	if (strcmp(at, "HASH") == 0)
		return hv_xasprintf("%064u", (unsigned)prng_range(d->r, 1, 1000000));
	for (const char *bar = at; (bar = strchr(bar, '|')); bar++)
		count++;
	for (uint64_t skipped = prng_range(d->r, 0, count - 1); skipped; skipped--)
		at = strchr(at, '|') + 1;
	return hv_xstrndup(at, strcspn(at, "|"));
}

static void append(ProtobufCMessage *m, const ProtobufCFieldDescriptor *f, void *item)
{
	size_t *count = (size_t *)((char *)m + f->quantifier_offset);
	void ***items = (void ***)((char *)m + f->offset);

	if (f->label != PROTOBUF_C_LABEL_REPEATED) {
		*(void **)items = item;
		return;
	}
	*items = hv_xrealloc(*items, *count + 1, sizeof(void *));
	(*items)[(*count)++] = item;
}

static ProtobufCMessage *any_message(const struct dice *d, const ProtobufCMessageDescriptor *type,
				     unsigned depth);

static void fill(const struct dice *d, ProtobufCMessage *m, const ProtobufCFieldDescriptor *f,
		 unsigned depth)
{
	const bool repeated = f->label == PROTOBUF_C_LABEL_REPEATED;
	const struct pool *p = f->type == PROTOBUF_C_TYPE_STRING ? pool_of(m, f) : NULL;
	void *member = (char *)m + f->offset;

	if (p && prng_chance(d->r, p->permille))
		for (uint64_t n = repeated ? prng_range(d->r, 1, 2) : 1; n; n--)
			append(m, f, any_word(d, p));
	if (f->type == PROTOBUF_C_TYPE_MESSAGE && depth < DEPTH_MAX &&
	    prng_chance(d->r, repeated ? 100 : 800))
		append(m, f, any_message(d, f->descriptor, depth + 1));
	if (f->type == PROTOBUF_C_TYPE_BOOL && !repeated)
		*(protobuf_c_boolean *)member = prng_chance(d->r, 200);
	if ((f->type == PROTOBUF_C_TYPE_UINT32 || f->type == PROTOBUF_C_TYPE_ENUM) && !repeated &&
	    prng_chance(d->r, 100))
		*(uint32_t *)member = (uint32_t)prng_range(d->r, 1, 3);
}

static ProtobufCMessage *any_message(const struct dice *d, const ProtobufCMessageDescriptor *type,
				     unsigned depth)
{
	ProtobufCMessage *m = message_new(type);

	for (unsigned i = 0; i < type->n_fields; i++)
		if (!(type->fields[i].flags & PROTOBUF_C_FIELD_FLAG_ONEOF))
			fill(d, m, &type->fields[i], depth);
	return m;
}

/* ---- fields that must fit each other */

static void fit_rule(const struct dice *d, Hv__RuleAdd *add)
{
	static const struct pool vm = {.words = "VM"}, host = {.words = "HOST"};
	bool has_hosts;

	add->kind =
	    (Hv__RuleKind)prng_range(d->r, HV__RULE_KIND__RULE_NODES, HV__RULE_KIND__RULE_AFTER);
	has_hosts = add->kind == HV__RULE_KIND__RULE_NODES || add->kind == HV__RULE_KIND__RULE_BAN;
	add->hard = prng_chance(d->r, 700);
	add->mandatory = add->agent = false;
	add->delay_s = add->limit_s = 0;
	if (add->n_vms)
		message_set(&add->tags, "");
	if (!has_hosts && add->n_vms == 1)
		MESSAGE_APPEND(add, vms, any_word(d, &vm));
	if (has_hosts && !add->n_nodes) {
		MESSAGE_APPEND(add, nodes, MESSAGE_NEW(rule_node));
		add->nodes[0]->node = any_word(d, &host);
	}
}

static void fit(const struct dice *d, Hv__Command *cmd)
{
	const char *const *attribute = ANY_OF(d->r, attributes), *const *setting =
								     ANY_OF(d->r, settings);

	if (cmd->body_case == BODY(VM_SET)) {
		if (!cmd->vm_set->n_attributes)
			MESSAGE_APPEND(cmd->vm_set, attributes, MESSAGE_NEW(key_value));
		message_set(&cmd->vm_set->attributes[0]->key, attribute[0]);
		message_set(&cmd->vm_set->attributes[0]->value, attribute[1]);
	}
	if (cmd->body_case == BODY(SETTING_SET)) {
		message_set(&cmd->setting_set->key, setting[0]);
		message_set(&cmd->setting_set->value, setting[1]);
	}
	if (cmd->body_case == BODY(RULE_ADD))
		fit_rule(d, cmd->rule_add);
	if (cmd->body_case == BODY(PROJECT_SET))
		cmd->project_set->adds = prng_chance(d->r, 800);
	if (cmd->body_case == BODY(FIREWALL_SET))
		cmd->firewall_set->adds = prng_chance(d->r, 400);
	if (cmd->body_case == BODY(ARM))
		cmd->arm->disarm = prng_chance(d->r, 60);
}

Hv__Command *law_command_of(struct law *l, struct prng *r, Hv__Command__BodyCase body)
{
	const struct dice d = {l, r};
	const ProtobufCFieldDescriptor *f =
	    protobuf_c_message_descriptor_get_field(&hv__command__descriptor, body);
	Hv__Command *cmd = MESSAGE_NEW(command);

	cmd->body_case = body;
	append(&cmd->base, f, any_message(&d, f->descriptor, 0));
	fit(&d, cmd);
	return cmd;
}

Hv__Command *law_any_command(struct law *l, struct prng *r, uint64_t number)
{
	const ProtobufCMessageDescriptor *type = &hv__command__descriptor;
	Hv__Command__BodyCase bodies[256];
	size_t count = 0;

	for (unsigned i = 0; i < type->n_fields; i++)
		if (type->fields[i].flags & PROTOBUF_C_FIELD_FLAG_ONEOF)
			bodies[count++] = (Hv__Command__BodyCase)type->fields[i].id;
	hv_assert(count);
	return law_command_of(l, r, number % 2 ? bodies[number / 2 % count] : ANY_OF(r, frequent));
}
