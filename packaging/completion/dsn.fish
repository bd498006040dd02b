# Completion for DSN's programs in fish. Each program lists its own candidates (common/config/completion.h).
function __dsn_complete
    set -l words (commandline -opc)
    set -l current (commandline -ct)
    set -l prefix ''
    if string match -q -- '--*=*' "$current"
        set -l parts (string split -m 1 = -- $current)
        set -a words $parts[1]
        set prefix $parts[1]=
        set current $parts[2]
    end
    set -l program (string replace -r '^~/' $HOME/ -- $words[1])
    command -q $program; or return
    set -l found ($program --help-complete $words[2..] "$current" 2>/dev/null)
    switch "$found[1]"
        case :file
            # The files of an unknown command. __fish_complete_path would not expand ~ or variables.
            set found (complete -C "__dsn_files $current")
        case :directory
            set found (__fish_complete_directories "$current")
    end
    string join \n -- $prefix$found
end

# This file is installed under each program's name.
complete -c (string replace .fish '' (status basename)) -f -a '(__dsn_complete)'
