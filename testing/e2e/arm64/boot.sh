#!/usr/bin/env bash
# Boots the guest with QEMU. It gets the package WORK/kubelab.tgz, and no network device. This script's stdin and stdout
# are connected to init.sh, and the kernel writes to WORK/console.log.
# usage: boot.sh GUEST_ROOT WORK
set -euo pipefail
guest=$1
work=$2
root=$work/root

# Hard links are fast. /etc is a real copy, so the cache stays unchanged.
cp --archive --link "$guest" "$root"
cp --archive --remove-destination "$guest/etc" "$root"
install "$(dirname "$0")/init.sh" "$root/init"
printf '%s\n' root:x:0:0::/root:/bin/bash ann:x:1000:1000::/home/ann:/bin/bash >"$root/etc/passwd"
printf '%s\n' root:x:0: ann:x:1000: >"$root/etc/group"
echo ann:100000:65536 | tee "$root/etc/subuid" >"$root/etc/subgid"
echo '127.0.0.1 localhost guest' >"$root/etc/hosts"
echo 'nameserver 127.0.0.1' >"$root/etc/resolv.conf"
mkdir -p "$root/home/ann/kubelab"
tar -xzf "$work/kubelab.tgz" -C "$root/home/ann/kubelab" --strip-components=1
chown -R 1000:1000 "$root/home/ann"
depmod --basedir "$root" "$(basename "$root"/usr/lib/modules/*)"
mke2fs -q -t ext4 -O ^has_journal -d "$root" "$work/disk" 8G >&2

# With -icount, the guest's clock advances by 1 ns per instruction, so slow emulation expires none of kubelab's timeouts.
# The kernel has a built-in NVMe driver, and therefore needs no initramfs.
exec setpriv --pdeathsig KILL qemu-system-aarch64 -machine virt -cpu cortex-a72 -m 3G -icount shift=0 \
  -nodefaults -nic none -display none -no-reboot -serial "file:$work/console.log" \
  -drive "file=$work/disk,format=raw,if=none,id=disk,cache=unsafe" -device nvme,drive=disk,serial=root \
  -chardev stdio,id=commands -device virtio-serial-pci -device virtserialport,chardev=commands \
  -kernel "$root"/boot/vmlinuz-* \
  -append 'root=/dev/nvme0n1 rootwait rw init=/init console=ttyAMA0 hostname=guest panic=-1 mitigations=off'
