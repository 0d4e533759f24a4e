import { groupVersionOf, jsonText, type KindInfo, parseExact, withNulls, yamlText } from '@kubelab/api';
import { partialMetadata } from '../printers/partial.js';
import { tableHead, tableRow } from '../printers/table.js';
import type { ApiCall, ApiReply, StreamChunk } from '../request/contract.js';
import type { StoredObject } from '../storage/stored-object.js';
import { TimeSlice } from '../storage/time-slice.js';
import { type ListContext, listChunkBytes } from './list-context.js';
import { includeObjectOf, jsonForm, protobufType, wantsPretty } from './negotiate.js';
import { protobufListReply } from './protobuf-list.js';

const textEncoder = new TextEncoder();
const comma = textEncoder.encode(',');
const openBrace = textEncoder.encode('{');
const commaOpenBrace = textEncoder.encode(',{');

interface ListHead {
  readonly apiVersion: string;
  readonly kind: string;
  readonly metadata: object;
}

/** Encodes a list in parts: the text before the items, each item, and the text after them. */
interface ListEncoder {
  readonly head: string;
  item(stored: StoredObject, isFirst: boolean): readonly Uint8Array[];
  readonly tail: string;
}

/**
 * Builds the response to a list request. Reuses each object's cached JSON, so that no second copy of the
 * whole list is created.
 */
export async function listReply(context: ListContext, page: readonly StoredObject[]): Promise<ApiReply> {
  return { value: () => listForAudit(context, page), ...(await encodeList(context, page)) };
}

const auditedListBytesMax = 10 * 2 ** 20;

/** Returns the list as a value for the audit log, or undefined if it is too large. */
function listForAudit(context: ListContext, page: readonly StoredObject[]): unknown {
  if (bytesOf(page) > auditedListBytesMax) return undefined;
  const form = { ...context.form, type: jsonForm.type };
  return parseExact(encodeWhole(createListEncoder({ ...context, form }, page.length === 0), page).toString());
}

const bytesOf = (page: readonly StoredObject[]) => page.reduce((sum, stored) => sum + stored.sizeBytes, 0);

function encodeWhole(listEncoder: ListEncoder, page: readonly StoredObject[]): Buffer {
  const encodedItems = page.flatMap((stored, at) => listEncoder.item(stored, at === 0));
  return Buffer.concat([
    textEncoder.encode(listEncoder.head),
    ...encodedItems,
    textEncoder.encode(listEncoder.tail),
  ]);
}

async function encodeList(context: ListContext, page: readonly StoredObject[]): Promise<ApiReply> {
  if (context.form.type === protobufType) return protobufListReply(context, page);
  const headers = { 'content-type': context.form.type };
  const listEncoder = createListEncoder(context, page.length === 0);
  if (bytesOf(page) > listChunkBytes)
    return { code: 200, headers, body: encodeChunks(listEncoder, page, context), isFiniteStream: true };
  return { code: 200, headers, body: new Uint8Array(encodeWhole(listEncoder, page)) };
}

async function* encodeChunks(
  listEncoder: ListEncoder,
  page: readonly StoredObject[],
  context: ListContext,
): AsyncGenerator<StreamChunk> {
  let bufferedParts: Uint8Array[] = [textEncoder.encode(listEncoder.head)];
  let bufferedBytes = 0;
  // Forms that take long to encode (YAML, tables) are sent in smaller pieces.
  const timeSlice = new TimeSlice(context);
  // Yield before the first piece too, because many lists may arrive at the same time.
  await timeSlice.pause();
  for (const [at, stored] of page.entries()) {
    for (const bytes of listEncoder.item(stored, at === 0)) {
      bufferedParts.push(bytes);
      bufferedBytes += bytes.byteLength;
    }
    if (bufferedBytes < listChunkBytes && !timeSlice.isUsedUp) continue;
    yield { bytes: Buffer.concat(bufferedParts), trace: undefined };
    bufferedParts = [];
    bufferedBytes = 0;
    await timeSlice.pause();
  }
  bufferedParts.push(textEncoder.encode(listEncoder.tail));
  yield { bytes: Buffer.concat(bufferedParts), trace: undefined };
}

function createListEncoder(context: ListContext, isEmpty: boolean): ListEncoder {
  const { form, kind, metadata, call, nowMs, kubernetesVersion } = context;
  if (form.representation === 'table') {
    const includeObject = includeObjectOf(call);
    const head = tableHead(kind, { metadata, version: form.version, kubernetesVersion });
    return jsonListEncoder(call, head, 'rows', isEmpty, (stored) =>
      tableRow(kind, stored.object, { nowMs, includeObject, version: form.version, kubernetesVersion }),
    );
  }
  if (form.representation === 'partial') {
    const head = { kind: 'PartialObjectMetadataList', apiVersion: `meta.k8s.io/${form.version}`, metadata };
    return jsonListEncoder(call, head, 'items', isEmpty, ({ object }) =>
      partialMetadata(object, form.version),
    );
  }
  const head = {
    kind: kind.listKind,
    apiVersion: groupVersionOf(kind),
    metadata: kind.custom === undefined ? metadata : { continue: '', ...metadata },
  };
  if (form.type === 'application/yaml') return yamlListEncoder(kind, head, isEmpty);
  if (wantsPretty(call))
    return jsonListEncoder(call, head, 'items', isEmpty, (stored) => itemOf(kind, stored));
  const openHeadJson = JSON.stringify(head).slice(0, -1);
  return {
    head: `${openHeadJson},"items":[`,
    item:
      kind.custom === undefined
        ? encodeBuiltInItem
        : (stored, isFirst) => (isFirst ? [stored.json] : [comma, stored.json]),
    tail: ']}\n',
  };
}

/** Items of built-in kinds have no kind and apiVersion. */
function itemOf(kind: KindInfo, { object }: StoredObject): object {
  const { kind: _kind, apiVersion: _version, ...item } = withNulls(kind, object);
  return kind.custom === undefined ? item : object;
}

/** Like itemOf(), for the cached JSON, which begins with `kind` and `apiVersion`. */
function encodeBuiltInItem({ json }: StoredObject, isFirst: boolean): Uint8Array[] {
  const commaByte = 0x2c;
  const fieldsOffset = json.indexOf(commaByte, json.indexOf(commaByte) + 1) + 1;
  return [
    isFirst ? openBrace : commaOpenBrace,
    new Uint8Array(json.buffer, json.byteOffset + fieldsOffset, json.length - fieldsOffset),
  ];
}

function jsonListEncoder(
  call: ApiCall,
  head: object,
  key: 'items' | 'rows',
  isEmpty: boolean,
  toItem: (stored: StoredObject) => unknown,
): ListEncoder {
  if (!wantsPretty(call)) {
    return {
      head: `${JSON.stringify(head).slice(0, -1)},"${key}":[`,
      item: (stored, isFirst) => [textEncoder.encode(`${isFirst ? '' : ','}${jsonText(toItem(stored))}`)],
      tail: ']}\n',
    };
  }
  const indentedJsonOf = (stored: StoredObject) => jsonText(toItem(stored), 2).replaceAll('\n', '\n    ');
  return {
    head: `${JSON.stringify(head, null, 2).slice(0, -2)},\n  "${key}": [`,
    item: (stored, isFirst) => [textEncoder.encode(`${isFirst ? '' : ','}\n    ${indentedJsonOf(stored)}`)],
    tail: isEmpty ? ']\n}\n' : '\n  ]\n}\n',
  };
}

/** Kubernetes sorts the keys of YAML, so `items` comes between `apiVersion` and `kind`. */
function yamlListEncoder(kind: KindInfo, { apiVersion, ...rest }: ListHead, isEmpty: boolean): ListEncoder {
  return {
    head: `${yamlText({ apiVersion })}items:${isEmpty ? ' []' : ''}\n`,
    item: (stored) => [textEncoder.encode(yamlText([itemOf(kind, stored)]))],
    tail: yamlText(rest),
  };
}
