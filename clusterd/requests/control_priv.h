/* SPDX-License-Identifier: GPL-2.0-or-later */
/* control_priv.h - shared by control_admit.c, which admits requests, and control.c, which answers them. */
#ifndef HV_CLUSTERD_REQUESTS_CONTROL_PRIV_H
#define HV_CLUSTERD_REQUESTS_CONTROL_PRIV_H

#include "clusterd/requests/control.h"
#include "clusterd/requests/backup_readers.h"
#include "clusterd/requests/client_list.h"

#include <qb/qblist.h>

/* The clients that have used an access token (control_token.c). */
struct token_clients {
	struct token_client *at;
	size_t count;
	size_t tokens_seen; /* how many the cluster had at the last look */
	uint64_t alone_us;  /* since when this host is not current; 0: it is */
	qb_loop_timer_handle timer;
};

struct control {
	qb_loop_t *loop;
	struct control_ops ops;
	void *user;
	struct wait *waits;
	size_t count, cap;
	uint64_t followers[CONTROL_FOLLOWERS]; /* clients; 0: a free place */
	uint64_t next_request;
	struct qb_list_head held;
	bool was_current;
	uint64_t inactive_us; /* when this host last ceased to be current; 0: never */
	struct backup_readers backup_readers;
	struct client_query *queries;
	struct forecaster *forecaster; /* NULL: not needed yet */
	struct later *later;
	struct turn *turns;	       /* of control_survive.c, oldest first */
	struct warning_watch *watches; /* of control_warning.c */
	struct warning_budget *warning_budgets;
	struct dry_run *dry_runs;    /* of control_try.c */
	struct tried_command *tried; /* of control_effects.c */
	uint64_t trials_paid_us;     /* their budget (time_budget.h) */
	struct token_clients tokens;
	uint64_t quiet_until_us; /* no refusal is logged before */
	qb_loop_timer_handle timer;
	uint64_t timer_us;
};

Hv__ControlResponse *control_response_new(void);
/* Takes `r`. */
void control_respond(struct control *ctl, uint64_t client, const struct view *v, enum hv_rc rc,
		     Hv__ControlResponse *r);
void control_refuse(struct control *ctl, uint64_t client, const struct view *v, enum hv_rc rc,
		    const char *hint, const char *why);
/* The same with the wording of an answer or a plan. */
void control_pass_on(struct control *ctl, uint64_t client, const struct view *v, enum hv_rc rc,
		     const char *hint, const char *why, const Hv__Wording *wording);
void control_refuse_not_current(struct control *ctl, uint64_t client, const struct view *v);
/* Gives a client's command its actor and its number. */
void control_sign(struct control *ctl, const struct view *v, Hv__Command *cmd);
/* Completes and checks a signed command in place. `ret` begins zeroed, and has the cause of a refusal. */
struct command_plan;
enum hv_rc control_check(const struct view *v, Hv__Command *cmd, struct command_plan *ret);
/* Only those checks that need more than the state. */
enum hv_rc control_check_on_host(const struct view *v, const Hv__Command *cmd,
				 struct command_plan *ret);
/* The topics (proto/effect_list.h) that a trial would get wrong, because it does not know the votes. */
uint32_t control_unknown_topics(const struct view *v, const Hv__Command *cmd);
/* Signs and checks. False: the client was refused. */
bool control_prepare(struct control *ctl, uint64_t client, const struct view *v, Hv__Command *cmd,
		     struct command_plan *ret);
/* The same, and proposes it. `warning` may be NULL. */
bool control_propose(struct control *ctl, uint64_t client, const struct view *v, Hv__Command *cmd,
		     const char *warning);
/* Proposes a client's command, after the judgement of `survive` if that concerns it. */
void control_command(struct control *ctl, uint64_t client, const struct view *v, Hv__Command *cmd);
/* Is the request refused on a host that is not current? */
bool control_needs_cluster(const Hv__ControlRequest *req);
/* Runs the handler of a request that the client's role allows. */
void control_handle(struct control *ctl, uint64_t client, const struct view *v,
		    Hv__ControlRequest *req);

/*
 * control_query.c. NULL: the client has its answer. Otherwise the query waits for this audit entry:
 * the caller proposes and frees it, and calls control_query_start() after the commit.
 */
Hv__Command *control_query(struct control *ctl, uint64_t client, const struct view *v,
			   const Hv__QueryRequest *req);
/* Answers the client. False: its request is no query. */
bool control_query_start(struct control *ctl, uint64_t client, const struct view *v);
void control_query_drop(struct control *ctl, uint64_t client);
void control_query_drop_all(struct control *ctl);

/* False: there is no view yet, and the client was told so. */
bool control_view(struct control *ctl, uint64_t client, struct view *ret);
void control_arm_timer(struct control *ctl);

/* control_later.c: answers the client with the `response` of a forecast on the state of `v`. */
void control_later(struct control *ctl, uint64_t client, const struct view *v,
		   const Hv__ForecastQuestion *question);
void control_later_drop(struct control *ctl, uint64_t client);
void control_later_drop_all(struct control *ctl);
size_t control_later_count(const struct control *ctl);
void control_what_if(struct control *ctl, uint64_t client, const struct view *v,
		     Hv__ControlRequest *req);

/* control_survive.c. False: the setting `survive` does not concern the command. */
bool control_survive_takes(struct control *ctl, uint64_t client, const struct view *v,
			   const Hv__Command *cmd);
/* Refuses a `survive` for which the votes are too few. */
enum hv_rc control_survive_votes(const struct view *v, const Hv__Command *cmd,
				 struct command_plan *ret);
/* Before a client that has waited gets its answer. True: it gets none, and waits on. */
bool control_survive_repeats(struct control *ctl, uint64_t client, const struct view *v,
			     enum hv_rc rc);
void control_survive_drop(struct control *ctl, uint64_t client);
void control_survive_drop_all(struct control *ctl);

/* control_try.c: dry runs. */
void control_try(struct control *ctl, uint64_t client, const struct view *v,
		 Hv__ControlRequest *request);
void control_try_drop(struct control *ctl, uint64_t client);
void control_try_drop_all(struct control *ctl);

/* control_effects.c: takes the request's command, tries it, and then calls control_command(). */
void control_effects_command(struct control *ctl, uint64_t client, const struct view *v,
			     Hv__ControlRequest *req);
/* For the answer to that command; NULL: its client has not asked. The caller frees. */
Hv__Effects *control_effects_of(struct control *ctl, uint64_t client);
void control_effects_drop(struct control *ctl, uint64_t client);
void control_effects_drop_all(struct control *ctl);

/*
 * control_warning.c: before a command whose client may ask which protection it has taken away.
 * False: that would be due, and its budget is used up.
 */
bool control_warning_begin(struct control *ctl, uint64_t client, const struct view *v,
			   const Hv__Command *cmd);
bool control_warning_watches(struct control *ctl, uint64_t client);
void control_warning_ask(struct control *ctl, uint64_t client, const struct view *v,
			 Hv__ControlRequest *req);
void control_warning_drop(struct control *ctl, uint64_t client);
void control_warning_drop_all(struct control *ctl);
/* control_lun.c: requests of lun-server. */
void control_lun(struct control *ctl, uint64_t client, const struct view *v,
		 Hv__ControlRequest *req);
/* The response to a LOOK, with its rc. */
Hv__ControlResponse *control_lun_look(const struct view *v, const char *storage, uint64_t volume);
/* The client waits for the commit of this proposal, or without a `mark` for the lock. */
void control_lun_wait(struct control *ctl, uint64_t client, const Hv__LunRequest *req,
		      uint64_t request, uint64_t mark);
/* balance_request.c */
void do_balance(struct control *ctl, uint64_t client, const struct view *v,
		Hv__ControlRequest *req);

/*
 * control_token.c. Gives the view the role of the request's token. False: the client was refused.
 */
bool control_token_admit(struct control *ctl, uint64_t client, const Hv__ControlRequest *req,
			 struct view *v, struct rights *ret_rights);
/* Gives a view that was made after a wait the present rights of the client's token, if it has one. */
void control_token_rights(struct control *ctl, uint64_t client, struct view *v, struct rights *ret);
/* Takes out of an answer what the client's token may not see now, also after a wait. */
void control_token_filter(struct control *ctl, uint64_t client, const struct view *v,
			  Hv__ControlResponse *r);
/* The client loses its connection when it loses the role that this query needs on its VM. */
void control_token_watch(struct control *ctl, uint64_t client, const struct view *v,
			 const Hv__Query *query);
/* Hangs up on the clients of tokens that were revoked. */
void control_token_look(struct control *ctl);
void control_token_drop(struct control *ctl, uint64_t client);
void control_token_drop_all(struct control *ctl);
bool control_awaits_commit(const struct control *ctl, uint64_t client);

/* Forgets requests that wait for the name service or the next epoch. */
void control_drop_held(struct control *ctl, uint64_t client);
void control_drop_all_held(struct control *ctl);

#endif
