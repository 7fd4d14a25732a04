/* SPDX-License-Identifier: GPL-2.0-or-later */
/* proxmox_conf.h - the lines of a definition of Proxmox VE, and which of them were used. */
#ifndef HV_HYPERVISOR_FOREIGN_PROXMOX_CONF_H
#define HV_HYPERVISOR_FOREIGN_PROXMOX_CONF_H

#include "hypervisor/foreign/foreign.h"

#define LINES_MAX 1024
#define NUMBER_MAX 255 /* in a key */
#define OPTION_SIZE 1024

struct conf {
	const char *name;
	struct line {
		const char *key, *value;
		bool used;	       /* as a whole */
		uint64_t used_options; /* a bit for each, by its place in the value */
		bool is_cdrom;
		size_t nic; /* counts from 1; 0: the line is no NIC */
	} lines[LINES_MAX];
	size_t n_lines;
	bool has_snapshots, has_pending;
	Hv__ForeignVm *vm;
};

/* The lines point into `text`. */
void conf_split_lines(struct conf *c, char *text);
bool conf_is_numbered(const char *key, const char *stem);
struct line *conf_find(struct conf *c, const char *key);
const char *conf_take(struct conf *c, const char *key);
/* An option of "local:vm-100-disk-0,size=32G", or "". The key "" is the part without one. `line` may be NULL. */
const char *conf_option(struct line *line, const char *key, bool use, char ret[OPTION_SIZE]);
#define PEEK(line, key) conf_option(line, key, false, (char[OPTION_SIZE]){0})
#define OPTION(line, key) conf_option(line, key, true, (char[OPTION_SIZE]){0})
#define MAIN_OPTION(line, key) OPTION(line, *PEEK(line, key) ? (key) : "")
/* Lists the unused lines and options. */
void conf_drop_rest(struct conf *c);

#endif
