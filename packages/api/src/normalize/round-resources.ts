import type { KindInfo, KubeObject } from '../contract.js';
import { isObject, type JsonObject, setField } from '../json/json.js';
import { type FieldType, objectType } from '../schema.js';
import { roundUp } from '../values/quantity.js';

const roundingGroups = ['', 'apps', 'batch'];

/** An entry of a list of resources that is finer than thousandths. */
interface FineAmount {
  readonly list: JsonObject;
  readonly name: string;
  readonly text: string;
}

/**
 * Rounds requests, limits and other lists of resources up to thousandths, in place.
 *
 * Earlier releases stored finer amounts. An update keeps those that `old` has, because rounding them would
 * start a rollout or change an immutable field. A Deployment's ReplicaSet keeps them too, because its
 * template must be equal to its owner's.
 */
export function roundResources(kind: KindInfo, object: KubeObject, old?: KubeObject): void {
  if (!roundingGroups.includes(kind.group)) return;
  const owners = object.metadata.ownerReferences ?? [];
  if (kind.kind === 'ReplicaSet' && owners.some((owner) => owner.kind === 'Deployment')) return;
  const type: FieldType = { is: 'object', name: kind.schema };
  const found = fineAmounts(type, object.spec === old?.spec ? { ...object, spec: undefined } : object, []);
  if (found.length === 0) return;
  const stored = new Set(fineAmounts(type, old, []).map(({ text }) => text));
  for (const { list, name, text } of found) if (!stored.has(text)) setField(list, name, roundUp(text, '1m'));
}

/** Adds to `found`, and returns it. */
function fineAmounts(type: FieldType | undefined, value: unknown, found: FineAmount[]): FineAmount[] {
  if (type?.is === 'list' && Array.isArray(value))
    for (const item of value) fineAmounts(type.of, item, found);
  if (!isObject(value)) return found;
  if (type?.is === 'object') {
    const fields = objectType(type.name);
    for (const name in value)
      if (typeof value[name] === 'object' && name !== 'metadata')
        fineAmounts(fields.get(name)?.type, value[name], found);
  } else if (type?.is === 'map' && type.of.is === 'scalar' && type.of.scalar === 'quantity') {
    for (const [name, text] of Object.entries(value))
      if (typeof text === 'string' && roundUp(text, '1m') !== text) found.push({ list: value, name, text });
  }
  return found;
}
