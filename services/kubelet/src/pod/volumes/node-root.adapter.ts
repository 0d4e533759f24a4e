// The files with which a node starts. They are those that manifests commonly mount, and none is read from the
// user's machine.

import { createHash } from 'node:crypto';
import { lstat, symlink, writeFile } from 'node:fs/promises';
import { basename, dirname } from 'node:path';
import { rootCertificates } from 'node:tls';
import type { PodSandbox } from '../../runtime/cri.js';
import { makeFolder, systemCodeOf } from './volume-owner.adapter.js';

/** A sandbox's folder is `pods/UID` in the node's data directory. */
export const nodeDirectoryOf = ({ directory }: PodSandbox): string => dirname(dirname(directory));
export const nodeRootOf = (nodeDirectory: string): string => `${nodeDirectory}/host-paths`;
export const varLogOf = (nodeDirectory: string): string => `${nodeDirectory}/var/log`;
export const podLogFolders = ['pods', 'containers'];

const folders = ['etc/ssl/certs', 'home', 'lib/modules', 'media', 'mnt', 'opt', 'run', 'srv', 'var/lib'];
const temporaryFolders = ['dev/shm', 'tmp', 'var/tmp'];

/** RFC 8536, version 1: a header whose counts announce one time type and four characters, and then those. */
const utcZoneFile = `TZif${'\0'.repeat(35)}\x01\0\0\0\x04${'\0'.repeat(6)}UTC\0`;

function buildFiles(nodeDirectory: string): Record<string, string> {
  return {
    'etc/group': 'root:x:0:\n',
    'etc/hostname': `${basename(nodeDirectory)}\n`,
    'etc/hosts': '127.0.0.1 localhost\n::1 localhost\n',
    'etc/localtime': utcZoneFile,
    'etc/os-release': 'NAME=kubelab\nID=kubelab\nPRETTY_NAME=kubelab\n',
    'etc/passwd': 'root:x:0:0:root:/root:/bin/sh\n',
    'etc/ssl/certs/ca-certificates.crt': `${rootCertificates.join('\n')}\n`,
    'etc/timezone': 'Etc/UTC\n',
    'etc/machine-id': `${createHash('md5').update(nodeDirectory).digest('hex')}\n`,
  };
}

/** Creates the node's first files once. Later, pods may change or delete them. */
export async function prepareNodeRoot(nodeDirectory: string): Promise<void> {
  await makeFolder(dirname(varLogOf(nodeDirectory)), 0o700);
  for (const name of podLogFolders) await makeFolder(`${varLogOf(nodeDirectory)}/${name}`);
  const root = nodeRootOf(nodeDirectory);
  await makeFolder(root, 0o700);
  // The link is created last.
  if (await lstat(`${root}/var/run`).catch(ignoring('ENOENT'))) return;
  for (const folder of folders) await makeFolder(`${root}/${folder}`);
  for (const folder of temporaryFolders) await makeFolder(`${root}/${folder}`, 0o1777);
  for (const [path, text] of Object.entries(buildFiles(nodeDirectory)))
    await writeFile(`${root}/${path}`, text, { flag: 'wx' }).catch(ignoring('EEXIST'));
  await symlink('../run', `${root}/var/run`).catch(ignoring('EEXIST'));
}

const ignoring =
  (code: string) =>
  (error: unknown): undefined => {
    if (systemCodeOf(error) !== code) throw error;
  };
