/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "hypervisor/definition/domain_disks.h"

#include "hypervisor/xml/tree.h"

#include <ctype.h>
#include <string.h>

/* ---- one name for each path */

/* Without empty parts, "." and "..": in place. */
static void shorten(char *path)
{
	char *to = path, *part = path;

	while (*part) {
		size_t len = strcspn(part + 1, "/") + 1;

		if (len == 3 && memcmp(part, "/..", 3) == 0) {
			while (to > path && *--to != '/')
				;
		} else if (len > 1 && !(len == 2 && part[1] == '.')) {
			memmove(to, part, len);
			to += len;
		}
		part += len;
	}
	*to = '\0';
}

/* The device mapper doubles a hyphen within the name of a volume group or a volume. */
static char *add_doubled(char *to, const char *name, size_t len)
{
	for (size_t i = 0; i < len; i++) {
		*to++ = name[i];
		if (name[i] == '-')
			*to++ = '-';
	}
	return to;
}

/* "/dev/VG/LV" is "/dev/mapper/VG-LV"; NULL: the path is no such volume. */
static char *mapper_name(const char *path)
{
	const char *group = path + strlen("/dev/"), *volume = NULL;
	char *name, *to;

	if (strncmp(path, "/dev/", strlen("/dev/")) == 0)
		volume = strchr(group, '/');
	if (!volume || strchr(volume + 1, '/') || strncmp(group, "mapper/", 7) == 0)
		return NULL;
	name = hv_xcalloc(1, strlen("/dev/mapper/") + 2 * strlen(group) + 1);
	to = stpcpy(name, "/dev/mapper/");
	to = add_doubled(to, group, (size_t)(volume - group));
	*to++ = '-';
	add_doubled(to, volume + 1, strlen(volume + 1));
	return name;
}

static char *path_name(const char *path)
{
	char *name = hv_xstrdup(path), *mapper;

	if (*path != '/')
		return name;
	shorten(name);
	mapper = mapper_name(name);
	if (!mapper)
		return name;
	free(name);
	return mapper;
}

/* The longest part of the last component that every XML spells in the same way. */
static char *word_of(const char *source)
{
	const char *slash = strrchr(source, '/'), *at = slash ? slash + 1 : source, *best = at;
	size_t best_len = 0;

	while (*at) {
		size_t len = 0;

		while (isalnum((unsigned char)at[len]) || (at[len] && strchr("._+", at[len])))
			len++;
		if (len > best_len) {
			best = at;
			best_len = len;
		}
		at += len ? len : 1;
	}
	return hv_xstrndup(best, best_len);
}

/* ---- sources */

static bool network_source(xmlNodePtr source, struct domain_disk *d)
{
	const char *protocol = tree_get(source, NULL, "protocol"),
		   *name = tree_get(source, NULL, "name");
	const char *where = tree_get(source, "host", "name");

	if (!*protocol || !*name)
		return false;
	d->source = hv_xasprintf("%s %s%s%s", protocol, name, *where ? " on " : "", where);
	d->word = word_of(name);
	return true;
}

static bool volume_source(xmlNodePtr source, struct domain_disk *d)
{
	const char *pool = tree_get(source, NULL, "pool"),
		   *volume = tree_get(source, NULL, "volume");

	if (!*pool || !*volume)
		return false;
	d->source = hv_xasprintf("volume %s of pool %s", volume, pool);
	d->word = word_of(volume);
	return true;
}

static bool read_source(xmlNodePtr source, struct domain_disk *d)
{
	const char *file = tree_get(source, NULL, "file");
	const char *path = *file ? file : tree_get(source, NULL, "dev");

	if (!*path)
		return network_source(source, d) || volume_source(source, d);
	d->source = path_name(path);
	d->word = word_of(d->source);
	return true;
}

static bool is_shared(xmlNodePtr disk)
{
	return tree_child(disk, "shareable") || tree_child(disk, "readonly") ||
	       tree_child(disk, "transient") || tree_is(disk, NULL, "device", "cdrom");
}

/* ---- all of them */

static void read_disks(xmlNodePtr devices, struct domain_disks *ret)
{
	TREE_NAMED (n, devices, "disk") {
		struct domain_disk d = {.shared = is_shared(n)};

		if (!read_source(tree_child(n, "source"), &d))
			continue;
		d.target = *device_key(n) ? hv_xstrdup(device_key(n)) : NULL;
		ret->disks = hv_xrealloc(ret->disks, ret->n_disks + 1, sizeof(*ret->disks));
		ret->disks[ret->n_disks++] = d;
	}
}

static void read_macs(xmlNodePtr devices, struct domain_disks *ret)
{
	TREE_NAMED (n, devices, "interface") {
		_cleanup_free_ char *address = hv_xstrdup(device_key(n));

		if (!*address)
			continue;
		for (char *p = address; *p; p++)
			*p = (char)tolower((unsigned char)*p);
		ret->macs = hv_xrealloc(ret->macs, ret->n_macs + 1, sizeof(*ret->macs));
		ret->macs[ret->n_macs++] = hv_xstrdup(address);
	}
}

void domain_disks_read(const void *xml, size_t len, struct domain_disks *ret)
{
	struct verdict v = {.rc = HV_OK};
	_cleanup_doc_ xmlDocPtr doc = domain_doc_read(xml, len, &v);
	xmlNodePtr devices = doc ? tree_child(xmlDocGetRootElement(doc), "devices") : NULL;

	*ret = (struct domain_disks){0};
	free(v.why);
	read_disks(devices, ret);
	read_macs(devices, ret);
}

static void detach(struct domain_disks *d, const char *target)
{
	for (size_t i = 0; i < d->n_disks; i++)
		if (d->disks[i].target && strcmp(d->disks[i].target, target) == 0)
			d->disks[i].detached = true;
}

void domain_disks_change(const void *changes, size_t len, struct domain_disks *d)
{
	struct verdict v = {.rc = HV_OK};
	_cleanup_doc_ xmlDocPtr doc = domain_doc_read(changes, len, &v);
	xmlNodePtr root = doc ? xmlDocGetRootElement(doc) : NULL, gone = tree_child(root, "gone");

	free(v.why);
	for (; gone; gone = tree_next(gone->next, "gone"))
		detach(d, tree_get(gone, NULL, "disk"));
	read_disks(root, d);
	read_macs(root, d);
}

void domain_disks_add_file(const char *path, struct domain_disks *d)
{
	char *source = path_name(path);

	d->disks = hv_xrealloc(d->disks, d->n_disks + 1, sizeof(*d->disks));
	d->disks[d->n_disks++] = (struct domain_disk){.source = source, .word = word_of(source)};
}

void domain_disks_done(struct domain_disks *d)
{
	for (size_t i = 0; i < d->n_disks; i++) {
		free(d->disks[i].target);
		free(d->disks[i].source);
		free(d->disks[i].word);
	}
	for (size_t i = 0; i < d->n_macs; i++)
		free(d->macs[i]);
	free(d->disks);
	free(d->macs);
	*d = (struct domain_disks){0};
}
