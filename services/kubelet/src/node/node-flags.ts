import { parseQuantity } from '@kubelab/api';
import { FlagError, type Flags } from '@kubelab/component';
import { type NodeTaint, parseTaint } from './taints.js';

/** The kubelet flags that customize its Node object. */
export const nodeFlags = {
  'node-labels': { kind: 'list', description: 'labels of a new Node: KEY=VALUE,...', default: '' },
  'register-with-taints': {
    kind: 'list',
    description: 'taints of a new Node: KEY=VALUE:EFFECT,...',
    default: '',
  },
  'node-cpu': {
    kind: 'string',
    description: "the node's CPU capacity, if it differs from the machine's",
    default: '',
  },
  'node-memory': {
    kind: 'string',
    description: "the node's memory capacity, if it differs from the machine's",
    default: '',
  },
} as const;

/** Extra labels and taints for the Node, and capacity values that replace those of the machine. */
export interface NodeOverrides {
  readonly labels: Readonly<Record<string, string>>;
  readonly taints: readonly NodeTaint[];
  readonly capacity: Readonly<Record<string, string>>;
}

/** Throws FlagError if a label, taint or quantity is malformed. */
export function readNodeFlags(flags: Flags<typeof nodeFlags>): NodeOverrides {
  const labels = flags['node-labels'].map((text): [string, string] => {
    const [, key, value] = /^([^=]+)=(.*)$/.exec(text) ?? [];
    if (key === undefined || value === undefined)
      throw new FlagError(`--node-labels: '${text}' is not KEY=VALUE`);
    return [key, value];
  });
  const taints = flags['register-with-taints'].map((text) => {
    const taint = parseTaint(text);
    if (typeof taint === 'string') throw new FlagError(`--register-with-taints: ${taint}`);
    return taint;
  });
  const capacity = (['cpu', 'memory'] as const).flatMap((resource): [string, string][] => {
    const text = flags[`node-${resource}`];
    if (text === '') return [];
    const quantity = parseQuantity(text);
    if (quantity === undefined || quantity.nanos <= 0n)
      throw new FlagError(`--node-${resource} must be a quantity above 0, not '${text}'`);
    return [[resource, quantity.text]];
  });
  return { labels: Object.fromEntries(labels), taints, capacity: Object.fromEntries(capacity) };
}
