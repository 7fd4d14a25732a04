/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cli/vm/raw_terminal.h"

#include "base/base.h"

#include <signal.h>
#include <termios.h>
#include <unistd.h>

/* Undoes each mode that hypervisor/guest/terminal_filter.h lets a guest set. */
static const char reset[] = "\0337\033[?1047l\033[r\0338"   /* main screen, no margins */
			    "\033[m\017\033(B\033)B"	    /* colours, character sets */
			    "\033[4l\033[?7h\033[?25h"	    /* overwrite, wrap, cursor */
			    "\033[?1l\033>\033[?2004l\r\n"; /* keys */

static int keyboard = -1, screen = -1;
static struct termios saved;

void raw_terminal_end(void)
{
	if (keyboard >= 0) /* keys that were meant for the guest must not reach the shell */
		tcsetattr(keyboard, TCSAFLUSH, &saved);
	keyboard = -1;
	if (screen >= 0 && write(screen, reset, sizeof(reset) - 1) > 0)
		screen = -1;
}

static void on_signal(int number)
{
	raw_terminal_end();
	_exit(number == SIGINT ? 0 : 128 + number);
}

void raw_terminal_begin(int in, int out)
{
	static const int signals[] = {SIGINT, SIGTERM, SIGHUP, SIGQUIT, SIGPIPE};
	struct termios raw;

	screen = isatty(out) ? out : -1;
	for (size_t i = 0; i < ARRAY_SIZE(signals); i++)
		signal(signals[i], on_signal);
	if (tcgetattr(in, &saved) != 0)
		return;
	keyboard = in;
	raw = saved;
	cfmakeraw(&raw);
	raw.c_lflag |= ISIG;
	raw.c_cc[VINTR] = RAW_TERMINAL_ESCAPE;
	raw.c_cc[VQUIT] = raw.c_cc[VSUSP] = _POSIX_VDISABLE;
	tcsetattr(in, TCSANOW, &raw);
}
