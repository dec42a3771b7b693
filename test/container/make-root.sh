#!/usr/bin/env bash
# make-root.sh FOLDER x64|arm64 TARBALL [PACKAGE…]: makes a root like the image node:26-slim, from the packages of this machine's release of
# Debian, with clusterctl installed in /project. Nothing in it is executed, so the architecture may be foreign if CC compiles for it.
set -euo pipefail
umask 022
here=$(cd "$(dirname "$0")" && pwd)
root=$(realpath -m "$1") arch=$2 tarball=$(realpath "$3")
declare -A debian_names=([x64]=amd64 [arm64]=arm64)
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
mkdir "$root"

# An empty status file makes apt fetch all dependencies. Its lists are private too, so that no other apt can hold a lock.
mkdir -p "$work"/{lists,archives}/partial
touch "$work/status"
cat > "$work/apt.conf" << END
#clear APT::Update;
#clear APT::Architectures;
#clear Acquire::IndexTargets::deb::DEP-11;
APT { Architecture "${debian_names[$arch]}"; Install-Recommends "false"; Sandbox::User "root"; };
Acquire { Languages "none"; Retries "3"; };
Dir { Cache "$work"; State::lists "$work/lists"; State::status "$work/status"; };
END
# A source that is not Debian's may fail without harm.
apt-get -c "$work/apt.conf" -qq update || true
apt-get -c "$work/apt.conf" -qq --download-only install \
  base-passwd bash coreutils dash findutils grep libatomic1 libc-bin libstdc++6 sed util-linux "${@:4}"
mkdir -p "$root"/{usr/{bin,sbin,lib,lib64,local/bin},dev,proc,sys,root,home/node,project}
ln -s usr/{bin,sbin,lib,lib64} "$root"
for package in "$work"/archives/*.deb; do dpkg-deb --fsys-tarfile "$package" | tar -x --keep-directory-symlink -C "$root"; done

install -d -m 1777 "$root/tmp"
cat "$root/usr/share/base-passwd/passwd.master" - <<< 'node:x:1000:1000::/home/node:/bin/bash' > "$root/etc/passwd"
cat "$root/usr/share/base-passwd/group.master" - <<< 'node:x:1000:' > "$root/etc/group"
printf '%s localhost\n' 127.0.0.1 ::1 > "$root/etc/hosts"
${CC:-cc} -O2 -s -o "$root/usr/local/bin/other-kernel" "$here/../testdata/links/other-kernel.c"

cd "$work"
tar -xzf "$(npm pack --silent --prefer-offline "node-linux-$arch@26")" -C "$root/usr/local" --strip-components 1 package/bin/node
npm install --loglevel error --prefer-offline --no-audit --no-fund --cpu "$arch" --prefix "$root/project" "$tarball"
cp -r "$here"/{examples.sh,scenarios} "$root/project"
chown 1000:1000 "$root"/{home/node,project}
