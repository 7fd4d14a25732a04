/* SPDX-License-Identifier: GPL-2.0-or-later */
/* hvsim: the command line of the simulator. */
#include "tests/sim/days.h"
#include "tests/sim/law.h"
#include "tests/sim/lun.h"
#include "tests/sim/mutant.h"
#include "tests/sim/runner.h"
#include "tests/sim/scenario.h"
#include "tests/sim/sites.h"
#include "tests/sim/vms.h"

#include <errno.h>
#include <malloc.h>
#include <string.h>
#include <time.h>

static const char usage[] =
    "usage: hvsim run [OPTION...] SEED\n"
    "       hvsim run [OPTION...] --seeds A..B [--jobs N] [--json FILE]\n"
    "       hvsim trace [OPTION...] SEED\n"
    "       hvsim shrink [OPTION...] SEED\n"
    "       hvsim spread [--hours N] SEED | --seeds A..B\n"
    "       hvsim sites SEED | --seeds A..B\n"
    "       hvsim lun SEED | --seeds A..B\n"
    "       hvsim scenario [--trace] FILE...\n"
    "       hvsim law --help\n"
    "\n"
    "Runs the shipped log and brain in a simulated rack. Each seed is one run with its own "
    "cluster, load\n"
    "and faults; the same seed gives the same trace. shrink drops what is not needed for a seed's "
    "failure.\n"
    "scenario plays files of the form vmha-scenario/1: 0 all hold, 1 some do not, 2 a file is "
    "unusable.\n"
    "spread compares balance by load with the optimum of small cases, then adds hours of noise.\n"
    "sites has two brains that replicate VMs to each other, and traces a single seed.\n"
    "lun has three hosts on a shared LUN, and does so too.\n"
    "\n"
    "  --log            the log alone, under a trivial state machine\n"
    "  --storm          faults all the time and short timeouts in every seed, not only in some\n"
    "  --calm           no faults: what the simulator costs\n"
    "  --lossy          an hour in which one message of twenty is lost and hosts pause, all "
    "below the\n"
    "                   token time: nobody may be fenced for it\n"
    "  --stacks         VMs that rules tie to each other in each seed, not in one of five\n"
    "  --readiness      the same, with 'after' rules that wait for agents and delays\n"
    "  --local          two of three VMs have disks on local storage\n"
    "  --backups        jobs and commands back VMs up\n"
    "  --days N         so many days of backup jobs, under faults; idle time is skipped\n"
    "  --tasks          administrators begin VM tasks and drains, and hosts die in their steps\n"
    "  --snapshots      the same with snapshots, on disks that remember what was written\n"
    "  --ceph           --snapshots, with one or both disks of each VM on Ceph\n"
    "  --clones         --snapshots, with templates and with clones of all kinds\n"
    "  --quotas         projects with tight quotas, alone or beside --tasks or --clones\n"
    "  --firewall       --quotas, with firewall groups, guards, private networks and an owner\n"
    "  --devices        VMs ask for named devices and huge pages: none may be given twice\n"
    "  --fitness        hosts cannot start some VMs, and say so, late or wrongly\n"
    "  --site           the site is shut down by command and by systemd, and comes back\n"
    "  --alerts         every host has alert programs: no alert may be lost\n"
    "  --forecast       a host is lost at the end: VMs must go where the forecast has said\n"
    "  --zones          the same with a zone, whose fence devices, witness and storages fail, too\n"
    "  --roll           administrators update the hosts one after the other\n"
    "  --balance        guests' loads change, and VMs are moved by them\n"
    "  --duel           two hosts whose network is parted again and again: never may both be off\n"
    "  --witness        a quorum device whose vote moves from one part to the other; with --storm "
    "every seed\n"
    "                   has one, too, and without it nothing else goes wrong\n"
    "  --nfs            fenced hosts' NFS locks are released, by late and repeated calls\n"
    "  --vendors        hosts have processors of Intel and of AMD\n"
    "  --lease          network_outage_s and the token change while hosts are cut off\n"
    "  --probes         hosts have the direct lease; probes are lost, late and repeated\n"
    "  --gray           rings stall and split, daemons and logs fail: no working host may be "
    "reset\n"
    "  --hung           storages hang on a host that is apart: it is spared only while a guest can "
    "work\n"
    "  --marks          a host that is heard is given up, and feeds its watchdog as late as it "
    "can\n"
    "  --disk-witness   a storage decides between two hosts; with --duel exactly one must go on\n"
    "  --upgrade        hosts run two releases and change them; the upgrade is finished at some "
    "time\n"
    "  --node-list      hosts join and leave the cluster\n"
    "  --nodes N        so many hosts in every seed\n"
    "  --vms N          so many VMs in every seed\n"
    "  --drop LIST      injections that are left out, by the numbers of the trace: 3,7..12,40..\n"
    "  --first          ends with the first seed that fails\n"
    "  --limit N        a seed that takes more than N seconds of the processor has failed\n"
    "  --mutant NAME    with this bug, repeatable (tests/mutants; only hvsim-mutants has them)\n"
    "  --json FILE      figures of this run, one line more in FILE\n";

static bool read_number(const char *text, const char **ret_end, uint64_t *ret)
{
	char *end;

	errno = 0;
	*ret = strtoull(text, &end, 10);
	*ret_end = end;
	return end != text && *text >= '0' && *text <= '9' && errno == 0;
}

struct options {
	struct sim_options sim;
	const char *command, *json;
	bool many, have;
	uint64_t first, last;
	unsigned hours;
	struct run_how how;
	struct sim_drop *drop;
	char flags[128]; /* what makes the seed another one, as it was written */
};

static bool parse_range(const char *text, struct options *o)
{
	const char *end;

	if (!read_number(text, &end, &o->first) || strncmp(end, "..", 2) != 0)
		return false;
	o->many = true;
	return read_number(end + 2, &end, &o->last) && !*end && o->first <= o->last;
}

static bool parse_drop(const char *text, struct options *o)
{
	const char *end = text;
	uint64_t first, last;

	o->drop = hv_xcalloc(strlen(text) + 1, sizeof(*o->drop));
	o->sim.drop = o->drop;
	while (read_number(text, &end, &first) && first <= UINT32_MAX) {
		last = first;
		if (strncmp(end, "..", 2) == 0 && !read_number(end + 2, &end, &last))
			last = UINT32_MAX;
		if (last > UINT32_MAX)
			return false;
		o->drop[o->sim.n_drop++] = (struct sim_drop){(uint32_t)first, (uint32_t)last};
		if (!*end)
			return true;
		text = end + (*end == ',');
	}
	return false;
}

static void keep_flag(struct options *o, const char *word, const char *value)
{
	size_t used = strlen(o->flags);

	snprintf(o->flags + used, sizeof(o->flags) - used, "%s%s%s ", word, value ? " " : "",
		 value ? value : "");
}

/* The options for leases and witnesses. */
static bool parse_fencing(const char *word, struct options *o)
{
	if (strcmp(word, "--lease") == 0)
		o->sim.lease = true;
	else if (strcmp(word, "--probes") == 0)
		o->sim.probes = true;
	else if (strcmp(word, "--gray") == 0)
		o->sim.calm = o->sim.lossy = o->sim.probes = o->sim.gray = true;
	else if (strcmp(word, "--hung") == 0)
		o->sim.calm = o->sim.lossy = o->sim.probes = o->sim.gray = o->sim.hung = true;
	else if (strcmp(word, "--marks") == 0)
		o->sim.calm = o->sim.probes = o->sim.marks = true;
	else if (strcmp(word, "--disk-witness") == 0)
		o->sim.probes = o->sim.disk_witness = true;
	else if (strcmp(word, "--witness") == 0)
		o->sim.witness = true;
	else
		return false;
	return true;
}

static bool parse_world(const char *word, struct options *o)
{
	if (strcmp(word, "--log") == 0)
		o->sim.mind = &plain_mind;
	else if (strcmp(word, "--storm") == 0)
		o->sim.storm = true;
	else if (strcmp(word, "--calm") == 0)
		o->sim.calm = true;
	else if (strcmp(word, "--lossy") == 0)
		o->sim.calm = o->sim.lossy = true;
	else if (strcmp(word, "--stacks") == 0)
		o->sim.stacks = true;
	else if (strcmp(word, "--local") == 0)
		o->sim.local = true;
	else if (strcmp(word, "--readiness") == 0)
		o->sim.stacks = o->sim.readiness = true;
	else if (strcmp(word, "--backups") == 0)
		o->sim.backups = true;
	else if (strcmp(word, "--tasks") == 0)
		o->sim.tasks = true;
	else if (strcmp(word, "--snapshots") == 0)
		o->sim.tasks = o->sim.snapshots = true;
	else if (strcmp(word, "--ceph") == 0)
		o->sim.tasks = o->sim.snapshots = o->sim.ceph = true;
	else if (strcmp(word, "--quotas") == 0)
		o->sim.quotas = true;
	else if (strcmp(word, "--firewall") == 0)
		o->sim.quotas = o->sim.firewall = true;
	else if (strcmp(word, "--clones") == 0)
		o->sim.tasks = o->sim.snapshots = o->sim.clones = true;
	else if (strcmp(word, "--devices") == 0)
		o->sim.devices = true;
	else if (strcmp(word, "--fitness") == 0)
		o->sim.fitness = true;
	else if (strcmp(word, "--site") == 0)
		o->sim.site = true;
	else if (strcmp(word, "--alerts") == 0)
		o->sim.alerts = true;
	else if (strcmp(word, "--forecast") == 0)
		o->sim.forecast = true;
	else if (strcmp(word, "--zones") == 0)
		o->sim.forecast = o->sim.zones = true;
	else if (strcmp(word, "--roll") == 0)
		o->sim.rolls = true;
	else if (strcmp(word, "--balance") == 0)
		o->sim.balance = true;
	else if (strcmp(word, "--duel") == 0)
		o->sim.calm = o->sim.duel = true;
	else if (strcmp(word, "--nfs") == 0)
		o->sim.nfs = true;
	else if (strcmp(word, "--vendors") == 0)
		o->sim.vendors = true;
	else if (strcmp(word, "--upgrade") == 0)
		o->sim.upgrade = true;
	else if (strcmp(word, "--node-list") == 0)
		o->sim.lists = true;
	else
		return parse_fencing(word, o);
	return true;
}

static bool parse_switch(const char *word, struct options *o)
{
	if (strcmp(word, "--sites") == 0) /* for tests/mutants/hunt, which knows only `run` */
		return (o->command = "sites") != NULL;
	if (strcmp(word, "--lun") == 0)
		return (o->command = "lun") != NULL;
	if (strcmp(word, "--first") == 0)
		return o->how.first = true;
	if (!parse_world(word, o))
		return false;
	keep_flag(o, word, NULL);
	return true;
}

static bool parse_value(const char *word, const char *value, struct options *o)
{
	const char *end;
	uint64_t n;

	if (strcmp(word, "--seeds") == 0)
		return o->have = parse_range(value, o);
	if (strcmp(word, "--drop") == 0)
		return parse_drop(value, o);
	if (strcmp(word, "--json") == 0) {
		o->json = value;
		return true;
	}
	if (strcmp(word, "--mutant") == 0)
		return mutant_choose(value);
	if (!read_number(value, &end, &n) || *end || !n || n > UINT32_MAX)
		return false;
	if (strcmp(word, "--jobs") == 0) {
		o->how.jobs = (unsigned)n;
		return n <= 64;
	}
	if (strcmp(word, "--hours") == 0) {
		o->hours = (unsigned)n;
		return true;
	}
	if (strcmp(word, "--limit") == 0) {
		o->how.limit_s = (unsigned)n;
		return true;
	}
	keep_flag(o, word, value);
	if (strcmp(word, "--days") == 0) {
		o->sim.days = (unsigned)n;
		return n <= DAYS_MAX;
	}
	if (strcmp(word, "--nodes") == 0) {
		o->sim.n_nodes = (size_t)n;
		return n <= SIM_HOSTS;
	}
	o->sim.n_vms = (unsigned)n;
	return strcmp(word, "--vms") == 0 && n <= VMS;
}

static bool parse(int argc, char **argv, struct options *o)
{
	const char *end;

	if (argc < 3)
		return false;
	o->command = argv[1];
	for (int i = 2; i < argc; i++) {
		if (strncmp(argv[i], "--", 2) != 0) {
			o->have = read_number(argv[i], &end, &o->first) && !*end;
		} else if (!parse_switch(argv[i], o)) {
			if (i + 1 == argc || !parse_value(argv[i], argv[i + 1], o))
				return false;
			i++;
		}
	}
	return o->have &&
	       (!o->many || !strcmp(o->command, "run") || !strcmp(o->command, "spread") ||
		!strcmp(o->command, "sites") || !strcmp(o->command, "lun"));
}

/* What goes with each other. */
static bool complete(struct options *o)
{
	o->sim.calm = o->sim.calm || (o->sim.witness && !o->sim.storm);
	return !(o->sim.witness && o->sim.duel) && !(o->sim.lists && o->sim.mind != &vms_mind);
}

static int run(const struct options *o)
{
	struct totals t = {0};
	struct sim_result res;
	clock_t began = clock();

	if (o->many) {
		run_many(o->first, o->last, &o->how, &o->sim, &t);
	} else {
		totals_add(&t, &res, run_seed(o->first, &o->sim, &res));
		t.cpu_us = (uint64_t)(clock() - began) * SEC / CLOCKS_PER_SEC;
	}
	totals_print(&t, stdout);
	if (o->json && !totals_json(&t, o->first, o->many ? o->last : o->first, o->json)) {
		fprintf(stderr, "hvsim: %s: %s\n", o->json, strerror(errno));
		return 2;
	}
	return t.failed ? 1 : t.stopped ? 2 : 0;
}

static int trace(struct options *o)
{
	struct sim_result res;

	o->sim.trace = stdout;
	return run_seed(o->first, &o->sim, &res) ? 0 : 1;
}

int main(int argc, char **argv)
{
	struct options o = {.sim = {.mind = &vms_mind}, .how = {.jobs = 1}};
	int status = 2;

	/* Keep what a seed has freed for the next one. */
	mallopt(M_TRIM_THRESHOLD, 256 << 20);
	mallopt(M_MMAP_THRESHOLD, 64 << 20);
	if (argc > 1 && strcmp(argv[1], "scenario") == 0)
		return scenario_main(argc - 2, argv + 2);
	if (argc > 1 && strcmp(argv[1], "law") == 0)
		return law_main(argc - 2, argv + 2);
	if (!parse(argc, argv, &o) || !complete(&o))
		fputs(usage, stderr);
	else if (strcmp(o.command, "run") == 0)
		status = run(&o);
	else if (strcmp(o.command, "trace") == 0)
		status = trace(&o);
	else if (strcmp(o.command, "spread") == 0)
		status = spread_cases(o.first, o.many ? o.last : o.first, o.hours,
				      o.many ? NULL : stdout);
	else if (strcmp(o.command, "lun") == 0)
		status = san_run(o.first, o.many ? o.last : o.first, !o.many);
	else if (strcmp(o.command, "sites") == 0)
		status = sites_run(o.first, o.many ? o.last : o.first, !o.many);
	else if (strcmp(o.command, "shrink") == 0)
		status = shrink(o.first, &o.sim, o.flags);
	else
		fputs(usage, stderr);
	free(o.drop);
	return status;
}
