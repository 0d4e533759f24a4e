import { readFileSync } from 'node:fs';

let cachedHasSingleUserId: boolean | undefined;

/**
 * Whether this process is limited to one user id, because its user namespace has one id (user_namespaces(7)).
 * That is the case in a rootless cluster whose user has no range in /etc/subuid.
 */
export function hasSingleUserId(): boolean {
  cachedHasSingleUserId ??= mapsSingleId(readIdMap());
  return cachedHasSingleUserId;
}

/** Returns how many user ids this process can use: 2^32 - 1, or fewer in a user namespace. */
export const userIdCount = (): number => mappedIdCount(readIdMap());
export const groupIdCount = (): number => mappedIdCount(readIdMap('gid_map'));

/** Returns the mappings of user and group IDs, as the kernel prints them. */
export const readIdMaps = (): string[] => [readIdMap(), readIdMap('gid_map')];

/** Whether this process is root only in a user namespace, as in a rootless cluster. */
export const isInUserNamespace = (): boolean => userIdCount() < 2 ** 32 - 1;

/**
 * Lines of uid_map have three numbers: the first id inside, the first id outside, and the length of the
 * range. Pure.
 */
export const mapsSingleId = (uidMap: string): boolean => mappedIdCount(uidMap) === 1;

function mappedIdCount(uidMap: string): number {
  const rangeLengths = uidMap
    .trim()
    .split('\n')
    .map((line) => Number(line.trim().split(/\s+/)[2]));
  return rangeLengths.reduce((sum, count) => sum + count, 0);
}

function readIdMap(fileName = 'uid_map'): string {
  try {
    return readFileSync(`/proc/self/${fileName}`, 'utf8');
  } catch {
    return ''; // Not Linux.
  }
}
