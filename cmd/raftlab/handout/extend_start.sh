#!/bin/sh
# extend_start.sh - creates the file in which a student extends lab 0: a copy of their
# figure2.c, with an empty function for each one that paper.h adds.
#
# Usage: extend_start.sh SOLUTION NEW_FILE
# Environment: B, the build directory; MAKE.
set -eu

[ ! -e "$2" ] || exit 0 # it holds the student's work

# The copy is made only once, so it should not be of an unfinished lab.
program=$B/tests/figure2/test_figure2_rules
"$MAKE" --no-print-directory -s "$program"
if ! FIGURE2_WATCHDOG=1 "$program" >/dev/null 2>&1; then
    echo "Finish lab 0 first: $1 fails a test. Run make grade to see which." >&2
    exit 1
fi

sed '/^ *# *include/s/"[^"]*figure2\.h"/"paper.h"/' "$1" >"$B/extended.new"
cat >>"$B/extended.new" <<'END'

/* ---- Section 6. paper.h describes the functions from here on. ------------ */

bool on_change_request(struct server *s, int c_new)
{
    /* Yours to write: MB_2 MB_3 */
    return false;
}

void on_minimum_timeout(struct server *s)
{
    /* Yours to write: MB_8 */
}

/* ---- Section 7 ----------------------------------------------------------- */

void take_snapshot(struct server *s)
{
    /* Yours to write: SN_1 */
}

void load_snapshot(struct server *s)
{
    /* Yours to write: IS_8 */
}

/* ---- Section 8 ----------------------------------------------------------- */

bool on_client_write(struct server *s, int client, int serial, int command)
{
    /* Yours to write: CL_1 LDR_2 */
    return false;
}

bool on_client_read(struct server *s, int client, int serial)
{
    /* Yours to write: CL_1 CL_4 CL_5 */
    return false;
}
END
mv "$B/extended.new" "$2"
printf 'Created %s from your %s.\nRead docs/extend.md, and edit only the new file.\n\n' "$2" "$1"
