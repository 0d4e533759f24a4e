#!/bin/sh
# Prints one line for each requirement of containers that this machine does not meet, with its solution.
# Changes nothing: it only writes in namespaces of its own.
# usage: preflight.sh CHECK...        (the names of the `case` at the end)

# Files in /proc/sys must be read in one call, but the `read` of dash reads single bytes.
setting() { cat "/proc/sys/$1" 2>/dev/null || echo "$2"; }

# Prints the command that changes a setting now and after each boot. A cluster keeps its runtime, so it needs both.
lasting() {
  sudo='sudo '
  [ -x /usr/bin/sudo ] || [ "$(id -u)" != 0 ] || sudo=
  echo "${sudo}sysctl -w $1 | ${sudo}tee -a /etc/sysctl.d/99-kubelab.conf"
}

# Checks that this process may make the namespaces, mounts and interfaces of pods.
rights() {
  if ! unshare --net --uts --ipc --pid --fork true 2>/dev/null; then
    echo "the capability SYS_ADMIN, to create namespaces (docker: --cap-add SYS_ADMIN)"
    return
  fi
  if ! unshare --mount mount -t tmpfs tmpfs /proc 2>/dev/null; then
    echo "permission to mount (docker: --security-opt apparmor:unconfined --security-opt seccomp:unconfined)"
  elif ! unshare --mount --pid --fork mount -t proc proc /proc 2>/dev/null; then
    # A user namespace may not show what a container hides in /proc.
    echo "permission to mount /proc, parts of which this container hides (docker: --security-opt systempaths=unconfined)"
  fi
  unshare --net ip link add kubelab0 type bridge 2>/dev/null ||
    echo "the capability NET_ADMIN and kernel support for bridges (docker: --cap-add NET_ADMIN)"
  unshare --net ip link add kubelab0 type veth peer name kubelab1 2>/dev/null || echo "kernel support for veth pairs"
}

# Checks the same in a user namespace. Ubuntu's AppArmor lets the namespace be made, but without its rights.
user_namespace() {
  unshare=/usr/local/lib/kubelab/unshare
  [ -x "$unshare" ] || unshare=unshare
  if why=$("$unshare" --user --map-root-user -- unshare --net --mount true 2>&1); then
    "$unshare" --user --map-root-user -- /bin/sh -s rights <"$0"
  elif [ "$(setting user/max_user_namespaces 1)" = 0 ]; then
    echo "user namespaces, which the setting user.max_user_namespaces forbids ($(lasting user.max_user_namespaces=28633))"
  elif [ "$(setting kernel/unprivileged_userns_clone 1)" = 0 ]; then
    echo "user namespaces, which the setting kernel.unprivileged_userns_clone forbids ($(lasting kernel.unprivileged_userns_clone=1))"
  elif [ "$(setting kernel/apparmor_restrict_unprivileged_userns 0)" = 1 ]; then
    echo "user namespaces, which the setting kernel.apparmor_restrict_unprivileged_userns forbids ($(lasting kernel.apparmor_restrict_unprivileged_userns=0))"
  elif grep -q '^Seccomp:[[:space:]]*2' /proc/self/status; then
    echo "user namespaces, which the seccomp filter of this container forbids (docker: --security-opt seccomp=unconfined --security-opt apparmor=unconfined --security-opt systempaths=unconfined)"
  else
    echo "user namespaces, which this system forbids ($why)"
  fi
}

# Checks that pods can be connected to the network namespace of this process.
machine_network() {
  # This request changes nothing. It is refused if the network belongs to an outer user namespace.
  ip link set dev lo 2>/dev/null || echo "the capability NET_ADMIN for this machine's network (docker: --cap-add NET_ADMIN)"
  [ "$(setting net/ipv4/ip_forward 0)" = 1 ] ||
    echo "forwarding between pods ($(lasting net.ipv4.ip_forward=1); docker: --sysctl net.ipv4.ip_forward=1)"
}

ipv6() {
  [ -e /proc/net/if_inet6 ] || echo "IPv6, which this machine's kernel does not have"
}

machine_ipv6() {
  [ -e /proc/net/if_inet6 ] || { ipv6; return; }
  [ "$(setting net/ipv6/conf/all/disable_ipv6 1)$(setting net/ipv6/conf/default/disable_ipv6 1)" = 00 ] ||
    echo "IPv6 on new interfaces ($(lasting net.ipv6.conf.all.disable_ipv6=0); docker: --sysctl net.ipv6.conf.all.disable_ipv6=0)"
  [ "$(setting net/ipv6/conf/all/forwarding 0)" = 1 ] ||
    echo "forwarding of IPv6 between pods ($(lasting net.ipv6.conf.all.forwarding=1); docker: --sysctl net.ipv6.conf.all.forwarding=1; if this machine gets its routes from router advertisements, also net.ipv6.conf.all.accept_ra=2)"
}

for check; do
  case $check in
  rights) rights ;;
  user-namespace) user_namespace ;;
  machine-network) machine_network ;;
  ipv6) ipv6 ;;
  machine-ipv6) machine_ipv6 ;;
  this-user) if [ "$(id -u)" = 0 ]; then rights; machine_network; else user_namespace; fi ;;
  *) echo "there is no check '$check'" >&2; exit 2 ;;
  esac
done
