#!/usr/bin/env python3
"""The scripts that prepare a build choose the right source of tools, and get the pinned sources on any system.

They run in a copy, with a PATH on which apt, sudo and the conda installers are stand-ins that record their arguments.
"""

import hashlib
import os
import pathlib
import re
import shutil
import subprocess
import tempfile
import unittest

ROOT = pathlib.Path(__file__).resolve().parents[2]
BASIC = """sh bash env awk cat chmod cksum cp curl cut dirname grep ln mkdir mktemp mv readlink rm sha256sum tail
    tr""".split()
INSTALLER = """for word; do [ "$previous" != --prefix ] || mkdir -p "$word/ssl" "$word/bin"; previous=$word; done"""


class Copy(unittest.TestCase):
    def setUp(self):
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory())).resolve()
        shutil.copytree(ROOT / "scripts", self.folder / "scripts", symlinks=True)
        (self.folder / "bin").mkdir()
        for name in BASIC:
            (self.folder / "bin" / name).symlink_to(shutil.which(name))
        self.variables = {"PATH": f"{self.folder}/bin", "DSN_CACHE": f"{self.folder}/cache"}

    def program(self, name, script=""):
        path = self.folder / "bin" / name
        path.unlink(missing_ok=True)
        path.write_text(f'#!/bin/sh\necho "{name} $*" >>"{self.folder}/calls"\n{script}\n')
        path.chmod(0o755)

    def call(self, *command, code=0, **variables):
        (self.folder / "calls").write_text("")
        done = subprocess.run(command, cwd=self.folder, env=self.variables | variables, capture_output=True, text=True,
                              check=False)
        self.assertEqual(done.returncode, code, done.stdout + done.stderr)
        self.calls = (self.folder / "calls").read_text()
        return done.stderr


class Tools(Copy):
    def system(self, name, version, user=0, glibc="2.28"):
        (self.folder / "os-release").write_text(f'ID={name}\nVERSION_ID="{version}"\n')
        self.variables["OS_RELEASE"] = f"{self.folder}/os-release"
        self.program("id", f'[ "$1" = -u ] && echo {user} || echo users')
        self.program("uname", "echo Linux x86_64")
        self.program("getconf", f"echo glibc {glibc}")
        self.program("dpkg-query", "echo installed dpkg")
        self.program("apt-get")
        self.program("micromamba", INSTALLER)

    def test_the_system_and_the_user_decide(self):
        for name, version, user, expected in [
            ("debian", "12", 0, "apt-get"), ("debian", "13", 0, "apt-get"), ("ubuntu", "24.04", 0, "apt-get"),
            ("debian", "11", 0, "micromamba"), ("ubuntu", "22.04", 0, "micromamba"), ("fedora", "43", 0, "micromamba"),
            ("debian", "13", 1000, "micromamba"), ("ubuntu", "24.04", 1000, "micromamba"),
        ]:
            with self.subTest(f"{name} {version}, user {user}"):
                for folder in "build", "cache":
                    shutil.rmtree(self.folder / folder, ignore_errors=True)
                self.system(name, version, user)
                self.call("scripts/setup.sh", "build")
                self.assertEqual(re.findall(r"^(\S+) .*\b(?:install|create) ", self.calls, re.MULTILINE), [expected])
                self.assertEqual((self.folder / "build/tools").is_dir(), expected == "micromamba")

    def test_sudo_counts_only_if_the_user_may_use_it(self):
        self.system("debian", "13", 1000)
        self.program("sudo", '[ "$1" = -n ] || exec "$@"')
        self.call("scripts/setup.sh", "build")
        self.assertIn("apt-get", self.calls)
        self.program("sudo", "exit 1")
        self.call("scripts/setup.sh", "build")
        self.assertIn("micromamba create", self.calls)

    def test_ubuntu_does_without_the_test_tools_that_it_lacks(self):
        for name, version in ("ubuntu", "24.04"), ("debian", "13"):
            self.system(name, version)
            self.call("scripts/setup.sh")
            (installed,) = re.findall(r"^apt-get .* install .*", self.calls, re.MULTILINE)
            self.assertIn("haproxy", installed)
            self.assertEqual("chromium" in installed, name == "debian")

    def packages(self, *purpose):
        self.call("scripts/setup.sh", *purpose)
        (line,) = re.findall(r"^apt-get .* install (.*)", self.calls, re.MULTILINE)
        return {word for word in line.split() if not word.startswith("-")}

    def test_make_test_needs_no_linter_browser_or_monitoring_server(self):
        self.system("debian", "12")
        heavy = {"clang-tidy", "clang-format", "shellcheck", "rust-clippy", "chromium", "prometheus"}
        self.assertLess(heavy | self.packages("basic"), self.packages())
        self.assertFalse(heavy & self.packages("basic"))
        self.system("fedora", "43")
        said = self.call("scripts/setup.sh", "basic")
        self.assertRegex(said, r"basic tools .*: \d+ packages, \d+ MB to download")
        self.assertNotIn("conda-test.txt", self.calls)
        self.assertNotRegex((ROOT / "scripts/setup/conda-basic.txt").read_text(), "clang|shellcheck|actionlint")

    def test_a_name_that_an_installed_package_provides_is_skipped(self):
        self.system("debian", "12")
        everything = self.packages()
        self.program("dpkg-query", "echo 'installed nodejs nodejs-doc, npm (= 11)'; echo config-files haproxy; "
                                   "echo not-installed git; echo installed clang-14")
        self.assertEqual(everything - self.packages(), {"nodejs", "npm"})

    if shutil.which("apt-get"):
        def test_the_real_apt_tells_the_size_and_removes_nothing(self):
            """It only simulates, on a system that lacks one package, which conflicts with one of the user's."""
            real = shutil.which("apt-get")
            self.system("debian", "12")
            others = self.packages("basic") - {"busybox"}
            self.program("dpkg-query", "".join(f"echo installed {name}\n" for name in others))
            common = "Version: 1\nArchitecture: all\nDescription: a shell\n"
            (self.folder / "Packages").write_text(f"Package: busybox\n{common}Conflicts: busybox-static\n"
                                                  "Filename: b.deb\nSize: 7000000\nInstalled-Size: 9000\n")
            (self.folder / "sources.list").write_text(f"deb [trusted=yes] copy:{self.folder} ./\n")
            for folder in "lists/partial", "archives/partial", "none":
                (self.folder / folder).mkdir(parents=True)
            settings = {"Dir::Etc": "none", "Dir::Etc::SourceList": "sources.list", "Dir::State": "", "Dir::Cache": "",
                        "Dir::State::status": "status", "Dir::Log": "none"}
            (self.folder / "apt.conf").write_text('APT::Sandbox::User "root";\nDebug::NoLocking "true";\n' + "".join(
                f'{name} "{self.folder}/{value}";\n' for name, value in settings.items()))
            self.variables["APT_CONFIG"] = f"{self.folder}/apt.conf"
            self.program("apt-get",
                         f'case "$*" in *" install "*) set -- --print-uris "$@" ;; esac; PATH=/usr/bin {real} "$@"')

            (self.folder / "status").write_text(f"Package: busybox-static\nStatus: install ok installed\n{common}")
            self.assertRegex(self.call("scripts/setup.sh", "basic", code=1),
                             r"(?s)REMOVED:\s+busybox-static\n.*remove is disabled.*\nsetup: [^\n]*DSN_TOOLS=conda")
            (self.folder / "status").write_text("")
            self.assertRegex(self.call("scripts/setup.sh", "basic"),
                             r"(?s)installing busybox\n.*Need to get 7000 kB.*9216 kB of additional disk space")

    def test_the_test_tools_are_added_once_and_a_failure_is_tried_again(self):
        self.system("fedora", "43")
        self.call("scripts/setup.sh", "build")
        self.program("micromamba", "echo no space; exit 1")
        self.assertIn("no space", self.call("scripts/setup.sh", code=1))
        self.program("micromamba", INSTALLER)
        self.call("scripts/setup.sh")
        self.assertRegex(self.calls, "micromamba install .*conda-build.txt .*conda-test.txt")
        self.call("scripts/setup.sh")
        self.assertNotIn("micromamba", self.calls)

    def test_the_clone_keeps_its_environment_for_another_user_but_not_at_another_path(self):
        self.system("fedora", "43")
        self.call("scripts/setup.sh", "build")
        self.call("scripts/setup.sh", "build", DSN_CACHE="", HOME=f"{self.folder}/root")
        self.assertNotIn("micromamba", self.calls)
        (self.folder / "cache").rename(self.folder / "moved")
        self.call("scripts/setup.sh", "build", DSN_CACHE=f"{self.folder}/moved")
        self.assertIn("micromamba create", self.calls)

    def test_one_line_says_what_is_missing(self):
        self.system("centos", "7", glibc="2.17")
        self.assertRegex(self.call("scripts/setup.sh", code=1), r"\Asetup: .*glibc 2.17; expected 2.28.*\n\Z")
        self.system("fedora", "43")
        (self.folder / "bin/micromamba").unlink()
        self.assertRegex(self.call("scripts/setup.sh", code=1), r"\Asetup: install micromamba, conda or pixi.*\n\Z")

    def test_every_pin_is_exact(self):
        for file in (ROOT / "scripts/setup").glob("conda-*.txt"):
            for line in file.read_text().splitlines()[1:]:
                self.assertRegex(line, r"\A[\w.-]+=[\w.]+=\w+\Z")


class Sources(Copy):
    CONTENT = b"a tarball"

    def fetch(self, component, content=CONTENT, **options):
        place = self.folder / "mirror/pool" / component / "b/bear"
        place.mkdir(parents=True, exist_ok=True)
        (place / "bear_1+dfsg.tar").write_bytes(content)
        digest = hashlib.sha256(self.CONTENT).hexdigest()
        (self.folder / "scripts/downloads.txt").write_text(f"bear debian b/bear/bear_1+dfsg.tar {digest}\n")
        return self.call("scripts/download.sh", "bear", **options)

    def cached(self):
        return {path.name: path.read_bytes() for path in (self.folder / "cache").iterdir()}

    def test_without_apt_from_either_component(self):
        for component in "main", "universe":
            self.fetch(component, DSN_SOURCE_MIRROR=f"file://{self.folder}/mirror/")
            self.assertEqual(self.cached(), {"bear_1+dfsg.tar": self.CONTENT})
            for folder in "mirror", "cache":
                shutil.rmtree(self.folder / folder)

    def test_another_hash_is_refused(self):
        said = self.fetch("main", b"changed", code=1, DSN_SOURCE_MIRROR=f"file://{self.folder}/mirror")
        self.assertIn("does not have the pinned SHA-256", said)
        self.assertEqual(self.cached(), {})

    def test_a_missing_file_is_named_with_its_url(self):
        said = self.fetch("other", code=1, DSN_SOURCE_MIRROR=f"file://{self.folder}/mirror")
        self.assertIn(f"cannot download file://{self.folder}/mirror/pool/main/b/bear/bear_1+dfsg.tar", said)

    if shutil.which("apt-get"):
        def test_from_an_apt_mirror_in_ubuntus_layout(self):
            (self.folder / "bin/apt-get").symlink_to(shutil.which("apt-get"))
            (self.folder / "sources.list").write_text(
                f"deb [trusted=yes] copy:{self.folder}/mirror noble main universe\n")
            (self.folder / "apt.conf").write_text(
                f'Dir::Etc::SourceList "{self.folder}/sources.list";\nDir::Etc::SourceParts "{self.folder}/none";\n')
            self.fetch("universe", APT_CONFIG=f"{self.folder}/apt.conf")
            self.assertEqual(self.cached(), {"bear_1+dfsg.tar": self.CONTENT})


class Warnings(Copy):
    def setUp(self):
        super().setUp()
        self.variables = os.environ | {"PATH": f"{self.folder}/bin:{os.environ['PATH']}", "CCACHE_DISABLE": "1",
                                       "WERROR": "", "TARGETS": "all", "BUILT_KERNELS": ""}

    def test_the_project_does_not_make_them_errors(self):
        (options,) = re.findall(r"default_options: (\[.*?\])", (ROOT / "meson.build").read_text(), re.DOTALL)
        (self.folder / "meson.build").write_text(
            f"project('a', 'c', default_options: {options})\nexecutable('a', 'a.c')\n")
        (self.folder / "meson_options.txt").write_text("option('tests', type: 'boolean')\n")
        for werror, code in ("", 0), ("1", 1), ("", 1), ("0", 0):
            (self.folder / "a.c").write_text(f"int main(void) {{ int unused_{werror}{code}; }}\n")
            self.assertIn("unused", self.call("scripts/build.sh", "out", "-Dtests=false", code=code, WERROR=werror))

    def test_nor_does_the_kernel(self):
        self.program("clang", '[ "$1" = -print-resource-dir ]')
        for werror in "", "1":
            self.call(ROOT / "scripts/build_kernel.sh", "kernel.wasm", ".", code=1, WERROR=werror)
            self.assertIn("-Wall", self.calls)
            self.assertEqual("-Werror" in self.calls, werror == "1")


if __name__ == "__main__":
    unittest.main()
