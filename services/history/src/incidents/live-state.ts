import { ApiError, isReady, type Node, nodeKind, type Pod, podKind } from '@kubelab/api';
import type { Client } from '@kubelab/client';
import { debugMethods } from '@kubelab/component';
import { WireError } from '@kubelab/wire';
import type { Sources } from '../recorder.js';
import type { Condition } from './model/conditions.js';
import { is } from './model/events.js';
import { componentKindOf, isComponentKind } from './model/names.js';

const callOptions = { deadlineMs: 2_000 };

/** Asks the running cluster about an incident's open conditions. An instance serves one round of checks. */
export class LiveState {
  readonly #sources: Sources;
  readonly #client: Client;
  readonly #readiness = new Map<string, Promise<boolean>>();

  constructor(sources: Sources, client: Client) {
    this.#sources = sources;
    this.#client = client;
  }

  /** Whether the cluster shows that the problem is over. Without a response, the result is false. */
  async refutes(condition: Condition): Promise<boolean> {
    try {
      return await this.#check(condition);
    } catch (error) {
      if (error instanceof ApiError || error instanceof WireError) return false;
      throw error;
    }
  }

  async #check({ type, name, onset }: Condition): Promise<boolean> {
    switch (type) {
      case 'down':
      case 'paused':
        return this.#isReady(name);
      case 'unresponsive':
        // A disconnected history-0 still reaches itself.
        return !isComponentKind(name, 'history') && this.#isReady(name);
      case 'deposed':
      case 'leaderUnknown':
        return (await this.#isReady(name)) && this.#hasInstanceInRole('etcd-raft', 'leader');
      case 'noLeader':
        return this.#hasInstanceInRole('etcd-raft', 'leader');
      case 'leaseVacant':
        return this.#hasInstanceInRole(componentKindOf(onset.instance) ?? '', 'active');
      case 'stalled': {
        const status = await this.#statusOf(name);
        return status !== undefined && !status.conditions?.some(({ stall }) => stall);
      }
      case 'nodeUndetected':
      case 'nodeNotReady':
      case 'evictionPending':
        return this.#isNodeReady(name);
      case 'podUnavailable':
        return this.#isPodSettled(name, is(onset, 'pod.evicted'));
      // The others follow from the conditions above, or end with their process, or are watched continuously.
      default:
        return false;
    }
  }

  #isReady(name: string): Promise<boolean> {
    const ask = async () => {
      const client = this.#connectionTo(name);
      // The supervisor has no debug service, and is ready as soon as it listens.
      return (
        client !== undefined && (name === 'supervisor' || client.call(debugMethods.ready, null, callOptions))
      );
    };
    const result = this.#readiness.get(name) ?? ask();
    this.#readiness.set(name, result);
    return result;
  }

  async #hasInstanceInRole(kind: string, role: string): Promise<boolean> {
    for (const { name } of this.#sources.list())
      if (isComponentKind(name, kind) && (await this.#statusOf(name))?.role === role)
        return this.#isReady(name);
    return false;
  }

  async #statusOf(name: string) {
    return this.#connectionTo(name)?.call(debugMethods.status, null, callOptions);
  }

  #connectionTo(name: string) {
    return this.#sources.list().find((source) => source.name === name && source.client.connected)?.client;
  }

  /** history-0 has the permission to list objects, but not to get them. */
  async #isNodeReady(name: string): Promise<boolean> {
    if (!(await this.#isReady(name))) return false;
    const { items } = await this.#client
      .for<Node>(nodeKind)
      .list({ fieldSelector: `metadata.name=${name}` }, callOptions);
    return items.some(isReady);
  }

  /** A pod that no longer exists needs nothing more, unless it is still waiting for a replacement. */
  async #isPodSettled(key: string, needsReplacement: boolean): Promise<boolean> {
    const [namespace = '', name] = key.split('/');
    const pods = this.#client.for<Pod>(podKind);
    const [pod] = (await pods.list({ namespace, fieldSelector: `metadata.name=${name}` }, callOptions)).items;
    if (pod === undefined)
      return !needsReplacement || this.#hasInstanceInRole('controller-manager', 'active');
    return (
      pod.metadata.deletionTimestamp === undefined &&
      isReady(pod) &&
      this.#isNodeReady(pod.spec?.nodeName ?? '')
    );
  }
}
