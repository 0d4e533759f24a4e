import type { Node } from '@kubelab/api';
import { currentValueOf, type MaybeLive, onChange } from '@kubelab/wire';
import type { InstanceMetadata, Instances } from '../provider.js';

const providerIdPrefix = 'kubelab://';

/**
 * Tells the cloud node controller which machines exist, based on the list of nodes that kubelab has started.
 * A machine that is removed from the list (`kubelab remove`, or `up
 * --nodes 2` after `--nodes 3`) counts as permanently deleted. An empty list means that the machines are
 * unknown, and none counts as deleted.
 */
export class MachineInstances implements Instances {
  /** Either a fixed list or a live value, which can change at run time. */
  readonly #nodeNames: MaybeLive<readonly string[]>;

  constructor(nodeNames: MaybeLive<readonly string[]>) {
    this.#nodeNames = nodeNames;
  }

  onChange(listener: () => void): () => void {
    return onChange(this.#nodeNames, listener);
  }

  getMetadata({ metadata: { name } }: Node): Promise<InstanceMetadata | undefined> {
    const instanceMetadata = { providerId: `${providerIdPrefix}${name}`, instanceType: 'kubelab' };
    return Promise.resolve(currentValueOf(this.#nodeNames).includes(name) ? instanceMetadata : undefined);
  }

  /**
   * Nodes that are created by hand or by kubeadm have no `kubelab://` provider ID, so they always count as
   * existing.
   */
  exists({ metadata: { name }, spec }: Node): Promise<boolean> {
    const nodeNames = currentValueOf(this.#nodeNames);
    const isRemoved =
      spec?.providerID === `${providerIdPrefix}${name}` && nodeNames.length > 0 && !nodeNames.includes(name);
    return Promise.resolve(!isRemoved);
  }
}
