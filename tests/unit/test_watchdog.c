/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The device's adapter where there is no device: what it refuses, and the record. */
#include "clusterd/fence/watchdog/watchdog.h"

#include <criterion/criterion.h>
#include <errno.h>
#include <linux/watchdog.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

/* The driver's answers; without a name there is no driver (linked with --wrap=ioctl). */
static struct watchdog_info driver;
static int fed;
static int timeout_s = 10, longest_s = 600, early_s;
static bool early_stays;

int __real_ioctl(int fd, unsigned long request, void *arg);
int __wrap_ioctl(int fd, unsigned long request, void *arg);
int __wrap_ioctl(int fd, unsigned long request, void *arg)
{
	if (!driver.identity[0])
		return __real_ioctl(fd, request, arg);
	switch (request) {
	case WDIOC_GETSUPPORT:
		memcpy(arg, &driver, sizeof(driver));
		return 0;
	case WDIOC_GETTIMEOUT:
		*(int *)arg = timeout_s;
		return 0;
	case WDIOC_SETTIMEOUT:
		timeout_s = *(int *)arg < longest_s ? *(int *)arg : longest_s;
		return 0;
	case WDIOC_GETPRETIMEOUT:
		*(int *)arg = early_s < timeout_s ? early_s : 0;
		return 0;
	case WDIOC_SETPRETIMEOUT:
		early_s = early_stays ? early_s : *(int *)arg;
		return 0;
	case WDIOC_KEEPALIVE:
		fed++;
		return 0;
	default:
		errno = ENOTTY;
		return -1;
	}
}

static char dir[] = "/tmp/watchdog-test-XXXXXX";
static char device[64], record[64];

static void make(void)
{
	FILE *f;

	cr_assert(mkdtemp(dir));
	snprintf(device, sizeof(device), "%s/watchdog", dir);
	snprintf(record, sizeof(record), "%s/record", dir);
	f = fopen(device, "w");
	cr_assert(f);
	fclose(f);
}

static void clean(void)
{
	unlink(device);
	unlink(record);
	rmdir(dir);
}

Test(watchdog, a_plain_file_is_no_device, .init = make, .fini = clean)
{
	struct watchdog *w = watchdog_new(device, false, record);
	char *text = NULL;

	cr_assert_eq(watchdog_check(w, &text), HV_BAD_CONFIG);
	cr_assert(strstr(text, "--watchdog-any-file"), "%s", text);
	free(text);
	watchdog_free(w);
}

Test(watchdog, what_answers_no_ioctl_is_none, .init = make, .fini = clean)
{
	struct watchdog *w = watchdog_new(device, true, record);
	uint32_t ms = 0;
	char *text = NULL;

	cr_assert_eq(watchdog_check(w, &text), HV_OK);
	cr_assert_eq(watchdog_open(w, 5, &ms, &text), HV_BAD_CONFIG);
	cr_assert(strstr(text, "is no watchdog"), "%s", text);
	free(text);
	watchdog_free(w);
}

Test(watchdog, a_missing_one_is_named, .init = make, .fini = clean)
{
	struct watchdog *w;
	char *text = NULL;

	unlink(device);
	w = watchdog_new(device, false, record);
	cr_assert_eq(watchdog_check(w, &text), HV_NOT_FOUND);
	cr_assert(strstr(text, device), "%s", text);
	free(text);
	watchdog_free(w);
}

Test(watchdog, the_record_outlives_the_process, .init = make, .fini = clean)
{
	struct watchdog *w = watchdog_new(device, true, record);

	cr_assert_eq(watchdog_recorded(w).from_us, 0, "none yet");
	watchdog_record(w, &(struct feeder_record){123456789, 5000, 2700, 120000});
	watchdog_record(w, &(struct feeder_record){223456789, 5000, 2700, 120000});
	watchdog_free(w);
	w = watchdog_new(device, true, record);
	cr_assert_eq(watchdog_recorded(w).from_us, 223456789);
	cr_assert_eq(watchdog_recorded(w).asked_ms, 5000);
	cr_assert_eq(watchdog_recorded(w).lease_ms, 2700);
	cr_assert_eq(watchdog_recorded(w).outage_ms, 120000);
	watchdog_record(w, &(struct feeder_record){0, 5000, 2700, 120000});
	cr_assert_eq(watchdog_recorded(w).from_us, 0, "stopped");
	watchdog_free(w);
}

Test(watchdog, a_record_that_is_none_is_not_believed, .init = make, .fini = clean)
{
	struct watchdog *w = watchdog_new(device, true, record);
	FILE *f = fopen(record, "w");

	fputs("hvcluster-watchdog-1 9999", f);
	fclose(f);
	cr_assert_eq(watchdog_recorded(w).from_us, 0);
	f = fopen(record, "w");
	for (int i = 0; i < 64; i++)
		fputc('9', f);
	fclose(f);
	cr_assert_eq(watchdog_recorded(w).from_us, 0);
	watchdog_free(w);
}

Test(watchdog, a_record_of_level_17_is_read, .init = make, .fini = clean)
{
	struct watchdog *w = watchdog_new(device, true, record);
	FILE *f = fopen(record, "w");
	struct feeder_record r;

	fprintf(f, "%-63s\n", "hvcluster-watchdog-1 00000000000123456789 00005");
	fclose(f);
	r = watchdog_recorded(w);
	cr_assert(r.from_us == 123456789 && r.asked_ms == 5000 && !r.lease_ms && !r.outage_ms);
	watchdog_free(w);
}

/* ---- drivers */

/* The letter that stops it when it is closed. */
static bool was_told_to_stop(void)
{
	FILE *f = fopen(device, "r");
	int c = f ? fgetc(f) : EOF;

	if (f)
		fclose(f);
	return c == 'V';
}

Test(watchdog, that_of_ipmi_is_used_though_it_names_no_options, .init = make, .fini = clean)
{
	struct watchdog *w = watchdog_new(device, true, record);
	char *text = NULL;
	uint32_t ms = 0;

	driver = (struct watchdog_info){.firmware_version = 1, .identity = "IPMI"};
	cr_assert_eq(watchdog_open(w, 10, &ms, &text), HV_OK, "%s", text);
	cr_assert(ms == 10000 && fed == 1);
	cr_assert_not(was_told_to_stop());
	cr_assert(watchdog_stop(w));
	cr_assert(was_told_to_stop());
	watchdog_free(w);
}

Test(watchdog, one_that_is_refused_is_stopped_first, .init = make, .fini = clean)
{
	struct watchdog *w = watchdog_new(device, true, record);
	char *text = NULL;
	uint32_t ms = 0;

	driver = (struct watchdog_info){.options = WDIOF_MAGICCLOSE, .identity = "odd"};
	cr_assert_eq(watchdog_open(w, 10, &ms, &text), HV_BAD_CONFIG);
	cr_assert(strstr(text, "cannot be fed"), "%s", text);
	cr_assert(was_told_to_stop());
	free(text);
	watchdog_free(w);
}

Test(watchdog, one_that_stops_with_clusterd_protects_nothing, .init = make, .fini = clean)
{
	struct watchdog *w = watchdog_new(device, true, record);
	char *text = NULL;
	uint32_t ms = 0;

	driver = (struct watchdog_info){.options = WDIOF_KEEPALIVEPING | WDIOF_SETTIMEOUT,
					.identity = "odd"};
	cr_assert_eq(watchdog_open(w, 10, &ms, &text), HV_BAD_CONFIG);
	cr_assert(strstr(text, "nowayout"), "%s", text);
	free(text);
	watchdog_free(w);
}

#define USUAL (WDIOF_KEEPALIVEPING | WDIOF_SETTIMEOUT | WDIOF_MAGICCLOSE)

static void assert_refused(const char *name, enum hv_rc rc, const char *words)
{
	struct watchdog *w = watchdog_new(name, true, record);
	char *text = NULL;
	uint32_t ms = 0;

	cr_assert_eq(watchdog_open(w, 10, &ms, &text), rc);
	cr_assert(strstr(text, words), "%s", text);
	free(text);
	watchdog_free(w);
}

Test(watchdog, an_alarm_or_an_unknown_identity_is_none, .init = make, .fini = clean)
{
	driver = (struct watchdog_info){.options = USUAL | WDIOF_ALARMONLY, .identity = "odd"};
	assert_refused(device, HV_BAD_CONFIG, "only raises an alarm");
	assert_refused("id:no_such_driver", HV_NOT_FOUND, "id:no_such_driver");
}

Test(watchdog, a_pretimeout_is_switched_off_or_added, .init = make, .fini = clean)
{
	struct watchdog *w = watchdog_new(device, true, record);
	char *text = NULL;
	uint32_t ms = 0;

	driver = (struct watchdog_info){.options = USUAL | WDIOF_PRETIMEOUT, .identity = "HPE"};
	early_s = 9;
	cr_assert_eq(watchdog_open(w, 10, &ms, &text), HV_OK, "%s", text);
	cr_assert(ms == 10000 && early_s == 0);

	early_stays = true;
	for (early_s = 1; early_s <= 9; early_s++) {
		ms = watchdog_retime(w, 10);
		cr_assert_eq(ms, (uint32_t)timeout_s * 1000, "the proof counts all of it");
		cr_assert_geq(ms - ms / TIMING_FEEDS, 7500 + (uint32_t)early_s * 1000);
	}
	cr_assert_eq(ms, 22000);

	early_s = 9;
	longest_s = 15;
	cr_assert_eq(watchdog_retime(w, 5), 5000);
	cr_assert(watchdog_retime(w, 10) == 0 && timeout_s == 5);
	watchdog_free(w);
	assert_refused(device, HV_BAD_CONFIG, "pretimeout");
	cr_assert(was_told_to_stop());
}
