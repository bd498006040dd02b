# Completion for DSN's programs in bash. Each program lists its own candidates (common/config/completion.h).
_dsn() {
    local current=${COMP_WORDS[COMP_CWORD]} words=() word found
    # Bash makes three words of --flag=value.
    for word in "${COMP_WORDS[@]:1:COMP_CWORD-1}"; do
        [[ $word = = ]] || words+=("$word")
    done
    [[ $current != = ]] || current=
    found=$("${COMP_WORDS[0]/#\~\//$HOME/}" --help-complete "${words[@]}" "$current" 2>/dev/null)
    COMPREPLY=()
    case $found in
    :file) compopt -o default ;;
    :directory) compopt -o dirnames ;;
    *) mapfile -t COMPREPLY < <(compgen -W "$(cut -f 1 <<<"$found")" -- "$current") ;;
    esac
}
complete -F _dsn dsn dsn-feeder dsn-listener dsn-node dsn-observer dsn-rollup dsn-sequencer dsn-signer dsn-spammer
