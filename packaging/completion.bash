# Completes the words of dsn and its programs in bash, from what each says with --help.
_dsn() {
    local word=${COMP_WORDS[COMP_CWORD]} previous=${COMP_WORDS[COMP_CWORD - 1]} program=${COMP_WORDS[0]} words=() help i
    for ((i = 1; i < COMP_CWORD; i++)); do
        [[ ${COMP_WORDS[i]} != -* ]] || break
        words+=("${COMP_WORDS[i]}")
    done
    if [[ ${program##*/} = dsn && $i -eq $COMP_CWORD && $word != -* ]]; then
        # The next word of the commands that begin with those that are there.
        help=$("$program" --help 2>/dev/null |
            sed -nE "s/^  ${words[*]}${words:+ }([a-z-]+).*/\1/p" | sort -u)
    else
        help=$("$program" "${words[@]}" --help 2>/dev/null)
        if grep -qE "^  (-., )?$previous [A-Z]" <<<"$help"; then # one of those that may be, else a file
            help=$(sed -nE "/^  (-., )?$previous [A-Z]/ { n; s/.*one of ([^()]*).*/\1/p }" <<<"$help" | tr -d ,)
        else
            help=$(sed -nE 's/^  (-., )?(--[a-z-]+).*/\2/p' <<<"$help")
        fi
    fi
    mapfile -t COMPREPLY < <(compgen -W "$help" -- "$word")
}
complete -o default -F _dsn dsn dsn-feeder dsn-listener dsn-node dsn-observer dsn-rollup dsn-sequencer dsn-signer dsn-spammer
