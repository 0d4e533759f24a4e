import { mentionsCredential, redactText, resemblesCredential } from './credentials.js';
import { classifyField } from './field-classes.js';

/** Generated keys and tokens are long runs of letters and digits. */
const generatedToken = /(?=[a-z]{0,15}\d)[a-z\d]{16}/i;

/**
 * Decides whether `why` and incident reports hide the values of a changed field, such as
 * `spec.containers[web].env[DB_PW].value`. Reports are shared, so a mention of a credential is enough.
 */
export function isHiddenInReports(kind: string, field: string, values: readonly unknown[]): boolean {
  if (kind === 'Secret' || field.startsWith('binaryData.')) return true;
  const texts = values.map((value = '') => (typeof value === 'string' ? value : JSON.stringify(value)));
  const path = field.replace(/\[[^\]]*\]/g, '').split('.');
  if (classifyField(path) === 'structure' && !/\.(value|path|url)$/.test(field)) {
    return texts.some((text) => redactText(text) !== text);
  }
  // The name of a container says nothing about its fields.
  if (mentionsCredential(field.replace(/^.*ontainers\[[^\]]*/, ''))) return true;
  return texts.some(
    (text) => mentionsCredential(text) || resemblesCredential(text) || generatedToken.test(text),
  );
}
