/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * hvload add COUNT BYTES | define COUNT LIST | set COUNT SECONDS - many commands for the clusterd of this host, over
 * its control protocol, from CLIENTS connections at a time.
 *
 * add: COUNT stopped VMs, each with a domain XML of its own of BYTES bytes.
 * define: the COUNT stopped VMs of the file LIST, each as "PROJECT TAGS XML-FILE".
 * set: changes the priorities of those VMs for SECONDS.
 *
 * Prints how long commands took, from the request to the answer:
 * {"n":20000,"p50_us":..,"max_us":..}
 */
#include "base/base.h"
#include "base/client.h"
#include "base/file.h"
#include "proto/ids.h"
#include "proto/rc.h"

#include <pthread.h>
#include <stdio.h>
#include <string.h>
#include <time.h>

#define CLIENTS 8
#define ANSWER_MS 60000
#define COMMANDS_MAX 1000000 /* of one client */

struct worker;
struct work {
	void (*run)(struct worker *w);
	const char *list;
	size_t vms, xml_bytes;
	uint64_t until_us;
};

struct worker {
	const struct work *work;
	unsigned number;
	struct client client;
	uint64_t *took_us;
	size_t n;
	char *failure;
};

static uint64_t now_us(void)
{
	struct timespec t;

	clock_gettime(CLOCK_MONOTONIC, &t);
	return (uint64_t)t.tv_sec * HV_US_PER_S + (uint64_t)t.tv_nsec / 1000;
}

/* What a host answers while it is none of an active cluster, as hvcluster sees it too. */
static bool not_ready(enum client_result result, const Hv__ControlResponse *response)
{
	return result != CLIENT_ANSWERED || response->rc == HV_NO_QUORUM ||
	       response->rc == HV_TRY_AGAIN || response->rc == HV_COROSYNC_DOWN;
}

/* One try. True: that was the answer; w->failure says whether it did not work. */
static bool try_once(struct worker *w, const Hv__ControlRequest *request, bool again, bool last)
{
	Hv__ControlResponse *response = NULL;
	enum client_result result =
	    client_ask(&w->client, HV_IPC_NAME, request, ANSWER_MS, &response);
	bool wait = !last && not_ready(result, response);

	if (!wait && result != CLIENT_ANSWERED)
		w->failure = hv_xasprintf("no answer from clusterd (%d)", result);
	/* An earlier try may have worked, though its answer was lost. */
	else if (!wait && response->rc != HV_OK && !(again && response->rc == HV_EXISTS))
		w->failure = hv_xstrdup(response->text);
	if (response)
		hv__control_response__free_unpacked(response, NULL);
	return !wait;
}

/* Until there is an answer, which is what somebody at the command line waits for. */
static bool ask(struct worker *w, Hv__Command *command)
{
	const struct timespec pause = {.tv_nsec = 10000000};
	Hv__ControlRequest request = HV__CONTROL_REQUEST__INIT;
	uint64_t began = now_us(), limit = began + ANSWER_MS * HV_US_PER_MS;
	bool again = false;

	request.version = HV_IPC_VERSION;
	request.body_case = HV__CONTROL_REQUEST__BODY_COMMAND;
	request.command = command;
	while (!try_once(w, &request, again, now_us() > limit)) {
		nanosleep(&pause, NULL);
		again = true;
	}
	if (w->n < COMMANDS_MAX)
		w->took_us[w->n++] = now_us() - began;
	return !w->failure;
}

static void vm_name(char *ret, size_t size, size_t i)
{
	snprintf(ret, size, "load%05zu", i);
}

/* What fills it up is different in each VM and cannot be compressed to nothing. */
static char *domain_xml(size_t i, size_t bytes)
{
	char *xml =
	    hv_xasprintf("<domain type='qemu'><name>load%05zu</name>"
			 "<uuid>00000000-0000-4000-8000-%012zu</uuid>"
			 "<memory unit='MiB'>16</memory><vcpu>1</vcpu>"
			 "<os><type arch='x86_64' machine='pc'>hvm</type></os><description>",
			 i, i);
	const char *end = "</description></domain>";
	size_t head = strlen(xml), tail = strlen(end);
	uint64_t x = i * 2 + 1;

	xml = hv_xrealloc(xml, (bytes > head + tail ? bytes : head + tail) + 1, 1);
	for (; head + tail < bytes; head++) {
		x = x * 6364136223846793005ULL + 1442695040888963407ULL;
		xml[head] = "0123456789abcdef"[x >> 60];
	}
	memcpy(xml + head, end, tail + 1);
	return xml;
}

static void add_vms(struct worker *w)
{
	for (size_t i = w->number + 1; i <= w->work->vms; i += CLIENTS) {
		_cleanup_free_ char *xml = domain_xml(i, w->work->xml_bytes);
		Hv__VmAdd add = HV__VM_ADD__INIT;
		Hv__Command command = HV__COMMAND__INIT;

		add.xml = xml;
		command.body_case = HV__COMMAND__BODY_VM_ADD;
		command.vm_add = &add;
		if (!ask(w, &command))
			return;
	}
}

static void define_vms(struct worker *w)
{
	_cleanup_free_ char *list = file_load(w->work->list, SIZE_MAX / 2, NULL);
	char *rest = list;

	for (size_t i = 0; rest && i < w->work->vms && !w->failure; i++) {
		Hv__KeyValue tags = HV__KEY_VALUE__INIT, *attributes[] = {&tags};
		Hv__Command command = HV__COMMAND__INIT;
		Hv__VmAdd add = HV__VM_ADD__INIT;
		_cleanup_free_ char *xml = NULL;
		const char *path;

		add.project = strsep(&rest, " ");
		tags.key = (char *)"tags";
		tags.value = strsep(&rest, " ");
		path = strsep(&rest, "\n");
		if (!path || i % CLIENTS != w->number)
			continue;
		add.xml = xml = file_load(path, HV_XML_MAX, NULL);
		add.attributes = attributes;
		add.n_attributes = 1;
		command.body_case = HV__COMMAND__BODY_VM_ADD;
		command.vm_add = &add;
		ask(w, &command);
	}
}

static void set_priorities(struct worker *w)
{
	for (size_t round = 1; now_us() < w->work->until_us; round++) {
		char name[HV_NAME_MAX + 1], value[16];
		Hv__KeyValue attribute = HV__KEY_VALUE__INIT, *attributes[] = {&attribute};
		Hv__VmSet set = HV__VM_SET__INIT;
		Hv__Command command = HV__COMMAND__INIT;

		vm_name(name, sizeof(name), (round * CLIENTS + w->number) % w->work->vms + 1);
		snprintf(value, sizeof(value), "%zu", round % 100);
		attribute.key = (char *)"priority";
		attribute.value = value;
		set.name = name;
		set.n_attributes = 1;
		set.attributes = attributes;
		command.body_case = HV__COMMAND__BODY_VM_SET;
		command.vm_set = &set;
		if (!ask(w, &command))
			return;
	}
}

static void *work(void *user)
{
	struct worker *w = user;

	client_init(&w->client);
	w->took_us = hv_xcalloc(COMMANDS_MAX, sizeof(*w->took_us));
	w->work->run(w);
	client_done(&w->client);
	return NULL;
}

static int by_value(const void *a, const void *b)
{
	uint64_t x = *(const uint64_t *)a, y = *(const uint64_t *)b;

	return (x > y) - (x < y);
}

static void show(struct worker *workers)
{
	uint64_t *all = hv_xcalloc((size_t)CLIENTS * COMMANDS_MAX, sizeof(*all));
	size_t n = 0;

	for (size_t i = 0; i < CLIENTS; i++) {
		memcpy(all + n, workers[i].took_us, workers[i].n * sizeof(*all));
		n += workers[i].n;
	}
	qsort(all, n, sizeof(*all), by_value);
	if (n)
		printf("{\"n\":%zu,\"p50_us\":%llu,\"max_us\":%llu}\n", n,
		       (unsigned long long)all[n / 2], (unsigned long long)all[n - 1]);
	free(all);
}

int main(int argc, char **argv)
{
	static struct worker workers[CLIENTS];
	pthread_t threads[CLIENTS];
	const char *verb = argc == 4 ? argv[1] : "";
	struct work what = {.run = strcmp(verb, "add") == 0	 ? add_vms
				   : strcmp(verb, "define") == 0 ? define_vms
				   : strcmp(verb, "set") == 0	 ? set_priorities
								 : NULL};
	int status = 0;

	if (!what.run) {
		fprintf(stderr,
			"usage: hvload add COUNT BYTES | define COUNT LIST | set COUNT SECONDS\n");
		return 2;
	}
	what.vms = strtoul(argv[2], NULL, 10);
	what.list = argv[3];
	what.xml_bytes = strtoul(argv[3], NULL, 10);
	what.until_us = now_us() + strtoul(argv[3], NULL, 10) * HV_US_PER_S;
	for (unsigned i = 0; i < CLIENTS; i++) {
		workers[i] = (struct worker){.work = &what, .number = i};
		hv_assert(pthread_create(&threads[i], NULL, work, &workers[i]) == 0);
	}
	for (unsigned i = 0; i < CLIENTS; i++)
		pthread_join(threads[i], NULL);
	for (unsigned i = 0; i < CLIENTS && !status; i++) {
		status = workers[i].failure != NULL;
		if (status)
			fprintf(stderr, "hvload: %s\n", workers[i].failure);
	}
	show(workers);
	return status;
}
