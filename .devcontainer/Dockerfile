# Debian's packages exist for amd64 and arm64, so this image runs natively on either kind of Mac.
FROM debian:13
COPY scripts/setup/apt.sh /setup/scripts/setup/
RUN /setup/scripts/setup/apt.sh test && rm -r /setup \
    && apt-get install -y --no-install-recommends less openssh-client sudo \
    && useradd --create-home --shell /bin/bash developer \
    && echo 'developer ALL=(ALL) NOPASSWD:ALL' >/etc/sudoers.d/developer
