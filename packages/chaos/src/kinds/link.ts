import { parseCommaList, splitTargets } from '../arguments.js';
import type { LinkDisturbance } from '../effect.js';
import type { FaultType, WithDuration } from '../fault-type.js';
import { FaultError, faultLimits } from '../fields.js';
import { formField } from '../form.js';
import { formatBandwidth, formatDuration, formatRate } from '../quantities.js';
import { arraySchema, booleanSchema, durationSchema, rateSchema, stringSchema } from '../schema.js';

/**
 * Disturbs messages that `from` sends to `to`; `*` means every component. Loss, duplication and reordering
 * affect only datagrams, such as Raft messages. Requests, responses and streams use a connection, so they
 * keep their order and only arrive late, like over TCP, which retransmits lost segments.
 */
export interface LinkFault extends WithDuration, LinkDisturbance {
  readonly kind: 'link';
  readonly from: string;
  readonly to: string;
  /**
   * Affects only messages of these kinds, named as in `kubelab trace`: `AppendEntries`, `watch pods`,
   * `store.txn`. By default, all messages are affected.
   */
  readonly messages?: readonly string[];
}

/**
 * Defines this fault for the chaos engine, the CLI and the dashboard. `durationSchema` appends sample values
 * after "Examples:".
 */
export const linkFaultType: FaultType<LinkFault> = {
  kind: 'link',
  parse(fields) {
    const blocked = fields.readFlag('blocked');
    const messages = fields.readNames('messages', faultLimits.messagesMax);
    const disturbance: LinkDisturbance = {
      ...fields.readDuration('delay', { max: faultLimits.delayMsMax }),
      ...fields.readDuration('jitter', { max: faultLimits.delayMsMax }),
      ...fields.readRate('lossRate'),
      ...fields.readRate('duplicateRate'),
      ...fields.readRate('reorderRate'),
      ...fields.readBandwidth(),
      ...(blocked ? { blocked } : {}),
    };
    const from = fields.readLinkEndpoint('from');
    const to = fields.readLinkEndpoint('to');
    if (from === to && from !== '*') throw new FaultError(fields.pathOf('to'), `${to} has no link to itself`);
    if (Object.keys(disturbance).length === 0)
      throw new FaultError(
        fields.pathOf('blocked'),
        'this fault has no effect: set delay, jitter, lossRate, duplicateRate, reorderRate, bandwidth or blocked',
      );
    return { kind: 'link', from, to, ...disturbance, ...(messages === undefined ? {} : { messages }) };
  },
  describe: (fault) => `link ${fault.from} -> ${fault.to}: ${describeDisturbance(fault)}`,
  effects({ kind, from: senders, to: receivers, durationMs, messages, ...disturbance }, cluster) {
    const resolveEndpoint = (endpoint: string, field: string) =>
      endpoint === '*' ? cluster.instanceNames : cluster.instances(endpoint, field);
    const candidateLinks = resolveEndpoint(senders, 'from').flatMap((from) =>
      resolveEndpoint(receivers, 'to').flatMap((to) => (from === to ? [] : { from, to })),
    );
    const fault = messages === undefined ? disturbance : { ...disturbance, kinds: messages };
    return cluster
      .faultableLinks(candidateLinks, 'to')
      .map(({ from, to }) => ({ kind, at: from, to, fault }));
  },
  scope: { text: ({ from, to }) => `${from} -> ${to}`, requiredTargets: ({ from, to }) => [from, to] },
  crdProperties: {
    from: stringSchema(
      "For a link: the sender; '*' means every component. Between pods: db-0, shop/app=db or shop/*. For isolate: api.",
    ),
    to: stringSchema("For a link: the receiver; '*' means every component. Between pods: the other pods."),
    delay: durationSchema(
      'For link, dns, podDelay, podLink and api: the delay of each message, response or request. Examples:',
    ),
    jitter: durationSchema(
      'For link and podLink: an additional random delay, up to this duration. Examples:',
    ),
    lossRate: rateSchema(
      'For link and podLink: the fraction of messages or packets that are lost, from 0 to 1.',
    ),
    duplicateRate: rateSchema('For a link: the fraction of datagrams, from 0 to 1.'),
    reorderRate: rateSchema('For a link: the fraction of datagrams, from 0 to 1.'),
    bandwidth: stringSchema('For link and podLink: the bandwidth limit, such as 64KB/s or 1MiB/s.'),
    blocked: booleanSchema('For a link: all messages are lost, or those listed in `messages`.'),
    messages: arraySchema(
      { type: 'string' },
      faultLimits.messagesMax,
      'For a link: affects only these kinds of messages, such as AppendEntries or watch pods.',
    ),
  },
  crdRules: [
    { rule: "self.kind != 'link' || (has(self.from) && has(self.to))", message: 'a link needs from and to' },
  ],
  command: {
    options: [
      ['--drop <kinds>', 'link: drop messages of these kinds, such as AppendEntries', 'list'],
      [
        '--messages <kinds>',
        'link: apply the other options only to these message kinds, such as "watch pods"',
        'list',
      ],
      ['--block', 'link: drop all messages'],
      [
        '--delay <time>',
        'link, dns, pod-delay, pod-link, api: delay messages, responses or requests by this duration',
      ],
      ['--jitter <time>', 'link, pod-link: add a random delay of up to this duration'],
      ['--loss <rate>', 'link, pod-link: fraction of messages or packets to drop, such as 5% or 0.05'],
      ['--duplicate <rate>', 'link: fraction of Raft datagrams to duplicate'],
      ['--reorder <rate>', 'link: fraction of datagrams to deliver out of order'],
      ['--bandwidth <rate>', 'link, pod-link: bandwidth limit, such as 64KB/s'],
    ],
    examples: [
      "link etcd-raft-0 '*' --drop AppendEntries",
      'link apiserver node-1 --messages "watch pods" --delay 2s',
    ],
    toFields(positionals, { drop, messages, block, delay, jitter, bandwidth, loss, duplicate, reorder }) {
      const [from, to] = splitTargets(positionals.join(' '));
      const rates = { lossRate: loss, duplicateRate: duplicate, reorderRate: reorder };
      const blocked = drop !== undefined || block === true;
      return { from, to, delay, jitter, bandwidth, ...rates, messages: drop ?? messages, blocked };
    },
  },
  dashboardForm: {
    title: 'Link',
    description: 'Messages from one component to another are dropped, delayed or throttled.',
    fields: [
      { name: 'from', label: 'From', type: 'link-end', initialValue: 'etcd-raft-0' },
      { name: 'to', label: 'To', type: 'link-end', initialValue: '*' },
      formField.number('delayMs', 'Delay', 'ms'),
      formField.number('jitterMs', 'Jitter', 'ms'),
      {
        ...formField.number('lossPercent', 'Loss', '%'),
        toFaultFields: (enteredText) => ({ lossRate: Number(enteredText) * 0.01 }),
      },
      {
        ...formField.number('bandwidthKib', 'Bandwidth', 'KiB/s'),
        toFaultFields: (enteredText) => ({ bandwidthBytesPerSecond: Number(enteredText) * 1_024 }),
      },
      {
        ...formField.text('messages', 'Only these messages', 'AppendEntries, watch pods'),
        toFaultFields: (enteredText) => ({ messages: parseCommaList(enteredText) }),
      },
      formField.flag('blocked', 'Block'),
    ],
    submitButtonLabel: () => 'Break the link',
  },
};

function describeDisturbance(fault: LinkFault): string {
  const { messages } = fault;
  const effectTexts = [
    fault.blocked === true ? (messages === undefined ? 'nothing passes' : 'dropped') : undefined,
    fault.delayMs === undefined ? undefined : `${formatDuration(fault.delayMs)} late`,
    fault.jitterMs === undefined ? undefined : `up to ${formatDuration(fault.jitterMs)} of jitter`,
    fault.lossRate === undefined ? undefined : `${formatRate(fault.lossRate)} lost`,
    fault.duplicateRate === undefined ? undefined : `${formatRate(fault.duplicateRate)} duplicated`,
    fault.reorderRate === undefined ? undefined : `${formatRate(fault.reorderRate)} reordered`,
    fault.bandwidthBytesPerSecond === undefined ? undefined : formatBandwidth(fault.bandwidthBytesPerSecond),
  ].filter((effect) => effect !== undefined);
  return `${messages === undefined ? '' : `${messages.join(', ')} `}${effectTexts.join(', ')}`;
}
