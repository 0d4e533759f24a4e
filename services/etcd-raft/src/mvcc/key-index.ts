import { isUnbounded, type KeyRange } from '@kubelab/store';
import { type KeyName, keyName, type Version } from './version.js';

/** A leaf with more keys is split in two. */
const leafLengthMax = 512;

/** Pass this as a revision to read the newest state, including changes of the transaction in progress. */
export const latestRevision = Number.POSITIVE_INFINITY;

/** A key's versions, oldest first. Most keys have only one, which needs no list. */
type Versions = Version | Version[];

/**
 * `versions[i]` belongs to `names[i]`. A name is a key's bytes as a string, and names are in byte order.
 * `liveCount` is the number of keys that currently exist.
 */
interface Leaf {
  readonly names: KeyName[];
  readonly versions: Versions[];
  liveCount: number;
}

/** The key names in [low, high). The range is unbounded if `high` is undefined. */
export interface NameRange {
  readonly low: KeyName;
  readonly high: KeyName | undefined;
}

/**
 * Like nameRange(), but also for a single key: no name lies between a key and the
 * same key followed by a zero byte.
 */
export function nameBounds(range: KeyRange): NameRange {
  const low = keyName(range.key);
  return nameRange(range) ?? { low, high: `${low}\0` };
}

/** Converts a key range to a range of key names. Returns undefined for a single key. */
export function nameRange(range: KeyRange): NameRange | undefined {
  const { rangeEnd } = range;
  if (rangeEnd === undefined || rangeEnd.byteLength === 0) return undefined;
  return { low: keyName(range.key), high: isUnbounded(rangeEnd) ? undefined : keyName(rangeEnd) };
}

/**
 * The MVCC store's in-memory index from each key to its versions. Keys are in byte order, in leaves of up to
 * 512 keys. This is a B+ tree with two levels: 10 million keys take about 30,000 leaves, and a binary search
 * finds the right one. Each leaf knows how many of its keys exist, so to count a range, only its first and
 * last leaf must be searched.
 */
export class KeyIndex {
  readonly #leaves: Leaf[] = [];
  /** First name of each leaf. The first leaf also takes all smaller names. */
  readonly #firstNames: KeyName[] = [];
  #keyCount = 0;

  /** Number of keys with any version, including deleted keys. */
  get size(): number {
    return this.#keyCount;
  }

  /** Versions must be added in the order of their revisions. */
  add(version: Version): void {
    const leafIndex = this.#leafIndexOf(version.name);
    const leaf = this.#leaves[leafIndex];
    if (leaf === undefined) {
      this.#leaves.push({ names: [version.name], versions: [version], liveCount: version.deleted ? 0 : 1 });
      this.#firstNames.push(version.name);
      this.#keyCount += 1;
      return;
    }
    const position = lowerBound(leaf.names, version.name);
    const versions = leaf.versions[position];
    if (versions === undefined || leaf.names[position] !== version.name) {
      leaf.names.splice(position, 0, version.name);
      leaf.versions.splice(position, 0, version);
      leaf.liveCount += version.deleted ? 0 : 1;
      this.#keyCount += 1;
      if (position === 0) this.#firstNames[leafIndex] = version.name;
      if (leaf.names.length > leafLengthMax) this.#split(leafIndex, leaf, position);
      return;
    }
    const previousVersion = newestOf(versions);
    previousVersion.supersededAt = version.main;
    leaf.liveCount += (version.deleted ? 0 : 1) - (previousVersion.deleted ? 0 : 1);
    if (Array.isArray(versions)) versions.push(version);
    else leaf.versions[position] = [versions, version];
  }

  /** The key's version at `revision`; undefined if the key did not exist. */
  versionAt(name: KeyName, revision: number): Version | undefined {
    const leaf = this.#leaves[this.#leafIndexOf(name)];
    if (leaf === undefined) return undefined;
    const position = lowerBound(leaf.names, name);
    return leaf.names[position] === name ? liveVersion(leaf.versions[position], revision) : undefined;
  }

  /** All stored versions of a key, oldest first. */
  versionsOf(name: KeyName): readonly Version[] {
    const leaf = this.#leaves[this.#leafIndexOf(name)];
    if (leaf === undefined) return [];
    const position = lowerBound(leaf.names, name);
    const versions = leaf.versions[position];
    if (versions === undefined || leaf.names[position] !== name) return [];
    return Array.isArray(versions) ? versions : [versions];
  }

  /** Visits the keys of the range that exist at `revision`, in order, until `visitor` returns false. */
  visit(range: NameRange, revision: number, visitor: (version: Version) => boolean): void {
    const { low, high } = range;
    const firstLeafIndex = this.#leafIndexOf(low);
    for (let leafIndex = firstLeafIndex; leafIndex < this.#leaves.length; leafIndex += 1) {
      const leaf = this.#leaves[leafIndex];
      if (leaf === undefined) return;
      const start = leafIndex === firstLeafIndex ? lowerBound(leaf.names, low) : 0;
      const end = this.#endIndexIn(leafIndex, leaf, high);
      for (let position = start; position < end; position += 1) {
        const version = liveVersion(leaf.versions[position], revision);
        if (version !== undefined && !visitor(version)) return;
      }
      if (end < leaf.names.length) return;
    }
  }

  /** Whether any key exists at `revision`. */
  hasKeysAt(revision: number): boolean {
    let hasKeys = false;
    this.visit({ low: '', high: undefined }, revision, () => {
      hasKeys = true;
      return false;
    });
    return hasKeys;
  }

  /** Number of keys in the range that exist at `revision`. */
  count(range: NameRange, revision: number): number {
    let count = 0;
    if (revision !== latestRevision) {
      this.visit(range, revision, () => {
        count += 1;
        return true;
      });
      return count;
    }
    const { low, high } = range;
    const firstLeafIndex = this.#leafIndexOf(low);
    for (let leafIndex = firstLeafIndex; leafIndex < this.#leaves.length; leafIndex += 1) {
      const leaf = this.#leaves[leafIndex];
      if (leaf === undefined) break;
      const start = leafIndex === firstLeafIndex ? lowerBound(leaf.names, low) : 0;
      const end = this.#endIndexIn(leafIndex, leaf, high);
      if (start === 0 && end === leaf.names.length) count += leaf.liveCount;
      else
        for (let position = start; position < end; position += 1)
          if (liveVersion(leaf.versions[position], latestRevision) !== undefined) count += 1;
      if (end < leaf.names.length) break;
    }
    return count;
  }

  /** Removes the versions of a key that a compaction at `revision` drops. */
  compact(name: KeyName, revision: number): void {
    const leafIndex = this.#leafIndexOf(name);
    const leaf = this.#leaves[leafIndex];
    if (leaf === undefined) return;
    const position = lowerBound(leaf.names, name);
    const versions = leaf.versions[position];
    if (versions === undefined || leaf.names[position] !== name) return;
    if (!Array.isArray(versions)) {
      if (versions.isCompactedAt(revision)) this.#remove(leafIndex, leaf, position);
      return;
    }
    const retainedVersions = versions.filter((version) => !version.isCompactedAt(revision));
    const [oldestVersion] = retainedVersions;
    if (oldestVersion === undefined) this.#remove(leafIndex, leaf, position);
    else leaf.versions[position] = retainedVersions.length === 1 ? oldestVersion : retainedVersions;
  }

  clear(): void {
    this.#leaves.length = 0;
    this.#firstNames.length = 0;
    this.#keyCount = 0;
  }

  /**
   * Index of the leaf that contains `name`, or would contain it: the last leaf
   * whose first name is not greater.
   */
  #leafIndexOf(name: KeyName): number {
    const firstNames = this.#firstNames;
    let low = 1;
    let high = firstNames.length;
    while (low < high) {
      const middle = (low + high) >> 1;
      if ((firstNames[middle] ?? '') <= name) low = middle + 1;
      else high = middle;
    }
    return low - 1;
  }

  /**
   * Position of the first name that is not below `high`. If the next leaf starts
   * below `high`, no search is needed.
   */
  #endIndexIn(leafIndex: number, leaf: Leaf, high: KeyName | undefined): number {
    if (high === undefined) return leaf.names.length;
    const nextLeafStart = this.#firstNames[leafIndex + 1];
    return nextLeafStart !== undefined && nextLeafStart <= high
      ? leaf.names.length
      : lowerBound(leaf.names, high);
  }

  /**
   * Splits a leaf in half. If keys are added in order, it splits off only the newest
   * name, so that leaves stay full.
   */
  #split(leafIndex: number, leaf: Leaf, addedPosition: number): void {
    const isAppend = leafIndex === this.#leaves.length - 1 && addedPosition === leaf.names.length - 1;
    const middle = isAppend ? leaf.names.length - 1 : leaf.names.length >> 1;
    const names = leaf.names.splice(middle);
    const versions = leaf.versions.splice(middle);
    const liveCount = countLive(versions);
    leaf.liveCount -= liveCount;
    this.#leaves.splice(leafIndex + 1, 0, { names, versions, liveCount });
    this.#firstNames.splice(leafIndex + 1, 0, names[0] ?? '');
  }

  /** Only deleted keys are removed, so `liveCount` does not change. */
  #remove(leafIndex: number, leaf: Leaf, position: number): void {
    leaf.names.splice(position, 1);
    leaf.versions.splice(position, 1);
    this.#keyCount -= 1;
    if (leaf.names.length > 0) {
      if (position === 0) this.#firstNames[leafIndex] = leaf.names[0] ?? '';
      this.#mergeIfSmall(leafIndex, leaf);
      return;
    }
    this.#leaves.splice(leafIndex, 1);
    this.#firstNames.splice(leafIndex, 1);
  }

  /**
   * Merges a leaf that is at most one-eighth full into the previous leaf, if the result is at most half full.
   */
  #mergeIfSmall(leafIndex: number, leaf: Leaf): void {
    const previousLeaf = this.#leaves[leafIndex - 1];
    if (previousLeaf === undefined || leaf.names.length * 8 > leafLengthMax) return;
    if ((previousLeaf.names.length + leaf.names.length) * 2 > leafLengthMax) return;
    previousLeaf.names.push(...leaf.names);
    previousLeaf.versions.push(...leaf.versions);
    previousLeaf.liveCount += leaf.liveCount;
    this.#leaves.splice(leafIndex, 1);
    this.#firstNames.splice(leafIndex, 1);
  }
}

function countLive(versionsByKey: readonly Versions[]): number {
  let liveCount = 0;
  for (const versions of versionsByKey) if (!newestOf(versions).deleted) liveCount += 1;
  return liveCount;
}

function newestOf(versions: Versions): Version {
  if (!Array.isArray(versions)) return versions;
  const newest = versions.at(-1);
  if (newest === undefined) throw new Error('a key without versions is in the index');
  return newest;
}

function liveVersion(versions: Versions | undefined, revision: number): Version | undefined {
  if (versions === undefined) return undefined;
  const version = Array.isArray(versions) ? newestUpTo(versions, revision) : versions;
  return version === undefined || version.deleted || version.main > revision ? undefined : version;
}

function newestUpTo(versions: readonly Version[], revision: number): Version | undefined {
  let high = versions.length;
  const newest = versions[high - 1];
  if (newest === undefined || newest.main <= revision) return newest;
  let low = 0;
  while (low < high) {
    const middle = (low + high) >> 1;
    if ((versions[middle]?.main ?? 0) <= revision) low = middle + 1;
    else high = middle;
  }
  return versions[low - 1];
}

function lowerBound(names: readonly KeyName[], name: KeyName): number {
  let low = 0;
  let high = names.length;
  while (low < high) {
    const middle = (low + high) >> 1;
    if ((names[middle] ?? '') < name) low = middle + 1;
    else high = middle;
  }
  return low;
}
