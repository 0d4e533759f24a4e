import { execFile } from 'node:child_process';
import { access, readFile, writeFile } from 'node:fs/promises';
import { userInfo } from 'node:os';
import { promisify } from 'node:util';
import { UsageError } from '@kubelab/terminal';
import { messageOf, propertiesOf } from '@kubelab/world/helpers';
import { systemPath } from './contract.js';
import {
  findFreeRange,
  type IdMapping,
  identityMappings,
  subordinateMappings,
  type User,
} from './id-ranges.js';

const runProgram = promisify(execFile);
const readTextOrEmpty = (path: string) => readFile(path, 'utf8').catch(() => '');
/** The bits of CAP_SETGID and CAP_SETUID (capabilities(7)). */
const setIdCapabilities = (1n << 6n) | (1n << 7n);

export interface IdMappings {
  readonly users: readonly IdMapping[];
  readonly groups: readonly IdMapping[];
  /** Instructions for getting subordinate IDs (subuid(5)). Set if only the user's own ID can be mapped. */
  readonly singleIdAdvice: string | undefined;
}

/** Returns the UID and GID mappings that the current user may set up in a new user namespace. */
export async function findIdMappings(): Promise<IdMappings> {
  const user = currentUser();
  if (user.id === 0) return findRootMappings();
  const gid = process.getgid?.() ?? 0;
  const [subuidText, subgidText] = [
    await readTextOrEmpty('/etc/subuid'),
    await readTextOrEmpty('/etc/subgid'),
  ];
  const users = subordinateMappings(subuidText, user);
  // /etc/subgid is keyed by user, not by group.
  const groups = subordinateMappings(subgidText, user).map((range) =>
    range.inside === 0 ? { ...range, outside: gid } : range,
  );
  const hasRange = users.length > 1 && groups.length > 1;
  const singleIdAdvice = await subordinateIdAdvice({
    user,
    hasRange,
    range: findFreeRange(subuidText, subgidText),
  });
  if (singleIdAdvice === undefined) return { users, groups, singleIdAdvice };
  return { users: users.slice(0, 1), groups: groups.slice(0, 1), singleIdAdvice };
}

/** Root needs no ranges: with the capabilities SETUID and SETGID it can map the ids that it has itself. */
async function findRootMappings(): Promise<IdMappings> {
  const [, capabilitiesHex = '0'] =
    /^CapEff:\s*(\w+)$/m.exec(await readTextOrEmpty('/proc/self/status')) ?? [];
  if ((BigInt(`0x${capabilitiesHex}`) & setIdCapabilities) !== setIdCapabilities)
    return {
      users: [{ inside: 0, outside: 0, count: 1 }],
      groups: [{ inside: 0, outside: process.getgid?.() ?? 0, count: 1 }],
      singleIdAdvice:
        'give root the capabilities SETUID and SETGID (docker: --cap-add SETUID --cap-add SETGID)',
    };
  const [users, groups] = [
    identityMappings(await readTextOrEmpty('/proc/self/uid_map')),
    identityMappings(await readTextOrEmpty('/proc/self/gid_map')),
  ];
  const hasRange = users.reduce((sum, { count }) => sum + count, 0) > 1;
  return {
    users,
    groups,
    singleIdAdvice: hasRange ? undefined : 'start kubelab outside of this user namespace',
  };
}

async function subordinateIdAdvice(options: {
  readonly user: User;
  readonly hasRange: boolean;
  /** An unassigned ID range to suggest. */
  readonly range: string;
}): Promise<string | undefined> {
  const userName = options.user.name ?? options.user.id;
  const isInstalledByTool = await Promise.all(['newuidmap', 'newgidmap'].map(isOnPath));
  const instructions = [
    ...(isInstalledByTool.includes(false)
      ? ['install newuidmap (Debian, Ubuntu: sudo apt install uidmap)']
      : []),
    ...(options.hasRange
      ? []
      : [
          `give ${userName} a range of subordinate IDs (sudo usermod --add-subuids ${options.range} --add-subgids ${options.range} ${userName})`,
        ]),
  ];
  return instructions.length === 0 ? undefined : instructions.join(', and ');
}

export function currentUser(): User {
  const id = process.getuid?.() ?? 0;
  try {
    return { name: userInfo().username, id };
  } catch {
    return { name: undefined, id }; // No line in /etc/passwd.
  }
}

async function isOnPath(name: string): Promise<boolean> {
  const folderChecks = systemPath.split(':').map((folder) =>
    access(`${folder}/${name}`).then(
      () => true,
      () => false,
    ),
  );
  return (await Promise.all(folderChecks)).includes(true);
}

/** Writes the UID and GID maps of a process's user namespace. Rejects with UsageError. */
export async function mapIds(pid: number, ids: IdMappings): Promise<void> {
  try {
    await writeMaps(pid, ids);
  } catch (error) {
    throw new UsageError(`the cluster's user IDs cannot be mapped: ${failureText(error)}`);
  }
}

async function writeMaps(pid: number, { users, groups, singleIdAdvice }: IdMappings): Promise<void> {
  const toMapLines = (mappings: readonly IdMapping[]) =>
    mappings.map(({ inside, outside, count }) => `${inside} ${outside} ${count}`);
  if (singleIdAdvice === undefined && currentUser().id !== 0) {
    const env = { PATH: systemPath };
    const toMapArgs = (mappings: readonly IdMapping[]) =>
      toMapLines(mappings).flatMap((line) => line.split(' '));
    await runProgram('newuidmap', [String(pid), ...toMapArgs(users)], { env });
    await runProgram('newgidmap', [String(pid), ...toMapArgs(groups)], { env });
    return;
  }
  // Without newuidmap and newgidmap, users can map only their own id, and must first deny setgroups(2).
  if (singleIdAdvice !== undefined) await writeFile(`/proc/${pid}/setgroups`, 'deny');
  await writeFile(`/proc/${pid}/uid_map`, toMapLines(users).join('\n'));
  await writeFile(`/proc/${pid}/gid_map`, toMapLines(groups).join('\n'));
}

function failureText(error: unknown): string {
  const { stderr } = propertiesOf(error);
  if (typeof stderr === 'string' && stderr.trim() !== '') return stderr.trim();
  return messageOf(error);
}
