import type { KubeObject } from '@kubelab/api';

/**
 * A script that runs once on Kubernetes and once on kubelab. It asserts nothing: the session records the
 * responses, and the two transcripts are compared. A scenario must therefore be deterministic.
 */
export interface Scenario {
  /** A unique DNS label, which is also the name of the scenario's namespace. */
  readonly name: string;
  /** The controllers and scheduler plugins that the scenario exercises, by kubelab's names. */
  readonly covers?: readonly string[];
  /**
   * Scenarios usually run concurrently, with one large node `node-0`, and see only their namespace and the
   * cluster-scoped objects whose names contain the namespace name. An exclusive scenario runs by itself,
   * starts without nodes, and also sees all new cluster-wide objects and their Events.
   */
  readonly exclusive?: boolean;
  /**
   * The scenario waits for timers of 20 s or more, or sends thousands of requests. `--brief` leaves it out.
   */
  readonly slow?: boolean;
  /**
   * Set if kubelab intentionally differs from Kubernetes in this scenario. The value is the first cell of the
   * matching row in docs/reference/differences.md.
   */
  readonly divergence?: string;
  /**
   * The steps as text, if the source of `run` does not contain them. `--reuse` hashes this text to detect
   * that the scenario has changed.
   */
  readonly steps?: string;
  /** While the scenario runs, new nodes get their pod CIDRs from this range. Only for exclusive scenarios. */
  readonly podRange?: string;
  run(session: Session): Promise<void>;
}

/**
 * A scenario's access to one control plane. A resource is a plural (`pods`, `events.events.k8s.io`), and a
 * target is `RESOURCE/NAME`. A refused request is recorded and does not throw.
 */
export interface Session {
  readonly namespace: string;
  readonly kubelet: Kubelet;
  /**
   * Runs kubectl in the namespace, and records its output and exit code. If `args` is a string, it is split
   * at spaces.
   */
  kubectl(args: string | readonly string[], stdin?: string): Promise<void>;
  /** Sends any request, and records the code, the warnings and the body. */
  request(request: Request): Promise<ApiResult>;
  /** Creates objects, given as values or YAML. Records the status codes, errors and warnings. */
  create(...objects: readonly (object | string)[]): Promise<void>;
  /** The target may have a subresource: `deployments/web/scale`. The default type is `merge`. */
  patch(target: string, patch: unknown, type?: PatchType): Promise<void>;
  /** `options` are DeleteOptions. */
  delete(target: string, options?: object): Promise<void>;
  /** Not recorded. */
  get<T extends KubeObject = KubeObject>(target: string): Promise<T | undefined>;
  /** Returns objects in the order of their creation. Not recorded. */
  list<T extends KubeObject = KubeObject>(resource: string, labelSelector?: string): Promise<T[]>;
  /** Waits for the condition, by default for at most 30 s, and records whether it came true. */
  until(label: string, condition: () => Promise<unknown>, limitMs?: number): Promise<void>;
  /** Waits until no object of the scenario has changed for 1.2 s. Longer timers need `until`. */
  settle(): Promise<void>;
  /** Settles, and records the scenario's objects with their managedFields, and its Events. */
  snapshot(label: string, options?: SnapshotOptions): Promise<void>;
  /**
   * Returns the events of the audit log so far, as testing/compare/audit-policy.yaml selects them. Not
   * recorded.
   */
  auditEvents(): Record<string, unknown>[];
  /** Records a value that the scenario has computed, such as the number of pods in each zone. */
  record(label: string, value: unknown): void;
}

export interface SnapshotOptions {
  /**
   * Data to omit because it differs even between two runs of Kubernetes: a field (`Pod.spec.nodeName`; a path
   * passes through lists), the Events of a reason (`Event:Scheduled`) or a kind (`EndpointSlice`).
   */
  readonly nondeterministic?: readonly string[];
}

export type PatchType = 'merge' | 'strategic' | 'json' | 'apply';

export interface Request {
  /** Default: the method and the path. */
  readonly label?: string;
  /** Default: GET. */
  readonly method?: string;
  readonly path: string;
  /** A string is sent as it is, and any other value as JSON. */
  readonly body?: unknown;
  /** Names in lower case, such as `content-type`, `accept` and `impersonate-user`. */
  readonly headers?: Readonly<Record<string, string>>;
  /** Selects the part of the response that is recorded. */
  readonly select?: (response: ApiResult) => unknown;
}

export interface ApiResult {
  readonly code: number;
  readonly warnings: readonly string[];
  /** The parsed JSON, or the raw text if the body is not JSON. */
  readonly body: unknown;
}

/**
 * A fake kubelet, used with both control planes. It renews the nodes' Leases, starts bound pods and removes
 * deleted ones. A pod's state is `ready`, unless an image is named after another state (`image: unready`,
 * `image: failed:2`).
 */
export interface Kubelet {
  /**
   * Registers a ready node, and waits until it is schedulable. `patch` is a merge patch of the default Node.
   */
  addNode(name: string, patch?: object): Promise<void>;
  /** In the state `silent`, the node stops renewing its Lease and updating its pods. */
  setNode(name: string, state: 'ready' | 'unready' | 'silent'): Promise<void>;
  setPod(name: string, state: PodState, details?: { exitCode?: number; restarts?: number }): Promise<void>;
  /** While `hold` is true, deleted pods of the scenario stay terminating. */
  holdTermination(hold: boolean): Promise<void>;
}

export const podStates = ['pending', 'unready', 'ready', 'succeeded', 'failed'] as const;
export type PodState = (typeof podStates)[number];
