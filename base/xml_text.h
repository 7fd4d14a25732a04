/* SPDX-License-Identifier: GPL-2.0-or-later */
/* xml_text.h - values in the text of a domain XML, for programs that link no parser. Pure. */
#ifndef HV_BASE_XML_TEXT_H
#define HV_BASE_XML_TEXT_H

#include "base/base.h"

/* With its entities and character references replaced. Malloc'ed. */
char *xml_text_unescaped(const char *text, size_t len);
/* The value of the next attribute of that name, malloc'ed; NULL: there is no more. Advances `*xml`. */
char *xml_text_next(const char **xml, const char *attribute);
/* Is it the whole value of any attribute? */
bool xml_text_has_value(const char *xml, const char *value);

#endif
