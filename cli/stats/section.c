/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cli/stats/section.h"

#include "cli/query.h"
#include "cli/stats/figures.h"

#include <jansson.h>

/* NULL: *ret_error says why. */
static const Hv__HostStats *ask(struct cli *cli, const char *node, const char *vm,
				struct host_replies *replies, const char **ret_error)
{
	const struct host_query query = {.kind = HV_QUERY_STATS,
					 .node = node,
					 .vm = vm,
					 .quiet = true,
					 .timeout_ms = STATS_SECTION_WAIT_MS};
	enum hv_rc rc = cli_query(cli, &query, replies);
	const Hv__HostStats *host = replies->at[0].body;

	if (rc != HV_OK || !replies->count)
		*ret_error = hv_rc_text(rc);
	else if (!host)
		*ret_error = replies->at[0].text;
	else if (vm && !host->n_vms)
		*ret_error = "the VM has not been sampled yet";
	else
		return host;
	return NULL;
}

json_t *stats_section_json(struct cli *cli, const char *node, const char *vm, json_t *object)
{
	_cleanup_replies_ struct host_replies replies = {0};
	const char *error = "";
	const Hv__HostStats *host = *node ? ask(cli, node, vm, &replies, &error) : NULL;
	_cleanup_free_ char *clean = format_clean(error, false);

	json_object_set_new(object, "statistics",
			    host ? json_of(vm ? &host->vms[0]->base : &host->base) : json_null());
	json_object_set_new(object, "statistics_error", json_string(clean));
	return object;
}

static void show_figures(const struct out *o, const Hv__Figures *f, uint32_t cpus)
{
	uint64_t peak_mib = figure_peak(f->memory_mib),
		 mib = peak_mib == FORMAT_NEVER ? 0 : peak_mib;
	const Hv__Series *const series[LOAD_FIGURE_COUNT] = {
	    [LOAD_CPU] = f->cpu_permille,
	    [LOAD_MEMORY] = f->memory_mib,
	    [LOAD_MEMORY_USED] = f->memory_used_mib,
	    [LOAD_MEMORY_RESIDENT] = f->memory_resident_mib,
	    [LOAD_DISK_READ] = f->disk_read_bytes_per_s,
	    [LOAD_DISK_WRITE] = f->disk_write_bytes_per_s,
	    [LOAD_NET_IN] = f->net_in_bytes_per_s,
	    [LOAD_NET_OUT] = f->net_out_bytes_per_s,
	};
	const uint64_t full[] = {
	    [UNIT_PERMILLE] = cpus * 1000ULL, [UNIT_MIB] = mib, [UNIT_BYTES_PER_S] = FULL_RATE};
	_cleanup_(table_done) struct table t = {0};
	char buf[FORMAT_LEN], line[SPARKLINE_LEN];

	table_init(&t, 2, "FIGURE|>NOW|>BUSIEST MINUTE|LAST HOUR");
	for (const struct figure_row *row = figure_rows; row->name; row++) {
		const Hv__Series *s = series[row->figure];
		uint32_t among = row->unit == UNIT_PERMILLE ? cpus : 1;

		if (figure_peak(s) == FORMAT_NEVER)
			continue;
		table_cell(&t, PLAIN, "%s", row->name);
		table_cell(&t, PLAIN, "%s",
			   figure_text(buf, figure_share(figure_now(s), among), row->unit));
		table_cell(&t, PLAIN, "%s",
			   figure_text(buf, figure_share(figure_peak(s), among), row->unit));
		table_cell(&t, CYAN, "%s",
			   sparkline(line, s, o->width >= 110 ? 60 : 30, full[row->unit], o->utf8));
	}
	table_print(&t, o);
	if (!table_rows(&t))
		out_printf(o, DIM, "  none yet\n");
}

static void show_dynamic_memory(const struct out *o, const Hv__DynamicMemory *d)
{
	char low[FORMAT_LEN], high[FORMAT_LEN];

	out_printf(o, PLAIN, "  dynamic memory: %s to %s\n", format_mib(low, d->floor_mib),
		   format_mib(high, d->ceiling_mib));
	if (d->target_mib)
		out_printf(o, PLAIN, "  last set to %s: %s\n", format_mib(low, d->target_mib),
			   d->reason);
	if (*d->problem)
		out_printf(o, YELLOW, "  not steered: %s\n", d->problem);
}

static void show_vm(const struct out *o, const Hv__VmStats *vm)
{
	if (vm->unresponsive)
		out_printf(o, RED, "  QEMU does not answer\n");
	if (vm->emulated)
		out_printf(o, YELLOW, "  emulated: the VM runs without KVM\n");
	show_figures(o, figures_or_none(vm->figures), vm->vcpus);
	if (vm->dynamic_memory)
		show_dynamic_memory(o, vm->dynamic_memory);
}

void stats_section_show(struct cli *cli, const char *node, const char *vm)
{
	_cleanup_replies_ struct host_replies replies = {0};
	const char *error = "";
	const Hv__HostStats *host;

	if (!*node)
		return;
	out_printf(&cli->out, BOLD, "\nStatistics\n");
	host = ask(cli, node, vm, &replies, &error);
	if (!host)
		out_wrapped(&cli->out, 2, error);
	else if (vm)
		show_vm(&cli->out, host->vms[0]);
	else
		show_figures(&cli->out, figures_or_none(host->figures), host->cpus);
}
