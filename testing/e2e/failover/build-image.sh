#!/bin/bash
# usage: build-image.sh DOCKERFILE ARCHIVE
# Builds the image of the database examples from the Dockerfile's packages, without a registry.
# Needs Debian 12, root and umoci.
set -euo pipefail
read -ra packages < <(sed -n 's/^ARG PACKAGES="\(.*\)"$/\1/p' "$1")
archive=$(realpath "$2")
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
cd "$work"

# With an empty status file, apt also downloads the dependencies that this machine has installed.
mkdir -p debs/partial
touch status
apt-get install -qq --download-only --no-install-recommends -o DPkg::Lock::Timeout=300 \
  -o Dir::State::status="$work/status" -o Dir::Cache::archives="$work/debs" \
  bash dash coreutils grep libc-bin util-linux "${packages[@]}"

umoci init --layout layout
umoci new --image layout:1
umoci unpack --image layout:1 bundle
root=bundle/rootfs
for package in debs/*.deb; do
  case $package in
    *llvm* | *libz3* | *perl* | *locales* | *l10n*) ;; # Large, and unused by the examples.
    *) dpkg --extract "$package" $root ;;
  esac
done
rm -rf $root/usr/share/{doc,man,locale} $root/usr/lib/postgresql/15/lib/bitcode
install -d -m 1777 $root/tmp
printf '%s\n' root:x:0:0::/:/bin/bash postgres:x:999:999::/tmp:/bin/bash >$root/etc/passwd
printf '%s\n' root:x:0: postgres:x:999: >$root/etc/group
# Writes the byte code, which each container would otherwise compile again. psutil warns that /proc is missing.
chroot $root python3 -c 'import patroni.ha, patroni.api, patroni.dcs.kubernetes, psycopg2, redis'
umoci repack --image layout:1 bundle
umoci config --image layout:1 --config.env PATH=/usr/lib/postgresql/15/bin:/usr/sbin:/usr/bin:/sbin:/bin
tar -C layout -cf "$archive.partial" oci-layout index.json blobs
mv "$archive.partial" "$archive"
