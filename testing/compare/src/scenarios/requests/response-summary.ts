// Normalizes the response to a changed sample object, so that Kubernetes' and kubelab's responses can be
// compared.

import { deepEqual, isObject } from '@kubelab/api';
import type { ApiResult } from '../../contract.js';

/**
 * These fields are not compared. The server generates the metadata fields, and `spec.extra` contains a hash
 * of the client's certificate.
 */
const ignoredPaths = /^\.metadata\.(uid|resourceVersion|creationTimestamp|managedFields)$|^\.spec\.extra$/;
const allocatedPaths = /\.(clusterIP|clusterIPs\.\d|nodePort|healthCheckNodePort)$/;

export interface SummaryOptions {
  /** The object that was sent, as JSON. IPs and ports that occur in the request are not masked. */
  readonly requestJson: string;
  /** The fields of the response to the unchanged sample. */
  readonly baseline: ReadonlyMap<string, unknown>;
  /** Matches the field paths to record. Controllers change the other fields of stored objects at any time. */
  readonly recordedPaths: RegExp;
  /** Whether the order of the error's causes is ignored. */
  readonly ignoresCauseOrder: boolean;
}

/** Reduces a response to its error, or to the fields that differ from the baseline. */
export function summarizeResponse({ code, warnings, body }: ApiResult, context: SummaryOptions): unknown {
  const codeAndWarnings = { code, ...(warnings.length > 0 ? { warnings: warnings.map(maskRandom) } : {}) };
  if (code >= 300) return { ...codeAndWarnings, ...summarizeError(body, context) };
  const fields = flattenFields(body, context.requestJson);
  const changedFields = [...new Set([...fields.keys(), ...context.baseline.keys()])]
    .filter(
      (path) => context.recordedPaths.test(path) && !deepEqual(fields.get(path), context.baseline.get(path)),
    )
    .sort()
    .map((path) => [path, fields.has(path) ? fields.get(path) : 'ABSENT']);
  return { ...codeAndWarnings, changed: Object.fromEntries(changedFields) };
}

/** Returns the scalars and the empty lists and maps of an object, by their paths. */
export function flattenFields(object: unknown, requestJson: string): Map<string, unknown> {
  const fields = new Map<string, unknown>();
  const visit = (value: unknown, path: string) => {
    if (ignoredPaths.test(path)) return;
    const entries = typeof value === 'object' && value !== null ? Object.entries(value) : [];
    for (const [name, item] of entries) visit(item, `${path}.${name}`);
    if (entries.length > 0) return;
    if (allocatedPaths.test(path) && !requestJson.includes(String(value))) fields.set(path, 'ALLOCATED');
    else fields.set(path, typeof value === 'string' ? maskRandom(value) : value);
  };
  visit(object, '');
  return fields;
}

/**
 * Replaces values that vary between runs. Timestamps in samples are before 2010, so later timestamps come
 * from the server.
 */
function maskRandom(text: string): string {
  return text
    .replace(/[\da-f]{8}(-[\da-f]{4}){3}-[\da-f]{12}/g, 'UID')
    .replace(/20[1-9]\d-\d\d-\d\dT[\d:.]+Z/g, 'NOW')
    .replace(/(kube-api-access-|generated-)[a-z\d]{5}/g, '$1RANDOM')
    .replace(/\b(10\.96|127\.\d+)\.\d+\.\d+(\/\d+)?/g, 'SERVICE-ADDRESS')
    .replace(/a{300}/g, 'LONG');
}

function summarizeError(status: unknown, { ignoresCauseOrder }: SummaryOptions): object {
  if (!isObject(status)) return { body: status };
  const { reason, message, details } = status;
  const causes = isObject(details) && Array.isArray(details.causes) ? details.causes.filter(isObject) : [];
  if (reason !== 'Invalid' || causes.length === 0) return { reason, message: maskRandom(String(message)) };
  // The message repeats all causes. That part is masked, because the causes are compared separately.
  const causeTexts = [...new Set(causes.map((cause) => `${cause.field}: ${cause.message}`))];
  const maskedCauses = causes.map((cause) =>
    maskRandom(`${cause.reason} ${cause.field}: ${maskSyntaxError(String(cause.message))}`),
  );
  return {
    reason,
    message: maskRandom(
      String(message).replace(
        causeTexts.length > 1 ? `[${causeTexts.join(', ')}]` : causeTexts.join(),
        'CAUSES',
      ),
    ),
    // Kubernetes runs some checks twice. Remove the duplicate causes, as its error message and kubectl do.
    causes: [...new Set(ignoresCauseOrder ? maskedCauses.sort() : maskedCauses)],
  };
}

/** kubelab words CEL's syntax errors differently. The scenario `fields-messages` demonstrates this. */
function maskSyntaxError(message: string): string {
  return message.replace(/\d+: (Syntax error): .*/s, '$1');
}
