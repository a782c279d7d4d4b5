# packaging/bundle/pack defines the macros bundle, troupe_version and troupe_release.
%global __os_install_post %{nil}
%global _build_id_links none
%global _binary_payload w6.gzdio
%global _binary_filedigest_algorithm 8

Name: troupe
Version: %{troupe_version}
Release: %{troupe_release}
Summary: Coordination service for ZooKeeper's clients
License: Unspecified; bundled libraries: see /opt/troupe/licenses
# The bundled libraries must neither need nor replace those of the system.
AutoReqProv: no
Requires: coreutils
Requires: tar
Requires(pre): /usr/sbin/useradd
Recommends: ca-certificates

%description
A node of a coordination service that ZooKeeper's clients use unchanged, as a systemd service.

%install
mkdir -p %{buildroot}
cd %{buildroot}
mkdir -p opt usr/bin usr/lib/systemd/system etc/troupe var/lib/troupe
cp -a %{bundle} opt/troupe
chmod -R u=rwX,go=rX opt/troupe
mv opt/troupe/share usr/share
mv usr/share/doc/troupe/node.conf etc/troupe
mv usr/share/doc/troupe/troupe.service usr/lib/systemd/system
mv usr/share/zsh/vendor-completions usr/share/zsh/site-functions
ln -s ../../opt/troupe/bin/troupe usr/bin/troupe

%pre
# The user or the group may exist without the other, and the service needs both.
groupadd --system --force troupe || exit
id troupe > /dev/null 2>&1 || useradd --system --gid troupe --home-dir /var/lib/troupe --shell /sbin/nologin troupe

%post
# The node reads this record of `troupe apply`, which release 0.11 has installed for root alone.
[ ! -f /etc/troupe/.history ] || { chgrp troupe /etc/troupe/.history && chmod 640 /etc/troupe/.history; }
[ ! -d /run/systemd/system ] || systemctl daemon-reload || true
[ "$1" != 1 ] || echo "Troupe is installed, and does not run yet. See /etc/troupe/node.conf, then: systemctl enable --now troupe"
[ "$1" != 1 ] || echo "If Troupe is to replace ZooKeeper on this machine, do not start it. Use \`troupe migrate in\` instead."

%preun
[ "$1" != 0 ] || [ ! -d /run/systemd/system ] || systemctl disable --now troupe.service || true

%postun
[ -d /run/systemd/system ] || exit 0
systemctl daemon-reload || true
[ "$1" = 0 ] || timeout 300 systemctl try-restart troupe.service || echo "troupe has not started yet; see: journalctl -u troupe" >&2

%files
/opt/troupe
/usr/bin/troupe
/usr/lib/systemd/system/troupe.service
/usr/share/bash-completion/completions/troupe
/usr/share/doc/troupe
/usr/share/man/man*/*
/usr/share/zsh/site-functions/_troupe
%dir /etc/troupe
%config(noreplace) /etc/troupe/node.conf
%dir %attr(0700, troupe, troupe) /var/lib/troupe
