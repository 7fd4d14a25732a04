/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The report of `hvcluster check` as HTML: the findings, and the measurements behind them. */
#include "cli/cluster/check.h"
#include "cli/backups/safety.h"
#include "cli/output/format.h"

#include <string.h>
#include <time.h>

static const char head[] =
    "<!DOCTYPE html>\n<html lang=\"en\">\n<head>\n<meta charset=\"utf-8\">\n"
    "<meta name=\"viewport\" content=\"width=device-width\">\n"
    "<meta http-equiv=\"Content-Security-Policy\"\n"
    " content=\"default-src 'none'; style-src 'unsafe-inline'\">\n"
    "<style>\n"
    "body { font: 15px/1.5 sans-serif; max-width: 64em; margin: 2em auto; padding: 0 1em }\n"
    "table { border-collapse: collapse; width: 100% }\n"
    "th, td { text-align: left; padding: .3em .6em; border-bottom: 1px solid #ccc }\n"
    "section { border-left: 5px solid #c80; padding-left: 1em; break-inside: avoid }\n"
    "section.error { border-color: #c22 }\n"
    "pre { background: #eee; padding: .6em; white-space: pre-wrap }\n"
    "</style>\n";

/* Writes <tag>text</tag>. All text of the page goes through here, and is escaped. */
static _printf_(3, 4) void element(FILE *file, const char *tag, const char *fmt, ...)
{
	_cleanup_free_ char *text = NULL, *clean = NULL;
	va_list ap;

	va_start(ap, fmt);
	text = hv_xvasprintf(fmt, ap);
	va_end(ap);
	clean = format_clean(text, false);
	fprintf(file, "<%s>", tag);
	for (const char *p = clean; *p; p++)
		if (strchr("<>&\"'", *p))
			fprintf(file, "&#%d;", *p);
		else
			fputc(*p, file);
	fprintf(file, "</%s>\n", tag);
}

static void write_finding(FILE *file, const Hv__CheckFinding *f)
{
	fputs(strcmp(f->severity, "error") == 0 ? "<section class=\"error\">\n" : "<section>\n",
	      file);
	element(file, "h3", "%s %s: %s", f->severity, f->code, *f->node ? f->node : "cluster");
	for (size_t i = 0; i < f->n_seen_from; i++)
		element(file, "span", "%s%s%s", i ? "" : "Seen from ", f->seen_from[i],
			i + 1 < f->n_seen_from ? "," : "");
	element(file, "p", "Found: %s", f->text);
	element(file, "p", "%s To fix it:", f->meaning);
	element(file, "pre", "%s", f->fix);
	fputs("</section>\n", file);
}

static void host_row(FILE *file, const struct survey *s, size_t host)
{
	const Hv__HostFacts *f = s->own[host];

	fputs("<tr>", file);
	element(file, "td", "%s", s->plan->nodes[host]->name);
	if (f && f->system) {
		element(file, "td", "%s", f->system->version);
		element(file, "td", "%s", f->system->cpu_model);
		element(file, "td", "%lld to %lld ms", (long long)f->ahead_min_ms,
			(long long)f->ahead_max_ms);
	} else {
		fputs("<td colspan=\"3\">not checked</td>", file);
	}
	fputs("</tr>\n", file);
}

static void network_rows(FILE *file, const struct survey *s, size_t host)
{
	for (size_t i = 0; s->peers[host] && i < s->peers[host]->n_peers; i++) {
		const Hv__PeerFacts *peer = s->peers[host]->peers[i];

		for (size_t k = 0; peer->node < s->plan->n_nodes && k < peer->n_pings; k++) {
			const Hv__PingFacts *f = peer->pings[k];

			fputs("<tr>", file);
			element(file, "td", "%s", s->plan->nodes[host]->name);
			element(file, "td", "%s (%s)", s->plan->nodes[peer->node]->name,
				f->address);
			element(file, "td", "%u", f->mtu);
			element(file, "td", "%u of %u", f->received, f->sent);
			element(file, "td", f->received ? "%.3f ms" : "-",
				(double)f->rtt_us / HV_US_PER_MS);
			fputs("</tr>\n", file);
		}
	}
}

static void storage_rows(FILE *file, const struct survey *s, size_t host)
{
	for (size_t i = 0; s->own[host] && i < s->own[host]->n_storage; i++) {
		const Hv__StorageFacts *f = s->own[host]->storage[i];

		fputs("<tr>", file);
		element(file, "td", "%s", s->plan->nodes[host]->name);
		element(file, "td", "%s", f->path);
		element(file, "td", "%s%s%s", f->file_system, f->device,
			f->hangs ? "no answer" : f->error);
		element(file, "td", f->latency_us ? "%.3f ms" : "-",
			(double)f->latency_us / HV_US_PER_MS);
		fputs("</tr>\n", file);
	}
}

static const struct html_table {
	const char *title, *headings[6];
	void (*rows)(FILE *file, const struct survey *s, size_t host);
} tables[] = {
    {"Hosts", {"Host", "Release", "CPU", "Clock offset"}, host_row},
    {"Network", {"From", "To", "MTU", "Pings answered", "Round trip"}, network_rows},
    {"Storage", {"Host", "Path", "Type", "Latency"}, storage_rows},
};

static void write_table(FILE *file, const struct html_table *t, const struct survey *s)
{
	element(file, "h2", "%s", t->title);
	fputs("<table>\n<tr>", file);
	for (size_t i = 0; t->headings[i]; i++)
		element(file, "th", "%s", t->headings[i]);
	fputs("</tr>\n", file);
	for (size_t i = 0; i < s->plan->n_nodes; i++)
		t->rows(file, s, i);
	fputs("</table>\n", file);
}

void check_write_html(FILE *file, const Hv__CheckReport *report, const struct survey *survey)
{
	time_t when = (time_t)(report->wall_ms / 1000);
	char date[FORMAT_LEN];
	struct tm tm;

	strftime(date, sizeof(date), "%F %T UTC", gmtime_r(&when, &tm));
	fputs(head, file);
	element(file, "title", "hvcluster check: %s", report->cluster);
	fputs("</head>\n<body>\n", file);
	element(file, "h1", "Check of the cluster %s", report->cluster);
	element(file, "p", "Run on %s at %s. Errors: %u. Warnings: %u.",
		survey->plan->nodes[survey->plan->self]->name, date, report->errors,
		report->warnings);
	element(file, "h2", "%s", report->n_findings ? "Findings" : "No findings");
	for (size_t i = 0; i < report->n_findings; i++)
		write_finding(file, report->findings[i]);
	if (report->n_open_steps)
		element(file, "h2", "Open steps of the checklist");
	for (size_t i = 0; i < report->n_open_steps; i++) {
		_cleanup_free_ char *text = check_step_text(report->open_steps[i]);

		element(file, "p", "%s", text);
	}
	if (report->n_backup_targets)
		element(file, "h2", "Backup targets");
	for (size_t i = 0; i < report->n_backup_targets; i++) {
		_cleanup_free_ char *text = safety_sentence(report->backup_targets[i]);

		element(file, "p", "%s", text);
	}
	for (size_t i = 0; i < ARRAY_SIZE(tables); i++)
		write_table(file, &tables[i], survey);
	fputs("</body>\n</html>\n", file);
}
