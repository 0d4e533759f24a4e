import type { Handle, Plugin } from '../framework/contract.js';
import { balancedAllocation } from './balanced-allocation.js';
import { declaredFeatures } from './declared-features.js';
import { defaultBinder } from './default-binder.js';
import { defaultPreemption } from './default-preemption.js';
import { dynamicResources } from './dynamic-resources.js';
import { imageLocality } from './image-locality.js';
import { interPodAffinity } from './inter-pod-affinity.js';
import { nodeAffinity } from './node-affinity.js';
import { nodeName } from './node-name.js';
import { nodePorts } from './node-ports.js';
import { nodeUnschedulable } from './node-unschedulable.js';
import * as args from './plugin-args.js';
import { prioritySort } from './priority-sort.js';
import { resourcesFit } from './resources-fit.js';
import { schedulingGates } from './scheduling-gates.js';
import { taintToleration } from './taint-toleration.js';
import { topologySpread } from './topology-spread.js';
import { volumeBinding } from './volume-binding.js';
import { volumeLimits } from './volume-limits.js';
import { volumeRestrictions } from './volume-restrictions.js';
import { volumeZone } from './volume-zone.js';

/**
 * Creates a plugin. `args` comes from the profile's pluginConfig, and is undefined if the plugin has no entry
 * there.
 */
export type PluginFactory = (args: args.Args, handle: Handle) => Plugin;

/** All plugins in the order in which the default profile runs them, with Kubernetes' weights. */
export const allPlugins: readonly {
  readonly name: string;
  readonly weight?: number;
  readonly create: PluginFactory;
}[] = [
  { name: 'SchedulingGates', create: schedulingGates },
  { name: 'PrioritySort', create: prioritySort },
  { name: 'NodeUnschedulable', create: nodeUnschedulable },
  { name: 'NodeName', create: nodeName },
  { name: 'TaintToleration', weight: 3, create: taintToleration },
  {
    name: 'NodeAffinity',
    weight: 2,
    create: (pluginArgs) => nodeAffinity(args.parseNodeAffinityArgs(pluginArgs)),
  },
  { name: 'NodePorts', create: nodePorts },
  {
    name: 'NodeResourcesFit',
    weight: 1,
    create: (pluginArgs) => resourcesFit(args.parseResourcesFitArgs(pluginArgs)),
  },
  { name: 'VolumeRestrictions', create: (_pluginArgs, handle) => volumeRestrictions(handle) },
  { name: 'NodeVolumeLimits', create: (_pluginArgs, handle) => volumeLimits(handle) },
  {
    name: 'VolumeBinding',
    create: (pluginArgs, handle) => volumeBinding(args.parseVolumeBindingArgs(pluginArgs), handle),
  },
  { name: 'VolumeZone', create: (_pluginArgs, handle) => volumeZone(handle) },
  {
    name: 'PodTopologySpread',
    weight: 2,
    create: (pluginArgs, handle) => topologySpread(args.parseTopologySpreadArgs(pluginArgs), handle),
  },
  {
    name: 'InterPodAffinity',
    weight: 2,
    create: (pluginArgs, handle) => interPodAffinity(args.parseInterPodAffinityArgs(pluginArgs), handle),
  },
  { name: 'DynamicResources', create: (_pluginArgs, handle) => dynamicResources(handle) },
  { name: 'NodeDeclaredFeatures', create: declaredFeatures },
  {
    name: 'DefaultPreemption',
    create: (pluginArgs, handle) => defaultPreemption(args.parsePreemptionArgs(pluginArgs), handle),
  },
  {
    name: 'NodeResourcesBalancedAllocation',
    weight: 1,
    create: (pluginArgs) => balancedAllocation(args.parseBalancedAllocationArgs(pluginArgs)),
  },
  { name: 'ImageLocality', weight: 1, create: imageLocality },
  { name: 'DefaultBinder', create: (_pluginArgs, handle) => defaultBinder(handle) },
];
