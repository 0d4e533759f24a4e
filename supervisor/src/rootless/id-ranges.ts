/**
 * A line of uid_map (user_namespaces(7)): maps `count` IDs that start at `inside` in the namespace to host
 * IDs that start at `outside`.
 */
export interface IdMapping {
  readonly inside: number;
  readonly outside: number;
  readonly count: number;
}

export interface User {
  /** Undefined if the user has no name on this machine. */
  readonly name: string | undefined;
  readonly id: number;
}

/** A line of subuid(5): `NAME-OR-ID:START:COUNT`. */
const rangeLinePattern = /^([^:#]+):(\d+):(\d+)\s*$/;
/** useradd(8)'s defaults: the first subordinate id, and the number of ids per user. */
const firstSubordinateId = 100_000;
const idsPerUser = 65_536;

/**
 * Returns the next ID range after all ranges in the given subuid and subgid file contents, such as
 * `165536-231071`. Pure.
 */
export function findFreeRange(...fileTexts: readonly string[]): string {
  const rangeEnds = fileTexts
    .flatMap((fileText) => fileText.split('\n'))
    .map((line) => rangeLinePattern.exec(line) ?? [])
    .map(([, , start = '0', count = '0']) => Number(start) + Number(count));
  const start = Math.max(firstSubordinateId, ...rangeEnds);
  return `${start}-${start + idsPerUser - 1}`;
}

/**
 * Returns the ID mappings for a non-root user: the user is root in the namespace, and the ranges of subuid(5)
 * follow from id 1 on. Without a range the result has one line. Pure.
 */
export function subordinateMappings(subuidText: string, user: User): IdMapping[] {
  const mappings: IdMapping[] = [{ inside: 0, outside: user.id, count: 1 }];
  let nextInsideId = 1;
  for (const line of subuidText.split('\n')) {
    const [, owner = '', start = '', countText = ''] = rangeLinePattern.exec(line) ?? [];
    const count = Number(countText);
    if ((owner !== user.name && owner !== String(user.id)) || count === 0) continue;
    mappings.push({ inside: nextInsideId, outside: Number(start), count });
    nextInsideId += count;
  }
  return mappings;
}

/**
 * Returns the ID mappings for a cluster that root starts, in which each id of `uidMap` (root's own uid_map)
 * maps to itself. The highest id is left out, because programs that see a complete map assume that they are
 * not in a user namespace. Pure.
 */
export function identityMappings(uidMap: string): IdMapping[] {
  return [...uidMap.matchAll(/^\s*(\d+)\s+\d+\s+(\d+)$/gm)].map(([, first, count]) => ({
    inside: Number(first),
    outside: Number(first),
    count: Math.min(Number(count), 2 ** 32 - 2),
  }));
}
