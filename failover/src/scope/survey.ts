import { trafficSeconds } from '@kubelab/history/sockets';
import { DirectProbes } from '../client/direct-probes.js';
import type { RunningClient } from '../client/running-client.js';
import { isOperated } from '../contract.js';
import { withDefaultNamespace } from '../install/objects.js';
import { planDirectProbe } from '../plan/direct.js';
import { suggestEntries } from '../plan/suggest.js';
import { requiredWorkloads } from '../run/application.js';
import { pollUntilClear, type Session } from '../session.js';
import { buildCallGraph, type CallGraph, type Traffic } from './call-graph.js';
import { clientName, type DirectTarget, type Scope, type Tier } from './contract.js';
import {
  type Inventory,
  isAmong,
  readInventory,
  tierName,
  toObjectId,
  workloadsBehind,
} from './inventory.js';
import { listRunningWorkloads, type RunningWorkload } from './running-workloads.js';
import { measureTraffic } from './traffic.js';

const firstOperationMsMax = 2_000;
const firstOperationPollMs = 100;

export type Reach = Pick<Scope, 'tiers' | 'calls' | 'suggestions' | 'unobserved'>;

/**
 * Measures what the client reaches, and chooses who decides about each tier. It uses the client of the first
 * row, because an additional run of a user's client could leave data behind.
 */
export class Survey {
  isComplete = false;
  reach: Reach = { tiers: [], calls: [], suggestions: [] };
  /** The direct probes that worked before the first fault. */
  directTargets: readonly DirectTarget[] = [];
  readonly #session: Session;
  readonly #onComplete: () => void;
  #idle: Traffic | undefined;

  constructor(session: Session, onComplete: () => void) {
    this.#session = session;
    this.#onComplete = onComplete;
  }

  /** Call this before the client starts. */
  async measureWithoutClient(client: RunningClient): Promise<void> {
    if (this.isComplete) return;
    const inventory = await readInventory(this.#session);
    // A measurement, or the search for direct probes, would use up the time of a client that exits by itself.
    if (this.#session.test.client?.runsForMs !== undefined)
      return this.#complete({ inventory, ...(await this.#measureGraph(inventory, client)) }, client);
    const workloads = new Set(inventory.members.map(({ workload }) => workload));
    if (workloads.size === 1 && this.#entryBackends(inventory).flat().length > 0) return;
    this.#session.progress('measuring the traffic without and with the client');
    this.#idle = await measureTraffic(this.#session, inventory);
  }

  /**
   * Measures while `awaitHealth` waits for the client. That measurement counts if the client has worked
   * throughout, and is repeated otherwise.
   */
  async measureWithClient(client: RunningClient, awaitHealth: () => Promise<void>): Promise<void> {
    const { operations } = client.log;
    await pollUntilClear(
      this.#session,
      async () => (operations.length > 0 ? undefined : 'the client has reported nothing'),
      firstOperationMsMax,
      () => firstOperationPollMs,
    );
    const wasRunning = operations.length > 0;
    const measure = async () => {
      const inventory = await readInventory(this.#session);
      return { inventory, ...(await this.#measureGraph(inventory, client)) };
    };
    const [early, health] = await Promise.allSettled([wasRunning ? measure() : undefined, awaitHealth()]);
    if (health.status === 'rejected') throw health.reason;
    if (early.status === 'rejected') throw early.reason;
    const hasWorked = operations.every(({ outcome }) => outcome === 'ok');
    await this.#complete((hasWorked && early.value) || (await measure()), client);
  }

  async #complete(
    { inventory, graph, unobserved }: { inventory: Inventory; graph: CallGraph; unobserved: string[] },
    client: RunningClient,
  ): Promise<void> {
    const { test } = this.#session;
    const running = await listRunningWorkloads(this.#session);
    const measuredTiers = this.#listTiers(inventory, graph, running);
    const tiers = await this.#addDirectProbes(measuredTiers, { inventory, graph, client, running });
    const names = [clientName, ...tiers.map(({ workload }) => workload)];
    const unreached = tiers.filter(({ isTargeted, isReached }) => isTargeted && isReached === false);
    this.reach = {
      tiers,
      unobserved,
      calls: graph.calls.filter(({ from, to }) => names.includes(from) && names.includes(to)),
      suggestions:
        unreached.length === 0
          ? []
          : suggestEntries(
              test,
              unreached.map(({ id }) => id),
            ),
    };
    this.isComplete = true;
    this.#onComplete();
  }

  async #measureGraph(
    inventory: Inventory,
    client: RunningClient,
  ): Promise<{ graph: CallGraph; unobserved: string[] }> {
    const unmeasured = { links: [], unobserved: [clientName] };
    const { operations } = client.log;
    const countBefore = operations.length;
    const loaded = this.#idle ? await measureTraffic(this.#session, inventory, client.pod) : unmeasured;
    const backends = this.#entryBackends(inventory);
    const soleBackends = backends.filter(({ length }) => length === 1).flat();
    const graph = buildCallGraph({
      idle: this.#idle ?? unmeasured,
      loaded,
      operationsPerSecond: (operations.length - countBefore) / trafficSeconds,
      entryWorkloads: backends.flat(),
      sharedEntries: backends.flat().filter((workload) => !soleBackends.includes(workload)),
    });
    return {
      graph,
      unobserved: this.#idle ? [...new Set([...this.#idle.unobserved, ...loaded.unobserved])] : [],
    };
  }

  /** The workloads behind each entry point. */
  #entryBackends(inventory: Inventory): string[][] {
    const { test } = this.#session;
    return (test.client?.entries ?? []).map(({ service }) => {
      const [name, namespace = test.namespace] = service?.split(':')[0]?.split('.') ?? [];
      return inventory.services
        .filter(({ metadata }) => metadata.name === name && metadata.namespace === namespace)
        .flatMap((item) => workloadsBehind(inventory, item));
    });
  }

  #listTiers({ members }: Inventory, graph: CallGraph, running: readonly RunningWorkload[]): Tier[] {
    const { test } = this.#session;
    const targeted = test.workloads.map((workload) => tierName(test, toObjectId(workload)));
    const ids = [
      ...requiredWorkloads(this.#session)
        .filter((workload) => !isOperated(workload) && workload.kind.kind !== 'Job')
        .map(toObjectId),
      ...running.map(({ id }) => id),
      ...members.filter(({ workload }) => graph.isReached(workload)).map(({ id }) => id),
    ];
    return [...new Map(ids.map((id) => [tierName(test, id), id]))].map(([workload, id]): Tier => {
      const { partOf = [] } = running.find(({ name }) => name === workload) ?? {};
      const tier = {
        workload,
        id,
        ...(partOf.length > 0 && { partOf }),
        isReached: graph.isReached(workload),
        isTargeted: isAmong({ workload, partOf }, targeted),
      };
      if (tier.isReached) return { ...tier, decidedBy: 'client' };
      return {
        ...tier,
        decidedBy: 'none',
        ...(!tier.isTargeted && { reason: 'the test does not target it' }),
      };
    });
  }

  async #addDirectProbes(
    tiers: readonly Tier[],
    {
      inventory,
      graph,
      client,
      running,
    }: { inventory: Inventory; graph: CallGraph; client: RunningClient; running: readonly RunningWorkload[] },
  ): Promise<Tier[]> {
    const { test } = this.#session;
    const changes = new Map<string, Partial<Tier>>();
    const targets: DirectTarget[] = [];
    for (const { workload: name } of tiers.filter(({ isTargeted, isReached }) => isTargeted && !isReached)) {
      const workload = running.find((item) => item.name === name)?.object;
      const plan =
        workload === undefined
          ? 'it has no pods'
          : planDirectProbe({
              name,
              workload,
              pods: inventory.members.filter((member) => member.workload === name).map(({ pod }) => pod),
              services: inventory.services,
              objects: test.objects.map((object) => withDefaultNamespace(object, test.namespace)),
              calledPorts: graph.calls.flatMap(({ to, ports }) => (to === name ? ports : [])),
            });
      if (typeof plan === 'string') changes.set(name, { reason: plan });
      else targets.push(plan);
    }
    const probes = new DirectProbes(this.#session, targets, client.node);
    try {
      await probes.start();
      for (const { name, address, error } of await probes.awaitResponses())
        changes.set(
          name,
          error === undefined
            ? { decidedBy: 'direct', probe: address, reason: undefined }
            : { reason: `a direct probe of ${address} fails even without a fault (${error})` },
        );
    } finally {
      await probes.remove();
    }
    this.directTargets = targets.filter(({ name }) => changes.get(name)?.decidedBy === 'direct');
    return tiers.map((tier) => ({ ...tier, ...changes.get(tier.workload) }));
  }
}
