# SPDX-License-Identifier: GPL-2.0-or-later
# Makes the table field_marks of redact.h from the marks in .proto files.

function descriptor(type) {
	gsub(/[A-Z]/, "_&", type)
	return "&hv_" tolower(type) "__descriptor"
}

FNR == 1 {
	file = FILENAME
	sub(/.*\//, "", file)
	sub(/\.proto$/, "", file)
	print "#include \"proto/" file ".pb-c.h\""
}

{
	sub(/\/\/.*/, "")
	while (match($0, /message [A-Za-z0-9]+ [{]|= [0-9]+ \/\* [A-Za-z ]+ \*\//)) {
		count = split(substr($0, RSTART, RLENGTH), word, " ")
		$0 = substr($0, RSTART + RLENGTH)
		if (word[1] == "message")
			message = descriptor(word[2])
		else if (word[4] != "public")
			rows = rows "\t{" message ", " word[2] ", MARK_" toupper(word[4]) ", " (count > 5 ? descriptor(word[5]) : "NULL") "},\n"
	}
}

END {
	print "#include \"proto/redact.h\"\n\nconst struct field_mark field_marks[] = {\n" rows "\t{0},\n};"
}
