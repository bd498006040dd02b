use crate::flags::{Flags, one_line};
use clap::Parser;

fn parse(words: &str) -> Result<Flags, String> {
    Flags::try_parse_from(["evm-gateway"].into_iter().chain(words.split_whitespace())).map_err(|error| one_line(&error))
}

#[test]
fn by_default_it_deletes_nothing_and_asks_only_for_the_time() {
    let flags = parse("").unwrap();
    let limits = flags.limits();
    assert_eq!((limits.blocks, limits.bytes, limits.may_replace_finalized), (u64::MAX, u64::MAX, false));
    assert_eq!((flags.empty_blocks, flags.idle_seconds()), (None, 60));
    assert_eq!(parse("--empty-blocks 0").unwrap().idle_seconds(), 0);
    assert_eq!(parse("--empty-blocks 0 --idle-blocks 3").unwrap().idle_seconds(), 3);
}

#[test]
fn both_names_of_a_flag_work_and_the_last_value_counts() {
    for words in [
        "--sequencer http://a --listen 127.0.0.1:1 --data -b --history-blocks 9 --history-blocks 2 --history-mib 3",
        "--sequencer-url=http://a --http-listen=127.0.0.1:1 --data x --data-dir=-b --history-blocks=2 --history-mib=3",
    ] {
        let flags = parse(&format!("{words} --peer http://c --peer http://d --rpc.allow-unprotected-txs")).unwrap();
        assert_eq!(
            (flags.http_listen.port(), flags.data_dir.to_str(), flags.allows_unprotected),
            (1, Some("-b"), true)
        );
        assert_eq!((flags.limits().blocks, flags.limits().bytes), (2, 3 << 20));
        assert_eq!(flags.endpoints().unwrap().peers.len(), 2);
    }
}

#[test]
fn bad_input_gets_one_line() {
    for (words, line) in [
        ("--nothing", "--nothing: unknown flag, expected one that --help lists"),
        ("--peer", "--peer: no value, expected one as --help describes"),
        ("--history-blocks 0", r#"--history-blocks: got "0", expected 1 or more"#),
        ("--empty-blocks 256", r#"--empty-blocks: got "256", expected 0 to 255"#),
        ("--peer ftp://a", r#"--peer: got "ftp://a", expected http://HOST:PORT or https://HOST:PORT"#),
        ("--skip-proxy ::/0", r#"--skip-proxy: got "::/0", expected subnets that hold only proxies"#),
        ("--sequencer-token-file /dev/null", "--sequencer-token-file: /dev/null: expected one token and nothing else"),
        ("--tls-ca /dev/null", "--tls-ca /dev/null: expected a certificate authority in PEM"),
    ] {
        assert_eq!(parse(words).and_then(|flags| flags.endpoints()).err().unwrap(), line);
    }
}
