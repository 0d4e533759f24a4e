/** A part of uid_map (user_namespaces(7)): `count` ids from `inside` on are those from `outside` on. */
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
const rangeLine = /^([^:#]+):(\d+):(\d+)\s*$/;
/** useradd(8)'s defaults: the first subordinate id, and the number of ids per user. */
const firstId = 100_000;
const idsPerUser = 65_536;

/** Returns the first range after all that the files give to users, such as `165536-231071`. Pure. */
export function freeRange(...files: readonly string[]): string {
  const ends = files
    .flatMap((file) => file.split('\n'))
    .map((line) => rangeLine.exec(line) ?? [])
    .map(([, , start = '0', count = '0']) => Number(start) + Number(count));
  const start = Math.max(firstId, ...ends);
  return `${start}-${start + idsPerUser - 1}`;
}

/**
 * Returns the mapping of a user's cluster: the user is root inside, and the ranges of subuid(5) follow from
 * id 1 on. Without a range the result has one line. Pure.
 */
export function mappingsOf(subordinate: string, user: User): IdMapping[] {
  const mappings: IdMapping[] = [{ inside: 0, outside: user.id, count: 1 }];
  let next = 1;
  for (const line of subordinate.split('\n')) {
    const [, owner = '', start = '', length = ''] = rangeLine.exec(line) ?? [];
    const count = Number(length);
    if ((owner !== user.name && owner !== String(user.id)) || count === 0) continue;
    mappings.push({ inside: next, outside: Number(start), count });
    next += count;
  }
  return mappings;
}

/**
 * Returns the mapping of root's cluster, in which each id of `ownMap` (root's own uid_map) maps to itself.
 * The highest id is left out, because programs take a complete map for the absence of a user namespace. Pure.
 */
export function identityMappings(ownMap: string): IdMapping[] {
  return [...ownMap.matchAll(/^\s*(\d+)\s+\d+\s+(\d+)$/gm)].map(([, first, count]) => ({
    inside: Number(first),
    outside: Number(first),
    count: Math.min(Number(count), 2 ** 32 - 2),
  }));
}
