import { commaList, splitTargets } from '../arguments.js';
import type { FaultType, Lasting } from '../fault-type.js';
import { FaultError, faultLimits, requireTarget } from '../fields.js';
import { input } from '../form.js';
import { flag, list } from '../schema.js';

/** Blocks all messages between members of different groups. */
export interface PartitionFault extends Lasting {
  readonly kind: 'partition';
  readonly groups: readonly (readonly string[])[];
  /** Blocks only messages from the first group to the others, not those in the other direction. */
  readonly oneWay?: boolean;
}

export const partition: FaultType<PartitionFault> = {
  kind: 'partition',
  parse(fields) {
    const path = fields.path('groups');
    const groups = fields.take('groups');
    const wanted = `must be 2 to ${faultLimits.groupsMax} lists of components: [[etcd-raft-0], [etcd-raft-1, etcd-raft-2]]`;
    if (!Array.isArray(groups) || groups.length < 2 || groups.length > faultLimits.groupsMax)
      throw new FaultError(path, wanted);
    const named = groups.map((group: unknown, index) => {
      if (!Array.isArray(group) || group.length === 0 || group.length > faultLimits.namesMax)
        throw new FaultError(`${path}[${index}]`, `must have 1 to ${faultLimits.namesMax} components`);
      return group.map((name: unknown, place) => requireTarget(name, `${path}[${index}][${place}]`));
    });
    const all = named.flat();
    const twice = all.find((name, index) => all.indexOf(name) !== index);
    if (twice !== undefined) throw new FaultError(path, `${twice} is in two groups`);
    const oneWay = fields.flag('oneWay');
    return { kind: 'partition', groups: named, ...(oneWay ? { oneWay } : {}) };
  },
  describe(fault) {
    const groups = fault.groups.map((names) => names.join(', '));
    return `partition ${groups.join(fault.oneWay === true ? ' -x-> ' : ' | ')}`;
  },
  /** Blocks sending at both ends, so that the partition is complete even if only one end can be reached. */
  effects({ groups, oneWay = false }, cluster) {
    // A name belongs to the first group that contains it, so `leader | etcd-raft` separates the
    // leader from the other members.
    const seen = new Set<string>();
    const resolved = groups.map((group) => {
      const names = group.flatMap((name) => cluster.instances(name, 'groups'));
      const own = [...new Set(names)].filter((name) => !seen.has(name));
      for (const name of own) seen.add(name);
      return own;
    });
    const pairs = resolved.flatMap((group, index) =>
      resolved
        .flatMap((other, at) => (at === index || (oneWay && index !== 0) ? [] : other))
        .flatMap((to) => group.map((from) => ({ from, to }))),
    );
    return cluster
      .links(pairs, 'groups')
      .map(({ from, to }) => ({ kind: 'link', at: from, to, fault: { blocked: true } }));
  },
  scope: {
    text: ({ groups }) => groups.map((names) => names.join(',')).join(' / '),
    needs: ({ groups }) => groups.flat(),
  },
  properties: {
    groups: list(
      list({ type: 'string' }, faultLimits.namesMax, 'Components that can reach each other.'),
      faultLimits.groupsMax,
      'For a partition.',
    ),
    oneWay: flag(
      'For a partition: only messages from the first group to the others are lost. Between pods: only from `from` to `to`.',
    ),
  },
  rules: [{ rule: "self.kind != 'partition' || has(self.groups)", message: 'a partition has groups' }],
  command: {
    options: [['--one-way', 'partition, pod-partition, pod-delay: only from the first group to the others']],
    examples: ['partition leader / etcd-raft --duration 10s'],
    /** Groups are written as `a,b / c` or `a,b c`. */
    fields(words, { oneWay }) {
      const line = words.join(' ').replace(/\s+/g, ' ');
      return { groups: (line.includes('/') ? line.split('/') : splitTargets(line)).map(commaList), oneWay };
    },
  },
  form: {
    title: 'Partition',
    about: 'No messages pass between the groups.',
    fields: [
      {
        ...input.text(
          'groups',
          'Groups',
          'commas between names, / between groups',
          'etcd-raft-0 / etcd-raft-1, etcd-raft-2',
        ),
        read: (typed) => ({ groups: typed.split('/').map(commaList) }),
      },
      input.flag('oneWay', 'Only messages from the first group'),
    ],
    submitText: () => 'Separate the groups',
  },
};
