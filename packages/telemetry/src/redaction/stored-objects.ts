import { isRecord, valueAt } from '@kubelab/world/helpers';
import { credentialWords, hiddenValue, isCredentialName, redactFreeText, redactText } from './credentials.js';
import { classifyField, type FieldPath } from './field-classes.js';
import type { Resource } from './live-messages.js';
import { redactMessages } from './object-messages.js';

/**
 * Tools copy a Secret's values, or hashes of them, into annotations. These annotations are known to be safe.
 */
const harmlessAnnotations = [
  'kubernetes.io/service-account.name',
  'kubernetes.io/service-account.uid',
  'tracing.k8s.io/traceparent',
];
/** Deeper fields are hidden without being inspected, which bounds the recursion. */
const depthMax = 100;
/** A `name` in JSON within a string, such as last-applied-configuration. */
const embeddedNamePattern = /"name": ?"([\w.-]{1,200})"/g;
/** Matches the JSON of every object that can need redaction. Most objects do not, and are not parsed. */
const redactionHintPattern = new RegExp(
  [
    String.raw`(?:${credentialWords})(?:[=: '\\]|"(?<=(?:"name":"|--)[\w.-]{1,200}"))`,
    'password":"|PRIVATE KEY|eyJ|@(?!sha)',
    '"(?:data|binaryData|terminated|Warning)"|Error"',
  ].join('|'),
  'i',
);

/**
 * Returns the JSON of an object as the history service stores it. Only credentials are removed, because
 * diagnosis compares the other values. For an Event about a pod, `involvedPod` is that pod.
 */
export function withoutCredentials(
  { group, resource }: Resource,
  json: string,
  involvedPod?: unknown,
): string {
  if (group === '' && resource === 'secrets') return JSON.stringify(redactSecret(JSON.parse(json)));
  if (!redactionHintPattern.test(json)) return json;
  let object: object = JSON.parse(json);
  if (group === '' && resource === 'pods' && isRecord(object)) {
    object = redactMessages(object, { pod: object });
  } else if (resource === 'events' && valueAt(object, 'involvedObject', 'kind') === 'Pod') {
    object = redactMessages(object, { pod: involvedPod });
  }
  return JSON.stringify(redactValue(object, [], ''));
}

/** Masks credentials in the value of a ConfigMap key or an environment variable. */
export function redactSetting(name: string, value: string): string {
  const embedsCredentialVariable =
    value.includes('"value"') &&
    [...value.matchAll(embeddedNamePattern)].some(([, variableName = '']) => isCredentialName(variableName));
  return isCredentialName(name) || embedsCredentialVariable ? hiddenValue : redactFreeText(value);
}

/**
 * Redacts a value recursively. `label` is what users call the value: its key, its sibling `name` field, or
 * the preceding command-line flag.
 */
function redactValue(value: unknown, path: FieldPath, label: string): unknown {
  if (path.length > depthMax) return hiddenValue;
  if (Array.isArray(value)) {
    return value.map((item, index) => redactValue(item, [...path, String(index)], flagBefore(value, index)));
  }
  if (isRecord(value)) {
    const entries = Object.entries(value).map(([key, child]) => {
      if (key === 'managedFields') return [key, child];
      const childLabel = key === 'value' && typeof value.name === 'string' ? value.name : key;
      return [key, redactValue(child, [...path, key], childLabel)];
    });
    return Object.fromEntries(entries);
  }
  if (typeof value !== 'string') return value;
  const fieldClass = classifyField(path);
  const isUserText = fieldClass !== 'structure' && fieldClass !== 'message';
  // Custom resources have name-value pairs, passwords and embedded manifests in any field.
  const isSetting =
    isUserText || path.at(-1) === 'value' || /password$/i.test(label) || value.includes('"value"');
  return isSetting ? redactSetting(label, value) : redactText(value);
}

function flagBefore(items: readonly unknown[], index: number): string {
  const previousItem = items[index - 1];
  const item = items[index];
  const isValue = typeof item === 'string' && !/^(-|\$\()/.test(item);
  return isValue && typeof previousItem === 'string' && /^--[\w.-]+$/.test(previousItem) ? previousItem : '';
}

type Values = Readonly<Record<string, unknown>>;

interface Secret {
  readonly metadata?: { readonly annotations?: Values };
  readonly data?: Values;
  readonly stringData?: Values;
}

function redactSecret(secret: Secret): object {
  const hideValues = (values: Values | undefined, visibleKeys: readonly string[] = []) =>
    values &&
    Object.fromEntries(
      Object.keys(values).map((key) => [key, visibleKeys.includes(key) ? values[key] : hiddenValue]),
    );
  const annotations = hideValues(secret.metadata?.annotations, harmlessAnnotations);
  return {
    ...secret,
    metadata: { ...secret.metadata, annotations },
    data: hideValues(secret.data),
    stringData: hideValues(secret.stringData),
  };
}
