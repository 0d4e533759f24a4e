import {
  type ApiError,
  apiError,
  fieldErrors,
  goKindOf,
  goText,
  isObject,
  type KindInfo,
  keysInText,
  statusErrors,
} from '@kubelab/api';
import { decodeText } from '@kubelab/world/user-file';
import type { ApiCall } from '../request/contract.js';
import type { RequestScope } from '../request/scope.js';

/**
 * Handles unknown and duplicate fields as the parameter `fieldValidation` demands (KEP-2885):
 * Strict rejects them, Warn (the default) adds warnings, Ignore ignores them. Whole objects are
 * rejected with 400, patches with 422, because the error is in the patched object. Findings are
 * texts such as `unknown field "spec.foo"`.
 */
export function validateObjectFields(
  call: ApiCall,
  kind: KindInfo,
  findings: readonly string[],
  scope: RequestScope,
): void {
  const label = `${kind.kind} in version "${kind.version}"`;
  if (!applyValidationMode(call, findings, scope)) return;
  const yamlPrefix = findings[0]?.startsWith('line ') ? 'yaml: unmarshal errors:\n  ' : '';
  throw statusErrors.badRequest(
    `${label} cannot be handled as a ${kind.kind}: strict decoding error: ${yamlPrefix}${findings.join(', ')}`,
  );
}

const unknownFinding = (path: string) => `unknown field "${path}"`;

/**
 * Returns the unknown and duplicate fields of JSON that Kubernetes decodes directly into a Go struct. They
 * are in the order of the text, and the content of an unknown field is not examined.
 */
export function findingsInTextOrder(body: Uint8Array, unknownFields: readonly string[]): string[] {
  const unknownPaths = new Set(unknownFields);
  const findings = new Set<string>();
  let unknownDepth = Number.POSITIVE_INFINITY;
  const text = decodeText(body, statusErrors.badRequest);
  for (const { path, depth, isRepeated } of keysInText(text)) {
    if (depth > unknownDepth) continue;
    unknownDepth = unknownPaths.has(path) ? depth : Number.POSITIVE_INFINITY;
    if (unknownPaths.has(path)) findings.add(unknownFinding(path));
    else if (isRepeated) findings.add(`duplicate field "${path}"`);
  }
  return [...findings];
}

/**
 * Returns the findings for YAML or a patched object. Kubernetes converts those to JSON with sorted keys
 * before it decodes a built-in kind.
 */
export function sortedFindings(kind: KindInfo, unknownFields: readonly string[]): string[] {
  if (kind.custom !== undefined) return unknownFields.map(unknownFinding);
  const sortKeyOf = (path: string) =>
    path.replace(/\[(\d+)\]/g, (_, index: string) => `.${index.padStart(8, '0')}`).replaceAll('.', '\0');
  return unknownFields
    .map((path) => ({ path, sortKey: sortKeyOf(path) }))
    .sort((a, b) => (a.sortKey < b.sortKey ? -1 : 1))
    .map(({ path }) => unknownFinding(path));
}

/** The error of a patch whose result is not a valid object of its kind. The message quotes `badValue`. */
export function invalidPatchError(why: string, badValue: unknown): ApiError {
  const value = typeof badValue === 'string' ? badValue : goText(withoutOrderedLists(badValue));
  const { reason, field, message } = fieldErrors.invalid('patch', value, why);
  return apiError('Invalid', ` "" is invalid: ${field}: ${message}`, {
    details: { causes: [{ reason, message, field }] },
  });
}

/**
 * Rewords a type mismatch as Kubernetes reports it for a strategic merge patch, whose result does not pass
 * through the JSON decoder. An example is `cannot restore slice from map`.
 */
export function strategicPatchErrorText(decodingError: string): string {
  const match = /cannot unmarshal (\w+) .*into Go struct field .* of type (\S+)$/.exec(decodingError);
  if (match === null) return decodingError;
  const [, jsonType = '', goTypeName = ''] = match;
  const expectedKind = goKindOf(goTypeName);
  const actualKind = { array: 'slice', object: 'map', number: 'int64' }[jsonType] ?? jsonType;
  if (expectedKind === 'slice' || expectedKind === 'map')
    return `cannot restore ${expectedKind} from ${actualKind}`;
  if (expectedKind === 'struct') return `cannot restore struct from: ${actualKind}`;
  return expectedKind === 'string' && jsonType === 'number'
    ? 'cannot convert int64 to string'
    : `unrecognized type: ${expectedKind}`;
}

/**
 * `badValue` returns the value to which the findings refer: the patched object, or a strategic merge patch.
 */
export function validatePatchFields(
  call: ApiCall,
  findings: readonly string[],
  scope: RequestScope,
  badValue: () => unknown,
): void {
  if (applyValidationMode(call, findings, scope))
    throw invalidPatchError(`strict decoding error: ${findings.join(', ')}`, badValue());
}

/** `findings` are the duplicate keys in a server-side apply patch. */
export function validateApplyFields(call: ApiCall, findings: readonly string[], scope: RequestScope): void {
  if (applyValidationMode(call, findings, scope))
    throw statusErrors.badRequest(
      `error strict decoding YAML: error converting YAML to JSON: yaml: unmarshal errors:\n  ${findings.join('\n  ')}`,
    );
}

/** Returns true if the findings must fail the request. In Warn mode, adds them as warnings instead. */
function applyValidationMode(call: ApiCall, findings: readonly string[], scope: RequestScope): boolean {
  const mode = call.query.fieldValidation?.[0] ?? 'Warn';
  if (findings.length === 0 || mode === 'Ignore') return false;
  if (mode === 'Strict') return true;
  for (const finding of findings) scope.warn(finding);
  return false;
}

/**
 * Removes lists with `$setElementOrder`. Kubernetes has merged and removed them before it reports the patch.
 */
function withoutOrderedLists(patch: unknown): unknown {
  if (!isObject(patch)) return patch;
  const prefix = '$setElementOrder/';
  return Object.fromEntries(
    Object.entries(patch)
      .filter(([key]) => !key.startsWith(prefix) && !(`${prefix}${key}` in patch))
      .map(([key, value]) => [key, withoutOrderedLists(value)]),
  );
}
