"""The benchmarks' switch between the guide's configuration and the plain one."""

import argparse


def add_plain(parser: argparse.ArgumentParser, has_against: bool = True) -> None:
    """Sets `plain` to "", "all" or "against"."""
    text = "without client keys, TLS and the proxy"
    if has_against:
        parser.add_argument("--plain", nargs="?", const="all", default="", choices=["all", "against"],
                            help=f"{text}; --plain=against: only the build of --against")
    else:
        parser.add_argument("--plain", action="store_const", const="all", default="", help=text)


def admits_keys(args: argparse.Namespace, is_against: bool = False) -> bool:
    return args.plain != "all" and not (is_against and args.plain == "against")
