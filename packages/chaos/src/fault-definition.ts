import { dnsAnswers } from './contract.js';
import { faultGroup, faultVersion } from './fault-object.js';
import { faultLimits } from './fields.js';
import { apiFaultProperties, apiFaultRules } from './kinds/api.js';
import { podNetworkFaultRules } from './kinds/pod-network.js';
import { faultKinds } from './parse-fault.js';
import { flag, list, rate, text, time, whole } from './schema.js';

const spec = {
  type: 'object',
  required: ['kind'],
  description:
    'The fault, its duration and its schedule. The spec cannot change: delete the object, which heals the fault, and create another one.',
  'x-kubernetes-validations': [
    {
      rule: 'self == oldSelf',
      message: 'a fault cannot change: delete it, which heals it, and create another one',
    },
    { rule: "self.kind != 'partition' || has(self.groups)", message: 'a partition has groups' },
    { rule: "self.kind != 'link' || (has(self.from) && has(self.to))", message: 'a link has from and to' },
    {
      rule: "self.kind in ['partition', 'link', 'podKill', 'podPartition', 'podDelay', 'api'] || has(self.target)",
      message: 'this kind of fault needs a target: an instance, a kind, leader, or active scheduler',
    },
    {
      rule: `self.kind != 'podKill' || !has(self.count) || self.count <= ${faultLimits.podsMax}`,
      message: `a fault deletes at most ${faultLimits.podsMax} pods`,
    },
    ...podNetworkFaultRules,
    ...apiFaultRules,
  ],
  properties: {
    kind: { type: 'string', enum: [...faultKinds], description: 'The kind of fault.' },
    target: text('An instance (etcd-raft-1, node-2), a kind (apiserver), leader, or active scheduler.'),
    duration: time('The fault heals after this time. Examples:'),
    reason: text('A note that is stored with the fault.'),
    wholeNode: flag('For processes: affects the kubelet, the kube-proxy and the pods of the node.'),
    groups: list(
      list({ type: 'string' }, faultLimits.namesMax, 'Components that can reach each other.'),
      faultLimits.groupsMax,
      'For a partition.',
    ),
    oneWay: flag(
      'For a partition: only messages from the first group to the others are lost. Between pods: only from `from` to `to`.',
    ),
    from: text(
      "For a link: the sender; '*' means every component. Between pods: db-0, shop/app=db or shop/*.",
    ),
    to: text("For a link: the receiver; '*' means every component. Between pods: the other pods."),
    delay: time('For link, dns, podDelay and api: the delay of each message, answer or request. Examples:'),
    jitter: time('For a link: a random delay in addition, up to this time. Examples:'),
    lossRate: rate('For a link: the share of lost messages, from 0 to 1.'),
    duplicateRate: rate('For a link: the share of datagrams, from 0 to 1.'),
    reorderRate: rate('For a link: the share of datagrams, from 0 to 1.'),
    bandwidth: text('For a link: the limit, such as 64KB/s or 1MiB/s.'),
    blocked: flag('For a link: all messages are lost, or those listed in `messages`.'),
    messages: list(
      { type: 'string' },
      faultLimits.messagesMax,
      'For a link: affects only these kinds of messages, such as AppendEntries or watch pods.',
    ),
    fsyncDelay: time('For a disk: each sync takes this much longer. Examples:'),
    full: flag('For a disk: no space is left.'),
    answer: {
      type: 'string',
      enum: [...dnsAnswers],
      description: 'For a DNS server: replaces its answers.',
    },
    names: list({ type: 'string' }, faultLimits.namesMax, 'For a DNS server: affects only these names.'),
    skew: time('For a clock: sets it ahead by this time, or behind if the time begins with -. Examples:'),
    namespace: text('For pods: their namespace. For api: only requests in this namespace.'),
    selector: text('For pods: a label selector such as app=web.'),
    name: text('For a pod: its name. For api: only objects with this name; a final * matches any rest.'),
    count: whole(1, 'For pods: how many are deleted. For api: how many requests are hit; all if absent.'),
    ...apiFaultProperties,
    schedule: {
      type: 'object',
      description: 'If absent, the fault is injected once, immediately.',
      properties: {
        startAfter: time('The time from the creation of the object to the first injection. Examples:'),
        every: time('The time from one injection to the next. Examples:'),
        times: {
          type: 'integer',
          minimum: 1,
          description: 'The number of injections. If absent, there is no limit.',
        },
      },
    },
  },
} as const;

const status = {
  type: 'object',
  properties: {
    phase: { type: 'string', enum: ['Pending', 'Injected', 'Healed', 'Failed'] },
    target: { type: 'string' },
    message: { type: 'string' },
    injections: { type: 'integer' },
    injectedAt: { type: 'string', format: 'date-time' },
    healedAt: { type: 'string', format: 'date-time' },
    id: { type: 'string' },
    hits: whole(0, 'The requests, or packets and connections, that the last injection has hit.'),
    conditions: list(
      {
        type: 'object',
        properties: {
          type: { type: 'string' },
          status: { type: 'string' },
          lastTransitionTime: { type: 'string', format: 'date-time' },
        },
      },
      1,
      'Injected is True from the first injection on, also after the fault has ended.',
    ),
  },
} as const;

const column = (name: string, jsonPath: string, type = 'string') => ({ name, jsonPath, type });

/** The CustomResourceDefinition that chaos-0 creates when it starts. */
export const faultDefinition = {
  apiVersion: 'apiextensions.k8s.io/v1',
  kind: 'CustomResourceDefinition',
  metadata: { name: `faults.${faultGroup}` },
  spec: {
    group: faultGroup,
    scope: 'Cluster',
    names: {
      plural: 'faults',
      singular: 'fault',
      kind: 'Fault',
      listKind: 'FaultList',
      categories: ['chaos'],
    },
    versions: [
      {
        name: faultVersion,
        served: true,
        storage: true,
        subresources: { status: {} },
        additionalPrinterColumns: [
          column('Kind', '.spec.kind'),
          column('Target', '.status.target'),
          column('Phase', '.status.phase'),
          column('Injections', '.status.injections', 'integer'),
          column('Hits', '.status.hits', 'integer'),
          column('Age', '.metadata.creationTimestamp', 'date'),
        ],
        schema: {
          openAPIV3Schema: {
            type: 'object',
            required: ['spec'],
            description:
              'Breaks a part of the cluster on purpose: a process, a link, a disk, a clock, a certificate, DNS, pods, their network, or requests to the API.',
            properties: { spec, status },
          },
        },
      },
    ],
  },
};
