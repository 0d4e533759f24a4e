import { readFileSync } from 'node:fs';
import { writeOciLayout } from './oci-layout.js';

/**
 * `security.capability` with cap_net_bind_service=ep: revision 2 and the effective flag, followed by the
 * permitted and inheritable capability sets.
 */
const netBindServiceXattr = Buffer.from(Uint32Array.of(0x02000001, 1 << 10, 0, 0, 0).buffer).toString(
  'latin1',
);

/**
 * Writes the OCI test image `app`, which uses features that are common in public images: a USER with a group,
 * a VOLUME with a file in it, a STOPSIGNAL, and dangling symlinks.
 */
export function writeAppImage(directory: string): void {
  const programs = ['sh', 'cat', 'id', 'sleep', 'touch', 'tty'].map((name) => `/bin/${name}`);
  // Tar entries. Type 5 is a directory, and type 2 is a symlink. `able-cat` is a copy of cat with the
  // NET_BIND_SERVICE file capability.
  const members = [
    { name: 'data/', type: '5', mode: 0o777 },
    { name: 'data/seed', text: 'of the image\n' },
    { name: 'etc/passwd', text: 'root:x:0:0::/root:/bin/sh\napp:x:1000:1001::/home/app:/bin/sh\n' },
    { name: 'etc/group', text: 'root:x:0:\napp:x:1001:\nstaff:x:50:app\n' },
    { name: 'etc/resolv.conf', type: '2', target: '../run/resolver/resolv.conf' },
    { name: 'var/run', type: '2', target: '/run/missing' },
    { name: 'opt/data', type: '2', target: '/data' },
    { name: 'opt/k=v/run', text: '#!/bin/sh\necho "script $*"\n' },
    { name: 'opt/no-interpreter', text: 'echo ran\n' },
    {
      name: 'bin/able-cat',
      text: readFileSync('/bin/cat', 'latin1'),
      pax: { 'SCHILY.xattr.security.capability': netBindServiceXattr },
    },
  ];
  writeOciLayout(directory, {
    tag: 'latest',
    config: {
      Env: ['PATH=/bin'],
      User: '1000:2000',
      Volumes: { '/data': {}, '/cache': {} },
      StopSignal: 'SIGQUIT',
    },
    layers: [{ programs }, { members }],
  });
}
