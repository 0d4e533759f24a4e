// Builds rows and a report like those of a shop whose client reaches only the frontend and the API.
import type { CaseResult, Observation, TestReport, TierResult } from '../src/contract.js';
import { faultOfRow, faultsOf, isExtendedFault, type SuiteFault } from '../src/row-table.js';
import { directProblems, judgeUncheckedTiers } from '../src/rules/tiers.js';
import type { Call, Decider, Scope, Tier } from '../src/scope/contract.js';
import { failure, verdictOf } from '../src/verdict.js';

function observe(hasFailed: boolean): Observation {
  const problems = hasFailed ? [failure('operations still failed 30 s after the fault', 'recovers')] : [];
  const failed = hasFailed ? 300 : 0;
  const writes = { acknowledgedWrites: 0, lostWrites: null, lostValues: [] };
  const anomalies = { duplicateValues: null, refusedValues: null, unwrittenValues: null };
  const times = { outageMs: 100 + failed * 100, latencyP99Ms: 9, recoveryMs: failed * 100 };
  const counts = { succeeded: 600 - failed, failed, unknown: 0, errorRate: failed / 600 };
  return {
    problems,
    figures: { ...writes, ...anomalies, ...times, ...counts, errors: [] },
    timeline: Array.from({ length: 60 }, (_, second) => {
      const errors = hasFailed && second >= 10 && second < 40 ? 10 : 0;
      const period = { fromMs: second * 1_000, toMs: (second + 1) * 1_000 };
      return { ...period, succeeded: 10 - errors, errors, latencyMaxMs: errors ? null : 5 + (second % 5) };
    }),
  };
}

export function makeRow(id: string, hasFailed: boolean, fields: Partial<CaseResult> = {}): CaseResult {
  const empty = { replicas: [], notes: [], limits: {}, output: [], incidents: [] };
  return {
    id,
    name: faultOf(id),
    verdict: hasFailed ? 'failed' : 'passed',
    fromMs: 0,
    toMs: 60_000,
    faults: [{ text: id, fromMs: 10_000, toMs: 40_000 }],
    rerun: `kubelab test --app k8s --only ${id}`,
    ...empty,
    ...observe(hasFailed),
    ...fields,
  };
}

export function faultOf(id: string): SuiteFault {
  const name = faultOfRow(id);
  return name === undefined || isExtendedFault(name) ? 'crash' : name;
}

export function makeTier(name: string, decidedBy: Decider, probe?: string): Tier {
  const id = { kind: 'Deployment', namespace: 'default', name };
  return {
    workload: `deployment/${name}`,
    id,
    decidedBy,
    probe,
    isReached: decidedBy === 'client',
    isTargeted: true,
  };
}

/** `a>b` is a request, and `a~b` is background traffic. */
export function makeCalls(text: string): Call[] {
  return text.split(' ').map((call) => {
    const [from = '', to = ''] = call
      .split(/[>~]/)
      .map((name) => (name === 'client' ? name : `deployment/${name}`));
    return { from, to, ports: [80], kind: call.includes('>') ? 'request' : 'background' };
  });
}

export const shopScope: Scope = {
  probed: ['GET http://frontend:80/'],
  tiers: [
    makeTier('frontend', 'client'),
    makeTier('api', 'client'),
    makeTier('postgres', 'direct', 'postgres://postgres:5432'),
    makeTier('redis', 'direct', 'redis://redis:6379'),
    { ...makeTier('worker', 'none'), reason: 'it has no Service' },
  ],
  calls: makeCalls('frontend>api client>frontend api~postgres api~redis worker~redis worker~postgres'),
  suggestions: ['Add --entry with a path that uses postgres and redis.'],
  assumed: ['A spare node is available.'],
  notTested: ['The client does not write, so lost writes are not detected.'],
};

function shopRow(id: string, targets: readonly Tier[]): CaseResult {
  const hasFailed = !/^(crash|api-outage)/.test(id);
  const tiers = targets.map(
    ({ workload, decidedBy }): TierResult =>
      decidedBy === 'direct'
        ? { workload, decidedBy, verdict: hasFailed ? 'failed' : 'passed', direct: observe(hasFailed) }
        : { workload, decidedBy, verdict: decidedBy === 'none' ? 'undecided' : 'passed' },
  );
  const problems = directProblems(
    new Map(tiers.flatMap(({ workload, direct }) => (direct ? [[workload, direct]] : []))),
  );
  if (problems.length === 0) problems.push(...judgeUncheckedTiers(targets));
  const sideEffects = id === 'crash.redis' ? ['worker restarted 2 times, and was down for 31 s.'] : [];
  return makeRow(id, false, {
    tiers,
    problems,
    sideEffects,
    verdict: verdictOf(problems),
  });
}

export const shopReport: TestReport = {
  format: 1,
  strict: true,
  title: 'shop',
  verdict: 'failed',
  notes: [],
  scope: shopScope,
  cases: [
    ...faultsOf('standard')
      .slice(0, 4)
      .flatMap((fault) => shopScope.tiers.map((tier) => shopRow(`${fault}.${tier.id.name}`, [tier]))),
    ...faultsOf('standard')
      .slice(4)
      .map((fault) => shopRow(fault, shopScope.tiers)),
  ],
};
