import { isKubeObject, isObject } from '@kubelab/api';
import { isSampled, type Span, type Traceparent, type Tracer } from '@kubelab/telemetry';
import type { Clock } from '@kubelab/world';
import { keyOf } from '../informer.js';
import type { ApiRequest } from '../transport.js';

/** The oldest change is dropped beyond this number. */
const changesMax = 2_048;
/** A write counts as a reaction to a change only within this time. */
const reactionMs = 10_000;
const uidPattern = /[0-9a-f]{8}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12}/g;
/** Captures the namespace, the resource and the name. */
const apiPath = /^\/(?:api|apis\/[^/]+)\/[^/]+(?:\/namespaces\/([^/]+))?\/([^/]+)(?:\/([^/]+))?/;
const decoder = new TextDecoder();

interface Change {
  readonly span: Span;
  readonly atMs: number;
  /** The program has written the object's status, so the next event is assumed to come from that write. */
  awaitsEcho?: boolean;
}

/**
 * Continues traces through a program that does not propagate them. A write is assumed to react to the latest
 * change of an object that it names: by its path, or by a uid in its body. So a Binding follows its pod, and
 * a new ReplicaSet its owner. Uids are plain text in protobuf, too. The change of an object also counts for
 * its owners, whose status follows it.
 */
export class InferredTraces {
  readonly #tracer: Tracer;
  readonly #clock: Clock;
  readonly #spanName: string;
  /** By uid, and by `RESOURCE NAMESPACE/NAME`. A span is recorded only if a write follows. */
  readonly #changes = new Map<string, Change>();

  constructor(tracer: Tracer, clock: Clock, program: string) {
    this.#tracer = tracer;
    this.#clock = clock;
    this.#spanName = `${program} reacts (inferred)`;
  }

  /** Notes a chunk of the watch at `path`, with whole lines of JSON, as the program receives it. */
  received(path: string, bytes: Uint8Array, trace: Traceparent | undefined): void {
    const resource = apiPath.exec(path)?.[2];
    // Leases are skipped: each renewal would continue the previous renewal's trace forever.
    if (!isSampled(trace) || resource === 'leases') return;
    for (const line of decoder.decode(bytes).split('\n')) {
      const event: unknown = line.startsWith('{"type":') ? JSON.parse(line) : undefined;
      if (!isObject(event) || !isKubeObject(event.object)) continue;
      const span = this.#tracer.start(this.#spanName, 'internal', trace);
      if (span === undefined) continue;
      const key = keyOf(event.object);
      span.set('k8s.object', key);
      const change = { span, atMs: this.#clock.monotonicMs() };
      const { uid = '', ownerReferences = [] } = event.object.metadata;
      for (const owner of ownerReferences) this.#remember(owner.uid, change);
      const before = this.#changes.get(`${resource} ${key}`);
      if (before?.awaitsEcho === true) before.awaitsEcho = false;
      else for (const name of [`${resource} ${key}`, uid]) this.#remember(name, change);
    }
  }

  /** Returns the trace that a request continues, if there is one. */
  of({ method, path, body }: ApiRequest): Traceparent | undefined {
    if (method === 'GET' || this.#changes.size === 0) return undefined;
    const [, namespace, resource, name] = apiPath.exec(path) ?? [];
    const key = `${resource} ${namespace === undefined ? '' : `${namespace}/`}${name}`;
    const sinceMs = this.#clock.monotonicMs() - reactionMs;
    const [latest] = [key, ...(decoder.decode(body).match(uidPattern) ?? [])]
      .flatMap((named) => this.#changes.get(named) ?? [])
      .filter(({ atMs }) => atMs >= sinceMs)
      .sort((a, b) => b.atMs - a.atMs);
    const change = this.#changes.get(key);
    if (change !== undefined && path.endsWith('/status')) change.awaitsEcho = true;
    latest?.span.end();
    return latest?.span.traceparent;
  }

  #remember(key: string, change: Change): void {
    this.#changes.delete(key);
    this.#changes.set(key, change);
    const [oldest] = this.#changes.keys();
    if (oldest !== undefined && this.#changes.size > changesMax) this.#changes.delete(oldest);
  }
}
