import type { ConfigMap, Secret } from '../../generated/types.js';
import { jsonTypeOf } from '../../go/decode-errors.js';
import { jsonSyntaxErrorMessage } from '../../go/json-syntax.js';
import { deepEqual, getField, isObject } from '../../json/json.js';
import type { Validator } from '../contract.js';
import type { FieldCursor } from '../cursor.js';
import { validateConfigKey } from '../formats.js';
import type { StringMap } from '../metadata.js';

const dataBytesMax = 2 ** 20;
const immutableText = 'field is immutable when `immutable` is set';

export const configMapValidator: Validator<ConfigMap> = {
  requiresQualifiedFinalizers: true,
  check(configMap, old) {
    const { data, binaryData } = configMap.fields;
    if (old?.immutable) checkImmutableFields(configMap, old, ['immutable', 'data', 'binaryData']);
    for (const [key] of configMap.at('data').entries()) {
      key.checkFormat(validateConfigKey);
      if (getField(binaryData, key.text) !== undefined) key.invalid('duplicate of key present in binaryData');
    }
    for (const [key] of configMap.at('binaryData').entries()) key.checkFormat(validateConfigKey);
    // Kubernetes reports this error with an empty field path, which it prints as `[]`.
    configMap
      .withErrorPath('[]')
      .maxBytes(dataBytesMax, totalBytes(data, 'utf8') + totalBytes(binaryData, 'base64'));
  },
};

export const secretValidator: Validator<Secret> = {
  requiresQualifiedFinalizers: true,
  check(secret, old) {
    if (old !== undefined) secret.at('type').immutable(old.type);
    if (old?.immutable) checkImmutableFields(secret, old, ['immutable', 'data']);
    const data = secret.at('data');
    for (const [key] of data.entries()) key.checkFormat(validateConfigKey);
    data.maxBytes(dataBytesMax, totalBytes(data.value, 'base64'));
    checkSecretType(secret);
  },
};

function checkImmutableFields<T>(
  object: FieldCursor<T>,
  old: T,
  fieldNames: readonly (keyof T & string)[],
): void {
  for (const name of fieldNames)
    if (!deepEqual(object.fields[name], old[name])) object.at(name).forbidden(immutableText);
}

function totalBytes(data: StringMap | undefined, encoding: 'utf8' | 'base64'): number {
  return Object.values(data ?? {}).reduce((sum, text) => sum + Buffer.byteLength(text, encoding), 0);
}

function checkSecretType(secret: FieldCursor<Secret>): void {
  const data = secret.at('data');
  // The key must be present, but its value may be empty.
  const requireKey = (key: string) => data.ifSet(key) ?? data.requireField(key);
  switch (secret.fields.type) {
    case 'kubernetes.io/service-account-token':
      secret.at('metadata').at('annotations').requireField('kubernetes.io/service-account.name');
      break;
    case 'kubernetes.io/dockercfg':
      requireKey('.dockercfg')?.check(checkJsonObject);
      break;
    case 'kubernetes.io/dockerconfigjson':
      requireKey('.dockerconfigjson')?.check(checkJsonObject);
      break;
    case 'kubernetes.io/basic-auth':
      if (!data.ifSet('username') && !data.ifSet('password')) ['username', 'password'].forEach(requireKey);
      break;
    case 'kubernetes.io/ssh-auth':
      data.requireField('ssh-privatekey');
      break;
    case 'kubernetes.io/tls':
      ['tls.crt', 'tls.key'].forEach(requireKey);
  }
}

function checkJsonObject(base64Json: FieldCursor<string>): void {
  const error = jsonObjectErrorMessage(Buffer.from(base64Json.text, 'base64').toString().trim());
  if (error !== undefined) base64Json.invalid(error, '<secret contents redacted>');
}

/** Imitates Go's messages, because those of JSON.parse would quote the secret. */
function jsonObjectErrorMessage(text: string): string | undefined {
  try {
    const value: unknown = JSON.parse(text);
    if (value === null || isObject(value)) return undefined;
    return `json: cannot unmarshal ${jsonTypeOf(value)} into Go value of type map[string]interface {}`;
  } catch {
    return jsonSyntaxErrorMessage(text);
  }
}
