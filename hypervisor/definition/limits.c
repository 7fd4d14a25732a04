/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "hypervisor/definition/limits.h"

#include "hypervisor/change/plan.h"
#include "hypervisor/xml/xpath.h"
#include "proto/project_limits.h"
#include "proto/tags.h"

#include <inttypes.h>
#include <string.h>

#define NOTE "/domain/metadata/*[namespace-uri()='" LIMITS_NAMESPACE "']"

/* Only a disk can have different values, from `vm edit`. 0 means no limit. */
struct limit {
	uint64_t read, write;
};

static struct limit both(uint64_t value)
{
	return (struct limit){value, value};
}

static uint64_t lower(uint64_t a, uint64_t b)
{
	return a && (!b || a < b) ? a : b;
}

static struct limit at_most(struct limit l, uint64_t most)
{
	return (struct limit){lower(l.read, most), lower(l.write, most)};
}

static uint64_t number_at(xmlNodePtr n, const char *child, const char *attribute)
{
	return strtoull(tree_get(n, child, attribute), NULL, 10);
}

static void set_number_at(xmlNodePtr n, const char *child, const char *attribute, uint64_t value)
{
	_cleanup_free_ char *text = hv_xasprintf("%" PRIu64, value);

	tree_set(n, child, attribute, text);
}

/* ---- the limits in libvirt's XML */

static uint64_t get_iotune(xmlNodePtr disk, const char *direction, const char *unit)
{
	_cleanup_free_ char *name = hv_xasprintf("%s_%s_sec", direction, unit);

	return tree_number(tree_child(tree_child(disk, "iotune"), name));
}

/* The bursts of the former value are dropped with it. */
static void set_iotune(xmlNodePtr disk, const char *direction, const char *unit, uint64_t value)
{
	static const char *const endings[] = {"", "_max", "_max_length"};

	for (size_t i = 0; i < ARRAY_SIZE(endings); i++) {
		_cleanup_free_ char *name =
		    hv_xasprintf("%s_%s_sec%s", direction, unit, endings[i]);

		tree_set_tuning(disk, "iotune", name, i ? 0 : value);
	}
}

static struct limit get_disk(xmlNodePtr disk, const char *unit)
{
	const struct limit apart = {get_iotune(disk, "read", unit),
				    get_iotune(disk, "write", unit)};

	return at_most(apart, get_iotune(disk, "total", unit));
}

/* libvirt refuses a total beside a limit for one direction. */
static void set_disk(xmlNodePtr disk, const char *unit, struct limit l)
{
	bool apart = l.read != l.write;

	set_iotune(disk, "total", unit, apart ? 0 : l.read);
	set_iotune(disk, "read", unit, apart ? l.read : 0);
	set_iotune(disk, "write", unit, apart ? l.write : 0);
}

static struct limit get_nic(xmlNodePtr nic, const char *direction)
{
	return both(number_at(tree_child(nic, "bandwidth"), direction, "average"));
}

static void set_nic(xmlNodePtr nic, const char *direction, struct limit l)
{
	tree_set_tuning(nic, "bandwidth", direction, 0);
	if (l.read)
		set_number_at(tree_ensure(nic, "bandwidth"), direction, "average", l.read);
}

static struct limit get_cputune(xmlNodePtr domain, const char *name)
{
	return both(tree_number(tree_child(tree_child(domain, "cputune"), name)));
}

static void set_cputune(xmlNodePtr domain, const char *name, struct limit l)
{
	tree_set_tuning(domain, "cputune", name, l.read);
}

/* The result is for the default period. */
static struct limit get_quota(xmlNodePtr domain, const char *name)
{
	uint64_t period = get_cputune(domain, "global_period").read;

	return both(get_cputune(domain, name).read * CPU_PERIOD_US /
		    (period ? period : CPU_PERIOD_US));
}

static void set_quota(xmlNodePtr domain, const char *name, struct limit l)
{
	set_cputune(domain, "global_period", both(0));
	set_cputune(domain, name, l);
}

/* clang-format off */
#define KEY(key) #key, "removed_" #key, offsetof(Hv__ProjectLimits, key)
static const struct kind {
	const char *key, *removed_key;
	size_t in_message;
	uint64_t times, per; /* from the project's unit to the XML's */
	const char *device;  /* NULL: the limit is the whole VM's */
	const char *word;    /* for `get` and `set` */
	struct limit (*get)(xmlNodePtr n, const char *word);
	void (*set)(xmlNodePtr n, const char *word, struct limit l);
} kinds[] = {
	{KEY(iops), 1, 1, "disk", "iops", get_disk, set_disk},
	{KEY(throughput), 1, 1, "disk", "bytes", get_disk, set_disk},
	{KEY(inbound), 1, 1024, "interface", "inbound", get_nic, set_nic},
	{KEY(outbound), 1, 1024, "interface", "outbound", get_nic, set_nic},
	{KEY(cpu_weight), 1, 1, NULL, "shares", get_cputune, set_cputune},
	{KEY(cpu_limit), CPU_PERIOD_US, 100, NULL, "global_quota", get_quota, set_quota},
};
/* clang-format on */

/* Returns whether the limit was another one. */
static bool put(const struct kind *k, xmlNodePtr n, struct limit l)
{
	const struct limit old = k->get(n, k->word);

	if (old.read == l.read && old.write == l.write)
		return false;
	k->set(n, k->word, l);
	return true;
}

/* ---- the elements that take a limit */

/* The data of other types of devices passes neither QEMU's block layer nor a tap. */
static bool takes_limits(xmlNodePtr device)
{
	if (tree_is_element(device, "disk"))
		return !device_is_drive(device) && !tree_is(device, NULL, "type", "vhostuser");
	return tags_have("bridge,network,direct,ethernet", tree_get(device, NULL, "type"));
}

/* `n` NULL: the first one. */
static xmlNodePtr next_of(const struct kind *k, xmlDocPtr doc, xmlNodePtr n)
{
	if (!k->device)
		return n ? NULL : xmlDocGetRootElement(doc);
	n = n ? tree_next(n->next, k->device) : tree_child(tree_section(doc, "devices"), k->device);
	while (n && !takes_limits(n))
		n = tree_next(n->next, k->device);
	return n;
}
#define EACH_LIMITED(n, k, doc)                                                                    \
	for (xmlNodePtr n = next_of(k, doc, NULL); n; n = next_of(k, doc, n))

/* A clone's interface has a new address, and a disk on a new bus a new name, but both keep their place. */
static xmlNodePtr same_in(const struct kind *k, xmlDocPtr other, xmlNodePtr n)
{
	xmlNodePtr at = next_of(k, other, NULL), same;

	if (!k->device)
		return at;
	same = device_find(other, device_key(n));
	if (same)
		return takes_limits(same) ? same : NULL;
	EACH_LIMITED (mine, k, n->doc) {
		if (!at)
			return NULL;
		if (mine == n && !device_find(n->doc, device_key(at)))
			same = at;
		at = next_of(k, other, at);
	}
	return at ? NULL : same;
}

/* ---- the note */

void limits_drop_note(xmlDocPtr doc)
{
	xmlNodePtr note = xpath_node(doc, NOTE);

	if (note)
		tree_drop(xmlChildElementCount(note->parent) == 1 ? note->parent : note);
}

static void set_in_note(xmlDocPtr doc, const char *key, uint64_t value)
{
	xmlNodePtr note = xpath_node(doc, NOTE);

	if (value && !note) {
		note = tree_add(tree_ensure(xmlDocGetRootElement(doc), "metadata"), "limits");
		xmlSetNs(note, xmlNewNs(note, BAD_CAST LIMITS_NAMESPACE, BAD_CAST "hvcluster"));
	}
	if (value)
		set_number_at(note, NULL, key, value);
	else if (note && xmlUnsetProp(note, BAD_CAST key) == 0 && !note->properties)
		limits_drop_note(doc);
}

static struct limit own_limit(const struct kind *k, xmlNodePtr n, xmlNodePtr note)
{
	uint64_t projects = number_at(note, NULL, k->key);
	const struct limit l = k->get(n, k->word);

	return (struct limit){l.read == projects ? 0 : l.read, l.write == projects ? 0 : l.write};
}

/* ---- whole definitions */

static bool cap_kind(const struct kind *k, xmlDocPtr doc, xmlDocPtr present, uint64_t most)
{
	xmlNodePtr note = xpath_node(doc, NOTE), present_note = xpath_node(present, NOTE);
	uint64_t strictest = number_at(present_note, NULL, k->removed_key), kept = 0;
	bool changed = false;

	EACH_LIMITED (n, k, present) {
		const struct limit own = own_limit(k, n, present_note);

		strictest = lower(strictest, lower(own.read, own.write));
	}
	EACH_LIMITED (n, k, doc) {
		xmlNodePtr same = same_in(k, present, n);
		const struct limit own = same ? own_limit(k, same, present_note)
					      : at_most(own_limit(k, n, note), strictest);

		kept = lower(kept, lower(own.read, own.write));
		changed |= put(k, n, at_most(own, most));
	}
	set_in_note(doc, k->key, most);
	set_in_note(doc, k->removed_key, lower(kept, strictest) == kept ? 0 : strictest);
	return changed;
}

bool limits_cap(xmlDocPtr doc, xmlDocPtr present, const Hv__ProjectLimits *project)
{
	bool changed = false;

	for (const struct kind *k = kinds; doc && k < kinds + ARRAY_SIZE(kinds); k++) {
		uint64_t most = *(const uint64_t *)((const char *)project + k->in_message);

		changed |= cap_kind(k, doc, present ? present : doc,
				    (most * k->times + k->per - 1) / k->per);
	}
	return changed;
}

void limits_cap_text(char **xml, const char *present, const Hv__ProjectLimits *project)
{
	_cleanup_doc_ xmlDocPtr doc = tree_read(*xml), before = tree_read(*xml),
				now = tree_read(present);

	limits_cap(doc, now, project);
	if (!doc || tree_equal(xmlDocGetRootElement(doc), xmlDocGetRootElement(before)))
		return;
	free(*xml);
	*xml = tree_text(xmlDocGetRootElement(doc));
}

void limits_copy(xmlDocPtr to, xmlDocPtr from)
{
	for (const struct kind *k = kinds; k < kinds + ARRAY_SIZE(kinds); k++)
		EACH_LIMITED (n, k, to) {
			xmlNodePtr same = same_in(k, from, n);

			if (same)
				put(k, n, k->get(same, k->word));
		}
}
