import { kindOf } from '../components.js';
import type { FaultType, WithDuration } from '../fault-type.js';
import { FaultError, faultLimits } from '../fields.js';
import { formField } from '../form.js';
import { formatDuration } from '../quantities.js';
import { durationSchema } from '../schema.js';

/**
 * A fault that shifts a component's wall clock by `skewMs`. The monotonic clock is unaffected, so measured
 * intervals stay correct.
 */
export interface ClockFault extends WithDuration {
  readonly kind: 'clock';
  readonly target: string;
  readonly skewMs: number;
}

/**
 * Defines this fault for the chaos engine, the CLI and the dashboard. `healableInstances` resolves the
 * target, and refuses an instance that is needed to heal the fault. `durationSchema` appends sample values
 * after "Examples:".
 */
export const clockFaultType: FaultType<ClockFault> = {
  kind: 'clock',
  parse(fields) {
    const target = fields.readTarget('target');
    const { skewMs } = fields.readDuration('skew', {
      min: -faultLimits.skewMsMax,
      max: faultLimits.skewMsMax,
    });
    if (skewMs === undefined || skewMs === 0)
      throw new FaultError(
        fields.pathOf('skew'),
        'must be a duration: 10s sets the clock ahead, -10s sets it back',
      );
    return { kind: 'clock', target, skewMs };
  },
  describe(fault) {
    const offset = formatDuration(Math.abs(fault.skewMs));
    return `clock of ${fault.target}: ${offset} ${fault.skewMs < 0 ? 'behind' : 'ahead'}`;
  },
  effects: ({ kind, target, skewMs }, cluster) =>
    cluster.healableInstances(target).map((instance) => ({ kind, at: instance, skewMs })),
  warnings: ({ target }) =>
    (kindOf(target) ?? target) === 'kubelet'
      ? ["only the kubelet's clock is wrong: pods keep the correct time"]
      : [],
  crdProperties: {
    skew: durationSchema(
      'For a clock: sets it ahead by this duration, or back if the duration is negative. Examples:',
    ),
  },
  command: {
    options: [['--skew <time>', 'clock: offset, such as 10s (ahead) or -10s (behind)']],
    examples: ['clock etcd-raft-1 --skew -10s'],
    toFields: (positionals, { skew }) => ({ target: positionals.join(' '), skew }),
  },
  dashboardForm: {
    title: 'Clock',
    description: 'The component’s clock is skewed.',
    fields: [formField.target('etcd-raft-1'), formField.number('skewMs', 'Ahead by', 'ms', '10000')],
    submitButtonLabel: ({ target }) => `Break the clock of ${target}`,
  },
};
