import { keyOf } from '@kubelab/checker/objects';
import { apiservers } from '../kubernetes/control-plane.js';
import type { HostFaultKind, Operation, Plan, Run, StageRecord } from './contract.js';

/** Heartbeats and Events occur in every stage, and say nothing about the operation. */
const isBackground = (resource: string) => /^(leases|events)\b/.test(resource);
const isNode = (host: string) => host.startsWith('node-');

/** Derives the faults of every stage from the operation's fault-free run. */
export function derivePlans(operation: Operation, run: Run): Plan[] {
  return run.stages.flatMap((record, stage) =>
    stage === 0
      ? []
      : [
          ...writePlans(record, stage),
          ...hostPlans(record, stage),
          ...informerPlans(operation, run, stage),
          ...recreationPlans(run, record, stage),
        ],
  );
}

function writePlans({ writes }: StageRecord, stage: number): Plan[] {
  return writes.flatMap((write): Plan[] => [
    { stage, kind: 'restart-before', write },
    { stage, kind: 'restart-after', write },
    { stage, kind: 'lose-response', write },
    ...(isNode(write.host) ? [{ stage, kind: 'lose-disk-after', write } as const] : []),
  ]);
}

function hostPlans({ writes }: StageRecord, stage: number): Plan[] {
  const writers = [...new Set(writes.map(({ host }) => host))];
  const plansFor = (hosts: readonly string[], ...kinds: HostFaultKind[]) =>
    hosts.flatMap((host) => kinds.map((kind) => ({ stage, kind, host })));
  return [
    ...plansFor(writers, 'restart', 'down'),
    ...plansFor(writers.filter(isNode), 'lose-disk', 'reboot'),
    ...plansFor(
      apiservers.map(({ host }) => host),
      'stale-server',
      'cut-server',
    ),
  ];
}

/**
 * An informer can lag or miss events only if it gets some. A failing list also concerns the objects of
 * earlier stages. A component that writes nothing in a stage could still do harm, unless it is a kubelet.
 */
function informerPlans(operation: Operation, run: Run, stage: number): Plan[] {
  const { notifiedResources, writes } = run.stages[stage] ?? {
    notifiedResources: new Map<string, Set<string>>(),
    writes: [],
  };
  return [...run.watchedResources].flatMap(([host, watched]): Plan[] => {
    const isWriter = writes.some((write) => write.host === host);
    if (!isWriter && !host.startsWith('controller-manager')) return [];
    const concerned = run.stages
      .slice(0, stage + 1)
      .flatMap((record) => [...(record.notifiedResources.get(host) ?? [])]);
    const unlistable = operation.coversEveryInformer
      ? watched
      : new Set(concerned.filter((resource) => !isBackground(resource)));
    const delayable = [...(notifiedResources.get(host) ?? [])].filter(
      (resource) => operation.coversEveryInformer || !isBackground(resource),
    );
    return [
      ...delayable.flatMap((resource): Plan[] => [
        { stage, kind: 'lag', host, resource },
        { stage, kind: 'miss', host, resource },
      ]),
      ...[...unlistable].map((resource): Plan => ({ stage, kind: 'unlistable', host, resource })),
    ];
  });
}

/** An object is recreated while a write to it is on its way, or while a component that wrote to it lags. */
function recreationPlans(run: Run, { writes, recreatableObjects }: StageRecord, stage: number): Plan[] {
  const earlierWrites = run.stages.slice(0, stage + 1).flatMap((record) => record.writes);
  return recreatableObjects.flatMap((object): Plan[] => {
    const isChangeOfObject = ({ action, target }: StageRecord['writes'][number]) =>
      action !== 'create' && keyOf(target) === object;
    const writers = new Set(earlierWrites.filter(isChangeOfObject).map(({ host }) => host));
    return [
      ...writes
        .filter((write) => write.isUserDone && isChangeOfObject(write))
        .map((write): Plan => ({ stage, kind: 'recreate-before', object, write })),
      ...[...writers].flatMap((host): Plan[] => [
        { stage, kind: 'recreate-lag', object, host },
        { stage, kind: 'recreate-miss', object, host },
      ]),
    ];
  });
}

/** Returns the name that `--only` selects, such as `job:1:restart-after:node-1:3`. */
export function planName(operation: Operation, plan: Plan): string {
  const parts = [
    ...('write' in plan ? [plan.write.host, plan.write.ordinal] : []),
    ...('host' in plan ? [plan.host] : []),
    ...('resource' in plan ? [plan.resource] : []),
    ...('object' in plan && !('write' in plan) ? [plan.object] : []),
  ];
  return [operation.name, plan.stage, plan.kind, ...parts].join(':');
}
