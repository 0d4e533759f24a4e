import type { Entry, ObjectIdentity } from './contract.js';

export function resourceOf({
  group,
  resource,
}: {
  readonly group: string;
  readonly resource: string;
}): string {
  return group === '' ? resource : `${resource}.${group}`;
}

/** The keys of objects are `/registry/GROUP/PLURAL/...`, with `core` for the group without a name. */
export function resourceOfKey(storeKey: string): string {
  const [, , group = '', resource = ''] = storeKey.split('/');
  return resourceOf({ group: group === 'core' ? '' : group, resource });
}

/** Returns an object's key, such as `secrets/default/a-ca`, or `nodes/node-1` without a namespace. */
export function keyOf({ resource, namespace, name }: Omit<ObjectIdentity, 'generateName'>): string {
  return [resource, namespace, name].filter((part) => part !== '').join('/');
}

/**
 * Finds the fixed prefixes of names with a random suffix, by pairing names that occur in only one of the two
 * sets: `web-1f3` and `web-1a9` give `web-`. The longest prefixes come first.
 */
export function findRandomPrefixes(first: ReadonlySet<string>, second: ReadonlySet<string>): string[] {
  const secondPrefixes = new Set([...second].filter((text) => !first.has(text)).flatMap(prefixesOf));
  const sharedPrefixes = [...first]
    .filter((text) => !second.has(text))
    .flatMap((text) => prefixesOf(text).findLast((prefix) => secondPrefixes.has(prefix)) ?? []);
  return [...new Set(sharedPrefixes)].sort((a, b) => b.length - a.length);
}

function prefixesOf(text: string): string[] {
  return [...text.matchAll(/[-./:[]/g)].map(({ index }) => text.slice(0, index + 1));
}

function keyWithoutSuffix(target: ObjectIdentity): string {
  return keyOf(target.generateName === '' ? target : { ...target, name: `${target.generateName}*` });
}

/**
 * Gives each object an id that is the same in every run, even if object names are
 * generated or random.
 */
export class StableNames {
  readonly #stableKeys: ReadonlySet<string>;
  readonly #randomPrefixes: readonly string[];

  /** Compares two fault-free runs to find out which names are random. */
  constructor(firstRun: readonly Entry[] = [], secondRun: readonly Entry[] = firstRun) {
    const keysOf = (entries: readonly Entry[]) =>
      new Set(entries.flatMap((entry) => (entry.is === 'change' ? [keyWithoutSuffix(entry.target)] : [])));
    const [firstKeys, secondKeys] = [keysOf(firstRun), keysOf(secondRun)];
    this.#stableKeys = new Set([...firstKeys].filter((key) => secondKeys.has(key)));
    this.#randomPrefixes = findRandomPrefixes(firstKeys, secondKeys).filter((prefix) => prefix.includes('/'));
  }

  /** `pods/default/web-*` */
  idOf(target: ObjectIdentity): string {
    const key = keyWithoutSuffix(target);
    const prefix = this.#stableKeys.has(key)
      ? undefined
      : this.#randomPrefixes.find((start) => key.startsWith(start));
    return prefix === undefined ? key : `${prefix}*`;
  }

  /** `pods/default/web-* of jobs.batch/default/web` */
  idWithOwner(target: ObjectIdentity): string {
    const objectId = this.idOf(target);
    return objectId.endsWith('*') && target.owner !== undefined
      ? `${objectId} of ${this.idOf(target.owner)}`
      : objectId;
  }
}
