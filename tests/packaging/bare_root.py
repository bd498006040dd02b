"""A root file system with glibc 2.28 and nothing of Debian, in which an ordinary user runs commands.

It is made of conda-forge's packages, so making one needs micromamba, and entering it needs root.
"""

import os
import re
import shutil
import ssl
import subprocess

USER = 1000
HOME = "/home/user"
SHARED_LIBRARY = re.compile(r"-[\d.]+\.so$|\.so\.\d")
NETWORK_VARIABLES = re.compile(r"_proxy$|CERT|CA_BUNDLE", re.IGNORECASE)


def install(folder, *arguments):
    subprocess.run(["micromamba", "create", "--quiet", "--yes", "--always-copy", "--prefix", folder,
                    "--override-channels", "--channel", "conda-forge", *arguments],
                   env=os.environ | {"CONDA_OVERRIDE_GLIBC": "2.28"}, check=True)


class BareRoot:
    def __init__(self, path):
        self.path = path
        self.home = path / HOME[1:]

    def make(self):
        """With the shared libraries of glibc, and no program."""
        packages = self.path.with_name(self.path.name + "-glibc")
        install(packages, "sysroot_linux-64=2.28")
        shutil.copytree(packages / "x86_64-conda-linux-gnu/sysroot/lib64", self.path / "lib64", symlinks=True,
                        ignore=lambda _, names: [name for name in names if not SHARED_LIBRARY.search(name)])
        shutil.rmtree(packages)
        for folder in "dev", "etc", "proc", "sys", "tmp", HOME[1:]:
            (self.path / folder).mkdir(parents=True)
        (self.path / "tmp").chmod(0o1777)
        self.give_to_user(self.home)

    def add_git_make_and_micromamba(self):
        """Also a shell with its basic commands, and what this machine needs to reach the package registries."""
        install(self.path / "opt/base", "--relocate-prefix", "/opt/base",
                "git", "make", "micromamba", "bash", "coreutils")
        for folder in "bin", "usr/bin":
            (self.path / folder).mkdir(parents=True)
        for link, program in {"bin/sh": "bash", "usr/bin/env": "env"}.items():
            (self.path / link).symlink_to(f"/opt/base/bin/{program}")
        (self.path / "etc/passwd").write_text(f"user:x:{USER}:{USER}::{HOME}:/bin/sh\n")
        (self.path / "etc/group").write_text(f"user:x:{USER}:\n")
        (self.path / "etc/nsswitch.conf").write_text("hosts: files dns\n")
        bundle = ssl.get_default_verify_paths().cafile
        shutil.copy(bundle, self.path / "opt/base/ssl/cacert.pem")
        for file in "/etc/resolv.conf", "/etc/hosts", bundle:
            (self.path / file[1:]).parent.mkdir(parents=True, exist_ok=True)
            shutil.copy(file, self.path / file[1:])

    def give_to_user(self, path):
        subprocess.run(["chown", "--recursive", "--no-dereference", f"{USER}:{USER}", path], check=True)

    def enter(self, path="/opt/base/bin:/bin", has_network=False):
        """The words to put before a command. The mounts are in a namespace that ends with it."""
        variables = [f"{name}={value}" for name, value in os.environ.items()
                     if has_network and NETWORK_VARIABLES.search(name)]
        script = ('mount -t proc proc "$0/proc" && mount --rbind /dev "$0/dev" && mount --rbind /sys "$0/sys" && '
                  'exec env -i "$@"')
        return ["unshare", "--mount", "sh", "-c", script, self.path, f"HOME={HOME}", f"PATH={path}", *variables,
                shutil.which("unshare"), f"--root={self.path}", f"--wd={HOME}",
                f"--setgid={USER}", f"--setuid={USER}"]
