import type { Effect } from '../effect.js';
import type { FaultType, WithDuration } from '../fault-type.js';
import { formField } from '../form.js';
import {
  allAddresses,
  blockControllerManagerLinks,
  componentsOnNodeNetwork,
  hostNetworkWarnings,
  proxyCutEffects,
  requireCapability,
  resolveInstances,
} from '../lookup-results.js';
import { requireValidTarget } from '../placement-target.js';
import { booleanSchema } from '../schema.js';

/**
 * Simulates a power loss: the node stops responding, and then its processes are killed. Healing the fault
 * boots the node again.
 */
export interface PowerOffFault extends WithDuration {
  readonly kind: 'powerOff';
  readonly target: string;
  /** Also undoes unsynced writes, on volumes whose StorageClass has `powerLoss: "true"`. */
  readonly dropUnsynced?: boolean;
}

export const powerOffFaultType: FaultType<PowerOffFault> = {
  kind: 'powerOff',
  parse: (fields) => ({
    kind: 'powerOff',
    target: requireValidTarget(fields.readRaw('target'), fields.pathOf('target'), ['nodes']),
    ...(fields.readFlag('dropUnsynced') ? { dropUnsynced: true } : {}),
  }),
  describe: ({ target, dropUnsynced }) =>
    `power off ${target}${dropUnsynced ? ' and drop unsynced writes' : ''}`,
  lookups: ({ target }) => ({ targets: [target], needsNodeFacts: true }),
  effects({ target, dropUnsynced }, cluster) {
    const nodes = resolveInstances(cluster, target);
    // This collects the nodes' address ranges, and throws if a node cannot drop packets (the capability
    // `cut`).
    const ranges = nodes.flatMap((node) => requireCapability(cluster, node, 'cut').ranges);
    // In each effect, `at` names the affected component. `silencedBy` names the kubelet that must cut the
    // network before that component is killed.
    const effectsOnNode = (node: string): Effect[] => [
      { kind: 'node', at: node, fault: { action: 'powerOff', ...(dropUnsynced && { dropUnsynced }) } },
      ...blockControllerManagerLinks(cluster, node),
      ...componentsOnNodeNetwork(cluster, node).map(
        (component): Effect => ({
          kind: 'down',
          at: component,
          wholeNode: component === node,
          killed: true,
          silencedBy: node,
        }),
      ),
    ];
    return [
      ...nodes.flatMap(effectsOnNode),
      ...proxyCutEffects(cluster, { from: { ranges }, to: allAddresses }, false),
    ];
  },
  warnings: ({ target, dropUnsynced }, cluster) => [
    ...(dropUnsynced ? [] : ['writes that were not synced to disk survive, unlike in a real power loss']),
    ...resolveInstances(cluster, target).flatMap((node) => hostNetworkWarnings(cluster, node)),
  ],
  crdProperties: {
    dropUnsynced: booleanSchema(
      'For a power-off: volumes of a StorageClass with powerLoss lose their unsynced writes.',
    ),
  },
  command: {
    options: [['--drop-unsynced', 'power-off: lose unsynced writes on volumes of a class with powerLoss']],
    examples: ['power-off node-of/role=primary --duration 1m', 'power-off zone=a'],
    toFields: (positionals, { dropUnsynced }) => ({ target: positionals.join(' '), dropUnsynced }),
  },
  dashboardForm: {
    title: 'Power off',
    description:
      'The node stops responding without closing its connections, and its pods die. Healing the fault boots it again.',
    fields: [
      formField.text('target', 'Node', 'node-1, node-of/role=primary or zone=a', 'node-1'),
      formField.flag('dropUnsynced', 'Drop unsynced writes'),
    ],
    submitButtonLabel: ({ target }) => `Power off ${target}`,
  },
};
