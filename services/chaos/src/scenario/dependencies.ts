/**
 * The interfaces through which a chaos scenario accesses the cluster, and the error and retry helpers of its
 * steps.
 */
import { ApiError, findKind, type KindInfo, type KubeObject } from '@kubelab/api';
import type { FaultRecord, HealResponse } from '@kubelab/chaos';
import type { Client } from '@kubelab/client';
import type { Tracer } from '@kubelab/telemetry';
import { WireError } from '@kubelab/wire';
import type { World } from '@kubelab/world';
import type { ComponentCalls } from '../component-calls.js';
import type { LiveVerdict } from '../verdict/live-verdict.js';
import type { ObjectName } from './scenario.js';

const attemptsMax = 20;
const retryDelayMs = 500;

/** The engine's methods that scenarios use. */
export interface ChaosControl {
  inject(fault: unknown, options: { origin: 'scenario'; reason?: string }): Promise<FaultRecord>;
  heal(id: string): Promise<HealResponse>;
  list(): readonly FaultRecord[];
  find(id: string): FaultRecord | undefined;
}

export interface ScenarioDependencies {
  readonly world: World;
  readonly client: Client;
  readonly engine: ChaosControl;
  /** The live verdict, which checks the cluster's consistency with test clients. */
  readonly verdict: Pick<LiveVerdict, 'start' | 'stop' | 'status' | 'wroteAfter' | 'raft'>;
  /**
   * Sends a test write to the given etcd member only. Resolves with undefined if the write was acknowledged,
   * or else with the error.
   */
  readonly probeWriteVia: (member: string) => Promise<string | undefined>;
  /** Sends one GET. Resolves with the error, or with undefined on success. */
  readonly httpGet: (target: { host: string; port: number; path: string }) => Promise<string | undefined>;
  /** Resolves with the reason why a component does not respond, or with undefined if it does. */
  readonly pingComponent: (name: string) => Promise<string | undefined>;
  /** Returns the components that are not ready. */
  readonly unreadyComponents: () => Promise<readonly string[]>;
  /** The RPC client for the debug services of the components. */
  readonly calls: Pick<ComponentCalls, 'componentNames' | 'call'>;
  readonly tracer: Pick<Tracer, 'recordStep' | 'nowMs'>;
  /** Issues a server certificate from a new CA, which is unrelated to the cluster CA. */
  readonly issueCertificate: (
    host: string,
  ) => Promise<Readonly<Record<'caPem' | 'certPem' | 'keyPem', string>>>;
}

export class StepFailure extends Error {
  override readonly name = 'StepFailure';
  /** For a failed `expect` or `wait` step: the state that was last observed. */
  readonly observedState: string;
  constructor(message: string, observedState = message) {
    super(message);
    this.observedState = observedState;
  }
}

export function isStepError(error: unknown): error is Error {
  return error instanceof StepFailure || error instanceof ApiError || error instanceof WireError;
}

export function builtInKindOf(object: KubeObject) {
  const [version = '', group = ''] = object.apiVersion.split('/').reverse();
  const kindInfo = findKind({ group, version, kind: object.kind });
  if (kindInfo !== undefined) return kindInfo;
  throw new StepFailure(
    `a scenario cannot apply a ${object.kind} of ${object.apiVersion}: only built-in kinds are supported`,
  );
}

/** Runs `work`, and retries it after retryable API errors, up to `attemptsMax` attempts. */
export async function withRetry<T>(
  world: World,
  work: () => Promise<T>,
  isRetryable = isTransient,
): Promise<T> {
  for (let attempt = 1; ; attempt += 1) {
    try {
      return await work();
    } catch (error) {
      if (!(error instanceof ApiError)) throw error;
      if (!isRetryable(error) || attempt >= attemptsMax) throw error;
    }
    await world.timers.sleep(retryDelayMs);
  }
}

export function isTransient({ code }: ApiError): boolean {
  return code >= 500 || code === 429;
}

export function kindInfoOf({ kind }: Pick<ObjectName, 'kind'>): KindInfo {
  const kindInfo = findKind(kind);
  if (kindInfo === undefined) throw new StepFailure(`the kind ${kind.kind} is unknown`);
  return kindInfo;
}

export function objectNameOf(object: KubeObject): ObjectName {
  const { group, version, kind, namespaced } = builtInKindOf(object);
  const { namespace, name } = object.metadata;
  return { kind: { group, version, kind }, namespace: namespaced ? namespace : undefined, name };
}
