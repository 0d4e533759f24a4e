import type { KubeObject } from '@kubelab/api';
import { valueAt } from '@kubelab/world/helpers';
import type { Entry, ObjectIdentity } from './contract.js';
import { type Leaf, leavesOf, valuesByPath } from './fields.js';
import { escapeRegExp, type IgnoreRule, ignoredFieldsOf } from './ignores.js';
import { keyOf, type StableNames } from './names.js';

export interface Counts {
  /** How many objects of the group currently exist. */
  existence: number;
  creations: number;
  deletions: number;
}

type Change = Entry & { is: 'change' };

interface Group extends Counts {
  readonly members: Map<string, { readonly target: ObjectIdentity; readonly object: KubeObject }>;
  fields?: ReadonlyMap<string, string>;
}

const uidPattern = /[0-9a-f]{8}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12}/g;
const ipPattern = /\b\d{1,3}(?:\.\d{1,3}){3}\b/g;
const timestampPattern = /\d{4}-\d\d-\d\d[T ]\d\d:\d\d:\d\d(?:\.\d+)?(?:Z| ?[+-]\d\d:?\d\d)?/g;
const tokenVolumePattern = /kube-api-access-[a-z0-9]{5}/g;
const scheduledResources = /^(pods|endpoints|endpointslices\.discovery\.k8s\.io)$/;

/**
 * The cluster's objects after one stage of a run, in a form that can be compared between
 * runs. Objects with the same id, such as `pods/default/web-*`, form a group. Uids, generated names and
 * addresses are replaced by placeholders that name the object they refer to, so a reference to the wrong
 * object, or to a deleted one, still differs.
 */
export class State {
  /** The ids of the groups that have changed after the cluster's start. Only those need to be compared. */
  readonly changedObjectIds = new Set<string>();
  readonly #groups = new Map<string, Group>();
  readonly #placeholders = new Map<string, string>();
  readonly #generatedNamePattern: RegExp | undefined;
  readonly #ignores: readonly IgnoreRule[];

  constructor(
    entries: readonly Entry[],
    step: number,
    stableNames: StableNames,
    ignores: readonly IgnoreRule[],
  ) {
    this.#ignores = ignores;
    const generatedNames = new Set<string>();
    for (const entry of entries) {
      if (entry.is !== 'change' || entry.step > step) continue;
      this.#applyChange(stableNames.idWithOwner(entry.target), entry);
      const objectId = stableNames.idOf(entry.target);
      this.#addPlaceholders(objectId, entry);
      if (isGenerated(objectId)) generatedNames.add(entry.target.name);
    }
    this.#generatedNamePattern = patternOfNames(generatedNames);
  }

  counts(objectId: string): Readonly<Counts> {
    return this.#groups.get(objectId) ?? { existence: 0, creations: 0, deletions: 0 };
  }

  /** Maps each field path to its sorted values across all objects of the group. */
  fields(objectId: string): ReadonlyMap<string, string> {
    const group = this.#groups.get(objectId);
    if (group === undefined) return new Map();
    group.fields ??= valuesByPath(
      [...group.members.values()]
        .flatMap(({ target, object }) => this.#normalizeLeaves(target, object))
        .sort(byValue),
    );
    return group.fields;
  }

  #addPlaceholders(objectId: string, { type, target, object }: Change): void {
    const isDeleted = type === 'DELETED';
    const subject = isDeleted ? `a deleted ${objectId}` : objectId;
    this.#placeholders.set(object.metadata.uid ?? '', `<uid of ${subject}>`);
    const ip = addressOf(target, object);
    if (typeof ip === 'string') this.#placeholders.set(ip, `<address of ${subject}>`);
    if (!isGenerated(objectId)) return;
    // Objects of several kinds can share a random name, so the placeholder has no resource.
    const name = objectId.slice(objectId.lastIndexOf('/') + 1);
    this.#placeholders.set(target.name, isDeleted ? `${name} (deleted)` : name);
  }

  #applyChange(objectId: string, { step, type, target, object }: Change): void {
    const group = this.#groups.get(objectId) ?? {
      existence: 0,
      creations: 0,
      deletions: 0,
      members: new Map(),
    };
    this.#groups.set(objectId, group);
    if (step >= 0) this.changedObjectIds.add(objectId);
    if (type === 'ADDED') group.creations += 1;
    if (type === 'DELETED') {
      group.deletions += 1;
      group.members.delete(keyOf(target));
    } else group.members.set(keyOf(target), { target, object });
    group.existence = group.members.size;
  }

  #normalizeLeaves(target: ObjectIdentity, object: KubeObject): Leaf[] {
    const ignored = ignoredFieldsOf(this.#ignores, target);
    if (ignored === 'all') return [];
    return leavesOf(object, ignored).map((leaf) => [
      this.#withPlaceholders(leaf[0]),
      this.#normalizeValue(target, object, leaf),
    ]);
  }

  #normalizeValue({ resource }: ObjectIdentity, object: KubeObject, [path, value]: Leaf): unknown {
    if (path.endsWith('.observedGeneration'))
      return value === object.metadata.generation ? '<current generation>' : '<another generation>';
    if (typeof value !== 'string') return value;
    if (scheduledResources.test(resource) && /\.(nodeName|zone|hostIP|hostIPs\[\]\.ip)$/.test(path))
      return '<a node>';
    // Decodes a Secret's values, so that they can be recognised in other objects.
    const isEncoded = resource === 'secrets' && path.startsWith('.data.');
    return this.#withPlaceholders(isEncoded ? Buffer.from(value, 'base64').toString('latin1') : value);
  }

  #withPlaceholders(text: string): string {
    const toPlaceholder = (match: string) => this.#placeholders.get(match) ?? match;
    const textWithStableNames =
      this.#generatedNamePattern === undefined
        ? text
        : text.replace(this.#generatedNamePattern, toPlaceholder);
    return textWithStableNames
      .replace(uidPattern, toPlaceholder)
      .replace(ipPattern, toPlaceholder)
      .replace(timestampPattern, '<time>')
      .replace(tokenVolumePattern, 'kube-api-access-*');
  }
}

function addressOf({ resource }: ObjectIdentity, object: KubeObject): unknown {
  if (resource === 'pods') return valueAt(object, 'status', 'podIP');
  return resource === 'services' ? valueAt(object, 'spec', 'clusterIP') : undefined;
}

/** In an object id, a star stands for the random part of a name. */
function isGenerated(objectId: string): boolean {
  return objectId.endsWith('*');
}

/** Longer names come first, because a pod's name begins with that of its owner. */
function patternOfNames(names: ReadonlySet<string>): RegExp | undefined {
  if (names.size === 0) return undefined;
  const longestFirst = [...names].sort((a, b) => b.length - a.length).map(escapeRegExp);
  return new RegExp(`\\b(?:${longestFirst.join('|')})\\b`, 'g');
}

function byValue([, a]: Leaf, [, b]: Leaf): number {
  if (String(a) === String(b)) return 0;
  return String(a) < String(b) ? -1 : 1;
}
