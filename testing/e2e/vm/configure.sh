#!/usr/bin/env bash
# Runs in a chroot of the guest before it boots: adds the ordinary user ann, and the agent that runs the test's commands.
set -euo pipefail
echo guest >/etc/hostname
echo '127.0.0.1 localhost guest' >/etc/hosts
echo 'nameserver 127.0.0.1' >/etc/resolv.conf
mkdir -p /shared /usr/lib/modules /var/lib/systemd/linger
echo 'none /shared hostfs defaults 0 0' >/etc/fstab
ln -s /usr/lib/uml/modules/* /usr/lib/modules
echo tun >>/etc/modules-load.d/kubelab.conf
# The rate limit could drop AppArmor denials from the kernel log.
echo kernel.printk_ratelimit=0 >/etc/sysctl.d/kubelab.conf
# This kernel's nftables has no IPv4 or IPv6 tables.
for program in iptables ip6tables; do update-alternatives --quiet --set $program /usr/sbin/$program-legacy; done

useradd --groups docker --shell /bin/bash ann
touch /var/lib/systemd/linger/ann
mkdir -p /root/.ssh /home/ann/.ssh
ssh-keygen -q -t ed25519 -N '' -f /root/.ssh/id_ed25519
cp /root/.ssh/id_ed25519.pub /root/.ssh/authorized_keys
cp /root/.ssh/id_ed25519.pub /home/ann/.ssh/authorized_keys
chown -R ann: /home/ann

cat >/etc/systemd/system/agent.service <<END
[Unit]
After=ssh.service systemd-user-sessions.service systemd-logind.service
[Service]
ExecStart=/bin/bash /usr/local/bin/agent.sh
StandardOutput=journal+console
[Install]
WantedBy=multi-user.target
END
systemctl --quiet enable agent.service
systemctl --quiet mask getty.target timers.target
