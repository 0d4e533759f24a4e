import { type FieldError, statusErrors } from '@kubelab/api';
import type { ApiCall } from '../request/contract.js';
import { contentTypeOf } from './negotiate.js';

const managerBytesMax = 128;
const optionKinds: Readonly<Record<string, string>> = {
  POST: 'CreateOptions',
  PUT: 'UpdateOptions',
  PATCH: 'PatchOptions',
  DELETE: 'DeleteOptions',
};
/** Go's unicode.IsPrint. */
const printablePattern = /[\p{L}\p{M}\p{N}\p{P}\p{S} ]/u;
const validationModes = ['', 'Ignore', 'Strict', 'Warn'];

/**
 * Checks the parameters of a write before anything else, like Kubernetes checks its CreateOptions,
 * UpdateOptions and so on. Throws Invalid (422).
 */
export function checkWriteOptions(call: ApiCall): void {
  const kind = optionKinds[call.method];
  if (kind === undefined) return;
  const errors =
    kind === 'DeleteOptions' ? dryRunErrors(call) : [...patchErrors(call), ...commonErrors(call)];
  if (errors.length > 0) throw statusErrors.invalid({ group: 'meta.k8s.io', kind }, '', errors);
}

/**
 * Returns the field manager name: the `fieldManager` parameter, or else the User-Agent up to the first slash,
 * truncated as in Kubernetes.
 */
export function managerOf({ headers, query }: ApiCall): string {
  const [explicitManager = ''] = query.fieldManager ?? [];
  if (explicitManager !== '') return explicitManager;
  const [agent = ''] = (headers['user-agent'] ?? 'unknown').split('/', 1);
  if (agent.length <= managerBytesMax && /^[ -~]*$/.test(agent)) return agent;
  let [name, bytes] = ['', 0];
  for (const character of agent) {
    bytes += Buffer.byteLength(character);
    if (bytes > managerBytesMax) break;
    if (printablePattern.test(character)) name += character;
  }
  return name;
}

function patchErrors(call: ApiCall): FieldError[] {
  if (call.method !== 'PATCH') return [];
  const isApply = contentTypeOf(call) === 'application/apply-patch+yaml';
  if (isApply && (call.query.fieldManager?.[0] ?? '') === '')
    return [
      {
        reason: 'FieldValueRequired',
        field: 'fieldManager',
        message: 'Required value: is required for apply patch',
      },
    ];
  if (isApply || call.query.force === undefined) return [];
  return [
    {
      reason: 'FieldValueForbidden',
      field: 'force',
      message: 'Forbidden: may not be specified for non-apply patch',
    },
  ];
}

function commonErrors(call: ApiCall): FieldError[] {
  const [manager = ''] = call.query.fieldManager ?? [];
  const [validation = ''] = call.query.fieldValidation ?? [];
  const errors: FieldError[] = [];
  if (Buffer.byteLength(manager) > managerBytesMax)
    errors.push({
      reason: 'FieldValueTooLong',
      field: 'fieldManager',
      message: `Too long: may not be more than ${managerBytesMax} bytes`,
    });
  else errors.push(...unprintableErrors(manager));
  errors.push(...dryRunErrors(call));
  if (!validationModes.includes(validation))
    errors.push({
      reason: 'FieldValueNotSupported',
      field: 'fieldValidation',
      message: `Unsupported value: ${JSON.stringify(validation)}: supported values: ${quoteAll(validationModes)}`,
    });
  return errors;
}

function unprintableErrors(manager: string): FieldError[] {
  let position = 0;
  for (const character of manager) {
    if (!printablePattern.test(character)) {
      const code = (character.codePointAt(0) ?? 0).toString(16).toUpperCase().padStart(4, '0');
      const why = `invalid character U+${code} (at position ${position})`;
      const message = `Invalid value: ${JSON.stringify(manager)}: ${why}`;
      return [{ reason: 'FieldValueInvalid', field: 'fieldManager', message }];
    }
    position += Buffer.byteLength(character);
  }
  return [];
}

function dryRunErrors({ query }: ApiCall): FieldError[] {
  const dryRunValues = query.dryRun ?? [];
  if (dryRunValues.every((value) => value === 'All')) return [];
  return [
    {
      reason: 'FieldValueNotSupported',
      field: 'dryRun',
      message: `Unsupported value: ${JSON.stringify(dryRunValues)}: supported values: "All"`,
    },
  ];
}

function quoteAll(values: readonly string[]): string {
  return values.map((value) => JSON.stringify(value)).join(', ');
}
