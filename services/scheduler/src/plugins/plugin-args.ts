// Parses and validates the args of each plugin in a KubeSchedulerConfiguration.

import type { NodeAffinity, NodeSelectorRequirement, NodeSelectorTerm } from '@kubelab/api';
import type { ConfigReader } from '../config/reader.js';
import type { PreemptionArgs } from './default-preemption.js';
import type { InterPodAffinityArgs } from './inter-pod-affinity.js';
import type { ResourceWeight } from './resource-usages.js';
import type { ResourcesFitArgs, ScoringStrategy } from './resources-fit.js';
import type { TopologySpreadArgs } from './topology-spread.js';
import type { VolumeBindingArgs } from './volume-binding.js';

/** The value of pluginConfig[].args for a plugin. */
export type Args = ConfigReader | undefined;

const typeMetaFields = ['apiVersion', 'kind'] as const;
const operators = ['In', 'NotIn', 'Exists', 'DoesNotExist', 'Gt', 'Lt'] as const;

function parseResourceWeights(reader: ConfigReader): ResourceWeight[] {
  return reader.list().map((item) => ({
    name: item.allowFields('name', 'weight').field('name').string(),
    weight: item.field('weight').optional((weight) => weight.integerInRange(1, 100)) ?? 1,
  }));
}

export function parseResourcesFitArgs(args: Args): ResourcesFitArgs {
  if (args === undefined) return {};
  args.allowFields(...typeMetaFields, 'ignoredResources', 'ignoredResourceGroups', 'scoringStrategy');
  return {
    ignoredResources: args.field('ignoredResources').strings(),
    ignoredResourceGroups: args.field('ignoredResourceGroups').strings(),
    scoringStrategy: args.field('scoringStrategy').optional(parseScoringStrategy),
  };
}

function parseScoringStrategy(reader: ConfigReader): ScoringStrategy {
  reader.allowFields('type', 'resources', 'requestedToCapacityRatio');
  const shape = reader.field('requestedToCapacityRatio').field('shape');
  const type = reader.field('type').oneOf(['LeastAllocated', 'MostAllocated', 'RequestedToCapacityRatio']);
  const points = parseShape(shape);
  if (type === 'RequestedToCapacityRatio' && points === undefined) shape.fail('at least one point is needed');
  return {
    type,
    resources: reader.field('resources').optional(parseResourceWeights),
    shape: points,
  };
}

/** Parses the `shape` field: the points of a piecewise linear function from utilization to score. */
function parseShape(shape: ConfigReader): ScoringStrategy['shape'] {
  const points = shape.list().map((point) => ({
    utilization: point.field('utilization').integerInRange(0, 100),
    score: point.field('score').integerInRange(0, 10),
  }));
  const isSorted = points.every((point, index) => point.utilization > (points[index - 1]?.utilization ?? -1));
  if (!isSorted) shape.fail('utilization values must be sorted in increasing order');
  return points.length === 0 ? undefined : points;
}

export function parseBalancedAllocationArgs(args: Args): { readonly resources?: readonly ResourceWeight[] } {
  const resources = args
    ?.allowFields(...typeMetaFields, 'resources')
    .field('resources')
    .optional(parseResourceWeights);
  return resources === undefined ? {} : { resources };
}

export function parseNodeAffinityArgs(args: Args): { readonly addedAffinity?: NodeAffinity } {
  const affinityReader = args?.allowFields(...typeMetaFields, 'addedAffinity').field('addedAffinity');
  if (affinityReader === undefined || affinityReader.isAbsent) return {};
  const requiredReader = affinityReader.field('requiredDuringSchedulingIgnoredDuringExecution');
  const preferredReader = affinityReader.field('preferredDuringSchedulingIgnoredDuringExecution');
  return {
    addedAffinity: {
      requiredDuringSchedulingIgnoredDuringExecution: requiredReader.optional((selector) => ({
        nodeSelectorTerms: selector.field('nodeSelectorTerms').list().map(parseNodeSelectorTerm),
      })),
      preferredDuringSchedulingIgnoredDuringExecution: preferredReader.list().map((term) => ({
        weight: term.field('weight').integerInRange(1, 100),
        preference: parseNodeSelectorTerm(term.field('preference')),
      })),
    },
  };
}

function parseNodeSelectorTerm(reader: ConfigReader): NodeSelectorTerm {
  const parseRequirements = (listReader: ConfigReader) =>
    listReader.list().map(
      (entry): NodeSelectorRequirement => ({
        key: entry.field('key').string(),
        operator: entry.field('operator').oneOf(operators),
        values: entry.field('values').strings(),
      }),
    );
  return {
    matchExpressions: parseRequirements(reader.field('matchExpressions')),
    matchFields: parseRequirements(reader.field('matchFields')),
  };
}

export function parseInterPodAffinityArgs(args: Args): InterPodAffinityArgs {
  if (args === undefined) return {};
  args.allowFields(...typeMetaFields, 'hardPodAffinityWeight', 'ignorePreferredTermsOfExistingPods');
  return {
    hardPodAffinityWeight: args
      .field('hardPodAffinityWeight')
      .optional((field) => field.integerInRange(0, 100)),
    ignorePreferredTermsOfExistingPods: args
      .field('ignorePreferredTermsOfExistingPods')
      .optional((field) => field.boolean()),
  };
}

export function parseTopologySpreadArgs(args: Args): TopologySpreadArgs {
  if (args === undefined) return {};
  args.allowFields(...typeMetaFields, 'defaultConstraints', 'defaultingType');
  const listReader = args.field('defaultConstraints');
  const constraints = listReader.list().map((entry) => ({
    maxSkew: entry.field('maxSkew').integerInRange(1, 2 ** 31 - 1),
    topologyKey: entry.field('topologyKey').string(),
    whenUnsatisfiable: entry.field('whenUnsatisfiable').oneOf(['DoNotSchedule', 'ScheduleAnyway']),
  }));
  const type =
    args.field('defaultingType').optional((field) => field.oneOf(['System', 'List'] as const)) ??
    ('System' as const);
  if (type === 'System' && constraints.length > 0)
    listReader.fail('defaultingType List is needed with constraints');
  return { defaultingType: type, defaultConstraints: constraints };
}

export function parsePreemptionArgs(args: Args): PreemptionArgs {
  if (args === undefined) return {};
  args.allowFields(...typeMetaFields, 'minCandidateNodesPercentage', 'minCandidateNodesAbsolute');
  return {
    minCandidateNodesPercentage: args
      .field('minCandidateNodesPercentage')
      .optional((field) => field.integerInRange(0, 100)),
    minCandidateNodesAbsolute: args
      .field('minCandidateNodesAbsolute')
      .optional((field) => field.integerInRange(0, 2 ** 31 - 1)),
  };
}

export function parseVolumeBindingArgs(args: Args): VolumeBindingArgs {
  const seconds = args
    ?.allowFields(...typeMetaFields, 'bindTimeoutSeconds', 'shape')
    .field('bindTimeoutSeconds')
    .optional((field) => field.integerInRange(0, 86_400));
  return { bindTimeoutSeconds: seconds, shape: args?.field('shape').optional(parseShape) };
}
