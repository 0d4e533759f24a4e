// The contents of the root filesystem that all built-in images share. Containers see no other host file.

import { posix } from 'node:path';

/**
 * The host's programs that are included if they are installed. `coreutils` is the single program behind the
 * others on some systems.
 */
export const programNames: readonly string[] =
  `sh bash coreutils [ base64 basename cat chgrp chmod chown cksum
comm cp cut date dd df dirname du echo env expr false head id install kill ln ls md5sum mkdir mkfifo mknod
mktemp mv nice nl nohup nproc od paste printenv printf pwd readlink realpath rm rmdir seq sha1sum sha256sum
shuf sleep sort split stat stty sync tac tail tee test timeout touch tr true truncate tty uname uniq wc whoami
yes chroot awk cmp diff egrep find grep gunzip gzip perl sed tar which xargs zcat clear more free pgrep pidof
pkill ps sysctl top uptime watch flock mount mountpoint nsenter setsid umount unshare curl dig getent hostname
ip nc netstat nslookup ping ss wget`.split(/\s/);

/** Not /usr/local, whose programs may be scripts of the user. */
export const programFolders = ['/usr/bin', '/bin', '/usr/sbin', '/sbin'];

/** glibc before 2.34 loads these libraries from its own folder when it looks up a name. */
export const nameServiceLibraries = ['libnss_files.so.2', 'libnss_dns.so.2', 'libresolv.so.2'];

/** Data that is included if it exists: the description of the containers' terminal, and ICU's on Alpine. */
export const dataPaths = [
  '/lib/terminfo/x/xterm',
  '/usr/share/terminfo/x/xterm',
  '/etc/terminfo/x/xterm',
  '/usr/share/icu',
];

export const folderModes: Readonly<Record<string, number>> = {
  ...Object.fromEntries(
    `/dev /home /mnt /opt /proc /root /run /srv /sys /usr/bin /usr/lib /usr/lib64 /var/cache /var/lib /var/log
/var/spool`
      .split(/\s/)
      .map((path) => [path, 0o755]),
  ),
  '/tmp': 0o1777,
  '/var/tmp': 0o1777,
};

const certificatesPath = '/etc/ssl/certs/ca-certificates.crt';

/** Links to folders are relative, so that a path through them never leads out of the root. */
export const fixedLinks: Readonly<Record<string, string>> = {
  '/bin': 'usr/bin',
  '/sbin': 'usr/bin',
  '/usr/sbin': 'bin',
  '/lib': 'usr/lib',
  '/lib64': 'usr/lib64',
  '/var/run': '../run',
  '/etc/mtab': '/proc/mounts',
  // The places where the TLS libraries of other distributions look for certificates.
  '/etc/ssl/cert.pem': certificatesPath,
  '/etc/pki/tls/cert.pem': certificatesPath,
  '/etc/pki/tls/certs/ca-bundle.crt': certificatesPath,
  '/usr/lib/ssl/cert.pem': certificatesPath,
};

/** Returns the files of /etc by path. The pod's own files are mounted on the empty ones. Pure. */
export function generatedFiles(rootCertificates: readonly string[]): Record<string, string> {
  return {
    '/etc/passwd':
      'root:x:0:0:root:/root:/bin/sh\nwww-data:x:33:33:www-data:/var/www:/bin/false\nnobody:x:65534:65534:nobody:/:/bin/false\n',
    '/etc/group': 'root:x:0:\ntty:x:5:\nwww-data:x:33:\nnogroup:x:65534:\n',
    '/etc/nsswitch.conf': 'passwd: files\ngroup: files\nhosts: files dns\n',
    '/etc/host.conf': 'multi on\n',
    '/etc/os-release': 'ID=kubelab\nNAME=kubelab\nPRETTY_NAME="kubelab built-in image"\n',
    '/etc/hosts': '',
    '/etc/hostname': '',
    '/etc/resolv.conf': '',
    [certificatesPath]: `${rootCertificates.join('\n')}\n`,
  };
}

/** Returns where a path of the host is stored in the root, after following `fixedLinks`. Pure. */
export function storedPathOf(hostPath: string): string {
  return posix
    .normalize(hostPath)
    .replace(/^(\/usr)?\/s?bin\//, '/usr/bin/')
    .replace(/^\/lib(64)?\//, '/usr$&');
}

/**
 * Returns the JavaScript files that a distribution's Node.js reads from disk instead of containing them.
 * `defines` is `process.config.target_defaults.defines`. Pure.
 */
export function externalBuiltinsOf(defines: readonly unknown[]): string[] {
  return defines.flatMap((define) => /^NODE_SHARED_BUILTIN_\w+_PATH=(\/.*)$/.exec(String(define))?.[1] ?? []);
}
