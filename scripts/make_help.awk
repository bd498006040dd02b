# `make help`: lists the targets that have a "## description", in groups and wrapped at 100 columns.
# The variable `only` limits the list to the targets that it names.

function group_of(target) {
    if (target ~ /^(help|help-all|setup|programs|build|docs|install|dist|deb|clean)$/) return 1
    if (target ~ /^(demo|run-|kill-)/) return 2
    if (target ~ /^(test|lint|format)/) return 3
    if (target ~ /^(bench|kernel-cost)/) return 4
    return 5
}

/^[a-z0-9-]+:.*## / {
    target = substr($0, 1, index($0, ":") - 1)
    if (only != "" && !index(" " only " ", " " target " ")) next
    group = group_of(target)
    count = split(substr($0, index($0, "## ") + 3), words, " ")
    line = sprintf("  make %-15s", target)
    for (i = 1; i <= count; i++) {
        if (length(line " " words[i]) > 100) {
            text[group] = text[group] line "\n"
            line = sprintf("%22s", "")
        }
        line = line " " words[i]
    }
    text[group] = text[group] line "\n"
}

END {
    count = split("building,running,testing,benchmarks,longer tests", headings, ",")
    for (i = 1; i <= count; i++) if (text[i] != "") printf "%s:\n%s\n", headings[i], text[i]
    print "Variables in parentheses are optional."
}
