import { mentionsCredential, redactText, resemblesCredential } from './credentials.js';
import { classifyField } from './field-classes.js';

/** Generated keys and tokens are long runs of letters and digits. */
const generatedTokenPattern = /(?=[a-z]{0,15}\d)[a-z\d]{16}/i;

/**
 * Decides whether `kubelab why` and incident reports hide the values of a changed field, such as
 * `spec.containers[web].env[DB_PW].value`. Users share reports, so a free-text value is hidden as soon as its
 * field name or text contains a word such as "password".
 */
export function isHiddenInReports(kind: string, field: string, values: readonly unknown[]): boolean {
  if (kind === 'Secret' || field.startsWith('binaryData.')) return true;
  const valueTexts = values.map((value = '') => (typeof value === 'string' ? value : JSON.stringify(value)));
  const path = field.replace(/\[[^\]]*\]/g, '').split('.');
  // The class `structure` covers names, numbers, labels and references, as opposed to free text.
  if (classifyField(path) === 'structure' && !/\.(value|path|url)$/.test(field)) {
    return valueTexts.some((text) => redactText(text) !== text);
  }
  // Ignore the container's name, so that a container called "auth" does not have all its fields hidden.
  if (mentionsCredential(field.replace(/^.*ontainers\[[^\]]*/, ''))) return true;
  return valueTexts.some(
    (text) => mentionsCredential(text) || resemblesCredential(text) || generatedTokenPattern.test(text),
  );
}
