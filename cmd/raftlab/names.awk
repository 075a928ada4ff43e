# names.awk - recognizes test names: TEST(name) in a C file, or "== name" in a test script
# of tests/core/.

function name_of_test(line)
{
    sub("^\357\273\277", "", line) # a byte order mark
    if (sub(/^==[ \t]*/, "", line)) {
        sub(/[ \t\r#].*/, "", line)
        return line
    }
    if (line !~ /^[A-Z_]*TEST[A-Z_]*\(/) {
        return ""
    }
    gsub(/^[A-Z_]*\(|[,)].*/, "", line)
    return line
}

# Returns the name of the program that runs the tests in `file`. For example,
# tests/unit/core/test_sec7_log.c is run by "core/test_sec7_log". All test scripts in
# tests/core/ share one program.
function program_of(file)
{
    if (file ~ /\.txt$/) {
        return "core/test_core_scripts"
    }
    gsub(/^tests\/(unit\/)?|\.c$/, "", file)
    return file
}
