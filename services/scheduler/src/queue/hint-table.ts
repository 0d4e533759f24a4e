import type { Plugin, QueueingHint } from '../framework/contract.js';
import type { PodInfo } from '../framework/pod-info.js';
import type { Profile } from '../framework/profile.js';
import type { ClusterEvent, EventKind } from './cluster-event.js';

/**
 * Indexes a profile's queueing hints by plugin and event kind (KEP-4247). The scheduling queue uses the table
 * to decide whether a cluster event should requeue a pod that a plugin rejected.
 */
export class HintTable {
  readonly #hintsByPlugin = new Map<string, Map<EventKind, QueueingHint[]>>();
  /** Plugins that declare no hints. Every event requeues the pods that these plugins rejected. */
  readonly #pluginsWithoutHints = new Set<string>();

  constructor({ plugins }: Profile) {
    const uniquePlugins = new Set<Plugin>(Object.values(plugins).flat());
    for (const { name, queueingHints } of uniquePlugins) {
      if (queueingHints === undefined) {
        this.#pluginsWithoutHints.add(name);
        continue;
      }
      const hintsByKind = new Map<EventKind, QueueingHint[]>();
      for (const hint of queueingHints)
        for (const kind of hint.eventKinds) hintsByKind.set(kind, [...(hintsByKind.get(kind) ?? []), hint]);
      this.#hintsByPlugin.set(name, hintsByKind);
    }
  }

  /**
   * Returns whether the plugin handles this kind of event at all. This is a cheap check before the hints are
   * evaluated for a pod.
   */
  handlesKind(plugin: string, kind: EventKind): boolean {
    return this.#pluginsWithoutHints.has(plugin) || this.#hintsByPlugin.get(plugin)?.has(kind) === true;
  }

  shouldRequeue(plugin: string, info: PodInfo, event: ClusterEvent): boolean {
    if (this.#pluginsWithoutHints.has(plugin)) return true;
    const hints = this.#hintsByPlugin.get(plugin)?.get(event.kind) ?? [];
    return hints.some((hint) => hint.shouldRequeue?.(info, event) ?? true);
  }
}
