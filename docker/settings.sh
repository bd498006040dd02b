# shellcheck shell=sh
# The variables of the image's scripts. An engine's --env-file and a Secret keep the blanks and line ends around a value.

trim_settings() { # NAME...
    blanks=$(printf ' \n\r\t')
    for name; do
        eval "value=\${$name:-}"
        value=${value#"${value%%[!"$blanks"]*}"}
        eval "$name=\${value%\"\${value##*[!\"\$blanks\"]}\"}"
    done
}

# The container's home folder is not the user's, and a folder with such a name would be in no volume.
check_paths() { # NAME...
    trim_settings "$@"
    for name; do
        eval "value=\$$name"
        case $value in
        [~\$\"\']*)
            echo "${0##*/}: $name: ~, variables and quotes are not read in a setting; write the whole path" >&2
            exit 2
            ;;
        esac
    done
}
