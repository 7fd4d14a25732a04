/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "hypervisor/compat/fitness_table.h"

#include "base/text.h"
#include "hypervisor/definition/places.h"
#include "proto/code_list.h"
#include "proto/message.h"
#include "proto/storage_kind.h"

#include <search.h>
#include <stdio.h>
#include <string.h>
#include <sys/param.h>
#include <sys/queue.h>

#define PROBE_NEEDS 256
#define PROBE_DEFINITIONS 32	     /* libvirt takes 10 to 50 ms for each that is new to it */
#define US_A_PATH (5 * HV_US_PER_MS) /* 10,000 files are probed in 50 s */
#define US_A_DEFINITION (100 * HV_US_PER_MS) /* that libvirt has refused */
#define FILE_TICK_US (3 * HV_US_PER_S) /* within which two writes may give a file the same time */
#define LIBVIRT_AGAIN_US HV_US_PER_S   /* after a probe without a connection */

/* The places of `probes` are divided, so that what hangs cannot take those of others. */
enum { PLACE_LIBVIRT, PLACE_DEFINITIONS, PLACE_SERVERS, PLACE_PATHS = PLACE_SERVERS + 8 };

struct shared {
	struct need need; /* with its latest answer */
	char *lane;
	unsigned users;	      /* VMs, and a probe */
	uint64_t wanted_us;   /* when a definition named it last */
	uint64_t probed_us;   /* when the probe began that has answered last; 0: none has */
	uint64_t answered_us; /* when that has ended */
	uint64_t pause_us;    /* no probe before then */
	uint64_t down_us;     /* of servers: since when no probe has reached one; 0: the last has */
	unsigned misses; /* of a path: probes that it has left unanswered since its last answer */
	TAILQ_ENTRY(shared) link;
};

struct checked {
	char uuid[HV_UUID_LEN + 1];
	Hv__HvVerdict *verdict;
	struct shared **needs;
	uint64_t *originals; /* `original` of each need, which VMs do not share */
	size_t n_needs;
	uint64_t since_us;
	bool unreadable, told, wants_kvm;
	bool is_due; /* to be judged; such VMs come first */
	TAILQ_ENTRY(checked) link;
};

TAILQ_HEAD(need_queue, shared);
TAILQ_HEAD(vm_queue, checked);

struct fitness_table {
	void *needs_by_value, *vms_by_uuid; /* tsearch(3) */
	struct need_queue needs;	    /* the latest wanted first, those that hang last */
	struct vm_queue vms;
	size_t n_paths, n_definitions;
	struct fitness_probe probes[FITNESS_LANES];
	bool (*is_filtered)(const char *uuid); /* NULL: no VM is */
	uint64_t quiet_until_us;	       /* no need is due before then */
	bool news;			       /* a verdict may have changed */
};

static int need_cmp(const void *a, const void *b)
{
	const struct need *x = a, *y = b;
	int order = x->kind != y->kind ? (int)x->kind - (int)y->kind : strcmp(x->value, y->value);

	return order ? order : strcmp(x->use, y->use);
}

static int uuid_cmp(const void *a, const void *b)
{
	return strcmp(a, b);
}

static void *find(const void *key, void *const *tree, int (*cmp)(const void *, const void *))
{
	void **found = tfind(key, tree, cmp);

	return found ? *found : NULL;
}

/* ---- needs */

static char *lane_of(const struct need *n)
{
	char *place;

	if (!need_is_path(n->kind))
		return hv_xstrdup(n->kind == NEED_SERVERS ? n->value : "libvirt");
	if (n->kind == NEED_VOLUME)
		return hv_xasprintf(HV_POOL "%.*s", (int)strcspn(n->value, "/"), n->value);
	if (storage_kind_at(n->value) == STORAGE_KIND_DEVICE)
		return hv_xstrdup("/dev");
	place = kept_place(
	    &(struct kept){.path = n->value, .pool = "", .device = n->kind == NEED_FOLDER});
	return place ? place : hv_xstrdup(".");
}

static struct shared *want(struct fitness_table *t, const struct need *n, uint64_t now_us)
{
	struct shared *s = find(n, &t->needs_by_value, need_cmp);

	if (s) {
		TAILQ_REMOVE(&t->needs, s, link);
	} else {
		s = hv_xcalloc(1, sizeof(*s));
		s->need = (struct need){
		    .kind = n->kind, .value = hv_xstrdup(n->value), .use = hv_xstrdup(n->use)};
		s->lane = lane_of(n);
		hv_assert(tsearch(s, &t->needs_by_value, need_cmp));
		t->n_paths += need_is_path(n->kind);
		t->n_definitions += n->kind == NEED_DEFINITION;
	}
	TAILQ_INSERT_HEAD(&t->needs, s, link);
	s->users++;
	s->wanted_us = now_us;
	return s;
}

static void release(struct fitness_table *t, struct shared *s)
{
	if (--s->users)
		return;
	tdelete(s, &t->needs_by_value, need_cmp);
	TAILQ_REMOVE(&t->needs, s, link);
	t->n_paths -= need_is_path(s->need.kind);
	t->n_definitions -= s->need.kind == NEED_DEFINITION;
	free(s->need.value);
	free(s->need.use);
	free(s->need.obstacle);
	free(s->need.models);
	free(s->lane);
	free(s);
}

/* ---- VMs */

static void drop(struct fitness_table *t, struct checked *vm)
{
	for (size_t i = 0; i < vm->n_needs; i++)
		release(t, vm->needs[i]);
	tdelete(vm, &t->vms_by_uuid, uuid_cmp);
	TAILQ_REMOVE(&t->vms, vm, link);
	message_freep(&vm->verdict);
	free(vm->needs);
	free(vm->originals);
	free(vm);
}

void fitness_table_set(struct fitness_table *t, struct fitness_vm *given, uint64_t now_us)
{
	_cleanup_message_ Hv__HvVerdict *verdict = steal_ptr(given->verdict);
	struct checked *vm = find(verdict->uuid, &t->vms_by_uuid, uuid_cmp);

	t->quiet_until_us = 0;
	if (vm)
		drop(t, vm);
	if (given->gone || !hv_uuid_valid(verdict->uuid))
		return;
	vm = hv_xcalloc(1, sizeof(*vm));
	memcpy(vm->uuid, verdict->uuid, sizeof(vm->uuid));
	vm->unreadable = *verdict->obstacle;
	vm->verdict = steal_ptr(verdict);
	vm->wants_kvm = given->wants_kvm;
	vm->since_us = now_us;
	vm->needs = hv_xcalloc(given->needs.count + 1, sizeof(*vm->needs));
	vm->originals = hv_xcalloc(given->needs.count + 1, sizeof(*vm->originals));
	for (; vm->n_needs < given->needs.count; vm->n_needs++) {
		vm->needs[vm->n_needs] = want(t, &given->needs.at[vm->n_needs], now_us);
		vm->originals[vm->n_needs] = given->needs.at[vm->n_needs].original;
	}
	hv_assert(tsearch(vm, &t->vms_by_uuid, uuid_cmp));
	TAILQ_INSERT_TAIL(&t->vms, vm, link);
	t->news = true;
}

void fitness_table_set_filtered(struct fitness_table *t, bool (*is_filtered)(const char *uuid))
{
	t->is_filtered = is_filtered;
	t->news = true;
}

void fitness_table_judge_again(struct fitness_table *t, const char *uuid)
{
	struct checked *vm = find(uuid, &t->vms_by_uuid, uuid_cmp);

	if (!vm)
		return;
	vm->is_due = true;
	TAILQ_REMOVE(&t->vms, vm, link);
	TAILQ_INSERT_HEAD(&t->vms, vm, link);
}

bool fitness_table_has(const struct fitness_table *t, const char *uuid)
{
	return find(uuid, &t->vms_by_uuid, uuid_cmp);
}

bool fitness_table_wants_kvm(const struct fitness_table *t, const char *uuid)
{
	const struct checked *vm = find(uuid, &t->vms_by_uuid, uuid_cmp);

	return vm && vm->wants_kvm;
}

bool fitness_table_writes_to(const struct fitness_table *t, const char *place)
{
	for (const struct checked *vm = TAILQ_FIRST(&t->vms); vm; vm = TAILQ_NEXT(vm, link))
		if (texts_have(vm->verdict->disk_places, vm->verdict->n_disk_places, place))
			return true;
	return false;
}

struct judgement {
	char text[HV_OBSTACLE_MAX + 1];
	struct unmet unmet;
};

/* Needs of several kinds may share a cause, such as a pool, and so a sentence. */
static void add_obstacle(struct judgement *v, const struct need *n, uint64_t original)
{
	size_t len = strlen(v->text);

	if (!text_mentions(v->text, n->obstacle))
		snprintf(v->text + len, sizeof(v->text) - len, "%s%s", len ? ", and " : "",
			 n->obstacle);
	v->unmet.codes |= CODE_KNOWN | n->codes;
	if (n->codes != CODE_CHANGED)
		v->unmet.originals |= original;
	v->unmet.subjects +=
	    need_hash(need_hash(n->codes + n->detail + 1, need_topic(n->kind)), need_subject(n));
}

/*
 * False: no verdict yet. One obstacle is enough for it. libvirt's objection counts only if nothing
 * else is unmet, because it would mostly repeat that in other words.
 */
static bool judge(const struct fitness_table *t, const struct checked *vm, struct judgement *ret)
{
	bool all = true;

	snprintf(ret->text, sizeof(ret->text), "%s", vm->unreadable ? vm->verdict->obstacle : "");
	ret->unmet = (struct unmet){.codes = vm->unreadable ? CODE_KNOWN : 0};
	for (size_t i = 0; i < vm->n_needs; i++) {
		const struct shared *s = vm->needs[i];
		bool old =
		    s->need.kind == NEED_SERVERS ? !s->probed_us : s->probed_us < vm->since_us;

		if (s->need.kind == NEED_FIREWALL && !(t->is_filtered && t->is_filtered(vm->uuid)))
			continue;
		/* Servers and definitions may take long, and must not hold back another obstacle. */
		if (old && !s->pause_us && s->need.kind != NEED_SERVERS &&
		    s->need.kind != NEED_DEFINITION)
			return false;
		if (old)
			all = false;
		else if (s->need.obstacle && !(ret->unmet.codes && s->need.kind == NEED_DEFINITION))
			add_obstacle(ret, &s->need, vm->originals[i]);
	}
	hv_text_flatten(ret->text);
	return all || ret->unmet.codes;
}

/* A definition that libvirt has accepted is not kept: thousands would take too much memory. */
static void release_accepted(struct fitness_table *t, struct checked *vm)
{
	struct shared *last = vm->n_needs ? vm->needs[vm->n_needs - 1] : NULL;

	if (last && last->need.kind == NEED_DEFINITION && last->probed_us && !last->need.obstacle) {
		release(t, last);
		vm->n_needs--;
	}
}

/* NULL: the VM's devices have not been probed yet. */
static const char *models_of(const struct checked *vm)
{
	for (size_t i = 0; i < vm->n_needs; i++)
		if (vm->needs[i]->need.kind == NEED_PASSED)
			return vm->needs[i]->need.models;
	return vm->verdict->models;
}

size_t fitness_table_news(struct fitness_table *t, Hv__HvVerdict **ret, size_t most)
{
	struct judgement now;
	size_t count = 0;

	for (struct checked *vm = TAILQ_FIRST(&t->vms); vm && (t->news || vm->is_due);
	     vm = TAILQ_NEXT(vm, link)) {
		const char *models = models_of(vm);
		bool learned = models && strcmp(models, vm->verdict->models) != 0;

		if (count == most) {
			t->news = true;
			return count;
		}
		vm->is_due = false;
		release_accepted(t, vm);
		if (!models || !judge(t, vm, &now) ||
		    (vm->told && !learned && unmet_equal(now.unmet, UNMET_OF(vm->verdict)) &&
		     strcmp(now.text, vm->verdict->obstacle) == 0))
			continue;
		message_set(&vm->verdict->obstacle, now.text);
		vm->verdict->codes = now.unmet.codes;
		vm->verdict->originals = now.unmet.originals;
		vm->verdict->subjects = now.unmet.subjects;
		if (learned)
			message_set(&vm->verdict->models, models);
		vm->told = true;
		ret[count++] = vm->verdict;
	}
	t->news = false;
	return count;
}

/* ---- probes */

/*
 * A failed switch cuts off several hosts at once. Each must have told that within UPLINK_PATIENCE_US, or
 * the others send it their VMs. So bridges always have the short period. So have devices, which
 * any start may take, and the firewall.
 */
static uint64_t period_us(const struct fitness_table *t, const struct need *n)
{
	bool often = n->kind == NEED_BRIDGE || n->kind == NEED_PASSED || n->kind == NEED_FIREWALL ||
		     (n->obstacle && n->kind != NEED_DEFINITION);
	uint64_t least = often ? FITNESS_UNMET_US : FITNESS_MET_US;
	uint64_t spread = need_is_path(n->kind)	       ? t->n_paths * US_A_PATH
			  : n->kind == NEED_DEFINITION ? t->n_definitions * US_A_DEFINITION
						       : 0;

	return (spread / least + 1) * least;
}

/* Periods end at the same moment for all needs, so that one process probes many files. */
static uint64_t due_us(const struct fitness_table *t, const struct shared *s)
{
	const uint64_t period = period_us(t, &s->need);

	if (s->need.kind == NEED_SERVERS || s->probed_us < s->wanted_us)
		return s->pause_us;
	return MAX(s->pause_us, (s->probed_us / period + 1) * period);
}

/* The lane's probe, which is begun if there is a free place. NULL: there is none. */
static struct fitness_probe *probe_of(struct fitness_table *t, const struct shared *s)
{
	size_t first = need_is_path(s->need.kind)	 ? PLACE_PATHS
		       : s->need.kind == NEED_SERVERS	 ? PLACE_SERVERS
		       : s->need.kind == NEED_DEFINITION ? PLACE_DEFINITIONS
							 : PLACE_LIBVIRT;
	size_t end = first == PLACE_PATHS     ? FITNESS_LANES
		     : first == PLACE_SERVERS ? PLACE_PATHS
					      : first + 1;
	struct fitness_probe *unused = NULL;

	for (struct fitness_probe *p = t->probes + first; p < t->probes + end; p++) {
		if (p->lane && strcmp(p->lane, s->lane) == 0)
			return p;
		if (!p->lane && !unused)
			unused = p;
	}
	if (unused)
		unused->lane = hv_xstrdup(s->lane);
	return unused;
}

static void add_to_probe(struct fitness_probe *p, struct shared *s, uint64_t now_us)
{
	struct need *n;

	needs_add_used(&p->needs, s->need.kind, s->need.value, s->need.use);
	n = &p->needs.at[p->needs.count - 1];
	n->recalls = true;
	n->seen = now_us >= s->answered_us + FILE_TICK_US ? s->need.seen : 0;
	s->users++;
}

size_t fitness_table_due(struct fitness_table *t, uint64_t now_us, bool may_hang,
			 struct fitness_probe *ret[FITNESS_LANES])
{
	size_t count = 0;

	if (now_us < t->quiet_until_us)
		return 0;
	t->quiet_until_us = UINT64_MAX;
	for (struct shared *s = TAILQ_FIRST(&t->needs); s; s = TAILQ_NEXT(s, link)) {
		const uint64_t from_us = due_us(t, s);
		bool left_out = !may_hang && s->pause_us && need_is_path(s->need.kind);
		struct fitness_probe *p = !left_out && now_us >= from_us ? probe_of(t, s) : NULL;

		t->quiet_until_us = MIN(t->quiet_until_us, from_us);
		if (!p || p->began_us ||
		    p->needs.count ==
			(s->need.kind == NEED_DEFINITION ? PROBE_DEFINITIONS : PROBE_NEEDS))
			continue;
		if (!p->needs.count)
			ret[count++] = p;
		add_to_probe(p, s, now_us);
	}
	for (size_t i = 0; i < count; i++)
		ret[i]->began_us = now_us;
	return count;
}

static void take_answer(struct fitness_table *t, struct shared *s, struct need *answer,
			uint64_t began_us)
{
	const char *before = s->need.obstacle ? s->need.obstacle : "";

	t->news |= s->probed_us < s->wanted_us || s->need.codes != answer->codes ||
		   strcmp(before, answer->obstacle ? answer->obstacle : "") != 0;
	free(s->need.obstacle);
	s->need.obstacle = steal_ptr(answer->obstacle);
	s->need.codes = answer->codes;
	s->need.detail = answer->detail;
	s->need.seen = answer->seen;
	t->news |= answer->models && s->need.models && strcmp(answer->models, s->need.models) != 0;
	free(s->need.models);
	s->need.models = steal_ptr(answer->models);
	s->probed_us = began_us;
	s->pause_us = 0;
}

/* Servers that this host has never reached count as down at once. */
static void take_server_answer(struct fitness_table *t, struct shared *s, struct need *answer,
			       uint64_t began_us, uint64_t now_us)
{
	bool was_up = s->probed_us && !s->need.obstacle;

	if (!answer->obstacle)
		s->down_us = 0;
	else if (!s->down_us)
		s->down_us = began_us;
	if (was_up && began_us - s->down_us < FITNESS_OUTAGE_US)
		free(steal_ptr(answer->obstacle));
	take_answer(t, s, answer, began_us);
	s->pause_us = now_us + (s->down_us ? FITNESS_SERVER_DOWN_US : FITNESS_SERVER_UP_US);
}

/* The storage watch misses a base that only an image's header names, so an answer has to expire. */
static void take_miss(struct fitness_table *t, struct shared *s, uint64_t began_us)
{
	struct need silence = {.codes = CODE_SILENT};

	if (++s->misses < FITNESS_MISSES)
		return;
	silence.obstacle =
	    hv_xasprintf("%s, or a file that it needs, does not answer", s->need.value);
	take_answer(t, s, &silence, began_us);
}

/*
 * Paths are probed in turn, so the first unanswered one hangs. Those behind it may be sound, or on a
 * storage that is only slow: they are blamed only if the probe has got nowhere.
 */
static void take_silence(struct fitness_table *t, struct shared *s, const struct fitness_probe *p,
			 size_t i, uint64_t now_us)
{
	bool path = need_is_path(s->need.kind), first = i == 0 || p->needs.at[i - 1].answered;

	if (path && (first || !p->needs.at[0].answered))
		take_miss(t, s, p->began_us);
	if (path && first) {
		TAILQ_REMOVE(&t->needs, s, link);
		TAILQ_INSERT_TAIL(&t->needs, s, link);
	}
	s->pause_us = now_us + (path ? FITNESS_SILENT_US : LIBVIRT_AGAIN_US);
	t->news = true;
}

void fitness_table_probed(struct fitness_table *t, struct fitness_probe *probe, uint64_t now_us)
{
	for (size_t i = 0; i < probe->needs.count; i++) {
		struct need *n = &probe->needs.at[i];
		struct shared *s = find(n, &t->needs_by_value, need_cmp);

		if (!n->answered)
			take_silence(t, s, probe, i, now_us);
		else if (n->kind == NEED_SERVERS)
			take_server_answer(t, s, n, probe->began_us, now_us);
		else
			take_answer(t, s, n, probe->began_us);
		if (n->answered) {
			s->misses = 0;
			s->answered_us = now_us;
		}
		release(t, s);
	}
	t->quiet_until_us = 0;
	needs_done(&probe->needs);
	free(probe->lane);
	*probe = (struct fitness_probe){0};
}

struct fitness_table *fitness_table_new(void)
{
	struct fitness_table *t = hv_xcalloc(1, sizeof(*t));

	TAILQ_INIT(&t->needs);
	TAILQ_INIT(&t->vms);
	return t;
}

void fitness_table_free(struct fitness_table *t)
{
	for (size_t i = 0; i < FITNESS_LANES; i++)
		fitness_table_probed(t, &t->probes[i], 0);
	while (!TAILQ_EMPTY(&t->vms))
		drop(t, TAILQ_FIRST(&t->vms));
	free(t);
}
