import { type Lease, leaseKind, type Pod, podKind } from '@kubelab/api';
import type { ObjectName } from '@kubelab/chaos-engine/scenario';
import { UsageError } from '@kubelab/terminal';
import { type CaseResult, clientLabelKey, isOperated, type SuiteCase } from '../contract.js';
import { describeFailure } from '../evidence/observe.js';
import { TestFailure } from '../rules/test-failure.js';
import { pollUntilClear, type Session } from '../session.js';
import { undecided } from '../verdict.js';
import { countPodsOnNode, listWorkloadPods, workloadText } from './application.js';
import { podKey } from './findings.js';
import { runLeaderCheck } from './leader.adapter.js';
import { mayLackPods } from './operated-pods.js';

/** A workload's pods at one moment. */
interface Selection {
  readonly workload: ObjectName;
  readonly pods: readonly Pod[];
  /** The pods that `suite.target` and `suite.leader` select. */
  readonly candidates: readonly Pod[];
}

interface Coverage {
  /**
   * The pods before the first round. Replacement pods are targeted only when no untested original pod
   * remains.
   */
  readonly initialSelection: Selection;
  currentSelection: Selection;
  readonly testedPods: Set<string>;
  /** How many more candidates to hit. */
  remainingCount: number;
}

/**
 * Chooses the pod to inject a fault into for each round of a failover test case, and records which replicas
 * were tested.
 */
export class Targets {
  readonly #session: Session;
  readonly #case: SuiteCase;
  readonly #coverage = new Map<ObjectName, Coverage>();

  constructor(session: Session, suiteCase: SuiteCase) {
    this.#session = session;
    this.#case = suiteCase;
  }

  get replicas(): CaseResult['replicas'] {
    return [...this.#coverage].map(([workload, { testedPods, initialSelection }]) => ({
      workload: workloadText(workload),
      // Replacement pods can be tested too, but the list must not exceed `total`.
      tested: [...testedPods].slice(0, initialSelection.pods.length),
      total: initialSelection.pods.length,
    }));
  }

  get completed(): ObjectName[] {
    return [...this.#coverage].flatMap(([workload, { remainingCount }]) =>
      remainingCount <= 0 ? workload : [],
    );
  }

  get isComplete(): boolean {
    return [...this.#coverage.values()].every(({ remainingCount }) => remainingCount <= 0);
  }

  /**
   * Returns the next pod to test, or undefined if enough were tested. Skips pods on `sparedNode`, which runs
   * the test's client. The pods are selected again each time, because the leader can change. Prefers Lease
   * holders, then pods on the node with the most untested candidates.
   */
  async chooseNext(sparedNode?: string): Promise<Pod | undefined> {
    for (const currentSelection of await this.#selectPods()) {
      const remainingCount = Math.min(this.#case.replicasMax, currentSelection.candidates.length);
      const previousCoverage = this.#coverage.get(currentSelection.workload) ?? {
        initialSelection: currentSelection,
        testedPods: new Set(),
        remainingCount,
      };
      this.#coverage.set(currentSelection.workload, { ...previousCoverage, currentSelection });
    }
    const incompleteCoverage = [...this.#coverage.values()].filter(
      ({ remainingCount }) => remainingCount > 0,
    );
    const untestedCandidates = incompleteCoverage.flatMap(untestedPods);
    const leaseHolders = await this.#leaseHolders();
    const priorityOf = ({ metadata, spec }: Pod): number =>
      countPodsOnNode(untestedCandidates, spec?.nodeName) +
      (leaseHolders.includes(metadata.name) ? untestedCandidates.length : 0);
    const [victim] = untestedCandidates
      .filter(({ spec }) => spec?.nodeName !== sparedNode)
      .sort((a, b) => priorityOf(b) - priorityOf(a));
    const [skippedPod] = incompleteCoverage
      .filter((coverage) => coverage.testedPods.size === 0 || isStateful(coverage))
      .flatMap(untestedPods);
    if (victim !== undefined || skippedPod === undefined) return victim;
    // Only pods on the client's node remain.
    const kubelabCommand = this.#session.host.env.KUBELAB_COMMAND ?? 'kubelab';
    throw new TestFailure(
      undecided(
        `pod ${skippedPod.metadata.name} was not tested, because it runs on the client's own node; reserve a node for the client: ${kubelabCommand} add node --label ${clientLabelKey}=true --taint ${clientLabelKey}=true:NoSchedule`,
      ),
    );
  }

  /**
   * Marks pods as tested. With `isRepresentative`, the result also applies to the other replicas, unless they
   * belong to a StatefulSet.
   */
  markTested(podKeys: readonly string[], isRepresentative: boolean): void {
    const isHit = ({ metadata }: Pod): boolean => podKeys.includes(podKey(metadata));
    for (const coverage of this.#coverage.values()) {
      const hitCount = untestedPods(coverage).filter(isHit).length;
      coverage.remainingCount -= hitCount;
      if (hitCount > 0 && isRepresentative && !isStateful(coverage)) coverage.remainingCount = 0;
      for (const { metadata } of coverage.currentSelection.pods.filter(isHit))
        coverage.testedPods.add(metadata.name);
    }
  }

  /**
   * Returns the names of the pods that hold Leases. With client-go, a holder identity is the pod's name, or
   * `NAME_UUID`.
   */
  async #leaseHolders(): Promise<string[]> {
    const { api, test } = this.#session;
    let leases: readonly Lease[] = [];
    const problem = await pollUntilClear(this.#session, async () => {
      try {
        leases = (await api.for<Lease>(leaseKind).list({ namespace: test.namespace })).items;
        return undefined;
      } catch (error) {
        return `the Leases could not be read: ${describeFailure(error)}`;
      }
    });
    if (problem !== undefined) throw new TestFailure(undecided(problem));
    return leases.flatMap(({ spec }) => spec?.holderIdentity?.split('_')[0] ?? []);
  }

  /**
   * A target or leader must exist in one of the test's workloads. In a workload without a match, all pods are
   * candidates.
   */
  async #selectPods(): Promise<Selection[]> {
    const session = this.#session;
    const { target, leader, workloads } = this.#case;
    let selections: Selection[] = [];
    const obstacle = await pollUntilClear(session, async () => {
      const leaderFailures = new Set<string | undefined>();
      selections = await Promise.all(
        session.test.workloads.map((workload) => this.#selectInWorkload(workload, leaderFailures)),
      );
      const emptySelection = selections.find(
        ({ workload, pods }) =>
          pods.length === 0 && workloads.includes(workload) && !mayLackPods(session.test, workload),
      );
      if (emptySelection !== undefined)
        return `no pod of ${workloadText(emptySelection.workload)} is running`;
      if (selections.some(({ candidates }) => candidates.length > 0)) return undefined;
      if (leader !== undefined && leaderFailures.size > 0)
        return `suite.leader succeeded in no pod (${[...leaderFailures].join('; ')})`;
      await this.#rejectUnlistedWorkload();
      return `no pod of ${workloads.map(workloadText).join(' or ')} matches ${target}`;
    });
    if (obstacle !== undefined) throw new TestFailure(undecided(`the fault would hit nothing: ${obstacle}`));
    return selections
      .filter(({ workload, pods }) => workloads.includes(workload) && pods.length > 0)
      .map((item) => (item.candidates.length > 0 ? item : { ...item, candidates: item.pods }));
  }

  async #selectInWorkload(workload: ObjectName, leaderFailures: Set<string | undefined>): Promise<Selection> {
    const { target, leader } = this.#case;
    const pods = await listWorkloadPods(this.#session, workload);
    const matchingPods =
      target === undefined ? pods : await listWorkloadPods(this.#session, workload, target);
    // Each result is the reason why the pod is not the leader, or undefined if the pod is a candidate.
    const leaderResults = await Promise.all(
      matchingPods.map(async (pod) => leader && (await runLeaderCheck(this.#session, pod, leader)).reason),
    );
    for (const result of leaderResults) leaderFailures.add(result);
    return {
      workload,
      pods,
      candidates: matchingPods.filter((_, index) => leaderResults[index] === undefined),
    };
  }

  /**
   * Throws if `suite.target` matches pods of a workload that the test does not list. A selector that matches
   * nothing is accepted, because a role label may be set later.
   */
  async #rejectUnlistedWorkload(): Promise<void> {
    const { api, test } = this.#session;
    const { target = '' } = this.#case;
    const { items } = await api.for<Pod>(podKind).list({ namespace: test.namespace, labelSelector: target });
    const owner = items[0]?.metadata.ownerReferences?.find(({ controller }) => controller);
    if (owner === undefined) return;
    const name =
      owner.kind === 'ReplicaSet'
        ? `deployment/${owner.name.replace(/-[^-]*$/, '')}`
        : `${owner.kind.toLowerCase()}/${owner.name}`;
    if (!test.workloads.map(workloadText).includes(name))
      throw new UsageError(`suite.target ${target} matches only pods of ${name}; list it under workload`);
  }
}

function isStateful({ initialSelection: { workload } }: Coverage): boolean {
  return workload.kind.kind === 'StatefulSet' || isOperated(workload);
}

/** Returns the candidates that have not been tested in their current role. */
function untestedPods({ initialSelection, currentSelection, testedPods }: Coverage): Pod[] {
  const untestedCandidates = currentSelection.candidates.filter(
    ({ metadata }) => !testedPods.has(metadata.name),
  );
  const originalPods = untestedCandidates.filter(({ metadata }) =>
    initialSelection.pods.some((pod) => pod.metadata.name === metadata.name),
  );
  if (originalPods.length > 0) return originalPods;
  // If the role has moved to a pod that was already tested, test that pod again in its new role.
  return untestedCandidates.length > 0 ? untestedCandidates : [...currentSelection.candidates];
}
