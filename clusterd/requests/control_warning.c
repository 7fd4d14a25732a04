/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Tells a client which protection its command has taken away. The state is noted before the command.
 * The client asks when the command has ended; the answer waits a little for the hosts' verdicts on a
 * new definition, and has a forecast compare the two states (resource/forecast/setback.h).
 *
 * Each kind of command has two budgets (time_budget.h), for waiting and for comparing. Without the
 * first the answer does not wait, and without the second the command's answer says "not computed".
 */
#include "clusterd/requests/control_priv.h"
#include "clusterd/requests/time_budget.h"
#include "clusterd/views/view_items.h"
#include "clusterd/views/view_protection.h"
#include "proto/message.h"
#include "resource/controller/admission.h"
#include "resource/controller/vm/tagging.h"
#include "resource/placement/fitness.h"

#define VERDICTS_WAIT_US (3 * HV_US_PER_S)
#define COMPARE_WAIT_US (5 * HV_US_PER_S) /* both stay below the 10 s that the CLI waits */
#define POLL_MS 10
#define VMS_TOLD 5 /* in sentences */

#define KIND(body) HV__COMMAND__BODY_##body
static const Hv__Command__BodyCase kinds[] = {
    KIND(VM_ADD),      KIND(VM_START),	  KIND(VM_MIGRATE),	KIND(VM_TASK),
    KIND(VM_SET),      KIND(RULE_ADD),	  KIND(RULE_REMOVE),	KIND(NODE_DRAIN),
    KIND(NODE_REMOVE), KIND(ARM),	  KIND(FENCE_REMOVE),	KIND(FENCE_LEVEL),
    KIND(SETTING_SET), KIND(STORAGE_ADD), KIND(STORAGE_REMOVE), KIND(QUORUM_DEVICE)};

struct warning_budget {
	uint64_t waiting_us, comparing_us;
};

struct warning_watch {
	struct warning_watch *next;
	struct control *ctl;
	uint64_t client;
	struct warning_budget *budget;
	struct forecast_state *before;
	hv_node_id fenceable[HV_MAX_NODES]; /* before */
	size_t n_fenceable;
	char *vm; /* of the command; NULL: none */
	bool was_managed;
	uint64_t since_us; /* of the present phase */
	qb_loop_timer_handle timer;
	struct forecast_job *job;
};

void control_warning_drop(struct control *ctl, uint64_t client)
{
	struct warning_watch *w = CLIENT_TAKE(ctl->watches, client);

	if (!w)
		return;
	if (w->timer)
		qb_loop_timer_del(ctl->loop, w->timer);
	forecast_cancel(w->job);
	forecast_state_unref(w->before);
	free(w->vm);
	free(w);
}

void control_warning_drop_all(struct control *ctl)
{
	while (ctl->watches)
		control_warning_drop(ctl, ctl->watches->client);
	free(ctl->warning_budgets);
}

bool control_warning_watches(struct control *ctl, uint64_t client)
{
	return CLIENT_FIND(ctl->watches, client) != NULL;
}

/* ---- before the command */

/* NULL: the command takes no protection away. `vm` is its VM, or NULL. */
static struct warning_budget *budget_of(struct control *ctl, const struct cluster *c,
					const Hv__Command *cmd, const struct vm *vm)
{
	bool stays_off = vm && !vm->node && vm->intent == INTENT_STOPPED;

	if ((cmd->body_case == KIND(VM_ADD) && !cmd->vm_add->started) ||
	    (cmd->body_case == KIND(VM_SET) &&
	     (stays_off ||
	      (attributes_are_labels(cmd->vm_set) && !tags_concern_rules(c, cmd->vm_set)))) ||
	    (cmd->body_case == KIND(VM_TASK) &&
	     (!admission_task_may_grow(cmd->vm_task) ||
	      (stays_off && strcmp(cmd->vm_task->kind, "change") == 0))))
		return NULL;
	if (!ctl->warning_budgets)
		ctl->warning_budgets = hv_xcalloc(ARRAY_SIZE(kinds), sizeof(struct warning_budget));
	for (size_t i = 0; i < ARRAY_SIZE(kinds); i++)
		if (kinds[i] == cmd->body_case)
			return &ctl->warning_budgets[i];
	return NULL;
}

bool control_warning_begin(struct control *ctl, uint64_t client, const struct view *v,
			   const Hv__Command *cmd)
{
	const char *name = admission_subject(cmd);
	const struct vm *vm = name ? cluster_vm_by_name(v->c, name) : NULL;
	struct warning_budget *budget = budget_of(ctl, v->c, cmd, vm);
	uint64_t began_us = mono_us();
	struct warning_watch *w;

	if (!budget || view_protection_basis(v).cluster.why)
		return true;
	if (!budget_affords(budget->comparing_us))
		return false;
	w = hv_xcalloc(1, sizeof(*w));
	*w = (struct warning_watch){.next = ctl->watches,
				    .ctl = ctl,
				    .client = client,
				    .budget = budget,
				    .vm = name ? hv_xstrdup(name) : NULL,
				    .was_managed = vm && vm->managed};
	ctl->watches = w;
	for (size_t i = 0; i < cluster_node_count(v->c); i++)
		if (view_can_be_fenced(v, cluster_node_at(v->c, i)))
			w->fenceable[w->n_fenceable++] = cluster_node_at(v->c, i)->id;
	if (w->n_fenceable)
		w->before = forecast_state_new(v->c);
	else
		control_warning_drop(ctl, client);
	budget_charge(&budget->comparing_us, began_us);
	return true;
}

/* ---- the answer */

static void add_vm(Hv__ProtectionLost *lost, const char *vm, const char *host, struct lack lack)
{
	if (lost->total++ < VIEW_UNPROTECTED_MAX)
		MESSAGE_APPEND(lost, vms, view_unprotected(vm, host, lack));
}

static bool was_fenceable(const struct warning_watch *w, hv_node_id node)
{
	for (size_t i = 0; i < w->n_fenceable; i++)
		if (w->fenceable[i] == node)
			return true;
	return false;
}

/* The reasons that no forecast knows. `all` is one that holds for the whole cluster. */
static void add_vms_of(const struct warning_watch *w, const struct view *v, const struct node *n,
		       struct lack all, Hv__ProtectionLost *lost)
{
	_cleanup_free_ char *manage =
	    w->vm ? hv_xasprintf("'hvcluster vm set %s managed=on'", w->vm) : NULL;
	struct lack lack = all;

	if (!lack.why && !view_can_be_fenced(v, n))
		lack = (struct lack){"its host cannot be fenced", "see 'hvcluster fence list'"};
	for (size_t i = 0; i < n->owned.count; i++) {
		const struct vm *vm = n->owned.items[i];

		if (lack.why && vm->managed && vm->intent == INTENT_STARTED)
			add_vm(lost, vm->name, n->name, lack);
		else if (!vm->managed && w->was_managed && w->vm && strcmp(vm->name, w->vm) == 0)
			add_vm(
			    lost, vm->name, n->name,
			    (struct lack){"it is not managed, so the cluster would not restart it",
					  manage});
	}
}

static void add_sentences(Hv__ProtectionLost *lost, struct lack all)
{
	size_t told = all.why ? 0 : lost->n_vms < VMS_TOLD ? lost->n_vms : VMS_TOLD;

	for (size_t i = 0; i < told; i++)
		MESSAGE_APPEND(lost, warnings,
			       hv_xasprintf("VM %s is not protected: %s. Remedy: %s",
					    lost->vms[i]->vm, lost->vms[i]->reason,
					    lost->vms[i]->remedy));
	if (all.why && lost->total)
		MESSAGE_APPEND(lost, warnings,
			       hv_xasprintf("%s%s not protected: %s. Remedy: %s", lost->vms[0]->vm,
					    lost->total > 1 ? " and all other VMs are" : " is",
					    all.why, all.remedy));
	else if (lost->total > told)
		MESSAGE_APPEND(
		    lost, warnings,
		    hv_xasprintf("%zu more VMs are not protected: see 'hvcluster vm list'",
				 lost->total - told));
}

static void send_lost(struct control *ctl, uint64_t client, const struct view *v,
		      Hv__ProtectionLost *lost)
{
	Hv__ControlResponse *r = control_response_new();

	r->body_case = HV__CONTROL_RESPONSE__BODY_PROTECTION_LOST;
	r->protection_lost = lost;
	control_respond(ctl, client, v, HV_OK, r);
}

/* `s` is the setback, or NULL; then `unknown` says why. */
static void fill(const struct warning_watch *w, const struct view *v, const Hv__ForecastAnswer *s,
		 const char *unknown, Hv__ProtectionLost *lost)
{
	struct lack all = view_protection_basis(v).cluster;

	for (size_t i = 0; i < cluster_node_count(v->c); i++)
		if (was_fenceable(w, cluster_node_at(v->c, i)->id))
			add_vms_of(w, v, cluster_node_at(v->c, i), all, lost);
	for (size_t i = 0; s && !all.why && i < s->n_vms; i++) {
		const Hv__ForecastVm *x = s->vms[i];
		const struct node *n = cluster_node(v->c, x->node);

		if (n && was_fenceable(w, n->id))
			add_vm(lost, x->name, n->name, (struct lack){x->why, x->remedy});
	}
	add_sentences(lost, all);
	if (s && *s->survive)
		MESSAGE_APPEND(lost, warnings, hv_xstrdup(s->survive));
	if (!s && !all.why)
		MESSAGE_APPEND(
		    lost, warnings,
		    hv_xasprintf("the VMs' protection is %s: see 'hvcluster status'", unknown));
}

/* Ends the watch. */
static void answer(struct warning_watch *w, const Hv__ForecastAnswer *s, const char *unknown)
{
	struct view v;

	budget_charge(&w->budget->comparing_us, w->since_us);
	if (control_view(w->ctl, w->client, &v)) {
		Hv__ProtectionLost *lost = MESSAGE_NEW(protection_lost);

		if (v.current)
			fill(w, &v, s, unknown, lost);
		send_lost(w->ctl, w->client, &v, lost);
	}
	control_warning_drop(w->ctl, w->client);
}

/* ---- comparing */

static void on_compared(void *user, Hv__ForecastAnswer *setback, const char *failure)
{
	struct warning_watch *w = user;

	w->job = NULL;
	answer(w, setback, "not known, because the forecast has failed");
}

static void on_late(void *user)
{
	struct warning_watch *w = user;

	w->timer = 0;
	answer(w, NULL, "still being worked out");
}

static void begin_comparing(struct warning_watch *w, const struct cluster *now)
{
	Hv__ForecastQuestion q = HV__FORECAST_QUESTION__INIT;
	const struct forecast_order order = {.lane = FORECAST_QUESTION,
					     .question = &q,
					     .before = w->before,
					     .done = on_compared,
					     .user = w};

	q.limit_ms = 2 * COMPARE_WAIT_US / HV_US_PER_MS; /* on_late() comes first */
	q.body_case = HV__FORECAST_QUESTION__BODY_SETBACK;
	w->since_us = mono_us();
	w->job = forecaster_start(control_forecaster(w->ctl), now, &order);
	qb_loop_timer_add(w->ctl->loop, QB_LOOP_MED, w->job ? COMPARE_WAIT_US * 1000 : 0, w,
			  on_late, &w->timer);
}

/* ---- waiting */

/* Other tasks copy disks, and are not waited for. */
static bool verdicts_are_due(const struct cluster *c, const struct vm *vm)
{
	if (vm && vm->task)
		return strcmp(vm->task->kind, "change") == 0;
	return vm && vm->intent == INTENT_STARTED && fitness_awaited(c, vm);
}

static void look(void *user)
{
	struct warning_watch *w = user;
	struct view v;

	w->timer = 0;
	if (!control_view(w->ctl, w->client, &v)) {
		control_warning_drop(w->ctl, w->client);
	} else if (w->vm && budget_affords(w->budget->waiting_us) &&
		   mono_us() < w->since_us + VERDICTS_WAIT_US &&
		   verdicts_are_due(v.c, cluster_vm_by_name(v.c, w->vm))) {
		qb_loop_timer_add(w->ctl->loop, QB_LOOP_MED, POLL_MS * QB_TIME_NS_IN_MSEC, w, look,
				  &w->timer);
	} else {
		budget_charge(&w->budget->waiting_us, w->since_us);
		begin_comparing(w, v.c);
	}
}

void control_warning_ask(struct control *ctl, uint64_t client, const struct view *v,
			 Hv__ControlRequest *req)
{
	struct warning_watch *w = CLIENT_FIND(ctl->watches, client);

	if (!w) {
		send_lost(ctl, client, v, MESSAGE_NEW(protection_lost));
		return;
	}
	if (hv_name_valid(req->protection_lost->vm)) {
		free(w->vm);
		w->vm = hv_xstrdup(req->protection_lost->vm);
	}
	w->since_us = mono_us();
	look(w);
}
