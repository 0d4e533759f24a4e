/**
 * Pod rules configure how matching pods behave on simulated nodes: start delay, exit code and so on. They are
 * an alternative to the annotations in runtime/hollow/lifecycle.ts, for pods that a test cannot annotate
 * (docs/tasks/simulated-nodes.md). A rule's field `readyDelay` stands for the annotation `ready-delay`, and
 * so on.
 */

import {
  type Container,
  isObject,
  lineOfField,
  matchesSelector,
  type Pod,
  parseFirstDocument,
  parseQuantity,
  parseYamlNodes,
} from '@kubelab/api';
import { UserFileError } from '@kubelab/world';
import { parsePeriodMs } from '@kubelab/world/duration';
import { type Annotations, hollowDomain, readHollowSetting } from '../runtime/hollow/lifecycle.js';

/** The maximum number of rules in one list. */
const rulesMax = 200;
const patternLengthMax = 512;
const logLengthMax = 4_096;

interface RuleMatch {
  readonly namespace?: string;
  readonly name?: string;
  readonly labels?: Readonly<Record<string, string>>;
  readonly container?: string;
  readonly image?: string;
}

export interface ParsedRule {
  readonly match: RuleMatch;
  /** The settings by annotation key, without the domain prefix. */
  readonly settings: Annotations;
}

interface FieldType {
  /** Describes the valid values, for error messages. */
  readonly expected: string;
  accepts(value: unknown): boolean;
}

const isScalar = (value: unknown) => typeof value === 'string' || typeof value === 'number';
const durationType: FieldType = {
  expected: 'a duration such as 500ms, 5s or 1m30s',
  accepts: (value) => isScalar(value) && parsePeriodMs(String(value)) !== undefined,
};
const quantityType: FieldType = {
  expected: 'a quantity such as 250m or 64Mi',
  accepts: (value) =>
    isScalar(value) && !String(value).startsWith('-') && parseQuantity(String(value)) !== undefined,
};
const booleanType: FieldType = { expected: 'true or false', accepts: (value) => typeof value === 'boolean' };
const numberUpTo = (max: number): FieldType => ({
  expected: `a whole number from 0 to ${max}`,
  accepts: (value) => typeof value === 'number' && Number.isInteger(value) && value >= 0 && value <= max,
});
const textUpTo = (max: number): FieldType => ({
  expected: `a string of at most ${max} characters`,
  accepts: (value) => typeof value === 'string' && value.length <= max,
});

const matchFields: Readonly<Record<keyof RuleMatch, FieldType>> = {
  namespace: textUpTo(patternLengthMax),
  name: textUpTo(patternLengthMax),
  labels: {
    expected: 'a map of strings',
    accepts: (value) => isObject(value) && Object.values(value).every((label) => typeof label === 'string'),
  },
  container: textUpTo(patternLengthMax),
  image: textUpTo(patternLengthMax),
};

const ruleFields: Readonly<Record<string, FieldType>> = {
  match: { expected: 'a map', accepts: isObject },
  startDelay: durationType,
  imagePullFails: booleanType,
  ready: booleanType,
  readyDelay: durationType,
  runDuration: {
    expected: `${durationType.expected}, or forever`,
    accepts: (value) => value === 'forever' || durationType.accepts(value),
  },
  exitCode: numberUpTo(255),
  oomKilled: booleanType,
  failures: numberUpTo(999_999),
  stopDelay: durationType,
  log: textUpTo(logLengthMax),
  cpuUsage: quantityType,
  memoryUsage: quantityType,
};

/** Parses a list of rules in YAML or JSON. An empty text has no rules. Throws UserFileError. */
export function parsePodRules(text: string): ParsedRule[] {
  const rules = parseFirstDocument(text) ?? [];
  const [rootNode, secondDocument] = parseYamlNodes(text);
  if (!Array.isArray(rules) || rules.length > rulesMax || secondDocument !== undefined)
    throw new UserFileError({}, `the rules must be a single list with at most ${rulesMax} entries`);
  return rules.map((rule: unknown, index) => {
    const ruleError = (path: string, reason: string) =>
      new UserFileError(
        { line: rootNode && lineOfField(rootNode, `${index}.${path}`) },
        `rule ${index + 1}: ${reason}`,
      );
    if (!isObject(rule)) throw ruleError('', 'a rule must be a map');
    checkFields(rule, ruleFields, ruleError);
    const { match: rawMatch, ...fields } = rule;
    const match = isObject(rawMatch) ? rawMatch : {};
    checkFields(match, matchFields, (field, reason) => ruleError(`match.${field}`, `match: ${reason}`));
    const settings = Object.entries(fields).map(([field, value]) => [
      field.replaceAll(/[A-Z]/g, (letter) => `-${letter.toLowerCase()}`),
      String(value),
    ]);
    if (settings.length === 0) throw ruleError('', 'a rule needs a behaviour, such as ready: false');
    return { match, settings: Object.fromEntries(settings) };
  });
}

function checkFields(
  values: object,
  types: Readonly<Record<string, FieldType>>,
  ruleError: (field: string, reason: string) => Error,
): void {
  for (const [field, value] of Object.entries(values)) {
    const type = Object.hasOwn(types, field) ? types[field] : undefined;
    if (type === undefined)
      throw ruleError(
        field,
        `unknown field '${field.slice(0, 80)}'; valid fields: ${Object.keys(types).join(', ')}`,
      );
    if (!type.accepts(value))
      throw ruleError(field, `${field} must be ${type.expected}, not ${JSON.stringify(value).slice(0, 80)}`);
  }
}

/**
 * Returns the pod's annotations merged with the annotations that the matching rules generate. For each
 * setting, a later rule overrides an earlier one, and the pod's own annotation overrides all rules.
 */
export function annotationsWithRules(pod: Pod, rules: readonly ParsedRule[]): Record<string, string> {
  const { annotations: podAnnotations = {}, namespace = '', name, labels = {} } = pod.metadata;
  const annotations = { ...podAnnotations };
  const matchingRules = rules.filter(
    ({ match }) =>
      matchesGlob(match.namespace, namespace) &&
      matchesGlob(match.name, name) &&
      matchesSelector({ matchLabels: match.labels ?? {} }, labels),
  );
  if (matchingRules.length === 0) return annotations;
  const annotate = (container: Container, candidateRules: readonly ParsedRule[]) => {
    for (const [key, value] of Object.entries(mergeRuleSettings(container, candidateRules))) {
      // The start delay applies to the whole pod, so its annotation has no container prefix.
      const prefix = key === 'start-delay' ? '' : `${container.name}.`;
      if (readHollowSetting(podAnnotations, key, container.name) === undefined)
        annotations[`${prefix}${hollowDomain}/${key}`] = value;
    }
  };
  const rulesNamingContainer = matchingRules.filter(({ match }) => match.container !== undefined);
  for (const container of pod.spec?.initContainers ?? []) annotate(container, rulesNamingContainer);
  for (const container of pod.spec?.containers ?? []) annotate(container, matchingRules);
  return annotations;
}

function mergeRuleSettings({ name, image = '' }: Container, rules: readonly ParsedRule[]): Annotations {
  const mergedSettings: Record<string, string> = {};
  for (const { match, settings } of rules)
    if (matchesGlob(match.container, name) && matchesGlob(match.image, image))
      Object.assign(mergedSettings, settings);
  // The annotation `exit-code` alone does not make a long-running container exit, so add a duration.
  if (mergedSettings['exit-code'] !== undefined && mergedSettings.failures === undefined)
    mergedSettings['run-duration'] ??= '1s';
  return mergedSettings;
}

/**
 * In a pattern, `*` stands for any text. Matched by hand, because a regular expression could take exponential
 * time.
 */
function matchesGlob(pattern: string | undefined, text: string): boolean {
  if (pattern === undefined) return true;
  const [firstPart = '', ...middleParts] = pattern.split('*');
  const lastPart = middleParts.pop();
  if (lastPart === undefined) return text === firstPart;
  let position = firstPart.length;
  for (const part of middleParts) {
    const partIndex = text.indexOf(part, position);
    if (partIndex < 0) return false;
    position = partIndex + part.length;
  }
  return text.startsWith(firstPart) && text.slice(position).endsWith(lastPart);
}
