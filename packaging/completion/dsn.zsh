#compdef dsn dsn-feeder dsn-listener dsn-node dsn-observer dsn-rollup dsn-sequencer dsn-signer dsn-spammer
# Completion for DSN's programs in zsh. Each program lists its own candidates (common/config/completion.h).
local -a before found
before=("${(@Q)words[2,CURRENT-1]}")
compset -P 1 '--*=' && before+=("${IPREFIX%=}")
found=(${(f)"$(${(Q)words[1]/#\~\//$HOME/} --help-complete "${before[@]}" "$PREFIX" 2>/dev/null)"})
case $found[1] in
:file) _files ;;
:directory) _files -/ ;;
*)
    found=("${(@)found%$'\t'}")
    found=("${(@)found/$'\t'/:}")
    _describe dsn found
    ;;
esac
