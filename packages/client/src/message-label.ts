import { convertedKinds, kinds } from '@kubelab/api';
import type { Message } from '@kubelab/wire';
import { propertiesOf } from '@kubelab/world/helpers';

const resourceByKind: ReadonlyMap<string, string> = new Map(
  [...kinds, ...convertedKinds].map(({ kind, resource }) => [kind, resource]),
);
const eventPrefixPattern = /^\{"type":"(ADDED|MODIFIED|DELETED|BOOKMARK|ERROR)","object":\{/;
/** How many bytes each attempt scans for the object's name. The second attempt covers long annotations. */
const scanSizes = [1_024, 32 * 1_024];

type Label = { readonly kind: string; readonly key: string } | undefined;

/** Caches the last label, because all watchers receive the same payload in turn. */
let lastLabel: { readonly payload: Uint8Array; readonly label: Label } | undefined;

/**
 * Returns the label under which an API request or watch event appears in traces. Client and server compute
 * the same label, so the client's trace record can be used if the server has crashed.
 */
export function describeApiMessage(
  method: string,
  { head, payload }: Message,
): { kind: string; key: string } {
  const { method: verb, path, query } = propertiesOf(head);
  const isStream = method === 'api.stream';
  if (typeof path !== 'string')
    return (isStream ? eventLabel(payload) : undefined) ?? { kind: method, key: '' };
  const { resourceVersion } = propertiesOf(query);
  return {
    kind: `${String(verb)}${isStream ? ' watch' : ''}`,
    key: isStream && resourceVersion !== undefined ? `${path} from ${String(resourceVersion)}` : path,
  };
}

/**
 * Labels a watch event, for example with kind `watch pods MODIFIED` and key `Pod/web`. Returns undefined for
 * other streams, such as logs. The resource of a custom kind is guessed from its name.
 */
export function eventLabel(payload: Uint8Array): Label {
  if (lastLabel?.payload !== payload) lastLabel = { payload, label: computeLabel(payload) };
  return lastLabel.label;
}

function computeLabel(payload: Uint8Array): Label {
  const bytes = Buffer.from(payload.buffer, payload.byteOffset, payload.byteLength);
  // Forty bytes are enough for the longest prefix that the pattern matches.
  const [eventPrefix = '', type] = eventPrefixPattern.exec(bytes.toString('latin1', 0, 40)) ?? [];
  if (type === undefined) return undefined;
  let kindAndName = { kind: '', name: '' };
  for (const size of scanSizes)
    if (kindAndName.name === '' || kindAndName.kind === '')
      kindAndName = scanKindAndName(bytes.toString('utf8', eventPrefix.length, size));
  const { kind, name } = kindAndName;
  return {
    kind: `watch ${resourceByKind.get(kind) ?? `${kind.toLowerCase()}s`} ${type}`,
    key: `${kind}/${name}`,
  };
}

/**
 * Finds `kind` and `metadata.name` in possibly truncated JSON. It tracks the nesting depth, because owner
 * references, annotations and the data of a Secret may have a `name` too.
 */
function scanKindAndName(json: string): { kind: string; name: string } {
  const kindAndName = { kind: '', name: '' };
  const tokenPattern = /"((?:[^"\\]|\\.)*)"?(:?)|[{}]/g;
  let [depth, topLevelField, field] = [0, '', ''];
  while (depth >= 0 && (kindAndName.kind === '' || kindAndName.name === '')) {
    const [token, text = '', colon] = tokenPattern.exec(json) ?? [];
    if (token === undefined || tokenPattern.lastIndex === json.length) break;
    if (token === '{') depth += 1;
    else if (token === '}') depth -= 1;
    else if (colon === ':') [topLevelField, field] = [depth === 0 ? text : topLevelField, text];
    else if (depth === 0 && field === 'kind') kindAndName.kind = text;
    else if (depth === 1 && topLevelField === 'metadata' && field === 'name') kindAndName.name = text;
  }
  // Copy the strings, because a substring would keep the whole JSON text in memory for as long as the trace
  // record exists.
  return { kind: Buffer.from(kindAndName.kind).toString(), name: Buffer.from(kindAndName.name).toString() };
}
