import type { ClientObserver, ObservedRequest } from '@kubelab/apiserver';
import { actionOf, isWrite, keyOf, type Recorder, resourceOf } from '@kubelab/checker/objects';
import type { StageRecord } from './contract.js';
import type { Injector } from './injector.js';

export interface ObserverDependencies {
  readonly recorder: Recorder;
  /** Returns the injector, if its plan belongs to the current stage. */
  injector(): Injector | undefined;
  isUserDone(): boolean;
  note(text: string): void;
}

/** Records the writes and watches of the components, and lets the injector act on the writes. */
export class ComponentObserver {
  readonly stages: StageRecord[] = [];
  readonly watchedResources = new Map<string, Set<string>>();
  readonly #dependencies: ObserverDependencies;
  readonly #writeCounts = new Map<string, number>();
  readonly #writes = new WeakMap<
    ObservedRequest,
    { readonly ordinal: number; readonly isUserDone: boolean }
  >();

  constructor(dependencies: ObserverDependencies) {
    this.#dependencies = dependencies;
  }

  beginStage(): StageRecord {
    const record = { writes: [], notifiedResources: new Map(), recreatableObjects: [] };
    this.stages.push(record);
    this.#writeCounts.clear();
    return record;
  }

  observerFor(host: string): ClientObserver {
    const { recorder, injector, isUserDone, note } = this.#dependencies;
    return {
      onRequest: (request) => {
        if (request.verb === 'watch') addTo(this.watchedResources, host, resourceOf(request));
        if (!isWrite(request) || recorder.recordRequest(request) === undefined) return;
        const ordinal = (this.#writeCounts.get(host) ?? 0) + 1;
        this.#writeCounts.set(host, ordinal);
        this.#writes.set(request, { ordinal, isUserDone: isUserDone() });
        injector()?.beforeWrite(host, ordinal, request);
      },
      onResponse: (request, response) => {
        const write = this.#writes.get(request);
        if (write === undefined) return undefined;
        const target = recorder.recordResponse(request, response);
        const action = actionOf(request);
        const key = keyOf(target ?? { ...request, resource: resourceOf(request) });
        note(`${host} #${write.ordinal} ${action} ${key}${target ? '' : ` (${response.code}, no effect)`}`);
        if (target !== undefined) this.stages.at(-1)?.writes.push({ host, action, target, ...write });
        return injector()?.afterWrite(host, request, target && response.object?.metadata.uid);
      },
      onEvent: (watch) => {
        const resources = this.stages.at(-1)?.notifiedResources;
        if (resources !== undefined) addTo(resources, host, resourceOf(watch));
      },
    };
  }
}

function addTo(sets: Map<string, Set<string>>, key: string, value: string): void {
  sets.set(key, (sets.get(key) ?? new Set<string>()).add(value));
}
