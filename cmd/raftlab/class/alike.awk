# alike.awk - detects copied submissions. It compares each student's functions with the
# published solution and with the other submissions. Variable names, comments and
# whitespace are ignored.
#
# The caller sets three variables:
# - `count` is the number of submissions.
# - `work` is the folder that holds them, in the subfolders 1/files, 2/files and so on.
# - `lab` is the folder with the unedited lab.
#
# Each line of output is one match. "3 5" means that submissions 3 and 5 are alike, and
# "3 0" means that submission 3 is like the solution.
#
# Usage:
#   awk -v lab=FOLDER -v work=FOLDER -v count=N -f alike.awk lab.txt

# Splits each function that the student had to write into tokens, and stores them in
# body[name]. Names of variables are replaced by numbers, in order of first use, so that
# renaming does not hide a copy.
function read_bodies(file, body,    line, text, word, before, name, depth, number, names)
{
    while ((getline line < file) > 0 && length(text line) < 100000) { # ten times the size of a lab file
        text = text line "\n"
    }
    close(file)
    while (match(text, /\/\*|\/\/[^\n]*|"([^"\\\n]|\\.)*"|'([^'\\\n]|\\.)*'|->|[A-Za-z_0-9]+|[!-~]/)) {
        before = word
        word = substr(text, RSTART, RLENGTH)
        text = substr(text, RSTART + RLENGTH)
        if (word ~ /^\/[*\/]/) {
            if (word == "/*") text = substr(text, index(text, "*/") + 2)
            word = before
        } else if (depth == 0) {
            if (word == "(" && (before "()") in ours) name = before
            if (word == ";") name = "" # a prototype has no body
            if (word == "{") depth = 1
            names = split("", number) # restart the numbering for each function
        } else if ((depth += (word == "{") - (word == "}")) == 0) {
            name = ""
        } else if (word ~ /[a-z]/ && word !~ kept && before != "." && before != "->") {
            if (!(word in number)) number[word] = ++names
            body[name] = body[name] " $" number[word]
        } else {
            body[name] = body[name] " " word
        }
    }
}

function read_folder(folder, body,    i)
{
    split("", body)
    for (i = 1; i <= file_count; i++) read_bodies(folder "/" files[i], body)
}

$1 == "file" { files[++file_count] = $2 }
$1 == "ours" { for (i = 2; i <= NF; i++) ours[functions[i - 1] = $i] }

END {
    kept = "^([0-9]|raft_|kv_|(if|else|for|while|do|switch|case|break|continue|return|true|false)$)"
    read_folder(lab, blank)
    read_folder(".", solution)
    for (i = 1; i <= count; i++) {
        read_folder(work "/" i "/files", theirs)
        written = ""
        is_solution = 1
        for (f = 1; f in functions; f++) {
            name = substr(functions[f], 1, length(functions[f]) - 2)
            if (theirs[name] == "" || theirs[name] == blank[name]) continue
            written = written " " name theirs[name]
            if (theirs[name] != solution[name]) is_solution = 0
        }
        if (split(written, words, " ") < 60) continue # very short answers can be equal by chance
        if (is_solution) {
            print i, 0
        } else if (written in first) {
            print i, first[written]
            if (!told[written]++) print first[written], i
        } else {
            first[written] = i
        }
    }
}
