import { kindOf } from '../components.js';
import type { DiskDisturbance } from '../effect.js';
import type { FaultType, WithDuration } from '../fault-type.js';
import { FaultError, faultLimits } from '../fields.js';
import { formField } from '../form.js';
import { formatDuration } from '../quantities.js';
import { booleanSchema, durationSchema } from '../schema.js';

/** A fault that slows down a component's fsync calls, or fails its writes as if the disk were full. */
export interface DiskFault extends WithDuration, DiskDisturbance {
  readonly kind: 'disk';
  readonly target: string;
}

/**
 * Defines this fault for the chaos engine, the CLI and the dashboard. `healableInstances` resolves the
 * target, and refuses an instance that is needed to heal the fault. `durationSchema` appends sample values
 * after "Examples:".
 */
export const diskFaultType: FaultType<DiskFault> = {
  kind: 'disk',
  parse(fields) {
    const target = fields.readTarget('target');
    const full = fields.readFlag('full');
    const delayFields = fields.readDuration('fsyncDelay', { max: faultLimits.delayMsMax });
    if (!full && delayFields.fsyncDelayMs === undefined)
      throw new FaultError(
        fields.pathOf('fsyncDelay'),
        'must be a duration such as 200ms, unless you set full: true',
      );
    return { kind: 'disk', target, ...delayFields, ...(full ? { full } : {}) };
  },
  describe(fault) {
    const delayTexts =
      fault.fsyncDelayMs === undefined ? [] : [`fsync takes ${formatDuration(fault.fsyncDelayMs)} longer`];
    return `disk of ${fault.target}: ${[...delayTexts, ...(fault.full === true ? ['full'] : [])].join(', ')}`;
  },
  effects: ({ kind, target, durationMs, ...fault }, cluster) =>
    cluster.healableInstances(target).map((instance) => ({ kind, at: instance, fault })),
  warnings: ({ target }) =>
    (kindOf(target) ?? target) === 'kubelet'
      ? ["only the kubelet's own writes are affected: disk faults do not reach pod volumes"]
      : [],
  crdProperties: {
    fsyncDelay: durationSchema('For a disk: each fsync takes this much longer. Examples:'),
    full: booleanSchema('For a disk: no space is left.'),
  },
  command: {
    options: [
      ['--fsync-delay <time>', 'disk: delay each fsync by this duration'],
      ['--full', 'disk: fail writes as if the disk were full'],
    ],
    examples: ['disk leader --fsync-delay 1s'],
    toFields: (positionals, { fsyncDelay, full }) => ({ target: positionals.join(' '), fsyncDelay, full }),
  },
  dashboardForm: {
    title: 'Disk',
    description: 'Each fsync takes longer, or the disk is full.',
    fields: [
      formField.target('etcd-raft-1'),
      formField.number('fsyncDelayMs', 'fsync takes longer by', 'ms', '200'),
      {
        ...formField.flag('full', 'Disk full'),
        toFaultFields: () => ({ full: true, fsyncDelayMs: undefined }),
      },
    ],
    submitButtonLabel: ({ target }) => `Break the disk of ${target}`,
  },
};
