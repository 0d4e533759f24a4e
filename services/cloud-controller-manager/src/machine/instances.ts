import type { Node } from '@kubelab/api';
import { currentOf, type MayChange, onChange } from '@kubelab/wire';
import type { InstanceMetadata, Instances } from '../provider.js';

const scheme = 'kubelab://';

/**
 * The machines of kubelab's own nodes. A machine that is removed from the list (`kubelab remove`, or `up
 * --nodes 2` after `--nodes 3`) is gone for good. An empty list means that the machines are not known.
 */
export class MachineInstances implements Instances {
  readonly #names: MayChange<readonly string[]>;

  constructor(names: MayChange<readonly string[]>) {
    this.#names = names;
  }

  onChange(listener: () => void): () => void {
    return onChange(this.#names, listener);
  }

  metadata({ metadata: { name } }: Node): Promise<InstanceMetadata | undefined> {
    const found = { providerId: `${scheme}${name}`, instanceType: 'kubelab' };
    return Promise.resolve(currentOf(this.#names).includes(name) ? found : undefined);
  }

  /**
   * Nodes that are created by hand or by kubeadm have no provider ID of this provider, so they always count
   * as existing.
   */
  exists({ metadata: { name }, spec }: Node): Promise<boolean> {
    const names = currentOf(this.#names);
    const isGone = spec?.providerID === `${scheme}${name}` && names.length > 0 && !names.includes(name);
    return Promise.resolve(!isGone);
  }
}
