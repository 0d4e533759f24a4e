import { configMapKind, type KubeObject, secretKind } from '@kubelab/api';
import { Informer } from '@kubelab/client';
import { printable } from '@kubelab/telemetry';
import { credentialVariables, SecretMask } from '@kubelab/telemetry/redaction';
import { isRecord, listOf, propertiesOf, valueAt } from '@kubelab/world/helpers';
import type { FailoverTest } from './contract.js';
import { allObjectsOf, podTemplateOf } from './install/objects.js';
import { namespacesOf } from './scope/inventory.js';
import { retryWhileUnavailable, type Session } from './session.js';

/** Such a Secret holds a compressed copy of a release, whose own Secrets are collected anyway. */
const helmReleaseType = 'helm.sh/release.v1';
/** When the cache of masked texts is full, it is emptied. */
const cachedTextsMax = 50_000;

/**
 * Collects the values of all Secrets of the application under test, and masks them in everything that the
 * test prints or saves. A value stays known after its Secret is changed or deleted. Variables that are named
 * like a credential count as Secrets.
 *
 * Every report and progress line passes through mask(). A program's output first passes through
 * maskOutput(), before it is truncated or quoted.
 */
export class ApplicationSecrets {
  readonly #values = new Set<string>();
  readonly #names = new Set<string>();
  /** The values that each ConfigMap key has had, by `CONFIGMAP/KEY`. */
  readonly #settings = new Map<string, Set<string>>();
  /** The ConfigMap keys from which a pod reads a credential. */
  readonly #credentialKeys = new Set<string>();
  readonly #maskedTexts = new Map<string, string>();
  #secretMask: SecretMask | undefined;

  constructor(test?: FailoverTest) {
    if (test === undefined) return;
    for (const object of allObjectsOf(test)) this.add(object);
    for (const name of namespacesOf(test)) this.#names.add(name);
    this.#addVariables(test.client?.template);
  }

  /** Accepts objects of any kind, also before the API server has validated them. */
  add(object: KubeObject): void {
    const { kind, metadata, data, stringData } = object;
    const template = podTemplateOf(object);
    for (const item of [metadata, ...listOf(valueAt(template, 'spec', 'containers'))])
      this.#names.add(String(valueAt(item, 'name')));
    this.#addVariables(template);
    if (kind === 'ConfigMap') {
      for (const [key, value] of Object.entries(propertiesOf(data)))
        this.#addSetting(`${metadata.name}/${key}`, String(value));
    }
    if (kind !== 'Secret' || object.type === helmReleaseType) return;
    for (const value of Object.values(propertiesOf(stringData))) this.#addValue(String(value ?? ''));
    for (const value of Object.values(propertiesOf(data)))
      this.#addValue(Buffer.from(String(value ?? ''), 'base64').toString());
  }

  /** Follows the application's namespaces while `work` runs. Rejects if their Secrets cannot be read. */
  async watch<T>(session: Session, work: () => Promise<T>): Promise<T> {
    const { world, telemetry } = session.host.createWireContext('kubelab');
    const createdNamespaces = allObjectsOf(session.test).flatMap(({ kind, metadata }) =>
      kind === 'Namespace' ? metadata.name : (metadata.namespace ?? []),
    );
    const informers: Informer<KubeObject>[] = [];
    try {
      for (const namespace of new Set([...namespacesOf(session.test), ...createdNamespaces])) {
        for (const kind of [secretKind, configMapKind]) {
          const add = (object: KubeObject): void => this.add({ ...object, kind: kind.kind });
          // An informer would retry a refused request forever, and leave the values unmasked.
          await retryWhileUnavailable(session, async () =>
            (await session.api.for(kind).list({ namespace })).items.forEach(add),
          );
          const informer = new Informer(session.api, kind, { world, log: telemetry.log, namespace });
          informers.push(informer);
          informer.addHandlers({ changed: add });
          informer.start();
        }
      }
      return await work();
    } finally {
      for (const informer of informers) informer.stop();
    }
  }

  /** Also escapes control characters. */
  readonly maskOutput = (text: string): string => printable(this.#currentMask().maskOutput(text));

  /** Returns a copy of a text, or of plain data, in which every string is masked. */
  mask<T>(data: T): T {
    const visit = (value: unknown): unknown => {
      if (typeof value === 'string') return this.#maskSentence(value);
      if (Array.isArray(value)) return value.map(visit);
      if (!isRecord(value)) return value;
      return Object.fromEntries(Object.entries(value).map(([name, field]) => [name, visit(field)]));
    };
    return visit(data) as T;
  }

  /** The report is rebuilt after each row, so most texts have been masked before. */
  #maskSentence(text: string): string {
    const secretMask = this.#currentMask();
    const masked = this.#maskedTexts.get(text) ?? secretMask.maskSentence(text);
    if (this.#maskedTexts.size >= cachedTextsMax) this.#maskedTexts.clear();
    this.#maskedTexts.set(text, masked);
    return masked;
  }

  #currentMask(): SecretMask {
    this.#secretMask ??= new SecretMask([...this.#values], (text) =>
      [...this.#names].some((name) => name.includes(text)),
    );
    return this.#secretMask;
  }

  #addVariables(template: unknown): void {
    const { values, sources } = credentialVariables(template);
    for (const value of values) this.#addValue(value);
    for (const source of sources) {
      const { name, key } = propertiesOf(valueAt(source, 'configMapKeyRef'));
      this.#credentialKeys.add(`${name}/${key}`);
      for (const value of this.#settings.get(`${name}/${key}`) ?? []) this.#addValue(value);
    }
  }

  #addSetting(key: string, value: string): void {
    this.#settings.set(key, (this.#settings.get(key) ?? new Set<string>()).add(value));
    if (this.#credentialKeys.has(key)) this.#addValue(value);
  }

  #addValue(value: string): void {
    if (value.trim() === '' || this.#values.has(value)) return;
    this.#values.add(value);
    this.#secretMask = undefined;
    this.#maskedTexts.clear();
  }
}
