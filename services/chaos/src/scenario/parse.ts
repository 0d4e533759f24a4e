import {
  findKind,
  findResourceByName,
  isKubeObject,
  isObject,
  type KubeObject,
  parseJsonPath,
  parseManifests,
  parseYamlNodes,
  type YamlMap,
  type YamlNode,
} from '@kubelab/api';
import { describeFault, FaultError, formatDuration, parseDuration } from '@kubelab/chaos';
import { UserFileError } from '@kubelab/world';
import { isValidRegExp, parseCondition, syntaxHintFor } from './condition.js';
import {
  errorAt,
  fieldOf,
  readChoice,
  readString,
  readStringList,
  rejectUnknownFields,
  requireItems,
} from './fields.js';
import { illustrationFields, parseIllustration, parseIncident, parseLesson } from './lesson.js';
import { needsVerdict } from './requirements.js';
import {
  type Condition,
  type Expectation,
  type FieldTest,
  incidentRoles,
  type ObjectName,
  type Scenario,
  ScenarioError,
  type Step,
} from './scenario.js';
import { parseFaultNode, toKubeObject, toPlainValue } from './values.js';

export const stepsMax = 500;
/** 24 days: the timers of Node.js are limited to 2^31 ms, and fire immediately for longer times. */
const durationMsMax = 24 * 24 * 3_600_000;
const rewriteLimits = { kibibytes: 900, times: 100 };
const waitMsDefault = 60_000;
/**
 * Default timeouts for conditions that take a while: a report is created only after the cluster has
 * recovered, and writes need a few seconds.
 */
const withinMsDefaults: Readonly<Partial<Record<Condition['is'], number>>> = {
  report: 45_000,
  writes: 3_000,
};
export const stepKinds = [
  'apply',
  'patch',
  'delete',
  'fault',
  'heal',
  'wait',
  'expect',
  'sleep',
  'outOfService',
  'inService',
  'rewrite',
  'store',
  'certificate',
] as const;
type StepKind = (typeof stepKinds)[number];
const extraFields: Readonly<Partial<Record<StepKind, readonly string[]>>> = {
  fault: ['as'],
  delete: ['namespace'],
  certificate: ['namespace'],
};
/**
 * The top-level fields. `look` lists commands for watching the cluster, `verdict` switches the continuous
 * consistency check on or off, and `tab` says whether the scenario works in the in-browser cluster.
 */
export const scenarioFields = ['title', 'goal', 'look', 'steps', 'verdict', 'tab', ...illustrationFields];
/** The extra fields of a failover test. The CLI processes them, with the user's own permissions. */
export const failoverFields = [
  'strict',
  'allowDowntime',
  'cluster',
  'storage',
  'images',
  'namespace',
  'manifests',
  'upgradeFrom',
  'skipUnknownKinds',
  'skipPodlessWorkloads',
  'probeTiers',
  'setupTimeout',
  'workload',
  'client',
  'expect',
  'suite',
  'timeout',
] as const;

/** The contents of files, by name, from which `apply` steps take their manifests. */
export type ScenarioFiles = Readonly<Record<string, string>>;

export interface ParseOptions {
  /** Accepts names of kinds that are not built in. The caller looks them up when the step runs. */
  readonly customKinds?: boolean;
  /** The namespace of objects and conditions that specify none. Default: `default`. */
  readonly namespace?: string;
  /** Accepts the `failoverFields`, which the caller then processes. By default they are rejected. */
  readonly isFailoverTest?: boolean;
}

/** Parses a scenario. Throws ScenarioError with the line. */
export function parseScenario(text: string, files: ScenarioFiles = {}, options: ParseOptions = {}): Scenario {
  const root = parseRootMap(text);
  if (root.fields.has('symptom'))
    throw errorAt(root, "this is an exercise; run it with 'kubelab exercise start'");
  const clientField = root.fields.get('client');
  if (clientField !== undefined && !options.isFailoverTest)
    throw errorAt(clientField, "this is a failover test; run it with 'kubelab test --scenario FILE'");
  rejectUnknownFields(
    root,
    [...scenarioFields, ...(options.isFailoverTest ? failoverFields : [])],
    'a scenario',
  );
  const parser = new StepParser(files, { namespace: readString(root, 'namespace'), ...options });
  const steps = requireItems(root, 'steps', stepsMax).map((step) => parser.parseStep(step));
  const verdictStep = steps.find((step) => step.do === 'expect' && needsVerdict(step.expectation.condition));
  // By default the verdict runs, except in a failover test with no step that needs it. `readChoice` takes the
  // default as its first value.
  const usesVerdict = clientField === undefined || verdictStep !== undefined;
  const hasVerdict = readChoice(root, 'verdict', [usesVerdict, !usesVerdict]);
  if (!hasVerdict && verdictStep !== undefined)
    throw errorAt(verdictStep, "this condition needs the live verdict; remove 'verdict: false'");
  return {
    title: readString(root, 'title') ?? 'a scenario',
    goal: readString(root, 'goal') ?? '',
    look: readStringList(root, 'look'),
    stage: parseIllustration(root),
    hasVerdict,
    hasClient: clientField !== undefined,
    runsInTab: readChoice(root, 'tab', [true, false]),
    steps,
  };
}

/**
 * Returns the files that a scenario refers to, in order. They must be sent together with the scenario. Throws
 * ScenarioError if the text is not a YAML map.
 */
export function listReferencedFiles(text: string): string[] {
  const steps = fieldOf(parseRootMap(text), 'steps');
  return (steps?.is === 'list' ? steps.items : []).flatMap((step) => {
    const applyNode = fieldOf(step, 'apply');
    return applyNode?.is === 'scalar' && isFileName(applyNode.value) ? [applyNode.value] : [];
  });
}

function isFileName(value: unknown): value is `${string}.${string}` {
  return typeof value === 'string' && !value.includes('\n') && /\.(ya?ml|json)$/i.test(value);
}

export function parseRootMap(text: string): YamlMap {
  const [root, secondDocument] = parseDocuments(text);
  if (secondDocument !== undefined)
    throw new ScenarioError(
      secondDocument.line,
      'a scenario must be one YAML document, but a second begins here',
    );
  if (root?.is !== 'map')
    throw new ScenarioError(
      root?.line ?? 1,
      `a scenario is a map with the fields ${scenarioFields.join(', ')}`,
    );
  // Checked here, so that an oversized file is parsed only once.
  const steps = fieldOf(root, 'steps');
  if (steps?.is === 'list' && steps.items.length > 0) requireItems(root, 'steps', stepsMax);
  return root;
}

function parseDocuments(text: string): YamlNode[] {
  try {
    return parseYamlNodes(text);
  } catch (error) {
    throw error instanceof UserFileError ? new ScenarioError(error.line, error.reason) : error;
  }
}

/** Parses the steps of one file, in their order. */
export class StepParser {
  readonly #files: ScenarioFiles;
  readonly #options: ParseOptions;
  readonly #namespace: string;
  readonly #faultNames = new Set<string>();

  constructor(files: ScenarioFiles, options: ParseOptions) {
    this.#options = options;
    this.#files = files;
    this.#namespace = options.namespace ?? 'default';
  }

  parseStep(node: YamlNode): Step {
    if (node.is !== 'map') throw errorAt(node, `a step is one of ${stepKinds.join(', ')}`);
    const actionKinds = stepKinds.filter((kind) => node.fields.has(kind));
    const [kind] = actionKinds;
    if (kind === undefined) {
      const fieldNames = [...node.fields.keys()].join(', ');
      throw errorAt(
        node,
        `a step is one of ${stepKinds.join(', ')}; this step has ${fieldNames || 'nothing'}`,
      );
    }
    if (actionKinds.length > 1)
      throw errorAt(node, `a step must have only one action, not ${actionKinds.join(' and ')}`);
    rejectUnknownFields(
      node,
      [kind, ...(extraFields[kind] ?? []), 'lesson', ...incidentRoles],
      `a step '${kind}'`,
    );
    const valueNode = fieldOf(node, kind) ?? node;
    return {
      line: node.line,
      ...this.#parseAction(kind, node, valueNode),
      ...parseLesson(node),
      ...parseIncident(node),
    };
  }

  #parseAction(kind: StepKind, node: YamlMap, valueNode: YamlNode) {
    const value = toPlainValue(valueNode);
    switch (kind) {
      case 'apply': {
        const objects =
          typeof value === 'string' ? this.#parseManifests(value, valueNode) : this.#parseObjects(valueNode);
        const objectNames = objects.map((object) => `${object.kind} ${object.metadata.name}`);
        return { do: kind, objects, text: `apply ${objectNames.join(', ')}` };
      }
      case 'patch':
        return this.#parsePatch(value, valueNode);
      case 'delete': {
        const namespace = readString(node, 'namespace');
        const targets = this.#toArray(value).map((name) => this.#parseObjectName(name, namespace, valueNode));
        return { do: kind, targets, text: `delete ${this.#toArray(value).join(', ')}` };
      }
      case 'rewrite':
        return this.#parseRewrite(value, valueNode);
      case 'store':
        return parseStoreStep(String(value), valueNode);
      case 'certificate':
        return this.#parseCertificate(String(value), node);
      case 'fault':
        return this.#parseFault(node, valueNode);
      case 'heal': {
        const faultName = value === 'all' || value === null ? undefined : String(value);
        if (faultName !== undefined && !this.#faultNames.has(faultName))
          throw errorAt(
            valueNode,
            `heal: no earlier fault is called '${faultName}'; add 'as: ${faultName}' to the fault, or use 'heal: all'`,
          );
        return { do: kind, as: faultName, text: faultName === undefined ? 'heal all' : `heal ${faultName}` };
      }
      case 'sleep': {
        const ms = parseDuration(String(value));
        if (ms === undefined || ms < 0)
          throw errorAt(valueNode, `sleep must be a time like 2s, not '${String(value)}'`);
        this.#checkDurations(valueNode, ms);
        return { do: kind, ms, text: `sleep ${formatDuration(ms)}` };
      }
      case 'outOfService':
      case 'inService': {
        if (typeof value !== 'string' || !/^[a-z0-9][-a-z0-9.]*$/.test(value))
          throw errorAt(valueNode, `${kind} needs the name of a node, such as node-2`);
        const text = `declare ${value} ${kind === 'inService' ? 'in' : 'out of'} service`;
        return { do: kind, node: value, text };
      }
      case 'wait':
      case 'expect': {
        const { expectation, text } = this.parseExpectation(kind, value, valueNode);
        this.#checkDurations(valueNode, expectation.withinMs, expectation.forMs);
        return { do: 'expect' as const, expectation, text: `${kind} ${text}` };
      }
      default:
        return kind satisfies never;
    }
  }

  /** Parses `{ object: deployment/web, merge: { spec: { replicas: 2 } } }`. */
  #parsePatch(value: unknown, valueNode: YamlNode) {
    if (valueNode.is !== 'map' || !isObject(value) || !isObject(value.merge))
      throw errorAt(
        valueNode,
        'patch must be a map like { object: deployment/web, merge: { spec: { replicas: 2 } } }',
      );
    rejectUnknownFields(valueNode, ['object', 'namespace', 'merge', 'temporary'], 'a patch');
    const target = this.#parseObjectName(value.object, value.namespace, valueNode);
    const text = `patch ${String(value.object)} ${JSON.stringify(value.merge)}`;
    const isTemporary = readChoice(valueNode, 'temporary', [false, true]);
    return { do: 'patch' as const, target, merge: value.merge, isTemporary, text };
  }

  #parseRewrite(value: unknown, valueNode: YamlNode) {
    if (valueNode.is !== 'map' || !isObject(value) || typeof value.configMap !== 'string')
      throw errorAt(valueNode, 'rewrite must be a map like { configMap: report, kibibytes: 300, times: 5 }');
    rejectUnknownFields(valueNode, ['configMap', 'namespace', 'kibibytes', 'times', 'untilFull'], 'rewrite');
    const readAmount = (field: keyof typeof rewriteLimits) => {
      const fieldValue = value[field];
      if (
        typeof fieldValue === 'number' &&
        Number.isInteger(fieldValue) &&
        fieldValue >= 1 &&
        fieldValue <= rewriteLimits[field]
      )
        return fieldValue;
      throw errorAt(valueNode, `${field} must be a whole number from 1 to ${rewriteLimits[field]}`);
    };
    return {
      do: 'rewrite' as const,
      target: this.#parseObjectName(`configmap/${value.configMap}`, value.namespace, valueNode),
      bytes: readAmount('kibibytes') * 1024,
      times: readAmount('times'),
      untilFull: readChoice(valueNode, 'untilFull', [false, true]),
      text: `overwrite ConfigMap ${value.configMap} with ${readAmount('kibibytes')} KiB`,
    };
  }

  #parseCertificate(service: string, node: YamlMap) {
    if (!/^[a-z0-9][-a-z0-9]*$/.test(service)) throw errorAt(node, 'certificate needs the name of a Service');
    const target = this.#parseObjectName(`secret/${service}-tls`, readString(node, 'namespace'), node);
    return {
      do: 'certificate' as const,
      service,
      target,
      text: `issue a certificate for Service ${service}`,
    };
  }

  #parseFault(node: YamlMap, valueNode: YamlNode) {
    const faultName = readString(node, 'as');
    if (faultName !== undefined) this.#faultNames.add(faultName);
    try {
      const fault = parseFaultNode(valueNode);
      return { do: 'fault' as const, fault, as: faultName, text: describeFault(fault) };
    } catch (error) {
      if (!(error instanceof FaultError)) throw error;
      const field = /^fault\.(\w+)/.exec(error.path)?.[1];
      throw errorAt(fieldOf(valueNode, field ?? '') ?? valueNode, error.message);
    }
  }

  parseExpectation(
    kind: 'wait' | 'expect',
    value: unknown,
    valueNode: YamlNode,
  ): { expectation: Expectation; text: string } {
    const defaultWithinMs = kind === 'wait' ? waitMsDefault : 0;
    if (typeof value === 'string') {
      const parsedCondition = parseCondition(value, this.#namespace);
      if (parsedCondition === undefined)
        throw errorAt(valueNode, `'${value}' is not a condition; ${syntaxHintFor(value)}`);
      const { condition, forMs = 0 } = parsedCondition;
      const defaultMs = Math.max(defaultWithinMs, withinMsDefaults[condition.is] ?? 0);
      const withinMs = parsedCondition.withinMs ?? defaultMs;
      return { expectation: { condition, withinMs, forMs }, text: value };
    }
    if (valueNode.is !== 'map' || !isObject(value)) throw errorAt(valueNode, `${kind} needs a condition`);
    return this.#parseFieldExpectation(kind, value, valueNode, defaultWithinMs);
  }

  /** Parses `{ object: deployment/web, path: ..., equals: 3, within: 5s }`. */
  #parseFieldExpectation(
    kind: string,
    value: Readonly<Record<string, unknown>>,
    valueNode: YamlMap,
    defaultWithinMs: number,
  ) {
    const testNames = ['equals', 'matches', 'atLeast', 'atMost', 'absent'] as const;
    rejectUnknownFields(
      valueNode,
      ['object', 'namespace', 'path', 'within', 'for', ...testNames],
      `${kind} of a field`,
    );
    const name = this.#parseObjectName(value.object, value.namespace, valueNode);
    const path = String(value.path ?? '').replace(/^\{(.*)\}$/, '$1');
    if (path === '' || parseJsonPath(path) === undefined)
      throw errorAt(valueNode, `path must be a JSONPath like .status.readyReplicas, not '${path}'`);
    const presentTests = testNames.filter((key) => value[key] !== undefined);
    const [testName] = presentTests;
    if (testName === undefined || presentTests.length > 1)
      throw errorAt(valueNode, `the condition needs exactly one of ${testNames.join(', ')}`);
    const test = this.#parseFieldTest(testName, value[testName], valueNode);
    const condition = { is: 'object' as const, name, path, test };
    const withinMs = this.#parseDuration(value.within, defaultWithinMs, valueNode);
    const forMs = this.#parseDuration(value.for, 0, valueNode);
    const withinText = value.within === undefined ? '' : ` within ${String(value.within)}`;
    const text = `${String(value.object)} ${path} ${testName} ${testName === 'absent' ? '' : String(value[testName])}${withinText}`;
    return { expectation: { condition, withinMs, forMs }, text };
  }

  #parseFieldTest(
    is: 'equals' | 'matches' | 'atLeast' | 'atMost' | 'absent',
    value: unknown,
    valueNode: YamlNode,
  ): FieldTest {
    if (is === 'absent') return { is };
    if (is === 'equals')
      return { is, value: typeof value === 'object' ? JSON.stringify(value) : String(value) };
    if (is === 'matches') {
      if (isValidRegExp(String(value))) return { is, pattern: new RegExp(String(value)).source };
      throw errorAt(valueNode, `matches: '${String(value)}' is not a regular expression`);
    }
    if (typeof value !== 'number') throw errorAt(valueNode, `${is} must be a number`);
    return { is, value };
  }

  #checkDurations(valueNode: YamlNode, ...timesMs: readonly number[]): void {
    if (timesMs.some((ms) => ms > durationMsMax))
      throw errorAt(valueNode, `a duration must be at most ${formatDuration(durationMsMax)}`);
  }

  #parseDuration(value: unknown, defaultMs: number, valueNode: YamlNode): number {
    if (value === undefined) return defaultMs;
    const ms = parseDuration(String(value));
    if (ms === undefined || ms < 0) throw errorAt(valueNode, `'${String(value)}' is not a time like 5s`);
    return ms;
  }

  /** `value` is the name of a file, or the text of manifests. */
  #parseManifests(value: string, valueNode: YamlNode): readonly KubeObject[] {
    const text = isFileName(value) ? this.#files[value] : value;
    if (text === undefined) throw errorAt(valueNode, `apply: the file ${value} does not exist`);
    try {
      return parseManifests(text).map((object) => withNamespace(object, this.#namespace));
    } catch (error) {
      if (!(error instanceof UserFileError)) throw error;
      // The text of a block begins on the line after its `|`.
      if (!isFileName(value))
        throw new ScenarioError(
          valueNode.line + (value.includes('\n') ? (error.line ?? 0) : 0),
          `apply: ${error.reason}`,
        );
      throw errorAt(
        valueNode,
        `apply: ${new UserFileError({ file: value, line: error.line }, error.reason).message}`,
      );
    }
  }

  #parseObjects(valueNode: YamlNode): readonly KubeObject[] {
    return (valueNode.is === 'list' ? valueNode.items : [valueNode]).map((node) => {
      const object = toKubeObject(node);
      if (isKubeObject(object)) return withNamespace(object, this.#namespace);
      throw errorAt(node, 'apply needs an object with apiVersion, kind and metadata, or the name of a file');
    });
  }

  /** Parses names like kubectl: `deployment/web`, `deploy/web`. */
  #parseObjectName(value: unknown, namespace: unknown, valueNode: YamlNode): ObjectName {
    const [, resource = '', name = ''] = /^([\w.-]+)\/([\w.:-]+)$/.exec(String(value)) ?? [];
    const customKind = { group: '', version: '', kind: resource, namespaced: true };
    const kindInfo =
      findResourceByName(resource.toLowerCase()) ?? (this.#options.customKinds ? customKind : undefined);
    if (kindInfo === undefined || name === '')
      throw errorAt(
        valueNode,
        `an object must be named as KIND/NAME, such as deployment/web, not '${String(value)}'`,
      );
    const { group, version, kind } = kindInfo;
    const effectiveNamespace = typeof namespace === 'string' ? namespace : this.#namespace;
    return {
      kind: { group, version, kind },
      namespace: kindInfo.namespaced ? effectiveNamespace : undefined,
      name,
    };
  }

  #toArray(value: unknown): readonly unknown[] {
    return Array.isArray(value) ? value : [value];
  }
}

function parseStoreStep(value: string, valueNode: YamlNode) {
  const commonFields = { do: 'store' as const, text: `store: ${value}` };
  const action = (['compact', 'defragment', 'disarm'] as const).find((known) => known === value);
  if (action !== undefined) return { ...commonFields, request: { action } };
  const freeMebibytes = /^leave (\d{1,4}) MiB$/.exec(value)?.[1];
  if (freeMebibytes === undefined)
    throw errorAt(valueNode, "store needs compact, defragment, disarm, or a quota such as 'leave 4 MiB'");
  return {
    ...commonFields,
    request: { action: 'limit' as const, roomBytes: Number(freeMebibytes) * 2 ** 20 },
  };
}

/** Sets the default namespace, like kubectl without -n. */
function withNamespace(object: KubeObject, namespace: string): KubeObject {
  const [version = '', group = ''] = object.apiVersion.split('/').reverse();
  const kind = findKind({ group, version, kind: object.kind });
  if (kind?.namespaced !== true || object.metadata.namespace !== undefined) return object;
  return { ...object, metadata: { ...object.metadata, namespace } };
}
