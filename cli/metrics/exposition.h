/* SPDX-License-Identifier: GPL-2.0-or-later */
/* exposition.h - writes Prometheus' text format. Every name gets the prefix hvcluster_. */
#ifndef HV_CLI_METRICS_EXPOSITION_H
#define HV_CLI_METRICS_EXPOSITION_H

#include <stdint.h>
#include <stdio.h>

struct exposition {
	FILE *file;
	const char *cluster; /* a label of every sample; NULL: none */
	const char *name;    /* of the metric that was begun last */
};

/* Names and values in turn. */
#define LABELS(...) ((const char *const[]){__VA_ARGS__, NULL})

/* A name that ends with _total is a counter, any other a gauge. */
void exposition_begin(struct exposition *e, const char *name, const char *help);
/* `labels` is LABELS() or NULL. Values may be any bytes. */
void exposition_sample(const struct exposition *e, const char *const *labels, uint64_t value);
/* A metric with one sample. */
void exposition_single(struct exposition *e, const char *name, uint64_t value, const char *help);

#endif
