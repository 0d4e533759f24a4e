import { readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { isKubeObject, type KubeObject, parseDocuments } from '@kubelab/api';
import { run } from '@kubelab/e2e';
import { patchTypes, pathOf } from '@kubelab/e2e/connection';
import type { ApiResult, Kubelet, PatchType, Request, Session, SnapshotOptions } from './contract.js';
import type { Api } from './plane/api.js';
import type { Mirror } from './plane/mirror.js';
import { type Transcript, timeoutMarker } from './transcript/differences.js';
import { Mask } from './transcript/mask.js';
import { buildSnapshot } from './transcript/snapshot.js';
import { WriteTracker } from './write-tracker.js';

/**
 * `settle` returns after this many polls without a change. Together they must last over a second, because
 * Kubernetes batches Job and EndpointSlice updates for that long.
 */
const quietPollsNeeded = 6;
const pollIntervalMs = 200;
const settlePollsMax = 150;
/** The exit code of a program that run() has killed after its timeout. */
const timeoutExitCode = 124;

export interface SessionContext {
  readonly api: Api;
  /** A local cache of the control plane's objects, which also knows the order in which they appeared. */
  readonly mirror: Mirror;
  readonly kubelet: Kubelet;
  readonly kubectlPath: string;
  readonly kubeconfig: string;
  readonly auditLog: string;
  readonly namespace: string;
  /** Whether the object belongs to this scenario. */
  owns(object: KubeObject): boolean;
}

/**
 * Runs a scenario's steps on one control plane, and records the responses in a transcript, so that Kubernetes
 * and kubelab can be compared.
 */
export class RecordingSession implements Session {
  readonly namespace: string;
  readonly kubelet: Kubelet;
  readonly #context: SessionContext;
  readonly #writeTracker: WriteTracker;
  /** Replaces values that vary between runs, such as UIDs and template hashes, with placeholders. */
  readonly #mask = new Mask();
  /** Values are masked at the end, when all hashes are known. */
  readonly #records: { readonly label: string; readonly getMaskedValue: () => unknown }[] = [];
  readonly #stopListening: () => void;
  #changeCount = 0;

  constructor(context: SessionContext) {
    this.#context = context;
    this.#writeTracker = new WriteTracker(context.api);
    this.namespace = context.namespace;
    this.kubelet = context.kubelet;
    this.#stopListening = context.mirror.listen((object) => {
      if (!context.owns(object)) return;
      this.#changeCount += 1;
      this.#mask.observe(object);
    });
  }

  /** Rereads the objects that the scenario wrote, and records how they have changed since. */
  async recordFinalState(): Promise<void> {
    await this.settle();
    for (const [title, changes] of await this.#writeTracker.rereadObjects())
      this.record(`at the end, ${title}`, changes);
  }

  finish(): Transcript {
    this.#stopListening();
    const labelCounts = new Map<string, number>();
    const entries = this.#records.map((record) => {
      const label = this.#mask.maskText(record.label);
      const count = (labelCounts.get(label) ?? 0) + 1;
      labelCounts.set(label, count);
      return [count === 1 ? label : `${label} (${count})`, record.getMaskedValue() ?? null];
    });
    // Drops undefined fields, so that a transcript equals its saved form.
    return JSON.parse(JSON.stringify(Object.fromEntries(entries)));
  }

  record(label: string, value: unknown): void {
    const copy = structuredClone(value);
    this.#records.push({ label, getMaskedValue: () => this.#mask.maskValue(copy) });
  }

  auditEvents(): Record<string, unknown>[] {
    const lines = readFileSync(this.#context.auditLog, 'utf8').split('\n').slice(0, -1);
    // Kubernetes adds latency annotations to requests that took more than half a second.
    return lines.map((line) =>
      JSON.parse(line, (key, value) => (key.includes('.latency.') ? undefined : value)),
    );
  }

  async kubectl(args: string | readonly string[], input = ''): Promise<void> {
    const { kubectlPath, kubeconfig } = this.#context;
    const argv = typeof args === 'string' ? args.split(' ') : args;
    const env = { KUBECONFIG: kubeconfig, KUBECACHEDIR: join(dirname(kubeconfig), 'cache'), KUBERC: 'off' };
    const { code, stdout, stderr } = await run(kubectlPath, ['-n', this.namespace, ...argv], { env, input });
    if (code === timeoutExitCode) this.record(`until kubectl ${argv.join(' ')} ends`, timeoutMarker);
    const getMaskedValue = () => ({
      code,
      stdout: this.#mask.maskOutput(stdout),
      stderr: this.#mask.maskOutput(stderr),
    });
    this.#records.push({ label: `kubectl ${argv.join(' ')}`, getMaskedValue });
  }

  async request(request: Request): Promise<ApiResult> {
    const { method = 'GET', path, label = `${method} ${path}`, select = (response) => response } = request;
    const { response: apiResult, changedCounters } = await this.#writeTracker.send(request);
    if (isKubeObject(apiResult.body) && apiResult.body.metadata.generateName !== undefined)
      this.#mask.observe(apiResult.body);
    this.record(label, select(apiResult));
    if (changedCounters !== undefined) this.record(`moved by ${label}`, changedCounters.join(', '));
    return apiResult;
  }

  async create(...objects: readonly (object | string)[]): Promise<void> {
    for (const body of objects.flatMap((objectOrYaml) =>
      typeof objectOrYaml === 'string' ? parseDocuments(objectOrYaml) : objectOrYaml,
    )) {
      if (!isKubeObject(body)) throw new Error(`not an object of the API: ${JSON.stringify(body)}`);
      const { namespace = this.namespace, name, generateName } = body.metadata;
      const path = pathOf(await this.#context.api.resourceFor(body), namespace);
      await this.#write({ label: `create ${body.kind}/${name ?? generateName}`, method: 'POST', path, body });
    }
  }

  async patch(target: string, body: unknown, type: PatchType = 'merge'): Promise<void> {
    const path = `${await this.#pathOf(target)}?fieldManager=compare`;
    const headers = { 'content-type': patchTypes[type] };
    await this.#write({ label: `patch ${target}`, method: 'PATCH', path, body, headers });
  }

  async delete(target: string, body?: object): Promise<void> {
    await this.#write({
      label: `delete ${target}`,
      method: 'DELETE',
      path: await this.#pathOf(target),
      body,
    });
  }

  async get<T extends KubeObject>(target: string): Promise<T | undefined> {
    return this.#context.api.sendOrThrow<T>({ path: await this.#pathOf(target) }, [404]);
  }

  async list<T extends KubeObject>(resource: string, labelSelector = ''): Promise<T[]> {
    const { api, mirror } = this.#context;
    const path = `${await this.#pathOf(resource)}?${new URLSearchParams({ labelSelector })}`;
    const list = await api.sendOrThrow<{ items: T[] }>({ path });
    return list?.items.sort((a, b) => mirror.ordinalOf(a) - mirror.ordinalOf(b)) ?? [];
  }

  async until(label: string, condition: () => Promise<unknown>, timeoutMs = 30_000): Promise<void> {
    const deadlineMs = performance.now() + timeoutMs;
    while (!(await condition())) {
      if (performance.now() > deadlineMs) return this.record(`until ${label}`, timeoutMarker);
      await sleep(pollIntervalMs);
    }
    this.record(`until ${label}`, true);
  }

  async settle(): Promise<void> {
    for (let pollCount = 0, quietPollCount = 0; quietPollCount < quietPollsNeeded; pollCount += 1) {
      if (pollCount === settlePollsMax) return this.record('until nothing changes', timeoutMarker);
      const changesBefore = this.#changeCount;
      await this.#context.mirror.refresh();
      await sleep(pollIntervalMs);
      // This request only serves to make each poll take longer on a busy machine, where the controllers are
      // slower too.
      await this.get('namespaces/default');
      quietPollCount = this.#changeCount === changesBefore ? quietPollCount + 1 : 0;
    }
  }

  async snapshot(label: string, { nondeterministic = [] }: SnapshotOptions = {}): Promise<void> {
    await this.settle();
    const objects = this.#context.mirror.objects().filter(this.#context.owns);
    this.#records.push({ label, getMaskedValue: () => buildSnapshot(objects, this.#mask, nondeterministic) });
  }

  /**
   * A successful response is not recorded, because it races with controllers. The next snapshot records the
   * object instead.
   */
  async #write(request: Request): Promise<void> {
    await this.request({
      ...request,
      select: (response) => (response.code < 300 ? { ...response, body: null } : response),
    });
  }

  async #pathOf(target: string): Promise<string> {
    const [resource = '', ...rest] = target.split('/');
    return [pathOf(await this.#context.api.findResource(resource), this.namespace), ...rest].join('/');
  }
}
