/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A VM's definition in Proxmox VE: qm.conf(5). */
#include "hypervisor/foreign/foreign.h"

#include "base/size.h"
#include "hypervisor/vm_files/util.h"
#include "proto/ids.h"

#include <ctype.h>
#include <stdio.h>
#include <string.h>

#define LINES_MAX 1024
#define NICS_MAX 32
#define NUMBER_MAX 255 /* in a key */
#define DEFAULT_MEMORY_MIB 512
#define KEY_LETTERS "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_-."

struct conf {
	const char *name;
	struct line {
		const char *key, *value;
		bool used;
	} lines[LINES_MAX];
	size_t n_lines;
	bool has_snapshots, has_pending;
	Hv__ForeignVm *vm;
};

/* ---- lines */

static char *trim(char *text)
{
	for (size_t len = strlen(text); len && strchr(" \t", text[len - 1]); len--)
		text[len - 1] = '\0';
	return text + strspn(text, " \t");
}

/* "scsi" of "scsi12". */
static bool is_numbered(const char *key, const char *stem)
{
	int64_t index;

	return strncmp(key, stem, strlen(stem)) == 0 &&
	       hv_parse_number(key + strlen(stem), 0, NUMBER_MAX, &index);
}

static struct line *find(struct conf *c, const char *key)
{
	for (size_t i = 0; i < c->n_lines; i++)
		if (strcmp(c->lines[i].key, key) == 0)
			return &c->lines[i];
	return NULL;
}

/* "" if the key is missing. A line that was never taken is listed as dropped. */
static const char *take(struct conf *c, const char *key)
{
	struct line *line = find(c, key);

	if (line)
		line->used = true;
	return line ? line->value : "";
}

/* The last of two lines with one key counts. */
static void add_line(struct conf *c, char *text, unsigned number)
{
	char *value = text;
	char *key = trim(strsep(&value, ":"));
	struct line *line;

	if (!value || !*key || key[strspn(key, KEY_LETTERS)])
		fail(HV_BAD_INPUT, "%s, line %u is not of the form 'key: value'", c->name, number);
	for (char *letter = key; *letter; letter++)
		*letter = (char)tolower((unsigned char)*letter);
	line = find(c, key);
	if (!line && c->n_lines == LINES_MAX)
		fail(HV_LIMIT, "%s has more than %d settings", c->name, LINES_MAX);
	*(line ? line : &c->lines[c->n_lines++]) = (struct line){key, trim(value), false};
}

/* Comments are the VM's notes. The sections after them are snapshots and pending changes. */
static void split_lines(struct conf *c, char *text)
{
	_cleanup_free_ char *comments = NULL, *notes = NULL;
	size_t len;
	FILE *out = open_memstream(&comments, &len);
	bool in_force = true;
	unsigned number = 0;

	hv_assert(out);
	for (char *line; (line = strsep(&text, "\n"));) {
		line = trim(line);
		number++;
		if (*line == '[') {
			in_force = false;
			if (strcasecmp(line, "[PENDING]") == 0)
				c->has_pending = true;
			else if (!strchr(line, ':'))
				c->has_snapshots = true;
		} else if (in_force && *line == '#') {
			if (!strstr(line, "#qmdump#") && !strstr(line, "#vzdump#"))
				fprintf(out, "%s\n", line + 1);
		} else if (in_force && *line) {
			add_line(c, line, number);
		}
	}
	fputs(take(c, "description"), out);
	fclose(out);
	notes = foreign_unescape(comments);
	foreign_set_notes(c->vm, notes);
}

/* ---- values: "local:vm-100-disk-0,size=32G" */

#define PROPERTY(value, key) property(value, key, (char[HV_TEXT_MAX]){0})
/* The key "" is the part that has none. */
static const char *property(const char *value, const char *key, char ret[HV_TEXT_MAX])
{
	for (size_t len; *(value += strspn(value, ", \t")); value += len) {
		const char *equals = memchr(value, '=', len = strcspn(value, ","));
		size_t key_len = equals ? (size_t)(equals - value) : 0;
		size_t skip = equals ? key_len + 1 : 0;

		if (key_len == strlen(key) && strncasecmp(value, key, key_len) == 0) {
			snprintf(ret, HV_TEXT_MAX, "%.*s", (int)(len - skip), value + skip);
			return trim(ret);
		}
	}
	return "";
}

#define MAIN_PROPERTY(value, key) PROPERTY(value, *PROPERTY(value, key) ? (key) : "")

static bool is_on(const char *text)
{
	return foreign_has_word("1 on yes true", " ", text);
}

static bool is_off(const char *text)
{
	return foreign_has_word("0 off no false", " ", text);
}

static uint32_t take_number(struct conf *c, const char *key, uint32_t most, uint32_t otherwise)
{
	const char *value = take(c, key), *text = MAIN_PROPERTY(value, "current");
	int64_t number = otherwise;

	if (*value && !hv_parse_number(text, 1, most, &number))
		fail(HV_BAD_INPUT, "%s: '%s' must be a number from 1 to %u, not '%.40s'", c->name,
		     key, most, value);
	return (uint32_t)number;
}

/* `kept`: the properties that are taken over, or that the guest cannot notice. */
static void drop_properties(struct conf *c, const struct line *line, const char *kept)
{
	_cleanup_free_ char *parts = hv_xstrdup(line->value);
	char *rest = parts;

	for (char *part; (part = strsep(&rest, ","));) {
		char *value = part;
		const char *key = trim(strsep(&value, "="));

		if (value && !foreign_has_word(kept, " ", key))
			foreign_drop(c->vm, "%s: %.40s=%.40s", line->key, key, value);
	}
}

/* ---- devices */

static uint64_t disk_size(const struct conf *c, const struct line *line)
{
	const char *text = PROPERTY(line->value, "size");
	_cleanup_free_ char *why = NULL;
	uint64_t bytes = 0;
	int64_t plain;

	if (hv_parse_number(text, 0, INT64_MAX, &plain))
		return (uint64_t)plain;
	if (*text && !hv_parse_size(text, &bytes, &why))
		fail(HV_BAD_INPUT, "%s: the size of %s: %s", c->name, line->key, why);
	return bytes;
}

#define VOLUME_OF(value) MAIN_PROPERTY(value, *PROPERTY(value, "file") ? "file" : "volume")

/* "vm-100-disk-0" of "local:100/vm-100-disk-0.raw" and of "tank:vm-100-disk-0". Malloc'ed. */
static char *stem_of(const char *volume)
{
	const char *name = basename(strchr(volume, ':') ? strchr(volume, ':') + 1 : volume);

	return hv_xstrndup(name,
			   strlen(name) - (path_has_suffix(name, ".raw") ? strlen(".raw") : 0));
}

/* A disk that was moved to another storage leaves its old state behind, often under the same name. */
static bool has_unused_namesake(const struct conf *c, const char *volume)
{
	_cleanup_free_ char *own = stem_of(volume);

	for (size_t i = 0; i < c->n_lines; i++) {
		_cleanup_free_ char *other = stem_of(VOLUME_OF(c->lines[i].value));

		if (is_numbered(c->lines[i].key, "unused") && strcmp(own, other) == 0)
			return true;
	}
	return false;
}

static void read_drive(struct conf *c, struct line *line, const char *bus)
{
	const char *volume = VOLUME_OF(line->value);
	bool is_seed = strstr(volume, "-cloudinit") && !path_has_suffix(volume, ".iso");
	Hv__ForeignDisk *disk;

	line->used = true;
	if (is_seed || strcasecmp(PROPERTY(line->value, "media"), "cdrom") == 0) {
		c->vm->cdroms++;
		if (is_seed)
			foreign_drop(c->vm,
				     "%s: the cloud-init drive; the guest may fall back to DHCP",
				     line->key);
		else if (strcmp(volume, "none") != 0)
			foreign_drop(c->vm, "%s: the medium %s", line->key, volume);
		return;
	}
	if (!*volume)
		fail(HV_BAD_INPUT, "%s: %s names no volume", c->name, line->key);
	disk = foreign_add_disk(c->vm);
	foreign_set(&disk->key, line->key);
	foreign_set(&disk->source, volume);
	foreign_set(&disk->bus, bus);
	disk->bytes = disk_size(c, line);
	disk->not_backed_up = is_off(PROPERTY(line->value, "backup"));
	if (has_unused_namesake(c, volume))
		foreign_set(&disk->trouble, "an unused disk has a file of the same name");
	drop_properties(c, line, "file volume size media format iothread aio discard");
}

/* The older form has letters, in which c is the disk and n the network: "cdn". */
static void find_boot_disk(struct conf *c)
{
	const char *boot = take(c, "boot"), *letters = MAIN_PROPERTY(boot, "legacy");
	_cleanup_free_ char *order =
	    hv_xasprintf("%s;%s", PROPERTY(boot, "order"), take(c, "bootdisk"));
	bool after_network = letters[strcspn(letters, "cn")] == 'n';
	char *rest = order;

	for (const char *key; (key = strsep(&rest, "; "));) {
		after_network |= is_numbered(key, "net");
		for (size_t i = 0; i < c->vm->n_disks; i++) {
			if (strcasecmp(c->vm->disks[i]->key, key) != 0)
				continue;
			foreign_boot_from(c->vm, i);
			if (after_network)
				foreign_drop(c->vm, "the boot from the network before the disk: "
						    "see 'hvcluster vm set', boot");
			return;
		}
	}
}

/* The file is sorted by letters, with scsi10 before scsi2. Proxmox VE seeks a boot disk in this order. */
static void read_drives(struct conf *c)
{
	static const char *const buses[] = {"ide", "scsi", "virtio", "sata"};
	const char *controller = take(c, "scsihw");
	_cleanup_free_ char *scsi = hv_xasprintf("scsi:%s", *controller ? controller : "lsi");

	for (size_t i = 0; i < ARRAY_SIZE(buses); i++)
		for (unsigned number = 0; number <= NUMBER_MAX; number++) {
			char key[sizeof("virtio255")];
			struct line *line;

			snprintf(key, sizeof(key), "%s%u", buses[i], number);
			line = find(c, key);
			if (line)
				read_drive(c, line,
					   strcmp(buses[i], "scsi") == 0 ? scsi : buses[i]);
		}
	find_boot_disk(c);
}

/* The variables of the 2 MB firmware have another layout than ours. */
static void read_efidisk(struct conf *c)
{
	const char *value = take(c, "efidisk0");
	Hv__ForeignDisk *disk;

	if (!c->vm->uefi || strcasecmp(PROPERTY(value, "efitype"), "4m") != 0)
		return;
	disk = foreign_add_disk(c->vm);
	foreign_set(&disk->key, "efidisk0");
	foreign_set(&disk->source, VOLUME_OF(value));
	foreign_set(&disk->bus, FOREIGN_NVRAM);
}

/* The model is a key too, with the address as its value: "virtio=BC:24:11:A3:DA:B1". */
static void read_nic(struct conf *c, struct line *line)
{
	static const char *const models[] = {
	    "virtio",	     "e1000",	      "e1000e",	 "rtl8139",  "vmxnet3",
	    "e1000-82540em", "e1000-82544gc", "pcnet",	 "ne2k_pci", "ne2k_isa",
	    "e1000-82545em", "i82551",	      "i82557b", "i82559er"};
	Hv__ForeignNic *nic = foreign_add_nic(c->vm);
	const char *model = MAIN_PROPERTY(line->value, "model"), *mac_key = "macaddr";
	_cleanup_free_ char *kept = NULL;

	line->used = true;
	for (size_t i = 0; i < ARRAY_SIZE(models); i++)
		if (*PROPERTY(line->value, models[i]))
			model = mac_key = models[i];
	foreign_set(&nic->model, model);
	foreign_set(&nic->network, PROPERTY(line->value, "bridge"));
	foreign_set(&nic->vlan, PROPERTY(line->value, "tag"));
	foreign_set_mac(c->vm, nic, PROPERTY(line->value, mac_key));
	kept = hv_xasprintf("model bridge tag %s", mac_key);
	drop_properties(c, line, kept);
}

static void read_nics(struct conf *c)
{
	for (unsigned i = 0; i < NICS_MAX; i++) {
		_cleanup_free_ char *key = hv_xasprintf("net%u", i);
		struct line *line = find(c, key);

		if (line)
			read_nic(c, line);
	}
}

/* ---- the machine */

static void read_machine(struct conf *c)
{
	Hv__ForeignVm *vm = c->vm;
	const char *os = take(c, "ostype"), *arch = take(c, "arch");
	_cleanup_free_ char *uuid = hv_xstrdup(PROPERTY(take(c, "smbios1"), "uuid"));
	uint32_t sockets = take_number(c, "sockets", 1024, 1);

	if (find(c, "rootfs"))
		fail(HV_BAD_INPUT, "%s defines a container; only VMs can be imported", c->name);
	if (*arch && strcmp(arch, "x86_64") != 0)
		fail(HV_BAD_INPUT, "%s defines a VM for %.20s, not for x86-64", c->name, arch);
	foreign_set(&vm->name, take(c, "name"));
	foreign_set(&vm->tags, take(c, "tags"));
	for (char *letter = uuid; *letter; letter++)
		*letter = (char)tolower((unsigned char)*letter);
	if (hv_uuid_valid(uuid) && uuid[strspn(uuid, "0-")])
		message_set(&vm->uuid, uuid);
	vm->memory_mib = take_number(c, "memory", INT32_MAX, DEFAULT_MEMORY_MIB);
	vm->vcpus = take_number(c, "vcpus", 8192, sockets * take_number(c, "cores", 8192, 1));
	vm->uefi = strcasecmp(take(c, "bios"), "ovmf") == 0;
	vm->secure_boot = is_on(PROPERTY(take(c, "efidisk0"), "pre-enrolled-keys"));
	vm->tpm = *take(c, "tpmstate0") != 0;
	message_set(&vm->os, tolower((unsigned char)*os) == 'w'	  ? "windows"
			     : tolower((unsigned char)*os) == 'l' ? "linux"
								  : "other");
}

/* Values are not quoted: some are passwords. */
static void drop_rest(struct conf *c)
{
	static const char *const meanings[][2] = {
	    {"cpu", "the VM gets the cluster's CPU model"},
	    {"machine", "the VM gets the cluster's version of q35"},
	    {"unused", "a disk that is not attached"},
	    {"hostpci", "a device of the host"},
	    {"usb", "a device of the host"},
	    {"virtiofs", "a folder of the host"},
	    {"args", "arguments for QEMU"},
	    {"vmstate", "the memory of the hibernated guest; its disks are as after a power cut"},
	    {"ipconfig", "addresses for cloud-init"},
	    {"startup", "see 'hvcluster rule add'"},
	    {"balloon", "see 'hvcluster vm set'"}};

	for (size_t i = 0; i < c->n_lines; i++) {
		const struct line *line = &c->lines[i];
		const char *meaning = "";

		if (line->used || is_off(line->value) ||
		    foreign_has_word("meta parent vmgenid digest agent serial0 tablet rng0 onboot",
				     " ", line->key))
			continue;
		for (size_t k = 0; k < ARRAY_SIZE(meanings); k++)
			if (strcmp(line->key, meanings[k][0]) == 0 ||
			    is_numbered(line->key, meanings[k][0]))
				meaning = meanings[k][1];
		foreign_drop(c->vm, "%.40s%s%s", line->key, *meaning ? ": " : "", meaning);
	}
	if (c->has_snapshots)
		foreign_drop(c->vm, "the snapshots");
	if (c->has_pending)
		foreign_drop(c->vm, "the pending changes");
}

bool proxmox_recognize(const char *text)
{
	static const char *const keys[] = {
	    "smbios1:", "ostype:",  "scsihw:", "cores:", "sockets:", "memory:",	 "vmgenid:",
	    "scsi0:",	"virtio0:", "sata0:",  "ide0:",	 "net0:",    "bootdisk:"};

	for (; *(text += strspn(text, " \t\n")); text += strcspn(text, "\n"))
		for (size_t i = 0; i < ARRAY_SIZE(keys); i++)
			if (strncasecmp(text, keys[i], strlen(keys[i])) == 0)
				return true;
	return false;
}

void proxmox_read(const char *text, const char *name, Hv__VmPlan *ret)
{
	_cleanup_free_ char *copy = hv_xstrdup(text);
	_cleanup_free_ struct conf *c = hv_xcalloc(1, sizeof(*c));

	c->name = name;
	c->vm = foreign_add_vm(ret);
	split_lines(c, copy);
	read_machine(c);
	read_drives(c);
	read_efidisk(c);
	read_nics(c);
	drop_rest(c);
	foreign_finish(c->vm);
}
