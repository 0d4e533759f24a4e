import { type ApiError, groupVersionOf, jsonText, type KindInfo } from '@kubelab/api';
import type { World } from '@kubelab/world';
import { partialMetadata } from '../printers/partial.js';
import { tableForKind } from '../printers/table.js';
import { encodeMessage, encodeProtobuf, encodeWatchFrame, wrapInEnvelope } from '../protobuf/encode.js';
import { transcodeMessage } from '../protobuf/transcode.js';
import type { StoredObject } from '../storage/stored-object.js';
import { servedForm } from '../storage/stored-object.js';
import { type AcceptedForm, protobufType } from './negotiate.js';

const encoder = new TextEncoder();
const eventPrefixes = {
  ADDED: encoder.encode('{"type":"ADDED","object":'),
  MODIFIED: encoder.encode('{"type":"MODIFIED","object":'),
};
const eventSuffix = encoder.encode('}\n');

/** The content type of a watch. Streams other than JSON lines carry the parameter `stream=watch`. */
export function watchContentType({ type }: AcceptedForm): string {
  return type === protobufType ? `${protobufType};stream=watch` : 'application/json';
}

/** The protobuf message of an object in lists and watches. It is encoded once and shared by all readers. */
export function cachedProtobufOf(kind: KindInfo, stored: StoredObject): Uint8Array {
  return stored.protobufMessage(() => {
    const json = stored.writtenJson;
    return (json && transcodeMessage(kind, json)) ?? encodeMessage(stored.decodeUncached());
  });
}

/**
 * Encodes the events of one watch in the requested form, as lines of JSON or frames of protobuf. Events that
 * are equal for all watchers are encoded once.
 */
export class EventEncoder {
  readonly #kind: KindInfo;
  readonly #form: AcceptedForm;
  readonly #includeObject: string;
  readonly #world: World;
  readonly #isPlainJson: boolean;
  #isFirstEvent = true;

  constructor(kind: KindInfo, form: AcceptedForm, includeObject: string, world: World) {
    this.#kind = kind;
    this.#form = form;
    this.#includeObject = includeObject;
    this.#world = world;
    this.#isPlainJson = form.representation === 'object' && form.type !== protobufType;
  }

  encodeChange(type: 'ADDED' | 'MODIFIED', stored: StoredObject): Uint8Array {
    if (this.#isPlainJson)
      return stored.encodedEvent(type, () => Buffer.concat([eventPrefixes[type], stored.json, eventSuffix]));
    const { representation } = this.#form;
    if (representation === 'object')
      return stored.encodedEvent(this.#cacheKey(type), () => this.#encodeProtobufFrame(type, stored));
    if (representation === 'partial')
      return stored.encodedEvent(this.#cacheKey(type), () =>
        this.#encode(type, this.#toRequestedForm(stored.object)),
      );
    // Not shared: rows contain ages relative to now, and only the first row of a watch
    // contains the column definitions.
    return this.#encode(type, this.#toRequestedForm(stored.object));
  }

  /** Encodes a DELETED event: the last state of the object, with the revision of its deletion. */
  encodeDeletion(previous: StoredObject, revision: number): Uint8Array {
    const encode = () => {
      const object = previous.decodeUncached();
      const metadata = { ...object.metadata, resourceVersion: String(revision) };
      return this.#encode('DELETED', this.#toRequestedForm({ ...object, metadata }));
    };
    return this.#form.representation === 'table'
      ? encode()
      : previous.encodedEvent(this.#cacheKey('DELETED'), encode);
  }

  encodeBookmark(revision: number, annotations?: Readonly<Record<string, string>>): Uint8Array {
    const { representation, version } = this.#form;
    const resourceVersion = String(revision);
    const annotationsField = annotations === undefined ? {} : { annotations };
    if (representation === 'table') {
      const head = { kind: 'Table', apiVersion: `meta.k8s.io/${version}`, columnDefinitions: [] };
      // Tables have no annotations, so a row without cells carries them.
      const object = {
        ...this.#typeMeta(),
        metadata: { resourceVersion, ...annotationsField },
      };
      const rows = annotations === undefined ? [] : [{ cells: [], object }];
      return this.#encode('BOOKMARK', { ...head, metadata: { resourceVersion }, rows });
    }
    const metadata = { resourceVersion, ...annotationsField };
    const head =
      representation === 'partial'
        ? { kind: 'PartialObjectMetadata', apiVersion: `meta.k8s.io/${version}` }
        : this.#typeMeta();
    return this.#encode('BOOKMARK', { ...head, metadata });
  }

  encodeError(error: ApiError): Uint8Array {
    return this.#encode('ERROR', error.status);
  }

  /** The key under which an encoded event is cached for other watchers that want the same form. */
  #cacheKey(event: string): string {
    const { representation, version, type } = this.#form;
    return `${event} ${representation} ${version}${type === protobufType ? ' protobuf' : ''}`;
  }

  #encodeProtobufFrame(type: string, stored: StoredObject): Uint8Array {
    const message = cachedProtobufOf(this.#kind, stored);
    return encodeWatchFrame(type, wrapInEnvelope(groupVersionOf(this.#kind), this.#kind.kind, message));
  }

  #encode(type: string, object: object): Uint8Array {
    if (this.#form.type === protobufType) return encodeWatchFrame(type, encodeProtobuf(object));
    return encoder.encode(`${jsonText({ type, object })}\n`);
  }

  #typeMeta(): object {
    return { kind: this.#kind.kind, apiVersion: groupVersionOf(this.#kind) };
  }

  #toRequestedForm(object: StoredObject['object']): object {
    const { representation, version } = this.#form;
    if (representation === 'object')
      return this.#form.type === protobufType ? object : servedForm(this.#kind, object);
    if (representation === 'partial') return partialMetadata(object, version);
    const table = tableForKind(this.#kind, [object], {
      nowMs: this.#world.clock.nowMs(),
      kubernetesVersion: this.#world.kubernetesVersion,
      includeObject: this.#includeObject,
      metadata: { resourceVersion: object.metadata.resourceVersion ?? '' },
      version,
    });
    // Only the first event contains the column definitions.
    const result = this.#isFirstEvent ? table : { ...table, columnDefinitions: [] };
    this.#isFirstEvent = false;
    return result;
  }
}
