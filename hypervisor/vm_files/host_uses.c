/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "hypervisor/vm_files/host_uses.h"

#include "hypervisor/backup/fill.h"
#include "hypervisor/definition/disk_volume.h"
#include "hypervisor/storage/image.h"
#include "hypervisor/vm_files/vm_files.h"
#include "proto/text_digest.h"
#include "proto/volume_name.h"
#include "storage/innermost.h"
#include "storage/small_file.h"

#include <unistd.h>

#define CHAIN_MAX 200 /* libvirt's limit */

struct search {
	char **places; /* as they are named, and with their links resolved */
	size_t n_places;
	Hv__Remains *found;
	const Hv__Remains *allowed; /* may be NULL */
	bool fills;
};

static _printf_(2, 3) void add_use(struct search *s, const char *fmt, ...)
{
	_cleanup_free_ char *use = NULL;
	va_list ap;

	va_start(ap, fmt);
	use = hv_xvasprintf(fmt, ap);
	va_end(ap);
	if (!texts_have(s->found->host_uses, s->found->n_host_uses, use) &&
	    !(s->allowed && texts_have(s->allowed->host_uses, s->allowed->n_host_uses, use)))
		MESSAGE_APPEND(s->found, host_uses, steal_ptr(use));
}

static void add_element(void *search, xmlNodePtr n)
{
	_cleanup_free_ char *text = tree_text(n);

	add_use(search, "%s", text);
}

/* ---- files */

static void add_place(struct search *s, const char *place)
{
	char *real = *place == '/' ? realpath(place, NULL) : NULL;

	if (!*place || strcmp(place, "/") == 0) {
		free(real);
		return;
	}
	MESSAGE_APPEND(s, places, hv_xstrdup(place));
	if (real)
		MESSAGE_APPEND(s, places, real);
}

/* The nearest part of the path that exists tells where the rest would be. NULL: a link leads nowhere. */
static char *resolved(const char *path)
{
	_cleanup_free_ char *folder = path_parent(path), *real_folder = NULL;
	char *real = realpath(path, NULL);
	struct stat st;

	if (real || (lstat(path, &st) == 0 && S_ISLNK(st.st_mode)) || strcmp(folder, path) == 0)
		return real;
	real_folder = resolved(folder);
	return real_folder && strcmp(path_base(path), "..") != 0
		   ? path_join(real_folder, path_base(path))
		   : NULL;
}

static bool is_within(const struct search *s, const char *name)
{
	_cleanup_free_ char *real = *name == '/' ? resolved(name) : NULL;
	struct stat st;

	if (*name != '/')
		return innermost_place(name, s->places, s->n_places, NULL);
	return real && innermost_place(real, s->places, s->n_places, NULL) &&
	       (stat(real, &st) != 0 || S_ISREG(st.st_mode));
}

/* False: it is a use. */
static bool check_file(struct search *s, const char *name, bool writes)
{
	_cleanup_free_ char *real = *name == '/' ? realpath(name, NULL) : NULL;
	const bool leads_on = real && strcmp(real, name) != 0;

	if (is_within(s, name))
		return true;
	add_use(s, "%s %s%s%s, outside the storages", writes ? "writes to" : "reads", name,
		leads_on ? ", which is " : "", leads_on ? real : "");
	return false;
}

/* Other formats, such as vmdk, name further files in ways that we do not follow. */
static void check_format(struct search *s, const char *path, const char *format)
{
	if (*format && strcmp(format, "raw") != 0 && strcmp(format, "qcow2") != 0)
		add_use(s, "opens %s as %s", path, format);
}

/* As fill_base() makes it. */
static bool is_served_point(const char *base)
{
	const char *query = strchr(base, '?');

	return text_starts(base, "nbd+unix:///") && query &&
	       text_starts(query, "?socket=" FILL_FOLDER "/") && !strstr(query, "..") &&
	       !strpbrk(query, "&%");
}

/* Returns the base that is to be checked next, or NULL. */
static char *check_header(struct search *s, int fd, const char *path, bool writes)
{
	_cleanup_free_ char *data = image_data_file(fd, path), *base = image_base(fd, path);
	char name[IMAGE_BASE_SIZE] = "", format[IMAGE_FORMAT_SIZE];

	if (data || image_is_marked(fd, IMAGE_DATA_FILE))
		add_use(s, "%s the data file %s of %s", writes ? "writes to" : "reads",
			data ? data : "", path);
	if (!image_base_name(fd, name) || (s->fills && is_served_point(name)))
		return NULL;
	if (!base || text_starts(name, "json:") || image_base_is_remote(fd)) {
		add_use(s, "reads %s", name);
		return NULL;
	}
	image_base_format(fd, format);
	check_format(s, base, format);
	return check_file(s, base, false) && strcmp(format, "raw") != 0 ? steal_ptr(base) : NULL;
}

static void check_chain(struct search *s, const char *top, bool writes)
{
	char *path = hv_xstrdup(top);

	for (unsigned depth = 0; path && depth < CHAIN_MAX; depth++) {
		_cleanup_free_ char *image = steal_ptr(path);
		struct stat st;
		int fd;

		if (stat(image, &st) != 0 || !S_ISREG(st.st_mode))
			return;
		fd = image_open(image, &st);
		if (fd < 0) {
			add_use(s, "opens %s, whose header cannot be read", image);
			return;
		}
		path = check_header(s, fd, image, writes && !depth);
		close(fd);
	}
	free(path);
}

static void check_kept(struct search *s, const struct kept *k)
{
	const bool writes = k->use != KEPT_READ_ONLY;
	_cleanup_free_ char *folder = path_parent(k->path);

	if (k->kind == KEPT_NVRAM && storage_lies_in(KEPT_NVRAM_FOLDER, folder) &&
	    strlen(folder) + 1 == strlen(KEPT_NVRAM_FOLDER))
		return;
	if (!kept_is_device(k) && k->kind != KEPT_BASE && k->kind != KEPT_NVRAM)
		return; /* the elements of the others are uses */
	if (k->volume)
		check_file(s, k->volume, writes);
	else if (*k->pool || !*k->path)
		add_use(s, "%s %s, outside the storages", writes ? "writes to" : "reads", k->name);
	else
		check_file(s, k->path, writes);
	if (!k->raw && *k->path == '/')
		check_chain(s, k->path, writes);
}

/* ---- elements */

static bool has_only(xmlNodePtr parent, const char *const *names)
{
	TREE_EACH (n, parent) {
		const char *const *name = names;

		while (*name && !tree_is_element(n, *name))
			name++;
		if (!*name)
			return false;
	}
	return true;
}

/* Does it name nothing but the one file or image that kept.h lists? */
static bool has_plain_source(xmlNodePtr n)
{
	_cleanup_message_ Hv__RbdImage *way = disk_way(n);
	xmlNodePtr source = tree_child(n, "source");

	if (!source)
		return true;
	if (tree_next(source->next, "source"))
		return false;
	if (!tree_is(n, NULL, "type", "network"))
		return tree_is(n, NULL, "type", "file") && !xmlFirstElementChild(source);
	TREE_NAMED (host, source, "host")
		if (*tree_get(host, NULL, "socket"))
			return false;
	return way && !*tree_get(source, NULL, "file") && !*tree_get(source, NULL, "dev") &&
	       has_only(source, (const char *[]){"host", "auth", "snapshot", NULL});
}

/* Takes out of a <disk> what check_kept() has judged. */
static void strip_disk(struct search *s, xmlNodePtr disk)
{
	check_format(s, device_source(disk), tree_get(disk, "driver", "type"));
	for (xmlNodePtr n = disk; n; n = tree_child(n, "backingStore")) {
		xmlNodePtr base = tree_child(n, "backingStore");

		check_format(s, tree_get(n, "source", "file"), tree_get(n, "format", "type"));
		if (!has_plain_source(n) || (base && tree_next(base->next, "backingStore")) ||
		    (n != disk &&
		     !has_only(n, (const char *[]){"format", "source", "backingStore", NULL})))
			add_element(s, n);
	}
	portable_set_source(disk, NULL, "raw");
}

static bool is_packaged_emulator(xmlNodePtr n)
{
	static const char *const paths[] = {"/usr/bin/kvm", "/usr/bin/qemu-system-x86_64",
					    "/usr/bin/qemu-system-aarch64",
					    "/usr/libexec/qemu-kvm"};
	_cleanup_xml_ char *path = tree_content(n);

	return path && texts_have((char *const *)paths, ARRAY_SIZE(paths), path);
}

/* libvirt adds these to each definition. */
static void strip_defaults(xmlDocPtr doc)
{
	xmlNodePtr emulator = tree_child(tree_section(doc, "devices"), "emulator");

	if (emulator && is_packaged_emulator(emulator))
		tree_drop(emulator);
	tree_drop(tree_section(doc, "resource"));
	for (xmlNodePtr n; (n = tree_section(doc, "seclabel")) &&
			   tree_is(n, NULL, "type", "dynamic") && !xmlFirstElementChild(n);)
		tree_drop(n);
}

static void check_definition(struct search *s, const char *xml)
{
	_cleanup_doc_ xmlDocPtr doc = xml_read_foreign(xml);
	_cleanup_kept_ struct kept_list kept = {0};
	xmlNodePtr nvram = tree_child(tree_section(doc, "os"), "nvram");

	kept_read_doc(doc, &kept);
	for (size_t i = 0; i < kept.count; i++)
		check_kept(s, &kept.at[i]);
	TREE_NAMED (disk, tree_section(doc, "devices"), "disk")
		strip_disk(s, disk);
	if (xmlFirstElementChild(nvram) || *tree_get(nvram, NULL, "type") ||
	    (nvram && nvram->children && nvram->children->next))
		add_element(s, nvram);
	strip_defaults(doc);
	untrusted_find(doc, add_element, s);
}

/* ---- snapshots and models */

/* A revert takes the file that has this hash, which may be put there later. */
static void check_snapshot(struct search *s, const Hv__KeyValue *definition)
{
	_cleanup_free_ char *xml = is_within(s, definition->key)
				       ? (char *)small_file_read(definition->key, NULL).data
				       : NULL;
	_cleanup_free_ char *hash = xml ? text_digest(xml) : NULL;

	if (hash && strcmp(hash, definition->value) == 0)
		check_definition(s, xml);
	else
		MESSAGE_APPEND(s->found, unchecked, hv_xstrdup(definition->key));
}

/* The folders of a model's own disks are storages, also if nobody has added them. */
static void add_places_of(struct search *s, const char *xml)
{
	_cleanup_kept_ struct kept_list kept = {0};

	kept_read(xml, strlen(xml), &kept);
	for (const struct kept *k = kept.at; k < kept.at + kept.count; k++) {
		_cleanup_free_ char *folder = path_parent(k->path);

		if (k->kind == KEPT_DISK && k->use == KEPT_OWN && *k->path == '/' && !k->device)
			add_place(s, folder);
	}
}

void host_uses_find(const Hv__RemainsQuery *q, const char *xml, Hv__Remains *ret)
{
	const Hv__UntrustedDefinition *u = q->untrusted;
	_cleanup_message_ Hv__Remains *allowed = MESSAGE_NEW(remains);
	struct search s = {.found = allowed, .fills = u->fills};

	for (size_t i = 0; i < q->n_places; i++)
		add_place(&s, q->places[i]);
	for (size_t i = 0; i < u->n_places; i++)
		add_place(&s, u->places[i]);
	for (size_t i = 0; i < u->n_models; i++) {
		_cleanup_free_ char *model = xml_joined(u->models[i]->xml, u->models[i]->changes);

		add_places_of(&s, model);
		check_definition(&s, model);
	}
	s.found = ret;
	s.allowed = allowed;
	check_definition(&s, xml);
	for (size_t i = 0; i < u->n_files; i++)
		check_file(&s, u->files[i], true);
	for (size_t i = 0; i < u->n_definitions; i++)
		check_snapshot(&s, u->definitions[i]);
	while (s.n_places)
		free(s.places[--s.n_places]);
	free((void *)s.places);
}
