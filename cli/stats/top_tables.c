/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cli/stats/top_tables.h"

#include "cli/stats/figures.h"

#include <string.h>

#define FIGURE_HEADINGS ">CPUS|>CPU|>MEM|>USED|>RD/s|>WR/s|>IN/s|>OUT/s|CPU, 1 HOUR"

struct row {
	const char *node;
	const Hv__VmStats *vm;
	uint64_t load;
};

static void add_figure(struct table *t, const Hv__Series *s, enum figure_unit unit)
{
	char buf[FORMAT_LEN];

	table_cell(t, PLAIN, "%s", figure_text(buf, figure_now(s), unit));
}

/* A remark takes the place of the sparkline. */
static void add_figures(struct table *t, const struct out *o, const Hv__Figures *figures,
			uint32_t cpus, const char *remark)
{
	const Hv__Figures *f = figures_or_none(figures);
	unsigned width = o->width && o->width < 110 ? 12 : 30;
	char line[SPARKLINE_LEN], buf[FORMAT_LEN];

	table_cell(t, PLAIN, "%u", cpus);
	table_cell(
	    t, PLAIN, "%s",
	    figure_text(buf, figure_share(figure_now(f->cpu_permille), cpus), UNIT_PERMILLE));
	add_figure(t, f->memory_mib, UNIT_MIB);
	add_figure(t, f->memory_used_mib, UNIT_MIB);
	add_figure(t, f->disk_read_bytes_per_s, UNIT_BYTES_PER_S);
	add_figure(t, f->disk_write_bytes_per_s, UNIT_BYTES_PER_S);
	add_figure(t, f->net_in_bytes_per_s, UNIT_BYTES_PER_S);
	add_figure(t, f->net_out_bytes_per_s, UNIT_BYTES_PER_S);
	if (remark)
		table_cell(t, YELLOW, "%s", remark);
	else
		table_cell(t, CYAN, "%s",
			   sparkline(line, f->cpu_permille, width, cpus * 1000ULL, o->utf8));
}

/* Rows are never wrapped, so that each VM keeps its one line. */
static void print_unwrapped(const struct table *t, const struct out *o)
{
	struct out wide = *o;

	wide.width = 0;
	table_print(t, &wide);
}

static void show_hosts(const struct out *o, const struct host_replies *hosts)
{
	_cleanup_(table_done) struct table t = {0};

	table_init(&t, 0, "HOST|>VMS|" FIGURE_HEADINGS);
	for (size_t i = 0; i < hosts->count; i++) {
		const Hv__HostStats *host = hosts->at[i].body;

		if (!host)
			continue;
		table_cell(&t, BOLD, "%s", hosts->at[i].node);
		table_cell(&t, PLAIN, "%zu", host->n_vms);
		add_figures(&t, o, host->figures, host->cpus, NULL);
	}
	print_unwrapped(&t, o);
	if (table_rows(&t) && o->terminal)
		out_printf(o, DIM,
			   "CPU: 100%% is all CPUS. MEM includes what a host keeps for itself.\n");
	for (size_t i = 0; i < hosts->count; i++) {
		if (hosts->at[i].body)
			continue;
		out_printf(o, RED, "%s: no figures: %s", hosts->at[i].node, hosts->at[i].text);
		fputc('\n', o->file);
	}
}

static uint64_t or_zero(const Hv__Series *s)
{
	return figure_now(s) == FORMAT_NEVER ? 0 : figure_now(s);
}

static uint64_t load_of(const Hv__VmStats *vm, enum top_order order)
{
	const Hv__Figures *f = figures_or_none(vm->figures);
	const uint64_t loads[TOP_ORDERS] = {
	    [TOP_CPU] = figure_share(or_zero(f->cpu_permille), vm->vcpus),
	    [TOP_MEMORY] = or_zero(f->memory_mib),
	    [TOP_DISK] = or_zero(f->disk_read_bytes_per_s) + or_zero(f->disk_write_bytes_per_s),
	    [TOP_NETWORK] = or_zero(f->net_in_bytes_per_s) + or_zero(f->net_out_bytes_per_s),
	};

	return loads[order];
}

static int by_load(const void *a, const void *b)
{
	const struct row *x = a, *y = b;

	if (x->load != y->load)
		return x->load > y->load ? -1 : 1;
	return strcmp(x->vm->name, y->vm->name);
}

static const char *remark_of(const Hv__VmStats *vm)
{
	if (vm->unresponsive)
		return "unresponsive";
	return vm->paused ? "paused" : NULL;
}

void top_tables(const struct out *o, const struct host_replies *hosts, enum top_order order)
{
	_cleanup_(table_done) struct table t = {0};
	_cleanup_free_ struct row *rows = NULL;
	size_t n = 0;

	show_hosts(o, hosts);
	for (size_t i = 0; i < hosts->count; i++) {
		const Hv__HostStats *host = hosts->at[i].body;

		if (!host || !host->n_vms)
			continue;
		rows = hv_xrealloc(rows, n + host->n_vms, sizeof(*rows));
		for (size_t k = 0; k < host->n_vms; k++)
			rows[n++] = (struct row){hosts->at[i].node, host->vms[k],
						 load_of(host->vms[k], order)};
	}
	if (!n)
		return;
	qsort(rows, n, sizeof(*rows), by_load);
	table_init(&t, 0, "VM|HOST|" FIGURE_HEADINGS);
	for (size_t i = 0; i < n; i++) {
		table_cell(&t, BOLD, "%s", rows[i].vm->name);
		table_cell(&t, PLAIN, "%s", rows[i].node);
		add_figures(&t, o, rows[i].vm->figures, rows[i].vm->vcpus, remark_of(rows[i].vm));
	}
	fputc('\n', o->file);
	print_unwrapped(&t, o);
}
