import type { FaultType } from '../fault-type.js';
import { FaultError, faultLimits } from '../fields.js';
import { input } from '../form.js';
import type { PodLinkFault, PodSet } from '../pod-fault.js';
import { describePodSet } from '../pod-set.js';
import { formatBandwidth, formatDuration, formatRate } from '../quantities.js';
import { flag } from '../schema.js';
import { podsByNode, siteOf } from '../site.js';
import { trafficEffects } from '../traffic.js';
import { argumentFields, parseEnds, podEnds, podScope } from './pod-network.js';

const targetOf = (pods: PodSet) => `pod/${describePodSet(pods)}`;

export const podLink: FaultType<PodLinkFault> = {
  kind: 'podLink',
  parse(fields) {
    const ends = parseEnds(fields);
    const disturbance = {
      ...fields.duration('delay', { most: faultLimits.delayMsMax }),
      ...fields.duration('jitter', { most: faultLimits.delayMsMax }),
      ...fields.rate('lossRate'),
      ...fields.bandwidth(),
      ...(fields.flag('reset') ? { reset: true } : {}),
    };
    if (Object.values(disturbance).some(Boolean)) return { kind: 'podLink', ...ends, ...disturbance };
    throw new FaultError(
      fields.path('lossRate'),
      'this fault has no effect: set delay, jitter, lossRate, bandwidth or reset',
    );
  },
  describe(fault) {
    const { delayMs, jitterMs, lossRate, bandwidthBytesPerSecond: bandwidth, reset } = fault;
    const effects = [
      delayMs && `${formatDuration(delayMs)} late`,
      jitterMs && `up to ${formatDuration(jitterMs)} of jitter`,
      lossRate && `${formatRate(lossRate)} lost`,
      bandwidth && formatBandwidth(bandwidth),
      reset && 'connections are reset',
    ];
    return `pods ${podScope.text(fault)}: ${effects.filter(Boolean).join(', ')}`;
  },
  lookups: ({ from, to }) => ({ targets: [from, to].map(targetOf), inspects: true }),
  effects(fault, cluster) {
    const pin = (set: PodSet) => {
      const pods = siteOf(cluster).pods(targetOf(set));
      podsByNode(cluster, pods, 'cut'); // Refuses pods whose packets cannot be filtered.
      return { uids: pods.map(({ uid }) => uid) };
    };
    const ends = { from: pin(fault.from), to: pin(fault.to) };
    if (new Set([...ends.from.uids, ...ends.to.uids]).size > 1)
      return trafficEffects(fault, cluster.names, ends);
    throw new FaultError('fault.to', `must select different pods than ${describePodSet(fault.from)}`);
  },
  scope: podScope,
  properties: { reset: flag('For podLink: resets TCP connections when they send data.') },
  command: {
    options: [['--reset', 'pod-link: reset TCP connections when they send data']],
    examples: ['pod-link role=primary app=db --loss 10% --jitter 50ms'],
    fields: (words, options) =>
      argumentFields(
        'pod-link',
        words.map((word) => word.replace(/^pod\//, '')),
        options,
      ),
  },
  form: {
    title: 'Pod link',
    about:
      'Packets between two sets of pods are dropped, delayed or throttled, or their connections are reset.',
    fields: [
      ...podEnds,
      { ...input.number('lossPercent', 'Loss', '%', '10'), read: (typed) => ({ lossRate: `${typed}%` }) },
      input.number('delayMs', 'Delay', 'ms'),
      input.number('jitterMs', 'Jitter', 'ms'),
      input.text('bandwidth', 'Bandwidth', '64KB/s'),
      input.flag('reset', 'Reset connections'),
      input.flag('oneWay', 'Only packets from the first'),
    ],
    submitText: () => 'Degrade the link',
  },
};
