/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Says which parts of a change apply now, and which at the next start. */
#include "hypervisor/change/apply.h"

#include "hypervisor/definition/limits.h"

#include <stdio.h>
#include <string.h>

void apply_say(char list[HV_TEXT_MAX], const char *fmt, ...)
{
	_cleanup_free_ char *text = NULL;
	size_t len = strlen(list);
	va_list ap;

	va_start(ap, fmt);
	text = hv_xvasprintf(fmt, ap);
	va_end(ap);
	if (!strstr(list, text))
		snprintf(list + len, HV_TEXT_MAX - len, "%s%s", len ? ", " : "", text);
}

enum apply_result apply_failed(struct apply *a, const char *fmt, ...)
{
	_cleanup_free_ char *what = NULL;
	const char *hint = "";
	va_list ap;

	va_start(ap, fmt);
	what = hv_xvasprintf(fmt, ap);
	va_end(ap);
	if (strstr(conn_error(), "PCI slots") || strstr(conn_error(), "plugged"))
		hint = "; stop the VM and repeat the command";
	else if (strstr(conn_error(),
			"is not open")) /* libvirt 9.0 never opens a hotplugged drive */
		hint = "; take the drive out with 'hvcluster disk remove', then insert the medium";
	else if (strstr(conn_error(), "tray") || strstr(conn_error(), "is locked"))
		hint = "; unmount the medium in the guest, or give --force";
	job_finish(a->step->job, HV_HYPERVISOR, "%s: %s%s%s%s", what, conn_error(), hint,
		   *a->now ? "; done before: " : "", a->now);
	return APPLY_FAILED;
}

/* A copy of `doc` without all that the parts apply or name themselves. */
static xmlDocPtr rest_of(xmlDocPtr doc, xmlDocPtr other)
{
	static const char *const sections[] = {"memory", "currentMemory", "vcpu", "vcpus"};
	static const char *const updated[] = {"source", "backingStore", "iotune", "link",
					      "bandwidth"};
	xmlDocPtr rest = xmlCopyDoc(doc, 1);
	xmlNodePtr root = xmlDocGetRootElement(rest);

	for (size_t i = 0; i < ARRAY_SIZE(sections); i++)
		tree_drop(tree_child(root, sections[i]));
	limits_drop_note(rest);
	tree_set_tuning(root, "cputune", "shares", 0);
	tree_set_tuning(root, "cputune", "global_quota", 0);
	tree_set_tuning(root, "blkiotune", "weight", 0);
	TREE_EACH (original, tree_section(doc, "devices")) {
		xmlNodePtr n = device_find(rest, device_key(original));

		for (size_t i = 0; i < ARRAY_SIZE(updated); i++)
			tree_drop(tree_child(n, updated[i]));
		xmlUnsetProp(n, BAD_CAST "type");
		if (device_is_drive(n))
			tree_drop(tree_child(n, "driver"));
		if (!device_find(other, device_key(original)))
			tree_drop(n);
	}
	return rest;
}

static size_t count_equal(xmlNodePtr parent, xmlNodePtr like)
{
	size_t count = 0;

	TREE_EACH (n, parent) {
		count += tree_equal(n, like);
	}
	return count;
}

static void say_differing(struct apply *a, xmlNodePtr parent, xmlNodePtr other)
{
	TREE_EACH (n, parent) {
		if (tree_is_element(n, "devices"))
			say_differing(a, n, tree_child(other, "devices"));
		else if (count_equal(parent, n) != count_equal(other, n))
			apply_say(a->later, "<%s>%s%s", n->name, *device_key(n) ? " " : "",
				  device_key(n));
	}
}

void apply_say_rest(struct apply *a)
{
	_cleanup_doc_ xmlDocPtr old = rest_of(a->old, a->new);
	_cleanup_doc_ xmlDocPtr new = rest_of(a->new, a->old);
	xmlNodePtr x = xmlDocGetRootElement(old), y = xmlDocGetRootElement(new);

	if (!tree_is(x, NULL, "type", tree_get(y, NULL, "type")))
		apply_say(a->later, "<domain>");
	say_differing(a, y, x);
	say_differing(a, x, y);
}
