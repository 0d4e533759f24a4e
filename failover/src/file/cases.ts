// Builds the test cases of a failover test file, either from the built-in fault suite or from the file's
// custom steps.

import { ApiError, type KubeObject, matchesAll, parseLabelSelector, type YamlMap } from '@kubelab/api';
import { lastsUntilHealed } from '@kubelab/chaos-engine/caller';
import { errorAt, type ObjectName, type ScenarioFile, type Step } from '@kubelab/chaos-engine/scenario';
import { UsageError } from '@kubelab/terminal';
import { stallThresholdMs } from '../client/metrics.js';
import {
  type ExtendedCase,
  exitCodes,
  type FailoverTest,
  type Limits,
  limitNames,
  type StepsCase,
  type SuiteCase,
  type TestCase,
} from '../contract.js';
import { withDefaultNamespace } from '../install/objects.js';
import { findBackends, podLabelsOf } from '../plan/topology.js';
import {
  type BuiltInFault,
  builtInFaults,
  faultOfRow,
  faultsOf,
  isExtendedFault,
  rowTypeOf,
} from '../row-table.js';
import { holdMsMin } from '../rules/hold-time.js';
import { tierName, toObjectId } from '../scope/inventory.js';
import { expectFormat, faultLimits, limitsFormat, suiteFormat, testFormat } from './format.js';
import { builtInKind } from './manifests.js';
import { fieldError, mapOf, stringOf } from './values.js';
import { resolveWorkload } from './workload-names.js';

/**
 * For a fault whose end the client's recovery cannot decide. Longer than the 40 to 55 s after which an
 * unresponsive node becomes NotReady.
 */
const defaultDurationMs = 60_000;
/** By default such a fault outlasts the limits by this much, so that healing it cannot make the test pass. */
const durationMarginMs = 10_000;
/** By default, a row disrupts up to this many replicas of each workload. */
const defaultReplicasMax = 5;
/** How long a row keeps observing the application after it has recovered. */
const observationDurationsMs = { afterFailure: 20_000, otherwise: 5_000 };

type TestSettings = Pick<FailoverTest, 'workloads' | 'client' | 'namespace' | 'objects'>;
type Row = Pick<SuiteCase | ExtendedCase, 'name' | 'id' | 'workloads'>;

const needsOperations = 'needs a client that prints its operations';

export function buildSuiteCases(
  root: YamlMap,
  test: TestSettings,
  faults: readonly BuiltInFault[] = faultsOf('standard'),
): (SuiteCase | ExtendedCase)[] {
  const suite = testFormat.read(root, 'suite');
  const expect = testFormat.read(root, 'expect');
  const sharedLimits = readCommonLimits(root, expect, test);
  const rows = builtInFaults.flatMap((name) =>
    casesForFault(name, test, suite).map((row) => ({ name, ...row })),
  );
  const overrides = [...expect.fields.keys()]
    .filter((key) => !limitsFormat.names.includes(key))
    .map((key) => ({
      ...selectRows(expect, key, rows, test),
      limits: readLimits(faultLimits.read(expect, key)),
    }))
    .sort((a, b) => a.specificity - b.specificity);
  const allowedDowntime = readAllowedDowntime(root, test);
  const allCases = rows.map((row): SuiteCase | ExtendedCase => {
    const specificLimits: Limits = Object.assign(
      {},
      ...overrides.filter((item) => item.rows.includes(row)).map((item) => item.limits),
    );
    const { kind } = rowTypeOf(row.name);
    const { lostWrites, duplicates } = sharedLimits;
    const limits = {
      // Requests may fail in an outage, so of the shared limits, only those about data apply.
      ...(kind === 'outage' ? definedLimits({ lostWrites, duplicates }) : sharedLimits),
      ...specificLimits,
    };
    const expectations = {
      allowedDowntime,
      limits,
      allowsErrors: sharedLimits.errorRate !== undefined || allowsErrors(specificLimits),
    };
    const chosenObservationMs = suiteFormat.read(suite, 'observation');
    const chosenDurationMs = suiteFormat.read(suite, 'duration');
    const { name } = row;
    if (isExtendedFault(name))
      return {
        ...row,
        name,
        ...expectations,
        observationMs: chosenObservationMs ?? observationDurationsMs.afterFailure,
        durationMs: chosenDurationMs ?? holdMsMin,
      };
    const isUnplannedFailure = kind !== 'planned' && kind !== 'api';
    const durationMsMin = Math.max(limits.outage ?? 0, limits.recovery ?? 0) + durationMarginMs;
    const observationMs = observationDurationsMs[isUnplannedFailure ? 'afterFailure' : 'otherwise'];
    return {
      ...row,
      name,
      ...expectations,
      target: readTargetSelector(suite),
      leader: suiteFormat.read(suite, 'leader'),
      replicasMax: suiteFormat.read(suite, 'replicas') ?? defaultReplicasMax,
      observationMs: chosenObservationMs ?? observationMs,
      durationMs:
        chosenDurationMs ??
        (isUnplannedFailure && test.client?.printsOperations
          ? 0
          : Math.max(defaultDurationMs, durationMsMin)),
    };
  });
  return faults.flatMap((name) => allCases.filter((suiteCase) => suiteCase.name === name));
}

/**
 * Finds the rows for a key of `expect`: a fault, a workload, or `FAULT.WORKLOAD`. A workload's limits do not
 * apply to rows that it shares, because they would hide the defects of the other workloads.
 */
function selectRows(
  expect: YamlMap,
  key: string,
  rows: readonly Row[],
  test: TestSettings,
): { rows: Row[]; specificity: number } {
  const fault = faultOfRow(key);
  const candidates = rows.filter(({ name }) => (fault ? name === fault : rowTypeOf(name).kind !== 'outage'));
  if (key === fault) return { rows: candidates, specificity: 0 };
  const namedRow = rows.find(({ id }) => id === key);
  if (namedRow !== undefined) return { rows: [namedRow], specificity: 2 };
  const workload = resolveWorkload(test, fault ? key.slice(fault.length + 1) : key, (reason) =>
    fieldError(
      expect,
      key,
      `expect has no field '${key}'; valid fields are ${expectFormat.names.join(', ')}, WORKLOAD and FAULT.WORKLOAD, but ${reason}`,
    ),
  );
  const ownRows = candidates.filter(({ workloads }) =>
    workloads.every((item) => tierName(test, toObjectId(item)) === workload),
  );
  if (ownRows.length > 0) return { rows: ownRows, specificity: fault ? 2 : 1 };
  throw fieldError(
    expect,
    key,
    `${workload} has no ${fault ? `${fault} ` : ''}row of its own; set limits for a whole fault, or use allowDowntime: [${workload}]`,
  );
}

function readAllowedDowntime(root: YamlMap, test: TestSettings): string[] {
  const workloads = testFormat.read(root, 'allowDowntime').map((item) => {
    if (!test.client?.printsOperations) throw errorAt(item, `allowDowntime ${needsOperations}`);
    return resolveWorkload(test, stringOf(item, 'an item of allowDowntime'), (reason) =>
      errorAt(item, `allowDowntime: ${reason}`),
    );
  });
  return [...new Set(workloads)];
}

/** Adds the workloads of `--allow-downtime` to those of the scenario. Throws UsageError. */
export function withAllowedDowntime(test: FailoverTest, names: readonly string[]): FailoverTest {
  if (names.length === 0) return test;
  if (!test.client?.printsOperations)
    throw new UsageError(`--allow-downtime ${needsOperations}`, exitCodes.invalid);
  const workloads = names.map((name) =>
    resolveWorkload(test, name, (reason) => new UsageError(`--allow-downtime: ${reason}`, exitCodes.invalid)),
  );
  const allow = (testCase: TestCase): TestCase => ({
    ...testCase,
    allowedDowntime: [...new Set([...(testCase.allowedDowntime ?? []), ...workloads])],
  });
  return { ...test, cases: test.cases.map(allow), omittedCases: test.omittedCases?.map(allow) };
}

function casesForFault(
  name: BuiltInFault,
  test: TestSettings,
  suite: YamlMap,
): Pick<SuiteCase, 'id' | 'workloads'>[] {
  const { workloads } = test;
  const { hits } = rowTypeOf(name);
  if (hits === 'dependency')
    return possibleDependencies(test).map((workload, _, all) => ({
      id: `${name}.${uniqueName(workload, all)}`,
      workloads: [workload],
    }));
  if (hits === 'replica' && workloads.length > 1)
    return workloads.map((workload) => ({
      id: `${name}.${uniqueName(workload, workloads)}`,
      workloads: [workload],
    }));
  const evictableWorkloads = workloads.filter(({ kind }) => kind.kind !== 'DaemonSet');
  const skipsDaemonSets = name === 'drain' && (evictableWorkloads.length > 0 || !suite.fields.has('faults'));
  const [first, ...others] = skipsDaemonSets ? evictableWorkloads : workloads;
  return first === undefined ? [] : [{ id: name, workloads: [first, ...others] }];
}

/** The workloads under test, and all others behind a Service. Only the running row knows who calls them. */
function possibleDependencies({ workloads, objects, namespace }: TestSettings): ObjectName[] {
  const backends = findBackends(objects.map((object) => withDefaultNamespace(object, namespace)));
  const isSelected = (object: KubeObject): boolean =>
    workloads.some(
      ({ selector, namespace }) =>
        selector !== undefined &&
        namespace === object.metadata.namespace &&
        matchesAll(parseLabelSelector(selector), podLabelsOf(object)),
    );
  const served = backends
    .flatMap((backend) => backend.workloads)
    .filter((object) => !isSelected(object))
    .flatMap((workload) => {
      const kind = builtInKind(workload);
      return kind ? { kind, namespace: workload.metadata.namespace, name: workload.metadata.name } : [];
    });
  return [
    ...new Map(
      [...workloads, ...served].map((item) => [tierName({ namespace }, toObjectId(item)), item]),
    ).values(),
  ];
}

function uniqueName(workload: ObjectName, workloads: readonly ObjectName[]): string {
  const sameNameWorkloads = workloads.filter(({ name }) => name === workload.name);
  return sameNameWorkloads.length === 1
    ? workload.name
    : `${workload.name}.${sameNameWorkloads.indexOf(workload) + 1}`;
}

function allowsErrors({ errorRate, outage, recovery }: Limits): boolean {
  return (errorRate ?? outage ?? recovery) !== undefined;
}

export function buildStepsCase(root: YamlMap, file: ScenarioFile, test: TestSettings): StepsCase {
  const { client } = test;
  if (root.fields.has('suite')) throw fieldError(root, 'suite', 'a test has either steps or a suite');
  const explicitLimits = readCommonLimits(root, mapOf(root, 'expect', limitsFormat.names), test);
  const { steps } = file.scenario;
  if (client !== undefined) {
    if (!steps.some(isDisruptive))
      throw fieldError(root, 'steps', 'no step disrupts anything; add a fault, delete, patch or apply');
    const instantFault = steps.find(
      (step, index) => isOpenEnded(step) && (steps[index + 1]?.do ?? 'heal') === 'heal',
    );
    if (instantFault !== undefined)
      throw errorAt(
        instantFault,
        'this fault would be healed at once; give it a duration, or add a sleep or wait after it',
      );
    const briefChange = steps.find(
      (step, index) =>
        isRevertedByCleanup(step) && minimumLifetimeMs(step, steps.slice(index + 1)) < stallThresholdMs,
    );
    if (briefChange !== undefined)
      throw errorAt(
        briefChange,
        'this change could be undone before the client notices it; add a sleep of 2s or more after it',
      );
  }
  return {
    ...file,
    name: 'steps',
    id: 'steps',
    allowedDowntime: readAllowedDowntime(root, test),
    limits: explicitLimits,
    allowsErrors: allowsErrors(explicitLimits),
    observationMs: observationDurationsMs.afterFailure,
  };
}

export function isDisruptive(step: Step): boolean {
  return ['fault', 'delete', 'patch', 'apply', 'outOfService'].includes(step.do);
}

/** Whether the cleanup after the last step may revert this step. */
function isRevertedByCleanup(step: Step): boolean {
  return step.do === 'apply' || step.do === 'outOfService' || (step.do === 'patch' && step.isTemporary);
}

/**
 * Returns the minimum time for which the later steps leave a change in place. A `wait` may take no time at
 * all.
 */
function minimumLifetimeMs(change: Step, laterSteps: readonly Step[]): number {
  let totalMs = 0;
  for (const step of laterSteps) {
    if (step.do === 'inService' && change.do === 'outOfService' && step.node === change.node) break;
    if (step.do === 'sleep') totalMs += step.ms;
    if (step.do === 'expect') totalMs += step.expectation.forMs;
    if (step.do === 'fault') totalMs += step.fault.durationMs ?? 0;
  }
  return totalMs;
}

function isOpenEnded(step: Step): boolean {
  return step.do === 'fault' && lastsUntilHealed(step.fault) && step.fault.durationMs === undefined;
}

function readCommonLimits(root: YamlMap, expect: YamlMap, { client }: TestSettings): Limits {
  if (client?.printsOperations) return readLimits(expect);
  if (root.fields.has('expect')) throw fieldError(root, 'expect', `expect ${needsOperations}`);
  return {};
}

function readLimits(map: YamlMap): Limits {
  return definedLimits(Object.fromEntries(limitNames.map((name) => [name, limitsFormat.read(map, name)])));
}

function definedLimits(limits: Limits): Limits {
  return Object.fromEntries(Object.entries(limits).filter(([, limit]) => limit !== undefined));
}

function readTargetSelector(suite: YamlMap): string | undefined {
  const target = suiteFormat.read(suite, 'target');
  try {
    parseLabelSelector(target ?? '');
    return target;
  } catch (error) {
    throw error instanceof ApiError
      ? fieldError(suite, 'target', `target must be a label selector: ${error.message}`)
      : error;
  }
}
