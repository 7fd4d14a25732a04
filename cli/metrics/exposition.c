/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cli/metrics/exposition.h"

#include "cli/output/format.h"

#include <inttypes.h>
#include <string.h>

void exposition_begin(struct exposition *e, const char *name, const char *help)
{
	const char *suffix = strrchr(name, '_');

	e->name = name;
	fprintf(e->file, "# HELP hvcluster_%s %s\n", name, help);
	fprintf(e->file, "# TYPE hvcluster_%s %s\n", name,
		suffix && strcmp(suffix, "_total") == 0 ? "counter" : "gauge");
}

static void put_label(FILE *file, bool first, const char *name, const char *value)
{
	/* A single byte of bad UTF-8 makes node_exporter drop the whole file. */
	_cleanup_free_ char *clean = format_clean(value, true);

	fprintf(file, "%c%s=\"", first ? '{' : ',', name);
	for (const char *p = clean; *p; p++) {
		if (strchr("\\\"\n", *p))
			fputc('\\', file);
		fputc(*p == '\n' ? 'n' : *p, file);
	}
	fputc('"', file);
}

void exposition_sample(const struct exposition *e, const char *const *labels, uint64_t value)
{
	fprintf(e->file, "hvcluster_%s", e->name);
	if (e->cluster)
		put_label(e->file, true, "cluster", e->cluster);
	for (size_t i = 0; labels && labels[i]; i += 2)
		put_label(e->file, !e->cluster && !i, labels[i], labels[i + 1]);
	fprintf(e->file, "%s %" PRIu64 "\n", e->cluster || labels ? "}" : "", value);
}

void exposition_single(struct exposition *e, const char *name, uint64_t value, const char *help)
{
	exposition_begin(e, name, help);
	exposition_sample(e, NULL, value);
}
