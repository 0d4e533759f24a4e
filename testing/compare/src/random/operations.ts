import type { Pod } from '@kubelab/api';
import type { PatchType, Session } from '../contract.js';
import type { RandomChoice } from './pick.js';

/**
 * One step of a random comparison scenario. Every step is valid in any cluster state, so any step can be
 * dropped when a failing sequence is shrunk.
 */
export interface Operation {
  readonly text: string;
  run(session: Session): Promise<void>;
}

/** Generates a random object of one kind, and random patches of its spec. */
interface ObjectGenerator {
  readonly target: string;
  makeObject(pick: RandomChoice): object;
  makeSpecPatch(pick: RandomChoice): object;
}

const makePodTemplate = (app: string, image: string, extraSpec: object = {}) => ({
  metadata: { labels: { app } },
  spec: { containers: [{ name: 'main', image, ports: [{ name: 'http', containerPort: 80 }] }], ...extraSpec },
});
const pickImagePatch = (pick: RandomChoice) => ({
  template: { spec: { containers: [{ name: 'main', image: pick('app:1', 'app:2', 'app:3', 'unready') }] } },
});
const makeWorkload = (kind: string, name: string, spec: object) => ({
  apiVersion: 'apps/v1',
  kind,
  metadata: { name },
  spec: { selector: { matchLabels: { app: name } }, template: makePodTemplate(name, 'app:1'), ...spec },
});
const pickReplicasPatch = (pick: RandomChoice) => ({ replicas: pick(0, 1, 2, 3) });

const workloads: readonly [ObjectGenerator, ...ObjectGenerator[]] = [
  {
    target: 'deployments/app',
    makeObject: (pick) =>
      makeWorkload('Deployment', 'app', {
        replicas: pick(1, 2),
        strategy: { type: pick('Recreate', 'RollingUpdate') },
      }),
    makeSpecPatch: (pick) =>
      pick<object>(
        pickReplicasPatch(pick),
        pickImagePatch(pick),
        pickImagePatch(pick),
        { paused: pick(true, false) },
        { revisionHistoryLimit: pick(0, 1) },
      ),
  },
  {
    target: 'statefulsets/app',
    makeObject: (pick) =>
      makeWorkload('StatefulSet', 'app', {
        replicas: pick(1, 2),
        serviceName: 'front',
        podManagementPolicy: pick('OrderedReady', 'Parallel'),
      }),
    makeSpecPatch: (pick) =>
      pick<object>(
        pickReplicasPatch(pick),
        pickImagePatch(pick),
        { updateStrategy: { rollingUpdate: { partition: pick(0, 1, 2) } } },
        { ordinals: { start: pick(0, 1) } },
      ),
  },
  {
    target: 'daemonsets/app',
    makeObject: (pick) =>
      makeWorkload('DaemonSet', 'app', {
        updateStrategy: pick<object>(
          {},
          { type: 'OnDelete' },
          { rollingUpdate: { maxSurge: 1, maxUnavailable: 0 } },
        ),
      }),
    makeSpecPatch: (pick) =>
      pick<object>(pickImagePatch(pick), {
        template: { spec: { nodeSelector: pick(null, { disk: 'fast' }) } },
      }),
  },
  {
    target: 'jobs/app',
    makeObject: (pick) => ({
      apiVersion: 'batch/v1',
      kind: 'Job',
      metadata: { name: 'app' },
      // No retries: a retry would happen 10 s later, during an unrelated step.
      spec: {
        backoffLimit: 0,
        completions: pick(1, 3),
        completionMode: pick('Indexed', 'NonIndexed'),
        template: makePodTemplate('app', 'app:1', { restartPolicy: 'Never' }),
      },
    }),
    makeSpecPatch: (pick) =>
      pick<object>({ suspend: pick(true, false) }, { parallelism: pick(0, 1) }, { completions: 2 }),
  },
];

/** Objects that select the pods of the workload. */
const companions: readonly [ObjectGenerator, ...ObjectGenerator[]] = [
  {
    target: 'services/front',
    makeObject: (pick) => ({
      apiVersion: 'v1',
      kind: 'Service',
      metadata: { name: 'front' },
      spec: { selector: { app: 'app' }, ports: [{ port: 80 }], clusterIP: pick('', 'None') },
    }),
    makeSpecPatch: (pick) =>
      pick<object>(
        { type: pick('ClusterIP', 'NodePort') },
        { publishNotReadyAddresses: pick(true, false) },
        { selector: { app: pick('app', 'other') } },
        { ports: [{ port: 80, targetPort: pick<string | number>('http', 'htp', 8080) }] },
      ),
  },
  {
    target: 'poddisruptionbudgets/budget',
    makeObject: () => ({
      apiVersion: 'policy/v1',
      kind: 'PodDisruptionBudget',
      metadata: { name: 'budget' },
      spec: { selector: { matchLabels: { app: 'app' } }, minAvailable: 1 },
    }),
    makeSpecPatch: (pick) => ({ minAvailable: pick(0, 1, 2) }),
  },
];

/** Returns operations on one workload, its pods, and one object that selects them. */
export function randomOperations(pick: RandomChoice, length: number): Operation[] {
  const [mainWorkload, companion] = [pick(...workloads), pick(...companions)];
  const specChangerFor = (generator: ObjectGenerator) => () =>
    patchOperation(generator.target, { spec: generator.makeSpecPatch(pick) }, 'strategic');
  const changeMetadata = () => {
    const metadata = { [pick('labels', 'annotations')]: { team: pick('a', 'b', null) } };
    return patchOperation(pick(mainWorkload, companion).target, { metadata }, 'merge');
  };
  const recreateObject = () => {
    const generator = pick(mainWorkload, companion);
    return [
      deleteOperation(generator.target, pick('Background', 'Orphan')),
      createOperation(generator.makeObject(pick)),
    ];
  };
  const changePod = () => podOperation(pick('delete', 'unready', 'ready', 'succeeded', 'failed'));
  const operations = [
    createOperation(mainWorkload.makeObject(pick)),
    createOperation(companion.makeObject(pick)),
  ];
  while (operations.length < length) {
    const makeNextOperation = pick<() => Operation | Operation[]>(
      specChangerFor(mainWorkload),
      specChangerFor(mainWorkload),
      specChangerFor(mainWorkload),
      specChangerFor(companion),
      changePod,
      changePod,
      changeMetadata,
      recreateObject,
    );
    operations.push(...[makeNextOperation()].flat());
  }
  return operations;
}

function createOperation(object: object): Operation {
  return { text: `create ${JSON.stringify(object)}`, run: (session) => session.create(object) };
}

function patchOperation(target: string, body: object, type: PatchType): Operation {
  return {
    text: `patch ${target} ${JSON.stringify(body)}`,
    run: (session) => session.patch(target, body, type),
  };
}

function deleteOperation(target: string, propagationPolicy: string): Operation {
  return {
    text: `delete ${target} (${propagationPolicy})`,
    run: (session) => session.delete(target, { propagationPolicy }),
  };
}

function podOperation(action: 'delete' | 'unready' | 'ready' | 'succeeded' | 'failed'): Operation {
  return {
    text: `the oldest running pod: ${action}`,
    run: async (session) => {
      const pod = (await session.list<Pod>('pods')).find(({ status }) => status?.phase === 'Running');
      if (pod === undefined) return;
      const { name } = pod.metadata;
      await (action === 'delete' ? session.delete(`pods/${name}`) : session.kubelet.setPod(name, action));
    },
  };
}
