/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "hypervisor/migration/steer.h"

#include "base/clock.h"
#include "base/size.h"
#include "hypervisor/backup/bitmap.h"
#include "hypervisor/compat/host_cpu.h"
#include "hypervisor/migration/channels.h"
#include "hypervisor/migration/migrate.h"
#include "hypervisor/xml/live_xml.h"
#include "hypervisor/xml/xpath.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <sys/param.h>

#define QEMU_WITH_SOUND_PASSES 9000000
#define SILENT_US (2 * HV_US_PER_S)
#define FALLBACK_SILENT_S 60
#define LEAD_MOST_MS 5000  /* a longer preparation has copied disks */
#define LINK_RATES_LEAST 2 /* a shorter migration says little about the link */

static atomic_int migrations;

void steer_count(int change)
{
	atomic_fetch_add(&migrations, change);
}

void steer_init(struct steering *s, const struct job *j)
{
	*s = (struct steering){.sent_us = mono_us(), .accepted_us = j->accepted_us};
	s->may_be_capped = !j->clear_text && !*j->terms->target_tls12_file;
	s->gives_up = j->terms->gives_up;
	s->most_rate = j->terms->mib_per_s * HV_MIB;
	s->converge.max_pause_ms = j->terms->max_pause_ms;
}

void steer_read(virDomainPtr d, struct progress *ret)
{
	virTypedParameterPtr p = NULL;
	int n = 0, type = VIR_DOMAIN_JOB_NONE, operation = VIR_DOMAIN_JOB_OPERATION_UNKNOWN;
	unsigned long long page = 0;

	*ret = (struct progress){0};
	if (virDomainGetJobStats(d, &type, &p, &n, 0) != 0)
		return;
	ret->known = true;
	virTypedParamsGetInt(p, n, VIR_DOMAIN_JOB_OPERATION, &operation);
	ret->migrating =
	    type != VIR_DOMAIN_JOB_NONE && operation == VIR_DOMAIN_JOB_OPERATION_MIGRATION_OUT;
	virTypedParamsGetULLong(p, n, VIR_DOMAIN_JOB_DATA_TOTAL, &ret->total);
	virTypedParamsGetULLong(p, n, VIR_DOMAIN_JOB_DATA_REMAINING, &ret->remaining);
	virTypedParamsGetULLong(p, n, VIR_DOMAIN_JOB_DATA_PROCESSED, &ret->sent);
	virTypedParamsGetULLong(p, n, VIR_DOMAIN_JOB_MEMORY_TOTAL, &ret->memory_total);
	virTypedParamsGetULLong(p, n, VIR_DOMAIN_JOB_MEMORY_PROCESSED, &ret->memory_sent);
	virTypedParamsGetULLong(p, n, VIR_DOMAIN_JOB_MEMORY_REMAINING, &ret->memory_remaining);
	virTypedParamsGetULLong(p, n, VIR_DOMAIN_JOB_MEMORY_DIRTY_RATE, &ret->dirty_per_s);
	virTypedParamsGetULLong(p, n, VIR_DOMAIN_JOB_MEMORY_PAGE_SIZE, &page);
	ret->dirty_per_s *= page;
	virTypedParamsGetInt(p, n, VIR_DOMAIN_JOB_AUTO_CONVERGE_THROTTLE, &ret->throttle_percent);
	virTypedParamsGetULLong(p, n, VIR_DOMAIN_JOB_MEMORY_ITERATION, &ret->pass);
	virTypedParamsFree(p, n);
}

/* libvirt has no rate for disks. */
static void measure(struct steering *s)
{
	const struct progress *p = &s->progress;
	uint64_t ms = (mono_us() - s->rate_us) / HV_US_PER_MS;

	if (!p->sent || ms < 1000)
		return;
	if (s->rate_us && p->sent >= s->rate_sent) {
		s->rate = (p->sent - s->rate_sent) * 1000 / ms;
		/* Zeroes are not sent, so the first pass over a nearly empty guest is no measure. */
		if (s->rate && p->pass &&
		    (p->pass > 1 || p->sent > (p->total - p->remaining) / 4)) {
			s->link_sum += s->rate * (uint64_t)atomic_load(&migrations);
			s->link_count++;
		}
	}
	s->rate_us = mono_us();
	s->rate_sent = p->sent;
}

/* ---- acting */

/* QEMU is asked, because an earlier hypervisord may have chosen the connections. */
static void keep_cap(virDomainPtr d, struct steering *s)
{
	uint64_t in_pause = s->rate * s->converge.pause_ms / 1000;

	if (in_pause > s->progress.memory_remaining)
		in_pause = s->progress.memory_remaining;
	if (!s->may_be_capped || (s->progress.memory_sent + in_pause) >> 30 < CHANNELS_CAP_GIB)
		return;
	s->may_be_capped = false;
	if (!channels_are_parallel(d))
		s->verdict = STEER_CAPPED;
}

/*
 * Before 9.0 QEMU's emulation misses writes to pages that a second pass has sent, and the guest arrives damaged. With
 * the usual pause an idle operating system seldom needs one. A machine without an APIC runs none.
 */
bool steer_is_fragile(const char *xml, unsigned long qemu_version)
{
	_cleanup_doc_ xmlDocPtr doc = qemu_version < QEMU_WITH_SOUND_PASSES ? tree_read(xml) : NULL;

	return xpath_node(
	    doc, "/domain[@type='qemu'][not(cpu/feature[@name='apic'][@policy='disable'])]");
}

static bool is_fragile(virDomainPtr d)
{
	_cleanup_free_ char *xml = live_xml(d, 0);
	unsigned long qemu = 0;

	if (!steer_is_fragile(xml, 0))
		return false;
	virConnectGetVersion(virDomainGetConnect(d), &qemu);
	return steer_is_fragile(xml, qemu);
}

/* A pause above QEMU's default was somebody's choice. One that is `under_way` may have grown already. */
static void set_first_pause(virDomainPtr d, struct steering *s, bool under_way)
{
	struct converge *c = &s->converge;
	unsigned long long ms, wanted;

	if (!c->max_pause_ms || virDomainMigrateGetMaxDowntime(d, &ms, 0) != 0)
		return;
	if (under_way || ms > PAUSE_USUAL_MS)
		wanted = ms;
	else
		wanted = s->fragile ? PAUSE_USUAL_MS : PAUSE_FIRST_MS;
	if (wanted > c->max_pause_ms)
		wanted = c->max_pause_ms;
	if (wanted == ms || virDomainMigrateSetMaxDowntime(d, wanted, 0) == 0)
		c->pause_ms = (uint32_t)wanted;
}

void steer_first_pause(virDomainPtr d, struct steering *s)
{
	s->fragile = is_fragile(d);
	set_first_pause(d, s, false);
}

static void converge(virDomainPtr d, struct steering *s)
{
	const struct progress *p = &s->progress;
	const struct converge_sample sample = {mono_ms(),      p->pass,
					       p->memory_sent, p->memory_remaining,
					       p->dirty_per_s, (unsigned)p->throttle_percent};
	struct converge *c = &s->converge;
	uint32_t before_ms = c->pause_ms;

	if (!before_ms) {
		set_first_pause(d, s, true);
		return;
	}
	/* The next migration will take as long to send its first bytes, and must hear of this one first. */
	if (!c->lead_ms && p->sent)
		c->lead_ms = MIN((mono_us() - s->accepted_us) / HV_US_PER_MS + MIGRATE_PROGRESS_MS,
				 LEAD_MOST_MS);
	if (!converge_step(c, &sample) && s->gives_up)
		s->verdict = STEER_TOO_BUSY;
	if (c->stalls && p->memory_remaining > s->changed)
		s->changed = p->memory_remaining;
	if (c->pause_ms != before_ms && virDomainMigrateSetMaxDowntime(d, c->pause_ms, 0) != 0)
		c->pause_ms = before_ms;
}

/* The limit of a block job that is still copying; else 0. */
static uint64_t copy_limit(const json_t *job)
{
	if (json_is_true(json_object_get(job, "ready")))
		return 0;
	return (uint64_t)json_integer_value(json_object_get(job, "speed"));
}

/* libvirt gives each disk the whole bandwidth, and changes no block job during a migration. */
static void share_bandwidth(virDomainPtr d, const json_t *jobs, uint64_t rate)
{
	size_t copying = 0;

	for (size_t i = 0; i < json_array_size(jobs); i++)
		copying += copy_limit(json_array_get(jobs, i)) != 0;
	for (size_t i = 0; copying && i < json_array_size(jobs); i++) {
		const json_t *job = json_array_get(jobs, i);

		if (copy_limit(job) && copy_limit(job) != rate / copying)
			qemu_tell(d, "block-job-set-speed",
				  json_pack("{sO sI}", "device", json_object_get(job, "device"),
					    "speed", (json_int_t)(rate / copying)));
	}
}

static void watch_mirrors(struct steering *s, const json_t *jobs)
{
	for (size_t i = 0; i < json_array_size(jobs) && i < STEER_MIRRORS_MAX; i++) {
		const json_t *job = json_array_get(jobs, i);
		const struct mirror_sample now = {
		    (uint64_t)json_integer_value(json_object_get(job, "offset")),
		    (uint64_t)json_integer_value(json_object_get(job, "len")), copy_limit(job)};

		if (!json_object_get(job, "error"))
			s->disks_stalled |= mirror_stall_note(&s->mirrors[i], now, mono_ms());
	}
}

static void follow_disks(virDomainPtr d, struct steering *s)
{
	json_auto_t *jobs = NULL;

	if (s->progress.total <= s->progress.memory_total)
		return;
	jobs = qemu_ask(d, "query-block-jobs", json_object());
	watch_mirrors(s, jobs);
	s->mirrors_us = mono_us();
	if (s->progress.memory_total)
		return;
	if (!s->memory_bytes)
		s->memory_bytes = (uint64_t)virDomainGetMaxMemory(d) * 1024;
	if (s->most_rate)
		share_bandwidth(d, jobs, s->most_rate);
}

static void end_silence(virDomainPtr d, struct steering *s)
{
	if (!channels_end_cancelled(d))
		s->sent_us = mono_us();
	else if ((s->parallel || s->own_network) && s->verdict == STEER_GO_ON &&
		 mono_us() - s->sent_us >= FALLBACK_SILENT_S * HV_US_PER_S)
		s->verdict = STEER_SILENT;
}

void steer(virDomainPtr d, struct steering *s, bool abort)
{
	unsigned long long before = s->progress.sent;

	s->mirrors_us = 0;
	if (!d) /* libvirtd is away, so QEMU's silence is no stall */
		return;
	steer_read(d, &s->progress);
	if (s->progress.known && !s->progress.migrating)
		return;
	if ((abort || s->verdict != STEER_GO_ON) && mono_us() - s->aborted_us >= HV_US_PER_S) {
		s->aborted_us = mono_us();
		virDomainAbortJob(d);
	}
	/* After the abort, so that the job knows a verdict before the call ends by it. */
	if (!abort && s->verdict == STEER_GO_ON) {
		measure(s);
		follow_disks(d, s);
		converge(d, s);
		keep_cap(d, s);
	}
	if (s->progress.sent > before && s->progress.pass > 1)
		s->advanced_us = mono_us();
	if (s->progress.sent != before || !s->progress.known)
		s->sent_us = mono_us();
	else if (mono_us() - s->sent_us >= SILENT_US)
		end_silence(d, s);
}

enum steer_fallback steer_fallback(const struct steering *s, const char *error, const char *address)
{
	bool silent = s->verdict == STEER_SILENT;

	if (!silent && s->verdict != STEER_GO_ON)
		return FALLBACK_NONE;
	if (s->parallel && (silent || strcasestr(error, "multifd")))
		return FALLBACK_SINGLE;
	if (s->own_network && (silent || strstr(error, address)))
		return FALLBACK_NETWORK;
	return FALLBACK_NONE;
}

/* ---- telling */

#define SIZE(bytes) hv_size_text(bytes, (char[HV_SIZE_TEXT_MAX]){0})

/* libvirt counts the memory only after the disks. */
static Hv__MigrationFigures figures_of(const struct steering *s)
{
	const struct progress *p = &s->progress;
	uint64_t to_come = p->memory_total ? 0 : s->memory_bytes;
	Hv__MigrationFigures f = HV__MIGRATION_FIGURES__INIT;

	f.pass = p->pass;
	f.total_bytes = p->total + to_come;
	f.remaining_bytes = p->remaining + to_come;
	f.bytes_per_s = s->rate;
	f.dirty_bytes_per_s = p->dirty_per_s;
	f.throttle_percent = (uint32_t)p->throttle_percent;
	f.allowed_pause_ms = s->converge.pause_ms;
	if (s->rate > p->dirty_per_s)
		f.left_s = f.remaining_bytes / (s->rate - p->dirty_per_s) + 1;
	return f;
}

static void write_time_left(FILE *out, unsigned long long seconds)
{
	if (seconds < 120)
		fprintf(out, ", about %llu s left", seconds);
	else if (seconds < 7200)
		fprintf(out, ", about %llu min left", seconds / 60);
	else
		fprintf(out, ", about %llu h left", seconds / 3600);
}

/* The throttle comes early, because a narrow terminal cuts the line. */
static void write_progress(FILE *out, const Hv__MigrationFigures *f)
{
	if (f->pass)
		fprintf(out, "pass %" PRIu64, f->pass);
	else
		fputs("disks", out);
	if (f->throttle_percent)
		fprintf(out, ", guest throttled by %u %%", f->throttle_percent);
	fprintf(out, ", %" PRIu64 " of %" PRIu64 " MiB to go", f->remaining_bytes >> 20,
		f->total_bytes >> 20);
	if (f->bytes_per_s)
		fprintf(out, ", %s/s", SIZE(f->bytes_per_s));
	if (f->left_s)
		write_time_left(out, f->left_s);
	if (f->dirty_bytes_per_s)
		fprintf(out, "; the guest changes %s/s", SIZE(f->dirty_bytes_per_s));
	if (f->pass > 1 && f->allowed_pause_ms)
		fprintf(out, "; pause up to %u ms", f->allowed_pause_ms);
}

static bool is_at_limit(const struct steering *s, uint64_t rate)
{
	return s->most_rate && rate >= s->most_rate / 4 * 3;
}

/*
 * The remainder grows when the guest writes memory that was sent already, but the progress shown does
 * not shrink then. Before the first pass it may, because QEMU is still measuring the disks.
 */
void steer_show(const struct steering *s, struct job *j)
{
	const struct progress *p = &s->progress;
	uint32_t permille;
	FILE *out;

	/* A migration at its limit has measured the setting, not the link. */
	if (s->link_count >= LINK_RATES_LEAST && !is_at_limit(s, s->link_sum / s->link_count))
		j->link_bytes_per_s = s->link_sum / s->link_count;
	if (p->total == 0 || p->remaining > p->total)
		return;
	/* libvirt counts the memory only from its first pass on, after the disks. */
	job_remainder(j, p->remaining + (p->pass ? 0 : UINT64_MAX / 2));
	if (s->gives_up) /* then the passes are bounded, and each leaves one fewer */
		job_advanced(j, s->advanced_us);
	j->figures = figures_of(s);
	j->ending = converge_is_ending(&s->converge);
	permille = (uint32_t)((p->total - p->remaining) * 999 / j->figures.total_bytes);
	if (permille > j->permille || !p->memory_total)
		j->permille = permille;
	out = fmemopen(j->progress, sizeof(j->progress), "w");
	if (!out)
		return;
	write_progress(out, &j->figures);
	if (s->pathless)
		fputs("; " STEER_PATHLESS, out);
	fclose(out);
}

const char *steer_warning(const struct steering *s)
{
	if (!s->fragile || host_allows_emulation())
		return "";
	return "the guest is emulated, and QEMU before 9.0 can damage the memory of a busy one; "
	       "restart it if it misbehaves, and move it with --save";
}

/* Half as much again as the changed memory takes, in whole seconds. */
static unsigned long long pause_needed_ms(const struct steering *s)
{
	uint64_t ms = s->rate ? s->changed * 1000 / s->rate : 0;

	if (ms < s->converge.max_pause_ms)
		ms = s->converge.max_pause_ms;
	return (ms * 3 / 2 / 1000 + 1) * 1000;
}

static enum job_step fail_too_busy(const struct steering *s, struct job *j)
{
	return job_finish(
	    j, HV_HELD,
	    "the guest changes its memory faster than %s/s can carry with a pause of %u "
	    "ms, and runs on at full speed; try 'hvcluster vm set %s max_pause_ms=%llu'%s%s",
	    SIZE(s->rate), s->converge.max_pause_ms, j->name, pause_needed_ms(s),
	    is_at_limit(s, s->rate) ? ", or raise migration_bandwidth, which limits the rate" : "",
	    s->local_files ? "" : ", or 'vm migrate --save'");
}

enum job_step steer_fail(const struct steering *s, struct job *j)
{
	if (s->verdict == STEER_SILENT)
		return job_finish(j, HV_TIMEOUT, "the target has taken nothing for %d s",
				  FALLBACK_SILENT_S);
	if (s->verdict == STEER_TOO_BUSY)
		return fail_too_busy(s, j);
	return job_finish(j, HV_REFUSED,
			  "more than %d GiB on one encrypted connection would crash QEMU, and %s "
			  "lacks " TLS12_FILE ", which avoids that; upgrade hvcluster there",
			  CHANNELS_CAP_GIB, j->target_name);
}
