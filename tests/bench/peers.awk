# SPDX-License-Identifier: MIT
#
# peers.awk - turns the measurements of bench_peers.sh into Markdown tables, and writes
# an SVG bar chart to the file named by the variable `chart`.
#
# Input fields: round, scenario, operation, requests in flight, client, operations per
# second, and the servers' CPU (microseconds per operation; percent of a core if idle).
# A "load" below is a scenario, an operation and a number of requests in flight.
# The scenario "long" has the figures of long_titles after its client.

BEGIN {
    client_count = split("raftd baseline etcd-multiplexed etcd-separate consul", clients)
    name["raftd"] = "raftd"
    name["baseline"] = "baseline raftd"
    name["etcd-multiplexed"] = "etcd, one connection"
    name["etcd-separate"] = "etcd, many connections"
    name["etcd"] = "etcd"
    name["consul"] = "Consul"
    rival_count = split("baseline etcd consul", rivals)
    long_count = split("Writes per second|Median, ms|p99, ms|p99.9, ms|Slowest, ms|" \
        "Peak memory, MiB", long_titles, "|")
}

{ rounds = $1 }

$2 == "long" {
    for (i = 1; i <= long_count; i++) long_figures[$1, i, $5] = $(5 + i)
    has_long[$5] = 1
    next
}

{
    load = $2 SUBSEP $3 SUBSEP $4
    if (!(load in is_known)) loads[++load_count] = load
    is_known[load] = was_measured[$5] = 1
    rate[$1, load, $5] = $6
    cpu[$1, load, $5] = $7 + 0
    # "etcd" stands for the faster of its two clients in each round.
    if ($5 ~ /^etcd-/ && $6 > rate[$1, load, "etcd"] + 0) {
        rate[$1, load, "etcd"] = $6
        was_measured["etcd"] = 1
    }
}

# Returns the median of values[1..count], or -1 if count is 0. Sorts the array.
function median(values, count,    i, j, value) {
    for (i = 2; i <= count; i++) {
        value = values[i]
        for (j = i - 1; j > 0 && values[j] > value; j--) values[j + 1] = values[j]
        values[j + 1] = value
    }
    if (count == 0) return -1
    return (values[int((count + 1) / 2)] + values[int(count / 2) + 1]) / 2
}

function median_of_rounds(table, load, client,    round, values, count) {
    for (round = 1; round <= rounds; round++)
        if ((round, load, client) in table) values[++count] = table[round, load, client] + 0
    return median(values, count + 0)
}

# Formats a number with about three significant digits.
function format(number) {
    if (number < 0) return "-"
    if (number >= 99.95) return sprintf("%.0f", number)
    if (number >= 9.995) return sprintf("%.1f", number)
    return sprintf("%.2f", number)
}

# Returns the median and the range of raftd's rate divided by a rival's in the same round.
function ratio(load, rival,    round, values, count, middle) {
    for (round = 1; round <= rounds; round++)
        if ((round, load, "raftd") in rate && (round, load, rival) in rate)
            values[++count] = rate[round, load, "raftd"] / rate[round, load, rival]
    if (count == 0) return "-"
    middle = median(values, count)
    return sprintf("%.1f (%.1f-%.1f)", middle, values[1], values[count])
}

function describe(load,    part) {
    split(load, part, SUBSEP)
    if (part[2] == "idle") return "no requests, 1,000 watchers (% of a core)"
    if (part[1] == "leader") return part[2] "s at the leader, " part[3] " in flight"
    if (part[1] == "follower") return part[2] "s at a follower"
    if (part[1] == "spread") return part[2] "s at all three servers"
    if (part[1] == "unwatched") return "writes before the watchers connect"
    if (part[1] == "watched") return "writes beside 1,000 watchers"
    return "writes, each fsync " substr(part[1], length("slow-") + 1) " ms slower"
}

# Prints one row per load. `what` is "rate", "cpu" or "ratio".
function print_table(title, what, columns, column_count,    i, j, rule, cell) {
    printf "\n| %s |", title
    rule = "|---|"
    for (j = 1; j <= column_count; j++) {
        if (!(columns[j] in was_measured)) continue
        printf " %s |", name[columns[j]]
        rule = rule "--:|"
    }
    print "\n" rule
    for (i = 1; i <= load_count; i++) {
        if (what != "cpu" && loads[i] ~ /idle/) continue
        printf "| %s |", describe(loads[i])
        for (j = 1; j <= column_count; j++) {
            if (!(columns[j] in was_measured)) continue
            if (what == "ratio") cell = ratio(loads[i], columns[j])
            if (what == "cpu") cell = format(median_of_rounds(cpu, loads[i], columns[j]))
            if (what == "rate") cell = format(median_of_rounds(rate, loads[i], columns[j]) / 1000)
            printf " %s |", cell
        }
        print ""
    }
}

function print_long_table(    i, j, rule) {
    printf "\n| Long write load |"
    rule = "|---|"
    for (i = 1; i <= long_count; i++) {
        printf " %s |", long_titles[i]
        rule = rule "--:|"
    }
    print "\n" rule
    for (j = 1; j <= client_count; j++) {
        if (!(clients[j] in has_long)) continue
        printf "| %s |", name[clients[j]]
        for (i = 1; i <= long_count; i++)
            printf " %s |", format(median_of_rounds(long_figures, i, clients[j]))
        print ""
    }
}

# Draws the rates with 64 requests in flight, at the leader and at all three servers.
function draw_chart(    shown, shown_count, systems, highest, i, j, y, value, width) {
    split("raftd etcd consul", systems)
    for (i = 1; i <= load_count; i++) {
        if (loads[i] !~ "^(leader|spread)" SUBSEP ".*" SUBSEP "64$") continue
        shown[++shown_count] = loads[i]
        for (j = 1; j in systems; j++) {
            value = median_of_rounds(rate, loads[i], systems[j])
            if (value > highest) highest = value
        }
    }
    printf "<svg xmlns=\"http://www.w3.org/2000/svg\" viewBox=\"0 0 720 %d\"" \
        " font-family=\"sans-serif\" font-size=\"13\">\n", 45 + 92 * shown_count >chart
    print "<style>text{fill:#222}.page{fill:#fff}rect{fill:#999}.raftd{fill:#0057b8}" \
        "@media(prefers-color-scheme:dark){text{fill:#ddd}.page{fill:#0d1117}" \
        ".raftd{fill:#6cb6ff}}</style>" >chart
    print "<rect class=\"page\" width=\"100%\" height=\"100%\"/>" >chart
    print "<text x=\"15\" y=\"24\" font-weight=\"bold\">Thousands of durable writes or" \
        " linearizable reads per second, 64 requests in flight</text>" >chart
    for (i = 1; i <= shown_count; i++) {
        y = 92 * i - 38
        value = describe(shown[i])
        sub(/, 64 in flight/, "", value)
        printf "<text x=\"15\" y=\"%d\">%s</text>\n", y, value >chart
        for (j = 1; j in systems; j++) {
            value = median_of_rounds(rate, shown[i], systems[j])
            if (value < 0) continue
            y += 20
            width = 570 * value / highest
            printf "<text x=\"30\" y=\"%d\">%s</text>", y, name[systems[j]] >chart
            printf "<rect class=\"%s\" x=\"85\" y=\"%d\" width=\"%.0f\" height=\"15\"/>",
                systems[j], y - 12, width >chart
            printf "<text x=\"%.0f\" y=\"%d\">%s</text>\n", 91 + width, y,
                format(value / 1000) >chart
        }
    }
    print "</svg>" >chart
}

END {
    if (load_count > 0) {
        print_table("raftd's rate divided by that of", "ratio", rivals, rival_count)
        print_table("Thousands per second", "rate", clients, client_count)
        print_table("CPU in µs per operation", "cpu", clients, client_count)
        if (chart != "") draw_chart()
    }
    if ("raftd" in has_long) print_long_table()
}
