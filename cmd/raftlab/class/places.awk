# places.awk - lists the files of a submission that could be the file `wanted`, judging
# only by their paths. It leaves out other labs' folders, and any copy of the project,
# which holds the solutions. If the lab's own folder is missing, one into which the lab was
# merged stands in for it.
#
# Usage, in the submission's folder:
#   find . -type f | awk -v lab=N -v lab_files='raft/log.c ...' -v wanted=raft/log.c \
#       -f places.awk LIST_OF_THE_PROJECTS_FILES -
#
# `wanted` is one of the lab's files, or a header of the student's. It can also be
# "headers" for all headers, or "strays" for archives and for other C files out of place.
#
# Each line of output is "PLACE PATH", where PLACE is:
# - "home": at its own path in the lab's folder, or in yours/.
# - "outside": not in the lab's folder, although the submission has that folder.
# - "loose": anywhere else.

function parent(path) { sub(/\/[^\/]*$/, "", path); return path }
function base(path) { sub(/.*\//, "", path); return path }

# Returns the number of the lab that a lab.txt describes, or -1.
function number_in(file,    line)
{
    getline line < file
    close(file)
    return match(line, /lab [0-9]+\r?$/) ? substr(line, RSTART + 4) + 0 : -1
}

# Returns whether a lab.txt says that `make lab FROM=...` merged the lab to be graded into
# its folder. Lab 0 may be listed, but its file is never merged.
function has_merged_lab(file,    line, found)
{
    while ((getline line < file) > 0) {
        if (line ~ ("^joined .*[|]" lab "([^0-9]|$)")) found = 1
    }
    close(file)
    return found && lab != 0
}

# Returns the project's file with whose path this one ends, or "".
function project_file(path)
{
    while (sub(/^[^\/]*\//, "", path)) {
        if (path in in_project) return path
    }
    return ""
}

# Returns the lab's file that the text names, or "". The longest name wins, because
# membership_change.c is not a renamed membership.c.
function file_named_in(text,    i, stem, best)
{
    for (i = 1; i in files; i++) {
        stem = base(files[i])
        sub(/\.c$/, "", stem)
        if (text ~ ("(^|[^a-z])" stem "[^a-z]") && length(files[i]) > length(best)) {
            best = files[i]
        }
    }
    return best
}

# Returns the lab's file that was renamed to something like "election (1).c", "election.c.txt" or
# "doe_12_34_election-1.c", or "". A test is no such file. The lab's title, as in "election - Lab 3
# Persistence.c", counts only if nothing else names a file. "lab5_membership_change" is not a title.
function renamed_source(name,    without_title, file)
{
    if (name !~ /\.c(\.txt)?$/ || name ~ /^tests?[-_][a-z]|[-_]tests?\.c$/) return ""
    if (name ~ /membership_change[^a-z]/) return file_named_in(name)
    without_title = name
    sub(/lab[-_ ]*[0-9][-_ :]+(persistence|snapshot|membership)/, "", without_title)
    file = file_named_in(without_title)
    return file != "" ? file : file_named_in(name)
}

# A header may only have been numbered, because debug_log.h is not a renamed debug.h.
function is_renamed_header(name)
{
    sub(/^.*[0-9]_/, "", name)
    sub(/[- (]+[0-9]+[)]?\.h$/, ".h", name)
    return name == base(wanted)
}

# `is_supplied` means that the file is among a lab's tests and tools, which may have had
# other names in the release that made the folder.
function is_wanted(path, is_supplied,    name, known)
{
    name = base(path)
    known = project_file(path)
    if (wanted == "headers") return name ~ /\.h$/ && !is_supplied
    if (known != "") return known == wanted # kv/snapshot.c is not raft/snapshot.c
    if (name == base(wanted)) return 1
    if (is_supplied || (name in is_project_name && wanted != "strays")) return 0
    if (name ~ /\.h$/) return is_renamed_header(name)
    return renamed_source(name) == (wanted == "strays" ? "" : wanted)
}

BEGIN { split(lab_files, files, " ") }

NR == FNR { in_project[$0] = is_project_name[base($0)] = 1; next }

# lab_in[FOLDER] is the number of the lab in that folder, or -1 for a copy of the project,
# which is recognized by files that no lab has.
match($0, /\/(docs\/teaching\.md$|tests\/mutants\/)/) {
    root = substr($0, 1, RSTART - 1)
    if (!(root in lab_in)) lab_in[root] = -1
}
/\/lab\.txt$/ && (number = number_in($0)) >= 0 {
    lab_in[parent($0)] = number
    if (number == lab) has_lab = 1
    if (has_merged_lab($0)) is_merged[parent($0)] = 1
}
tolower($0) ~ /\.([ch]|c\.txt|cc|cpp|zip|tar|t?gz|xz|bz2|7z|rar)$/ { paths[++count] = $0 }

END {
    for (i = 1; i <= count; i++) {
        root = paths[i]
        while (root ~ /\// && !(root in lab_in)) root = parent(root)
        in_lab = root in lab_in
        stands_in = !has_lab && (root in is_merged)
        if (in_lab && lab_in[root] != lab && !stands_in) continue
        inner = tolower(substr(paths[i], length(root) + 2))
        if (!is_wanted(tolower(paths[i]), in_lab && inner ~ /^(cmd|http|net|tests)\//)) continue
        if (!in_lab || stands_in) {
            print (has_lab ? "outside" : "loose"), paths[i]
        } else if (inner == wanted || inner == "yours/" base(wanted)) {
            print "home", paths[i]
        } else {
            print "loose", paths[i]
        }
    }
}
