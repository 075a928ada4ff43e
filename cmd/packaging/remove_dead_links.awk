# remove_dead_links.awk - prints a Markdown file for a partial copy of the tree. The first
# input lists the copy's paths, one per line. A link to any other path becomes plain text.

# Returns the path, from the root of the tree, of the file that a link names.
function resolve(target,    folder) {
    sub(/\/?(#.*)?$/, "", target)
    folder = FILENAME
    sub(/[^\/]*$/, "", folder)
    while (folder != "" && sub(/^\.\.\//, "", target)) {
        sub(/[^\/]*\/$/, "", folder)
    }
    return folder target
}
NR == FNR { paths[$0] = 1; next }
/^ *```/ { fenced = !fenced }
{
    while (!fenced && match($0, /\[[^][]*\]\([^)]+\)/)) {
        link = substr($0, RSTART, RLENGTH)
        printf "%s", substr($0, 1, RSTART - 1)
        $0 = substr($0, RSTART + RLENGTH)
        at = index(link, "](")
        target = substr(link, at + 2, length(link) - at - 2)
        path = resolve(target)
        if (target ~ /^(#|[a-z]+:)/ || path in paths) {
            printf "%s", link
        } else {
            # The text of a link to code names the file, but a page has a title.
            text = substr(link, 2, at - 2)
            needs_path = path ~ /\.md$/ && !index(path, text)
            printf "%s%s", text, (needs_path ? " (`" path "` in the source tree)" : "")
        }
    }
    print
}
