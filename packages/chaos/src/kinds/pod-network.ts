import { ArgumentError, type FaultOptions } from '../arguments.js';
import type { FaultType } from '../fault-type.js';
import { FaultError, type Fields, faultLimits } from '../fields.js';
import { input } from '../form.js';
import type { PodDelayFault, PodNetworkFault, PodPartitionFault } from '../pod-fault.js';
import { describePodSet, parsePodSet } from '../pod-set.js';
import { formatDuration } from '../quantities.js';
import { trafficCarriers, trafficEffects } from '../traffic.js';

type PartitionOrDelay = PodPartitionFault | PodDelayFault;

export const podEnds = [
  input.text('from', 'Between these pods', 'db-0, shop/app=db or shop/*'),
  input.text('to', 'And these', 'app=db'),
];

export const podScope: NonNullable<FaultType<PodNetworkFault>['scope']> = {
  text: ({ from, to, oneWay }) => [from, to].map(describePodSet).join(oneWay === true ? ' -> ' : ' <-> '),
  needs: ({ kind }) => [trafficCarriers[kind].component],
};

const betweenPods: Pick<FaultType<PartitionOrDelay>, 'describe' | 'effects' | 'scope'> = {
  describe: describePodNetworkFault,
  effects: (fault, { names }) => trafficEffects(fault, names),
  scope: podScope,
};

export const podPartition: FaultType<PartitionOrDelay> = {
  ...betweenPods,
  kind: 'podPartition',
  parse: (fields) => parsePodNetworkFault('podPartition', fields),
  rules: [
    {
      rule: "!(self.kind in ['podPartition', 'podDelay', 'podLink']) || (has(self.from) && has(self.to))",
      message: 'a fault between pods needs from and to, such as db-0 and shop/app=db',
    },
  ],
  command: {
    examples: ['pod-partition db-0 app=db --duration 30s'],
    fields: (words, options) => argumentFields('pod-partition', words, options),
  },
  form: {
    title: 'Pod partition',
    about: 'Nothing passes between two sets of pods. Name a pod, or select pods by their labels.',
    fields: [...podEnds, input.flag('oneWay', 'Only connections from the first')],
    submitText: () => 'Separate the pods',
  },
};

export const podDelay: FaultType<PartitionOrDelay> = {
  ...betweenPods,
  kind: 'podDelay',
  parse: (fields) => parsePodNetworkFault('podDelay', fields),
  rules: [
    { rule: "self.kind != 'podDelay' || has(self.delay)", message: 'podDelay needs a delay, such as 200ms' },
  ],
  command: {
    examples: ['pod-delay shop/app=web shop/app=db --delay 200ms'],
    fields(words, options) {
      const isLink = ['loss', 'jitter', 'bandwidth', 'reset'].some((name) => options[name] !== undefined);
      return { ...argumentFields('pod-delay', words, options), ...(isLink ? { kind: 'podLink' } : {}) };
    },
  },
  form: {
    title: 'Pod delay',
    about: 'Data between two sets of pods arrives late, in each direction.',
    fields: [
      ...podEnds,
      input.number('delayMs', 'Delay', 'ms', '200'),
      input.flag('oneWay', 'Only data from the first'),
    ],
    submitText: () => 'Delay the data',
  },
};

export function argumentFields(command: string, words: readonly string[], options: FaultOptions): object {
  const [from, to, ...more] = words.filter((word) => word !== '/');
  if (to === undefined || more.length > 0)
    throw new ArgumentError(`${command} needs two sets of pods, such as: db-0 shop/app=db`);
  const { loss, from: _isolatedFrom, ...others } = options;
  return { from, to, lossRate: loss, ...others };
}

export function parseEnds(fields: Fields): Pick<PodNetworkFault, 'from' | 'to' | 'oneWay'> {
  const from = parsePodSet(fields.take('from'), fields.path('from'));
  const to = parsePodSet(fields.take('to'), fields.path('to'));
  if (from.name !== undefined && from.name === to.name && from.namespace === to.namespace)
    throw new FaultError(fields.path('to'), `must select different pods than ${describePodSet(from)}`);
  return { from, to, ...(fields.flag('oneWay') ? { oneWay: true } : {}) };
}

function parsePodNetworkFault(kind: PartitionOrDelay['kind'], fields: Fields): PartitionOrDelay {
  const ends = parseEnds(fields);
  if (kind === 'podPartition') return { kind, ...ends };
  const { delayMs } = fields.duration('delay', { least: 1, most: faultLimits.delayMsMax });
  if (delayMs === undefined) throw new FaultError(fields.path('delay'), 'must be a duration such as 200ms');
  return { kind, ...ends, delayMs };
}

function describePodNetworkFault(fault: PartitionOrDelay): string {
  const ends = [fault.from, fault.to].map(describePodSet);
  const isOneWay = fault.oneWay === true;
  if (fault.kind === 'podPartition') return `partition pods ${ends.join(isOneWay ? ' -x-> ' : ' | ')}`;
  return `pods ${ends.join(isOneWay ? ' -> ' : ' <-> ')}: ${formatDuration(fault.delayMs)} late`;
}
