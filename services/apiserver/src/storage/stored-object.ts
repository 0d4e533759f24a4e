import {
  fromStored,
  isKubeObject,
  jsonText,
  type KindInfo,
  type KubeObject,
  parseExact,
  toStored,
} from '@kubelab/api';
import type { KeyValue } from '@kubelab/store';
import type { ConvertedValue } from './converted.js';
import { bytesOf, textOf } from './keys.js';
import type { Pace } from './pace.js';
import { jsonOfValue } from './stored-json.js';

/**
 * A value in the store is not an object: it is not JSON, or has another structure. Other
 * objects are served without it.
 */
export class UndecodableError extends Error {
  override readonly name = 'UndecodableError';
  readonly key: string;
  constructor(key: string, why: string) {
    super(`the store holds no object at ${key}: ${why}`);
    this.key = key;
  }
}

/** An object at one revision. All readers share it, so it must not be changed. */
export class StoredObject {
  readonly key: string;
  readonly object: KubeObject;
  readonly revision: number;
  readonly trace: string | undefined;
  /** Size of its JSON in the store. */
  readonly bytes: number;
  #json: Uint8Array | undefined;
  #value: Uint8Array | undefined;
  #lines: Map<string, Uint8Array> | undefined;

  constructor(kind: KindInfo, kv: ConvertedValue) {
    this.key = textOf(kv.key);
    this.revision = kv.modRevision;
    this.trace = kv.trace;
    this.bytes = kv.value.byteLength;
    this.object = decodeStored(kind, kv);
  }

  /** The JSON is encoded once and shared by the lists and watches of all clients. */
  get json(): Uint8Array {
    this.#json ??= (this.#value && jsonOfValue(this.#value, this.revision)) ?? bytesOf(jsonText(this.object));
    return this.#json;
  }

  /** Calls `work`, in which the object's JSON can be made from its value in the store. */
  withValue(value: Uint8Array, work: () => void): void {
    this.#value = value;
    try {
      work();
    } finally {
      // Otherwise, the cache would need twice as much memory.
      this.#value = undefined;
    }
  }

  /** Returns an encoded form, which is created once and then shared. */
  encoded(form: string, encode: () => Uint8Array): Uint8Array {
    this.#lines ??= new Map();
    const known = this.#lines.get(form);
    if (known !== undefined) return known;
    const made = encode();
    this.#lines.set(form, made);
    return made;
  }

  /**
   * Called when the object has been replaced and has left the event window,
   * because no new watch will need it.
   */
  forgetEncoded(): void {
    this.#lines = undefined;
    this.#json = undefined;
  }
}

/**
 * Decodes an object in the version of `kind`. Its resourceVersion is not stored:
 * it is the revision of the key.
 */
export function decodeStored(kind: KindInfo, kv: ConvertedValue): KubeObject {
  const { converted, modRevision } = kv;
  if (converted !== undefined)
    return { ...converted, metadata: { ...converted.metadata, resourceVersion: String(modRevision) } };
  const value = parsed(kind, kv);
  if (!isKubeObject(value))
    throw new UndecodableError(textOf(kv.key), 'it has no apiVersion, kind or metadata');
  value.metadata.resourceVersion = String(kv.modRevision);
  return fromStored(kind, value);
}

function parsed(kind: KindInfo, kv: KeyValue): unknown {
  // Only schemas of custom resources, and so their definitions, have integers that no number holds.
  const parse =
    kind.custom !== undefined || kind.schema.includes('CustomResourceDefinition') ? parseExact : JSON.parse;
  try {
    return parse(textOf(kv.value));
  } catch (error) {
    throw new UndecodableError(textOf(kv.key), error instanceof Error ? error.message : String(error));
  }
}

/** Decodes the values of a range, and collects the keys of those that cannot be decoded. */
export async function decodeAll(
  kind: KindInfo,
  kvs: readonly ConvertedValue[],
  pace: Pace,
): Promise<{ objects: StoredObject[]; undecodable: UndecodableError[] }> {
  const objects: StoredObject[] = [];
  const undecodable: UndecodableError[] = [];
  for (const kv of kvs) {
    const decoded = tryDecode(kind, kv);
    if (decoded instanceof UndecodableError) undecodable.push(decoded);
    else objects.push(decoded);
    if (pace.due) await pace.rest();
  }
  return { objects, undecodable };
}

export function tryDecode(kind: KindInfo, kv: ConvertedValue): StoredObject | UndecodableError {
  try {
    return new StoredObject(kind, kv);
  } catch (error) {
    if (error instanceof UndecodableError) return error;
    throw error;
  }
}

export function encodeStored(kind: KindInfo, object: KubeObject): Uint8Array {
  const stored = toStored(kind, object);
  if (stored.metadata.resourceVersion === undefined) return bytesOf(jsonText(stored));
  return bytesOf(jsonText({ ...stored, metadata: { ...stored.metadata, resourceVersion: undefined } }));
}
