// Builds the test cases of a failover test file, either from the built-in fault suite or from the file's
// custom steps.

import { ApiError, parseLabelSelector, type YamlMap } from '@kubelab/api';
import { lastsUntilHealed } from '@kubelab/chaos-engine/caller';
import { errorAt, type ObjectName, type ScenarioFile, type Step } from '@kubelab/chaos-engine/scenario';
import { stallThresholdMs } from '../client/metrics.js';
import {
  type FailoverTest,
  type Limits,
  limitNames,
  nodeFaults,
  plannedFaults,
  type StepsCase,
  type SuiteCase,
  type SuiteFault,
  suiteFaults,
} from '../contract.js';
import { faultLimits, limitsFormat, suiteFormat, testFormat } from './format.js';
import { fieldError, mapOf } from './values.js';

const defaultLimits: Limits = { outage: 30_000 };
/** Longer than the 40 to 55 s after which an unresponsive node becomes NotReady. */
const defaultDurationMs = 60_000;
/** By default a fault outlasts the limits by this much, so that healing it cannot make the test pass. */
const durationMarginMs = 10_000;
/**
 * A strict test applies fixed pass criteria and Kubernetes' timeouts. By default, it disrupts up to this many
 * replicas of each workload.
 */
const strictReplicasMax = 5;
/** How long a strict test keeps observing the application after it has recovered. */
const observationDurationsMs = { afterFailure: 20_000, otherwise: 5_000 };

type TestSettings = Pick<FailoverTest, 'isStrict' | 'workloads' | 'client'>;

export function buildSuiteCases(root: YamlMap, test: TestSettings): SuiteCase[] {
  const { isStrict, client } = test;
  const suite = testFormat.read(root, 'suite');
  const expect = testFormat.read(root, 'expect');
  const sharedLimits = readCommonLimits(root, expect, test);
  const allCases = suiteFaults.flatMap((name): SuiteCase[] => {
    const specificLimits = readLimits(faultLimits.read(expect, name));
    const isUnplannedFailure = !plannedFaults.includes(name) && name !== 'api-outage';
    const limits = {
      ...(client?.printsOperations && !isStrict && defaultLimits),
      ...sharedLimits,
      ...specificLimits,
    };
    const durationMsMin = Math.max(limits.outage ?? 0, limits.recovery ?? 0) + durationMarginMs;
    const observationMs = isUnplannedFailure
      ? observationDurationsMs.afterFailure
      : observationDurationsMs.otherwise;
    const settings = {
      name,
      limits,
      allowsErrors: sharedLimits.errorRate !== undefined || allowsErrors(specificLimits),
      target: readTargetSelector(suite),
      leader: suiteFormat.read(suite, 'leader'),
      replicasMax: suiteFormat.read(suite, 'replicas') ?? (isStrict ? strictReplicasMax : 1),
      observationMs: suiteFormat.read(suite, 'observation') ?? (isStrict ? observationMs : 0),
      durationMs:
        suiteFormat.read(suite, 'duration') ??
        (isStrict && isUnplannedFailure ? 0 : Math.max(defaultDurationMs, durationMsMin)),
    };
    return casesForFault(name, test, suite).map((caseScope) => ({ ...settings, ...caseScope }));
  });
  return suiteFormat
    .read(suite, 'faults')
    .flatMap((name) => allCases.filter((suiteCase) => suiteCase.name === name));
}

/**
 * A pod fault gets one test case per workload. A node fault or an API outage gets a single case for all
 * workloads.
 */
function casesForFault(
  name: SuiteFault,
  test: TestSettings,
  suite: YamlMap,
): Pick<SuiteCase, 'id' | 'workloads'>[] {
  const { workloads, isStrict } = test;
  const hasSeveralWorkloads = workloads.length > 1;
  if (hasSeveralWorkloads && !nodeFaults.includes(name) && name !== 'api-outage')
    return workloads.map((workload) => ({
      id: `${name}.${uniqueName(workload, workloads)}`,
      workloads: [workload],
    }));
  const evictableWorkloads = workloads.filter(({ kind }) => kind.kind !== 'DaemonSet');
  const skipsDaemonSets =
    name === 'drain' && (evictableWorkloads.length > 0 || (isStrict && !suite.fields.has('faults')));
  const [first, ...others] = skipsDaemonSets ? evictableWorkloads : workloads;
  return first === undefined ? [] : [{ id: name, workloads: [first, ...others] }];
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
  const { client, isStrict } = test;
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
    limits: { ...(client?.printsOperations && !isStrict && defaultLimits), ...explicitLimits },
    allowsErrors: allowsErrors(explicitLimits),
    observationMs: isStrict ? observationDurationsMs.afterFailure : 0,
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

function readCommonLimits(root: YamlMap, expect: YamlMap, { client, isStrict }: TestSettings): Limits {
  if (client?.printsOperations) return readLimits(expect);
  if (isStrict) throw fieldError(root, 'client', 'the strict rules need a client that prints its operations');
  if (root.fields.has('expect'))
    throw fieldError(root, 'expect', 'expect needs a client that prints its operations');
  return {};
}

function readLimits(map: YamlMap): Limits {
  const limits = limitNames.map((name) => [name, limitsFormat.read(map, name)] as const);
  return Object.fromEntries(limits.filter(([, limit]) => limit !== undefined));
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
