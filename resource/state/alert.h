/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * alert.h - the queue of alerts, and how far each alert program has got in it.
 *
 * PURE. A program is a file on hosts, or a receiver (alert_receiver.h); the queue is empty while there
 * is none. Each has a position of its own, so a slow one delays no other.
 * resource/controller/alert_delivery.h moves the positions.
 *
 * The number of alerts is in the digest, their texts are not. A new journal line that raises an
 * alert therefore needs a gate (level.h).
 */
#ifndef HV_RESOURCE_STATE_ALERT_H
#define HV_RESOURCE_STATE_ALERT_H

#include "resource/state/alert_receiver.h"

struct alert {
	uint64_t id;	/* 1, 2, 3 ... */
	uint64_t index; /* of the log entry that raised the alert */
	uint64_t wall_ms;
	enum severity severity;
	char *node;			  /* the host concerned; "": none */
	char *object, *from, *to, *cause; /* as in a journal line */
	char *only;			  /* the one program that a test is for; NULL: all */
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
};

struct alerts {
	uint64_t last_id;
	struct alert_program programs[HV_MAX_ALERT_PROGRAMS];
	size_t n_programs;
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
