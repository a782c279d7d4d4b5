# packaging/bundle/pack defines the macros bundle, troupe_version and troupe_release.
%global __os_install_post %{nil}
%global _build_id_links none
%global _binary_payload w6.gzdio
%global _binary_filedigest_algorithm 8
%global restart_guard /run/systemd/system/troupe.service.d/failed-upgrade.conf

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
[ "$1" != 1 ] && [ -d /run/systemd/system ] || exit 0
case $(systemctl is-active troupe.service) in inactive | failed | deactivating) exit 0 ;; esac
/usr/bin/troupe node --check --as-service < /dev/null && exit 0
# rpm goes on whatever this script returns, and then the former package restarts the node. So systemd has to refuse that.
mkdir -p "$(dirname %{restart_guard})"
printf '[Unit]\nRefuseManualStop=yes\n' > %{restart_guard}
systemctl daemon-reload

%preun
[ "$1" != 0 ] || [ ! -d /run/systemd/system ] || systemctl disable --now troupe.service || true

%postun
[ -d /run/systemd/system ] || exit 0
systemctl daemon-reload || true
[ "$1" != 0 ] && [ ! -e %{restart_guard} ] || exit 0
timeout 300 systemctl try-restart troupe.service && exit 0
echo "troupe: the node has not started with the new release; journalctl -u troupe shows the cause." >&2
echo "To go back, install version %{version}-%{release} again: rpm --upgrade --oldpackage FILE" >&2
exit 1

%posttrans
[ -e %{restart_guard} ] || exit 0
rm %{restart_guard}
systemctl daemon-reload
echo "troupe: the restart check has failed, so the node was not restarted. It runs the former release until it stops." >&2
echo "To go on, correct the cause, and run: troupe node --check && systemctl restart troupe" >&2
echo "To go back, install the former package again: rpm --upgrade --oldpackage FILE" >&2
exit 1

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
