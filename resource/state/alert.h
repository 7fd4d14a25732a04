/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * alert.h - the queue of alerts, and how far each alert program has got in it.
 *
 * PURE. A program is a file on hosts, or a receiver (alert_receiver.h); the queue is empty while there
 * is none. Each has a position of its own, so a slow one delays no other.
 * resource/controller/alerts/alert_delivery.h moves the positions.
 *
 * The number of alerts is in the digest, their texts are not. A new journal line that raises an
 * alert therefore needs a gate (level.h).
 */
#ifndef HV_RESOURCE_STATE_ALERT_H
#define HV_RESOURCE_STATE_ALERT_H

#include "resource/state/alert_receiver.h"

/* What an alert means to a receiver that asks for incidents (incident.h). */
enum alert_part {
	ALERT_ALONE,	/* everybody gets it */
	ALERT_STEP,	/* such a receiver skips it, and gets a message of the incident instead */
	ALERT_INCIDENT, /* that message, which nobody else gets */
};

struct alert {
	uint64_t id;	/* 1, 2, 3 ... */
	uint64_t index; /* of the log entry that raised the alert */
	uint64_t wall_ms;
	enum severity severity;
	char *node;			  /* the host concerned; "": none */
	char *object, *from, *to, *cause; /* as in a journal line */
	char *only;			  /* the one program that a test is for; NULL: all */
	enum alert_part part;
	/* Of ALERT_INCIDENT: */
	uint64_t incident; /* its number */
	uint64_t first_id; /* the message stands for the steps from this alert on */
	char *details;	   /* several lines */
};

struct alert_program {
	char *name;
	hv_node_id sender; /* the member that calls the program; 0: no member has it */
	uint64_t done_id;  /* alerts up to this one are delivered or dropped */
	uint32_t tries;	   /* failed calls for the next alert */
	uint64_t retry_us; /* no call before */
	uint64_t delivered, errors, dropped;
	char *problem; /* of the latest call; NULL: success */
	struct alert_receiver receiver;
	uint64_t skipped_id; /* the latest ALERT_STEP that it has skipped */
};

/* The latest incident (incident.h). */
struct incident {
	uint64_t number;
	hv_node_id *hosts; /* that were lost; none: the incident is over */
	size_t n_hosts;
	uint64_t first_id; /* the first step that no summary has told yet; 0: there is none */
	uint64_t due_us;   /* the next summary comes by then */
	uint64_t calm_us;  /* since when nothing is being fenced or started; 0: something is */
	bool news;	   /* a step is more than the repeated failure of a VM that is down */
	bool warned;	   /* a step tells of a loss of data or of protection */
	uint64_t lost_id;  /* the first loss of a host that has not been announced; 0: none */
	char *steps;	   /* a line for each; NULL: none */
};

struct alerts {
	uint64_t last_id;
	struct alert_program programs[HV_MAX_ALERT_PROGRAMS];
	size_t n_programs;
	struct incident incident;
	/* derived: */
	bool still; /* in a forecast: there are no incidents */
};

const struct alerts *cluster_alerts(const struct cluster *c);
const struct alert *cluster_alert(const struct cluster *c, uint64_t id); /* NULL: not kept */
const struct alert_program *cluster_alert_program(const struct cluster *c, const char *name);
bool node_has_alert_program(const struct node *n, const char *name);
/* NULL also for a program on hosts. */
const struct alert_receiver *cluster_alert_receiver(const struct cluster *c, const char *name);
bool node_can_call(const struct node *n, const struct alert_program *p);

/* Queues an alert with the severity and texts of `line`. */
struct alert *alert_raise(struct cluster *c, const struct journal_line *line, hv_node_id node);
void alert_vm(struct cluster *c, const struct vm *vm, enum severity severity, const char *from,
	      const char *to, const char *cause);
/* Queues an alert if this line of the journal deserves one. */
void alert_from_journal(struct cluster *c, const struct journal_line *line, hv_node_id node);
/* The program is done with its next alert. */
void alert_advance(struct alert_program *p);
/* Frees the alerts that no program needs any more. */
void alert_trim(struct cluster *c);
void alert_free(struct alert *a);
int alert_cmp(const void *a, const void *b);

#endif
