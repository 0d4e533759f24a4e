import {
  type Container,
  deepEqual,
  type Pod,
  podResources,
  quantityValue,
  type ResourceRequirements,
} from '@kubelab/api';
import { withPodLimits } from '../containers/unsupported.js';
import type { Allocatable } from '../sources/env.js';
import { isStaticPod } from '../spec.js';

/**
 * The node's part of in-place resize (KEP-1287). A pod has three sets of resource amounts: *desired* in its
 * spec,
 * *allocated* by the node, and *actuated*, which its containers run with. The node allocates a change of the
 * desired amounts when it has room. Until then the resize is Deferred, or Infeasible if the node is too
 * small. Allocated amounts are then actuated container by container.
 */
export interface ResizeProblem {
  readonly reason: 'Deferred' | 'Infeasible';
  readonly message: string;
}

type Resources = Pick<ResourceRequirements, 'limits' | 'requests'>;

interface Allocation {
  /** `namespace/name`. */
  readonly key: string;
  readonly containers: ReadonlyMap<string, Resources>;
  readonly used: PodRequests;
  readonly pendingResize: ResizeProblem | undefined;
}

export interface PodRequests {
  readonly milliCpu: number;
  readonly memoryBytes: number;
}

const restartContainerPolicy = 'RestartContainer';

/**
 * The amounts that the node has allocated to each pod. A restarted kubelet reads them from the pods'
 * statuses, where the previous kubelet reported them.
 */
export class Allocations {
  readonly #allocatable: Allocatable;
  readonly #allocationsByUid = new Map<string, Allocation>();
  readonly #requeue: (key: string) => void;

  /**
   * `requeue` is called for each pod with a Deferred resize when another pod's allocation changes or is
   * released.
   */
  constructor(allocatable: Allocatable, requeue: (key: string) => void) {
    this.#allocatable = allocatable;
    this.#requeue = requeue;
  }

  /**
   * Allocates the pod's desired resources if they fit, and otherwise marks the resize as pending. Returns the
   * pod with the allocated amounts in its spec.
   */
  allocate(pod: Pod): Pod {
    const { uid = '', namespace = 'default', name } = pod.metadata;
    const key = `${namespace}/${name}`;
    const currentAllocation = this.#allocationsByUid.get(uid) ?? this.#initialAllocation(pod, key);
    const differsFromAllocation = ({ name: containerName, resources = {} }: Container) =>
      !deepEqual(currentAllocation.containers.get(containerName) ?? {}, resources);
    if (!resizableContainers(pod).some(differsFromAllocation)) {
      this.#allocationsByUid.set(
        uid,
        currentAllocation.pendingResize === undefined
          ? currentAllocation
          : { ...currentAllocation, pendingResize: undefined },
      );
      return pod;
    }
    const otherPodRequests = [...this.#allocationsByUid]
      .filter(([otherUid]) => otherUid !== uid)
      .map(([, allocation]) => allocation.used);
    const pendingResize = isStaticPod(pod)
      ? infeasibleProblem('In-place resize of static-pods is not supported')
      : findResizeProblem(podRequestsOf(pod), { otherPodRequests, allocatable: this.#allocatable });
    if (pendingResize !== undefined) {
      this.#allocationsByUid.set(uid, { ...currentAllocation, pendingResize });
      return withAmounts(pod, currentAllocation.containers);
    }
    this.#allocationsByUid.set(uid, {
      key,
      containers: amountsOf(pod),
      used: podRequestsOf(pod),
      pendingResize: undefined,
    });
    this.#requeueDeferred(uid);
    return pod;
  }

  /**
   * Records a pod's initial allocation without checking that it fits. The amounts come from the pod's status,
   * or else from its spec. Idempotent.
   */
  adopt(pod: Pod): void {
    const { uid = '', namespace = 'default', name } = pod.metadata;
    if (!this.#allocationsByUid.has(uid))
      this.#allocationsByUid.set(uid, this.#initialAllocation(pod, `${namespace}/${name}`));
  }

  has({ metadata }: Pod): boolean {
    return this.#allocationsByUid.has(metadata.uid ?? '');
  }

  /** The pods that have an allocation, with their requests. */
  *pods(): Iterable<{ readonly uid: string; readonly key: string; readonly used: PodRequests }> {
    for (const [uid, { key, used }] of this.#allocationsByUid) yield { uid, key, used };
  }

  pendingResizeOf(uid: string): ResizeProblem | undefined {
    return this.#allocationsByUid.get(uid)?.pendingResize;
  }

  /** Releases the amounts of a pod that no longer runs. Idempotent. */
  release(uid: string): void {
    if (this.#allocationsByUid.delete(uid)) this.#requeueDeferred(uid);
  }

  #initialAllocation(pod: Pod, key: string): Allocation {
    const containers = reportedAmounts(pod);
    return { key, containers, used: podRequestsOf(withAmounts(pod, containers)), pendingResize: undefined };
  }

  #requeueDeferred(excludedUid: string): void {
    for (const [uid, { key, pendingResize }] of this.#allocationsByUid)
      if (uid !== excludedUid && pendingResize?.reason === 'Deferred') this.#requeue(key);
  }
}

/**
 * Returns the node's allocatable amount of a resource, with CPU in millicores. Resources that are not listed
 * are unlimited.
 */
export function allocatableAmount(allocatable: Allocatable, name: string): number {
  const text = allocatable[name];
  return text === undefined ? Number.POSITIVE_INFINITY : quantityValue(text) * (name === 'cpu' ? 1000 : 1);
}

/** Returns undefined if the node has room. Resources that are not in `allocatable` are unlimited. */
export function findResizeProblem(
  requests: PodRequests,
  node: { readonly otherPodRequests: readonly PodRequests[]; readonly allocatable: Allocatable },
): ResizeProblem | undefined {
  const capacityOf = (name: string) => allocatableAmount(node.allocatable, name);
  const resourceChecks = [
    {
      name: 'cpu',
      requested: requests.milliCpu,
      amountOf: (usage: PodRequests) => usage.milliCpu,
      capacity: capacityOf('cpu'),
    },
    {
      name: 'memory',
      requested: requests.memoryBytes,
      amountOf: (usage: PodRequests) => usage.memoryBytes,
      capacity: capacityOf('memory'),
    },
  ];
  // If both cpu and memory are too large, Kubernetes names memory for Infeasible, but cpu for Deferred.
  const oversizedResource = resourceChecks.filter(({ requested, capacity }) => requested > capacity).at(-1);
  if (oversizedResource !== undefined) {
    const { name, requested, capacity } = oversizedResource;
    return infeasibleProblem(
      `Node didn't have enough capacity: ${name}, requested: ${requested}, capacity: ${capacity}`,
    );
  }
  for (const { name, requested, amountOf, capacity } of resourceChecks) {
    const used = node.otherPodRequests.reduce((sum, usage) => sum + amountOf(usage), 0);
    if (requested + used <= capacity) continue;
    const message = `Node didn't have enough resource: ${name}, requested: ${requested}, used: ${used}, capacity: ${capacity}`;
    return { reason: 'Deferred', message };
  }
  return undefined;
}

function infeasibleProblem(message: string): ResizeProblem {
  return { reason: 'Infeasible', message };
}

/** Returns the requests of a pod. */
export function podRequestsOf({ spec }: Pod): PodRequests {
  if (spec === undefined) return { milliCpu: 0, memoryBytes: 0 };
  const { cpu, memory } = podResources(spec, 'requests');
  return { milliCpu: Math.ceil(quantityValue(cpu) * 1000), memoryBytes: quantityValue(memory) };
}

/** Pod-level resources are tracked as a pseudo-container with this name (KEP-5419). */
const podLevelKey = '';

const resizableContainers = ({ spec }: Pod): Container[] => [
  ...(spec?.containers ?? []),
  ...(spec?.initContainers ?? []),
  ...(spec?.resources === undefined ? [] : [{ name: podLevelKey, resources: spec.resources }]),
];

function amountsOf(pod: Pod): ReadonlyMap<string, Resources> {
  return new Map(resizableContainers(pod).map(({ name, resources }) => [name, resources ?? {}]));
}

/**
 * Returns the amounts in the pod's status. Containers without amounts in the status have those of the spec.
 */
function reportedAmounts(pod: Pod): ReadonlyMap<string, Resources> {
  const { containerStatuses = [], initContainerStatuses = [] } = pod.status ?? {};
  const statusesByName = new Map(
    [...initContainerStatuses, ...containerStatuses].map((containerStatus) => [
      containerStatus.name,
      containerStatus,
    ]),
  );
  return new Map(
    resizableContainers(pod).map(({ name, resources = {} }) => {
      if (name === podLevelKey) return [name, pod.status?.resources ?? resources];
      const { allocatedResources, resources: actuated } = statusesByName.get(name) ?? {};
      if (allocatedResources === undefined || actuated === undefined) return [name, resources];
      const { limits: _desired, ...otherFields } = resources;
      const limits = actuated.limits === undefined ? {} : { limits: actuated.limits };
      return [name, { ...otherFields, ...limits, requests: allocatedResources }];
    }),
  );
}

function withAmounts(pod: Pod, amounts: ReadonlyMap<string, Resources>): Pod {
  const { spec } = pod;
  if (spec === undefined) return pod;
  const withAllocated = <T extends Container>(container: T): T => {
    const containerAmounts = amounts.get(container.name);
    return containerAmounts === undefined || deepEqual(containerAmounts, container.resources ?? {})
      ? container
      : { ...container, resources: containerAmounts };
  };
  const { initContainers } = spec;
  const initContainersField =
    initContainers === undefined ? {} : { initContainers: initContainers.map(withAllocated) };
  return {
    ...pod,
    spec: {
      ...spec,
      resources: amounts.get(podLevelKey),
      containers: spec.containers.map(withAllocated),
      ...initContainersField,
    },
  };
}

/**
 * Returns the resources that a running container has according to its status. For a container that started
 * before the kubelet restarted, this is the only source.
 */
export function actuatedFromStatus(pod: Pod, container: Container): Resources {
  const { containerStatuses = [], initContainerStatuses = [] } = pod.status ?? {};
  const reportedStatus = [...initContainerStatuses, ...containerStatuses].find(
    ({ name }) => name === container.name,
  );
  return reportedStatus?.resources ?? container.resources ?? {};
}

/**
 * Returns how a container gets its allocated amounts: by an update while it runs, or by a
 * restart if its resizePolicy says so.
 */
export function chooseResizeStep(container: Container, actuated: Resources): 'none' | 'update' | 'restart' {
  const changedResources = ['cpu', 'memory'].filter((name) =>
    (['limits', 'requests'] as const).some((kind) => {
      const [allocatedAmount, actuatedAmount] = [container.resources?.[kind]?.[name], actuated[kind]?.[name]];
      return quantityValue(allocatedAmount) !== quantityValue(actuatedAmount);
    }),
  );
  if (changedResources.length === 0) return 'none';
  const policies = container.resizePolicy ?? [];
  const needsRestart = policies.some(
    (policy) =>
      policy.restartPolicy === restartContainerPolicy && changedResources.includes(policy.resourceName),
  );
  return needsRestart ? 'restart' : 'update';
}

/**
 * Like `chooseResizeStep`, but also considers the pod's limits, which apply to containers that set no limits.
 */
export function chooseResizeStepInPod(
  pod: Pod,
  container: Container,
  actuated: { readonly container: Resources; readonly pod: Resources },
): ReturnType<typeof chooseResizeStep> {
  const limits = { ...actuated.pod.limits, ...actuated.container.limits };
  const step = chooseResizeStep(withPodLimits(pod, container), { ...actuated.container, limits });
  if (step !== 'none') return step;
  const isUnchanged =
    chooseResizeStep(container, actuated.container) === 'none' &&
    deepEqual(pod.spec?.resources?.limits, actuated.pod.limits);
  return isUnchanged ? 'none' : 'update';
}
