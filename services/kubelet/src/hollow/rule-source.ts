import { type ConfigMap, configMapKind } from '@kubelab/api';
import { type Client, Informer } from '@kubelab/client';
import type { Logger } from '@kubelab/telemetry';
import { UserFileError, type World } from '@kubelab/world';
import { type ParsedRule, parsePodRules } from './pod-rules.js';

/**
 * Each key of this ConfigMap contains a list of pod rules. The lists are joined in the order of their keys.
 */
export const podRulesConfigMap = { namespace: 'kube-system', name: 'pod-rules' } as const;

export interface RuleSourceOptions {
  readonly world: World;
  readonly log: Logger;
  readonly client: Client;
  /**
   * Called once for each invalid list. The list is ignored, and the lists under the other keys still apply.
   */
  readonly onInvalidRules: (configMap: ConfigMap, message: string) => void;
}

/** Watches the ConfigMap with the pod rules, which configure how matching pods behave on simulated nodes. */
export class RuleSource {
  readonly informer: Informer<ConfigMap>;
  readonly #options: RuleSourceOptions;
  #rules: readonly ParsedRule[] = [];
  #revision = 0;

  constructor(options: RuleSourceOptions, onChange: () => void) {
    const { world, log, client } = options;
    const { namespace, name } = podRulesConfigMap;
    const fieldSelector = `metadata.name=${name}`;
    this.#options = options;
    this.informer = new Informer<ConfigMap>(client, configMapKind, { world, log, namespace, fieldSelector });
    this.informer.addHandlers({
      changed: (configMap, oldConfigMap) => {
        const keys = Object.keys(configMap.data ?? {}).sort();
        this.#rules = keys.flatMap((key) => this.#parseRules(configMap, key, oldConfigMap));
        this.#revision = Number(configMap.metadata.resourceVersion);
        onChange();
      },
      deleted: () => {
        this.#rules = [];
        onChange();
      },
    });
  }

  get rules(): readonly ParsedRule[] {
    return this.#rules;
  }

  /** The resourceVersion of the ConfigMap that was read last. */
  get revision(): number {
    return this.#revision;
  }

  #parseRules(configMap: ConfigMap, key: string, oldConfigMap: ConfigMap | undefined): ParsedRule[] {
    const text = configMap.data?.[key] ?? '';
    try {
      return parsePodRules(text);
    } catch (error) {
      if (!(error instanceof UserFileError)) throw error;
      const { namespace, name } = podRulesConfigMap;
      const message = `the key '${key}' of the ConfigMap ${namespace}/${name} is ignored: ${error.message}`;
      if (oldConfigMap?.data?.[key] !== text) this.#options.onInvalidRules(configMap, message);
      return [];
    }
  }
}
