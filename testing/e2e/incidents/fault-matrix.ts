import { topologyOf } from '@kubelab/supervisor/cluster';
import { descriptions, hostNodeOf, instancesOf } from '@kubelab/topology';
import { type ComposeCluster, docker } from '../containers/compose-cluster.js';
import { inspectAddress, untilPausable } from '../containers/docker-faults.js';

/** One test case of incidents.test.ts: a fault to inject. */
export interface FaultCase {
  /** For example `kill-apiserver-one`, `pause-machine-all`, `fault-power-off` */
  readonly name: string;
  inject(cluster: ComposeCluster): Promise<InjectedFault>;
}

interface InjectedFault {
  /** The components or faults that the incident reports must name. */
  readonly subjects: readonly string[];
  /** Whether the next steps of the reports have to repair the fault. */
  readonly hasNextSteps: boolean;
  readonly heal: () => Promise<unknown>;
}

interface ContainerType {
  readonly kind: string;
  readonly services: readonly string[];
  /** False for containers that share the network of a machine container. Docker cannot disconnect those. */
  readonly hasOwnNetwork: boolean;
  /**
   * Selects the target when only one instance fails. `kubelab which` resolves this role, such as `leader`, to
   * an instance.
   */
  readonly role?: string | undefined;
}

const instances = instancesOf(topologyOf({ nodes: 2, containers: true }));
const containerTypes: readonly ContainerType[] = [
  ...descriptions.map(({ kind, usesLeaderElection }) => {
    const kindInstances = instances.filter(({ description }) => description.kind === kind);
    const activeRole = usesLeaderElection ? `active ${kind}` : undefined;
    return {
      kind,
      services: kindInstances.map(({ name }) => name),
      hasOwnNetwork: kindInstances.every((instance) => hostNodeOf(instance) === undefined),
      role: kind === 'etcd-raft' ? 'leader' : activeRole,
    };
  }),
  { kind: 'machine', services: ['machine-1', 'machine-2'], hasOwnNetwork: true },
  { kind: 'supervisor', services: ['supervisor'], hasOwnNetwork: true },
];

type DockerAction = (cluster: ComposeCluster, services: readonly string[]) => Promise<() => Promise<unknown>>;

const dockerActions: Readonly<Record<string, DockerAction>> = {
  kill: async (cluster, services) => {
    const ids = await Promise.all(services.map(cluster.containerIdOf));
    await docker('kill', ...ids);
    return () => docker('start', ...ids);
  },
  pause: async (cluster, services) => {
    // A machine container only provides the network namespace, so pause the containers that use it.
    const hostedInstances = instances.filter((instance) =>
      services.includes(`machine-${hostNodeOf(instance)}`),
    );
    const ids = await Promise.all(
      (hostedInstances.length > 0 ? hostedInstances.map(({ name }) => name) : services).map(
        cluster.containerIdOf,
      ),
    );
    await Promise.all(ids.map(untilPausable));
    await docker('pause', ...ids);
    return () => docker('unpause', ...ids);
  },
  disconnect: async (cluster, services) => {
    const { network } = cluster;
    const containers = await Promise.all(services.map((service) => inspectAddress(cluster, service)));
    await Promise.all(containers.map(({ id }) => docker('network', 'disconnect', network, id)));
    return () =>
      Promise.all(containers.map(({ id, ip }) => docker('network', 'connect', '--ip', ip, network, id)));
  },
};

function buildDockerCases({ kind, services, hasOwnNetwork, role }: ContainerType): FaultCase[] {
  const usableActions = Object.entries(dockerActions).filter(
    ([verb]) => hasOwnNetwork || verb !== 'disconnect',
  );
  return usableActions.flatMap(([verb, runAction]) =>
    ['one', 'all'].slice(0, services.length).map((extent) => ({
      name: `${verb}-${kind}-${extent}`,
      inject: async (cluster) => {
        const singleTarget = role ? [(await cluster.kubelab('which', role)).trim()] : services.slice(0, 1);
        const targets = extent === 'all' ? services : singleTarget;
        const subjects = targets.map((service) => `component/${service.replace('machine', 'node')}`);
        const heal = await runAction(cluster, targets);
        // There is no report while history-0 is away.
        return { subjects, heal, hasNextSteps: kind !== 'history' };
      },
    })),
  );
}

/** The arguments of `kubelab chaos inject`. POD stands for one of the three pods of examples/echo.yaml. */
const chaosArgsByName = {
  'power-off': 'power-off node-1',
  'isolate-node': 'isolate node-1',
  'partition-node': 'partition node-1 / * --whole-node',
  'partition-node-one-way': 'partition node-1 / * --whole-node --one-way',
  'pause-node': 'pause node-1 --whole-node',
  'pause-pod-one': 'pause POD',
  'pause-pod-all': 'pause app=echo',
  'kill-pod-one': 'kill POD',
  'kill-pod-all': 'kill app=echo',
  'isolate-pod-one': 'isolate POD',
  'isolate-pod-all': 'isolate app=echo',
  'isolate-from-api': 'isolate app=echo --from api',
  'pod-link': 'pod-link app=echo app=echo --loss 50%',
};

const chaosCases = Object.entries(chaosArgsByName).map(
  ([name, chaosArgs]): FaultCase => ({
    name: `fault-${name}`,
    inject: async ({ kubelab, kubectl }) => {
      const [pod = ''] = (await kubectl('get', 'pods', '-l', 'app=echo', '-o', 'name')).split('\n');
      const { id } = JSON.parse(
        await kubelab('chaos', 'inject', ...chaosArgs.replace('POD', pod).split(' '), '-o', 'json'),
      );
      // A kill does not last, so it has no next step.
      return {
        subjects: [`fault/${id}`],
        hasNextSteps: !name.startsWith('kill'),
        heal: () => kubelab('chaos', 'heal'),
      };
    },
  }),
);

export const faultCases: readonly FaultCase[] = [...containerTypes.flatMap(buildDockerCases), ...chaosCases];

/** One row for each kind of fault. By default, only these run, and the other rows are replayed. */
export const liveRows: readonly string[] = [
  'kill-etcd-raft-one',
  'kill-machine-one',
  'pause-apiserver-all',
  'disconnect-endpoint-one',
  'fault-power-off',
  'fault-partition-node',
  'fault-pause-pod-all',
  'fault-kill-pod-all',
  'fault-isolate-pod-all',
  'fault-pod-link',
];
