/* SPDX-License-Identifier: GPL-2.0-or-later */
/* screen.h - the terminal's alternate screen, with single keys. Signals restore the terminal. */
#ifndef HV_CLI_STATS_SCREEN_H
#define HV_CLI_STATS_SCREEN_H

#include "base/base.h"

#include <stdio.h>

void screen_open(FILE *in, FILE *out);
void screen_close(void);
/* Replaces the screen's content by as many lines of `text` as fit. */
void screen_draw(const char *text);
/* The next key; 0 after `ms`, or when the screen must be drawn again; EOF when the user quits. */
int screen_key(int ms);

#endif
