import type { ObjectPlace } from './changes.js';

/** Replaces each value that the history must not contain. */
export const hiddenValue = '(not kept)';

/**
 * Tools copy a Secret's values, or hashes of them, into annotations. These annotations are known to be safe.
 */
const harmlessAnnotations = [
  'kubernetes.io/service-account.name',
  'kubernetes.io/service-account.uid',
  'tracing.k8s.io/traceparent',
];
const privateKey = 'PRIVATE KEY-----';
const endings =
  '(?:passw(?:or)?d|secret|token|credentials?|authorization|(?:api|access|private|secret)[_-]?key)';
const credentialName = new RegExp(`${endings}$`, 'i');
/**
 * Finds a credential-like `name` in JSON, including JSON within a string, like last-applied-configuration.
 */
const namedInJson = new RegExp(String.raw`"name\\?": ?\\?"[\w.-]{0,200}${endings}\\?"`, 'i');

/**
 * Returns the JSON of an object without:
 * - the values of a Secret and of its annotations; the keys stay
 * - texts that contain a private key in PEM
 * - the `value` beside a `name` like DB_PASSWORD, as in `env` and `httpHeaders`
 */
export function withoutCredentials(place: Pick<ObjectPlace, 'group' | 'resource'>, json: string): string {
  if (place.group === '' && place.resource === 'secrets') return JSON.stringify(emptied(JSON.parse(json)));
  // Most objects contain no credentials and need not be parsed.
  if (!json.includes(privateKey) && !namedInJson.test(json)) return json;
  return JSON.stringify(JSON.parse(json), hideCredential);
}

type Values = Readonly<Record<string, unknown>>;

interface Secret {
  readonly metadata?: { readonly annotations?: Values };
  readonly data?: Values;
  readonly stringData?: Values;
}

function emptied(secret: Secret): object {
  const hide = (values: Values | undefined, kept: readonly string[] = []) =>
    values &&
    Object.fromEntries(
      Object.keys(values).map((key) => [key, kept.includes(key) ? values[key] : hiddenValue]),
    );
  const annotations = hide(secret.metadata?.annotations, harmlessAnnotations);
  return {
    ...secret,
    metadata: { ...secret.metadata, annotations },
    data: hide(secret.data),
    stringData: hide(secret.stringData),
  };
}

function hideCredential(this: Values, key: string, value: unknown): unknown {
  if (typeof value !== 'string') return value;
  const isNamed = key === 'value' && typeof this.name === 'string' && credentialName.test(this.name);
  const isQuoted = namedInJson.test(value) && value.includes('"value"');
  return isNamed || isQuoted || value.includes(privateKey) ? hiddenValue : value;
}
