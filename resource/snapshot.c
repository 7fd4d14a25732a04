/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The state as an image, and back. The fields are in state_fields.c; here are the lists of the
 * cluster and what must hold between their items. Nothing in an image is trusted: the digest must
 * come out as written, and brain_check() must agree.
 */
#include "resource/brain.h"

#include "resource/placement/rule.h"
#include "resource/placement/storage.h"
#include "resource/state/cluster_priv.h"
#include "resource/state/firewall.h"
#include "resource/state/format1.h"
#include "resource/state/journal.h"
#include "resource/state/lun.h"
#include "resource/state/snapshot_vms.h"
#include "resource/state/state_fields.h"
#include "resource/state/storage_list.h"

/* Numbers of the cluster's own, beside its fields. They keep their meaning for ever. */
enum {
	PART_FORMAT = 1,
	PART_LEVEL = 5, /* a field of record_cluster */
	PART_DIGEST = 6,
	PART_NODE = 10,
	PART_VM = SNAPSHOT_VM,
	PART_OP = 12,
	PART_JOURNAL = 13,
	PART_FAILOVER = 14,
	PART_SETTING = 15,
	PART_NEXT_JOURNAL = 16,
	PART_RULE = 17,
	PART_DOWNTIME_PAGE = 440,
	PART_ALERT = 441,
	PART_STORAGE = 700,
	PART_SUM = 2000, /* the last one: of all bytes before it; not in format 1 */
};

/* ---- encode */

/* `head` has the cluster's own fields. */
static void put_before_vms(struct record_writer *w, const struct cluster *c,
			   const struct cluster *head)
{
	record_put_number(w, PART_FORMAT, RECORD_FORMAT);
	record_put(w, &record_cluster, head);
	record_put_number(w, PART_DIGEST, cluster_digest(c));
	for (size_t i = 0; i < c->n_nodes; i++)
		record_put_item(w, PART_NODE, &record_node, c->nodes[i]);
}

static struct image *put_after_vms(struct record_writer *w, const struct cluster *c, bool whole)
{
	for (size_t i = 0; i < c->ops.count; i++)
		if (whole || cluster_op_at(c, i)->state == OP_RUNNING)
			record_put_item(w, PART_OP, &record_operation, cluster_op_at(c, i));
	for (uint64_t id = c->journal_first; whole && id < c->journal_next; id++)
		record_put_item(w, PART_JOURNAL, &record_journal_line, cluster_journal(c, id));
	for (size_t i = 0; i < c->n_failovers; i++)
		record_put_item(w, PART_FAILOVER, &record_failover, c->failovers[i]);
	for (size_t i = 0; i < c->n_settings; i++)
		record_put_item(w, PART_SETTING, &record_option, &c->settings[i]);
	record_put_number(w, PART_NEXT_JOURNAL, c->journal_next);
	for (size_t i = 0; whole && i < c->n_rules; i++)
		record_put_item(w, PART_RULE, &record_rule, c->rules[i]);
	for (uint32_t i = 0; i < DOWNTIME_PAGES; i++)
		if (c->downtime_pages[i])
			record_put_item(w, PART_DOWNTIME_PAGE, &record_downtime_page,
					&(struct downtime_page){i, c->downtime_pages[i]});
	for (size_t i = 0; i < c->alert_queue.count; i++)
		record_put_item(w, PART_ALERT, &record_alert, c->alert_queue.items[i]);
	for (size_t i = 0; i < c->storages.count; i++)
		record_put_item(w, PART_STORAGE, &record_storage, c->storages.items[i]);
	record_put_number(w, PART_SUM, record_hash_bytes(0, w->data, w->len) | 1);
	return image_new(hv_xrealloc(w->data, w->len, 1), w->len, w->contents, w->n_contents);
}

struct image *brain_encode(const struct cluster *c)
{
	struct record_writer w = {0};
	struct image *image;

	snapshot_make_room(c, &w);
	put_before_vms(&w, c, c);
	snapshot_put_vms(c, &w);
	image = put_after_vms(&w, c, true);
	snapshot_written(c, image);
	return image;
}

struct image *brain_encode_excerpt(const struct cluster *c, const struct excerpt *e)
{
	_cleanup_free_ struct cluster *head = hv_xmemdup(c, sizeof(*c));
	_cleanup_free_ struct firewall_group *groups =
	    hv_xcalloc(e->groups.count + 1, sizeof(*groups));
	struct record_writer w = {0};

	head->firewall = (struct firewall){.groups = groups};
	for (size_t i = 0; i < e->groups.count; i++)
		if (cluster_firewall_group(c, e->groups.at[i]))
			groups[head->firewall.n_groups++] =
			    *cluster_firewall_group(c, e->groups.at[i]);
	put_before_vms(&w, c, head);
	for (size_t i = 0; i < e->vms.count; i++)
		record_put_item(&w, PART_VM, &record_vm, e->vms.items[i]);
	return put_after_vms(&w, c, false);
}

void brain_redact(struct cluster *c, struct secrets *found)
{
	record_redact(&record_cluster, c, found);
	for (size_t i = 0; i < c->n_nodes; i++)
		record_redact(&record_node, c->nodes[i], found);
	for (size_t i = 0; i < c->vms.count; i++)
		record_redact(&record_vm, c->vms.items[i], found);
	for (size_t i = 0; i < c->ops.count; i++)
		record_redact(&record_operation, c->ops.items[i], found);
	for (size_t i = 0; i < c->n_failovers; i++)
		record_redact(&record_failover, c->failovers[i], found);
	for (size_t i = 0; i < c->n_rules; i++)
		record_redact(&record_rule, c->rules[i], found);
	for (size_t i = 0; i < c->alert_queue.count; i++)
		record_redact(&record_alert, c->alert_queue.items[i], found);
	for (size_t i = 0; i < c->storages.count; i++)
		record_redact(&record_storage, c->storages.items[i], found);
}

/* ---- decode: one item. Each returns NULL, or why not. */

static const char *get_node(struct cluster *c, struct record_reader *r, struct record_bytes in)
{
	struct node *n = node_new();
	const char *why = record_get(r, &record_node, in, n);

	if (!why && (node_find_name(c, n->name) || !storage_faults_ascend(n)))
		why = "snapshot: a host twice, or its storage is not in order";
	if (!why && node_index(c, n))
		return NULL;
	node_free(n);
	return why ? why : "snapshot: a host twice, or too many";
}

static const char *get_vm(struct cluster *c, struct record_reader *r, struct record_bytes in)
{
	struct vm *vm = vm_new();
	const char *why = record_get(r, &record_vm, in, vm);

	if (!why && !storage_paths_valid(vm->storage, vm->n_storage))
		why = "snapshot: bad storage of a VM";
	if (!why && vm_index(c, vm))
		return NULL;
	vm_free(vm);
	return why ? why : "snapshot: a VM twice";
}

static const char *get_rule(struct cluster *c, struct record_reader *r, struct record_bytes in)
{
	struct rule *rule = hv_xcalloc(1, sizeof(*rule));
	const char *why = record_get(r, &record_rule, in, rule);

	for (size_t i = 0; !why && i < rule->n_vms; i++) {
		if (!vm_get(c, rule->vms[i]))
			why = "snapshot: a rule speaks of an unknown VM";
		for (size_t k = 0; k < i; k++)
			if (strcmp(rule->vms[i], rule->vms[k]) == 0)
				why = "snapshot: a VM twice in a rule";
	}
	for (size_t i = 0; !why && i < rule->n_nodes; i++)
		if (!node_get(c, rule->nodes[i].node))
			why = "snapshot: a rule speaks of an unknown host";
	if (!why && rule_index(c, rule))
		return NULL;
	rule_free(rule);
	return why ? why : "snapshot: a rule twice, or too many";
}

/* What its kind needs: everyone relies on it. */
static bool op_complete(const struct operation *op)
{
	const struct op_kind_info *kind = op_kind_info(op->kind);
	uint32_t has = (op->vm ? OP_HAS_VM : 0) | (op->node ? OP_HAS_NODE : 0) |
		       (op->target ? OP_HAS_TARGET : 0) | (op->victim ? OP_HAS_VICTIM : 0) |
		       (op->device ? OP_HAS_DEVICE : 0);

	return kind && !(kind->traits & OP_HAS_ALL & ~has);
}

static const char *get_op(struct cluster *c, struct record_reader *r, struct record_bytes in)
{
	struct operation *op = hv_xcalloc(1, sizeof(*op));
	const char *why = record_get(r, &record_operation, in, op);

	if (why || !op->id || op->id / 4096 > c->index || !op_complete(op) ||
	    !set_add(&c->ops, op)) {
		op_free(op);
		return why ? why : "snapshot: an operation twice, without id or incomplete";
	}
	op_touch(c, op);
	if (op->state == OP_RUNNING)
		op_index(c, op, +1);
	else
		op_restore_ended(c, op);
	return NULL;
}

static const char *get_journal(struct cluster *c, struct record_reader *r, struct record_bytes in)
{
	struct journal_line l = {0};
	const char *why = record_get(r, &record_journal_line, in, &l);

	if (!why && c->journal_first == c->journal_next)
		c->journal_first = c->journal_next = l.id;
	if (!why && l.id != c->journal_next)
		why = "snapshot: the journal has a gap";
	if (!why)
		journal_keep(c, &l);
	record_clear(&record_journal_line, &l);
	return why;
}

static const char *get_failover(struct cluster *c, struct record_reader *r, struct record_bytes in)
{
	struct failover *f;

	if (c->n_failovers == HV_MAX_FAILOVERS)
		return "snapshot: too many fail-overs";
	f = hv_xcalloc(1, sizeof(*f));
	f->touched = true;
	c->failovers[c->n_failovers++] = f;
	return record_get(r, &record_failover, in, f);
}

static const char *get_setting(struct cluster *c, struct record_reader *r, struct record_bytes in)
{
	struct option o = {0};
	const char *why = record_get(r, &record_option, in, &o);

	if (!why && !setting_restore(c, o.key, o.value))
		why = "snapshot: unknown setting or bad value";
	record_clear(&record_option, &o);
	return why;
}

static const char *get_downtime_page(struct cluster *c, struct record_reader *r,
				     struct record_bytes in)
{
	struct downtime_page page = {0};
	const char *why = record_get(r, &record_downtime_page, in, &page);

	if (!why && (c->downtime_pages[page.place] || !downtime_page_valid(page.outages)))
		why = record_downtime_page.what;
	if (!why)
		c->downtime_pages[page.place] = steal_ptr(page.outages);
	record_clear(&record_downtime_page, &page);
	return why;
}

static const char *get_alert(struct cluster *c, struct record_reader *r, struct record_bytes in)
{
	struct alert *a = hv_xcalloc(1, sizeof(*a));
	const char *why = record_get(r, &record_alert, in, a);

	if (!why && a->id && a->id <= c->alerts.last_id && set_add(&c->alert_queue, a))
		return NULL;
	alert_free(a);
	return record_alert.what;
}

static const char *get_storage(struct cluster *c, struct record_reader *r, struct record_bytes in)
{
	struct storage *s = hv_xcalloc(1, sizeof(*s));
	bool good = !record_get(r, &record_storage, in, s) && hv_name_valid(s->name) &&
		    storage_place_valid(s->place) &&
		    (s->source == NULL) == (storage_kind_has(s->kind, NEEDS_KEY)
						? s->automatic
						: !storage_kind_has(s->kind, NEEDS_MOUNT));

	for (size_t i = 0; good && i < s->n_sights; i++)
		good = node_get(c, s->sights[i].node) &&
		       (!i || s->sights[i - 1].node < s->sights[i].node);
	if (good && storage_index(c, s))
		return NULL;
	storage_free(s);
	return record_storage.what;
}

/* ---- decode: the whole */

/* In this order: what is spoken of is there. */
static const struct state_part {
	uint32_t number;
	size_t most;
	const char *(*get)(struct cluster *c, struct record_reader *r, struct record_bytes in);
} parts[] = {
    {PART_NODE, HV_MAX_NODES, get_node},
    {PART_VM, HV_MAX_VMS, get_vm},
    {PART_RULE, HV_MAX_RULES, get_rule},
    {PART_OP, HV_MAX_OPS + HV_MAX_ENDED_OPS, get_op},
    {PART_JOURNAL, HV_MAX_JOURNAL, get_journal},
    {PART_FAILOVER, HV_MAX_FAILOVERS, get_failover},
    {PART_SETTING, HV_MAX_SETTINGS, get_setting},
    {PART_DOWNTIME_PAGE, DOWNTIME_PAGES, get_downtime_page},
    {PART_ALERT, HV_MAX_ALERTS, get_alert},
    {PART_STORAGE, HV_MAX_STORAGE + (size_t)HV_MAX_VMS *HV_MAX_VM_STORAGE, get_storage},
};

struct head {
	uint64_t format, digest, next_journal;
	bool whole; /* its checksum is the last field, and comes out */
};

static bool get_head(struct record_bytes in, struct head *ret)
{
	const uint8_t *begin = in.at, *at = in.at;
	struct record_tag tag;
	bool broken;

	for (; record_next(&in, &tag, &broken); at = in.at) {
		ret->whole = tag.number == PART_SUM &&
			     tag.value == (record_hash_bytes(0, begin, (size_t)(at - begin)) | 1);
		if (tag.number == PART_FORMAT)
			ret->format = tag.value;
		else if (tag.number == PART_DIGEST)
			ret->digest = tag.value;
		else if (tag.number == PART_NEXT_JOURNAL)
			ret->next_journal = tag.value;
	}
	return !broken;
}

uint32_t brain_image_level(const struct image *image)
{
	struct record_bytes in = {image->record, image->record + image->record_len};
	struct record_tag tag;
	bool broken;

	while (record_next(&in, &tag, &broken))
		if (tag.number == PART_LEVEL)
			return tag.value < UINT32_MAX ? (uint32_t)tag.value : UINT32_MAX;
	return 0;
}

static const char *get_part(struct cluster *c, struct record_reader *r, struct record_bytes in,
			    const struct state_part *part)
{
	struct record_tag tag;
	const char *why = NULL;
	size_t count = 0;
	bool broken;

	while (!why && record_next(&in, &tag, &broken)) {
		if (tag.number != part->number || !tag.is_bytes)
			continue;
		why = count++ < part->most ? part->get(c, r, tag.bytes)
					   : "snapshot: a list is too long";
	}
	return why;
}

static const char *get_all(struct cluster *c, const struct image *image, bool to_show,
			   struct head *ret_head)
{
	struct record_bytes in = {image->record, image->record + image->record_len};
	struct record_reader r = {
	    .contents = image->contents, .n_contents = image->n_contents, .names_only = to_show};
	const char *why;

	if (image->record_len > HV_SNAPSHOT_MAX || !get_head(in, ret_head))
		return "snapshot: not readable";
	if (ret_head->format < 1 || ret_head->format > RECORD_FORMAT)
		return "snapshot: of a format that this version does not know";
	if (ret_head->format > 1 && !ret_head->whole && !to_show)
		return "snapshot: its checksum does not come out";
	r.format = (unsigned)ret_head->format;
	why = record_get(&r, &record_cluster, in, c);
	for (size_t i = 0; !why && i < ARRAY_SIZE(parts); i++) {
		why = get_part(c, &r, in, &parts[i]);
		if (parts[i].number == PART_RULE)
			rules_group(c);
	}
	if (why)
		return why;
	if (c->journal_first == c->journal_next)
		c->journal_first = c->journal_next = ret_head->next_journal;
	return c->journal_next == ret_head->next_journal ? NULL : "snapshot: the journal has a gap";
}

/* What was marked while it was built is of no step. */
static void forget_step(struct cluster *c)
{
	for (size_t i = 0; i < c->dirty.count; i++)
		((struct vm *)c->dirty.items[i])->dirty = false;
	c->dirty.count = 0;
	c->freed = false;
}

static void derive(struct cluster *c)
{
	settings_load(c); /* defaults depend on the level */
	storages_count(c);
	luns_count(c);
	rules_look(c);
	forget_step(c);
	projects_touch(c);
	c->former_ties.touched = true;
	firewall_changed(c);
	digest_update(c);
}

static struct cluster *decode(const struct image *image, bool to_show, const char **ret_why)
{
	struct cluster *c = cluster_new();
	struct head head = {0};

	*ret_why = get_all(c, image, to_show, &head);
	if (!*ret_why) {
		derive(c);
		*ret_why = brain_check(c);
	}
	/* Later formats have a checksum of all bytes. Their digest may be an old one: release 0.2.0
	 * forgot to renew it when a fence device reported a running host as off again. */
	if (!*ret_why && !to_show && head.format == 1 && head.digest != format1_digest(c))
		*ret_why = "snapshot: its digest does not come out";
	if (!*ret_why)
		return c;
	cluster_free(c);
	return NULL;
}

struct cluster *brain_decode(const struct image *image, const char **ret_why)
{
	return decode(image, false, ret_why);
}

struct cluster *brain_copy(const struct image *image)
{
	struct cluster *c = cluster_new();
	struct head head = {0};
	const char *why = get_all(c, image, false, &head);

	if (why)
		hv_panic(__FILE__, __LINE__, why);
	derive(c);
	return c;
}

struct cluster *brain_decode_to_show(const struct image *image, const char **ret_why)
{
	return decode(image, true, ret_why);
}
