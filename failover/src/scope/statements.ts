/** Says what a failover test probes, what it assumes, and what it leaves out. */

import { humanDuration } from '@kubelab/chaos';
import { valueAt } from '@kubelab/world/helpers';
import { describeNeededNodes, podGroupsOf, topologyKeysOf } from '../cluster/placement.js';
import { describeAssumedDisks } from '../cluster/storage-plan.js';
import type { CaseResult, FailoverTest, Fixes } from '../contract.js';
import { autoscalersOf } from '../install/autoscalers.js';
import { containersOf, isWorkload, podTemplateOf, titleOf } from '../install/objects.js';
import { faultsOf } from '../row-table.js';
import type { Scope } from './contract.js';
import type { Reach } from './survey.js';

/** Below this rate, even a race that lasts for 100 ms can fall between two requests. */
const raceRateMin = 10;

interface RunFacts extends Pick<Scope, 'timing'> {
  readonly reach: Reach;
  readonly results: readonly CaseResult[];
  readonly fixes?: Fixes | undefined;
  readonly isTemporary: boolean;
  readonly startupMs?: number | undefined;
  /** Whether a row can get a new installation. */
  readonly reinstalls: boolean;
}

export function describeScope(test: FailoverTest, facts: RunFacts): Scope {
  return {
    probed: describeClient(test),
    timing: facts.timing,
    startupMs: facts.startupMs,
    ...facts.reach,
    allowedDowntime: test.cases[0]?.allowedDowntime,
    assumed: listAssumptions(test, facts),
    notTested: listOmissions(test, facts),
  };
}

function describeClient({ client }: FailoverTest): string[] {
  if (client === undefined) return [];
  return (
    client.entries?.map(({ method, url, usesIngress }) =>
      [method, url, usesIngress && 'through the Ingress'].filter(Boolean).join(' '),
    ) ?? [`your own client (image ${containersOf(client.template).at(-1)?.image})`]
  );
}

function listAssumptions(test: FailoverTest, { isTemporary, reinstalls }: RunFacts): string[] {
  const { objects, cluster, client, cases } = test;
  const plansNodes = isTemporary && client !== undefined && cluster.nodes === undefined;
  const domainKeys = new Set(
    objects
      .filter(isWorkload)
      .flatMap((object) => topologyKeysOf(podTemplateOf(object).spec ?? { containers: [] }).apart),
  );
  const autoscalers = client ? autoscalersOf(objects).map(({ metadata }) => metadata.name) : [];
  const groups = plansNodes ? podGroupsOf(objects, test.namespace) : [];
  const clusterSentences = [
    ...groups.map((group) => describeNeededNodes(group, groups)),
    isTemporary ? describeAssumedDisks(test) : undefined,
  ];
  return sentencesThatApply([
    [plansNodes, 'The cluster has a spare node for new and evicted pods.'],
    ...clusterSentences.map((sentence = '') => [sentence !== '', sentence] as const),
    [
      plansNodes && domainKeys.size > 0,
      `Each node, including the spare, has its own ${[...domainKeys].join(' and ')} where the placement rules allow it. Without a spare zone, a rollout or drain can get stuck; set cluster.nodes to test your layout.`,
    ],
    [autoscalers.length > 0, `Autoscalers stay at their minimum (${autoscalers.join(', ')}).`],
    [
      routesOf(test).length > 0 && cluster.endpointDelay === undefined,
      'Endpoint changes take effect within 1 s. ingress-nginx can take over 4 s; set cluster.endpointDelay to test that.',
    ],
    [
      probesHeadlessService(test),
      'On a headless Service, the probe tries one address for each connection. Some clients try the next one too.',
    ],
    [
      !reinstalls && cases.length > 1,
      'The rows share one installation, so data and pod placement carry over.',
    ],
  ]);
}

function probesHeadlessService({ client, objects }: FailoverTest): boolean {
  const names = (client?.entries ?? []).flatMap(({ service, usesIngress }) =>
    usesIngress ? [] : service?.split(/[.:]/)[0],
  );
  return objects.some(
    (object) => names.includes(object.metadata.name) && valueAt(object, 'spec', 'clusterIP') === 'None',
  );
}

function listOmissions(test: FailoverTest, { reach, results, fixes, timing }: RunFacts): string[] {
  const { client, cases, omittedCases = [] } = test;
  const untargeted = reach.tiers.filter(({ isTargeted }) => !isTargeted).map(({ workload }) => workload);
  const probedDirectly = reach.tiers
    .filter(({ decidedBy }) => decidedBy === 'direct')
    .map(({ workload }) => workload);
  const isSuite = cases.every(({ name }) => name !== 'steps');
  const omittedFaults: string[] = faultsOf('standard').filter(
    (fault) => !cases.some(({ name }) => name === fault),
  );
  const omittedRows = [
    ...omittedFaults,
    ...omittedCases.filter(({ name }) => cases.some((row) => row.name === name)).map(({ id }) => id),
  ];
  const trialRows = omittedCases
    .map(({ id }) => id)
    .filter((id) => fixes?.otherRuns?.some(({ result }) => result.id === id));
  const trialRemark =
    trialRows.length === 0 ? '' : ` ${trialRows.join(', ')} ran only to verify the patches.`;
  const missingOf = (faults: readonly string[]): string =>
    faults.filter((fault) => !cases.some(({ name }) => name === fault)).join(', ');
  const writingRows = results.filter(
    ({ figures }) => figures?.acknowledgedWrites || typeof figures?.lostWrites === 'number',
  );
  const unreadRows = writingRows.filter(({ figures }) => figures?.lostWrites === null);
  const hasRollout = results.some(({ name, verdict }) => name === 'rolling-restart' && verdict !== 'skipped');
  const unrolledRows = results.filter(
    ({ name, verdict }) =>
      !hasRollout && verdict === 'passed' && (name === 'pod-deletion' || name === 'drain'),
  );
  const rate = timing?.rate ?? raceRateMin;
  const bypassesRoutes = client?.entries?.every(({ usesIngress }) => !usesIngress) === true;
  return sentencesThatApply([
    [
      probedDirectly.length > 0,
      `Whether callers recover after a failure of ${probedDirectly.join(', ')}. A direct probe checks only that the tier responds.`,
    ],
    [
      isSuite && untargeted.length > 0,
      `Pod faults in ${untargeted.join(', ')}. Restarts and downtime there are reported in the other rows.`,
    ],
    [
      client?.printsOperations === false,
      'Failed and stalled operations, because the client prints none. Only its exit code is judged.',
    ],
    [writingRows.length === 0, 'Lost writes, because no client wrote values and read them back.'],
    [
      unreadRows.length > 0,
      `Lost writes in ${unreadRows.map(({ id }) => id).join(', ')}, because the writes were not read back.`,
    ],
    [
      rate < raceRateMin,
      `Errors that last for less than ${humanDuration(1_000 / rate)}, such as a race at a pod's shutdown, because they can fall between two requests.${cases.some(({ name }) => name === 'rolling-restart') ? ' Only rollouts are repeated to catch them.' : ''}`,
    ],
    [
      unrolledRows.length > 0,
      `The race between a pod's exit and the removal of its endpoint. A pod without a preStop delay can pass ${unrolledRows.map(({ id }) => id).join(', ')} by chance; rolling-restart finds that.`,
    ],
    [
      bypassesRoutes && routesOf(test).length > 0,
      `${routesOf(test).join(', ')}, because the client calls the Service directly.`,
    ],
    [isSuite && omittedRows.length > 0, `These rows: ${omittedRows.join(', ')}.${trialRemark}`],
    ...(['--extended', '--upgrade-from', '--split-brain'] as const).map((flag) => {
      const missing = missingOf(faultsOf(flag));
      return [isSuite && missing !== '', `These rows of ${flag}: ${missing}.`] as const;
    }),
  ]);
}

function routesOf({ objects }: FailoverTest): string[] {
  return objects.filter(({ kind }) => kind === 'Ingress' || kind === 'HTTPRoute').map(titleOf);
}

function sentencesThatApply(
  candidates: readonly (readonly [applies: boolean, sentence: string])[],
): string[] {
  return candidates.flatMap(([applies, sentence]) => (applies ? sentence : []));
}
