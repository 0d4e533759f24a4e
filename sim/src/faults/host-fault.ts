import { describeFault, type Fault } from '@kubelab/chaos';

/**
 * The subset of kubelab's chaos faults that the simulator supports. Targets are host names. In the simulator,
 * a killed process restarts after `durationMs`, and `fsyncDelayMs` is the upper bound of a sync's duration.
 */
export type HostFault = Fault & { readonly kind: 'kill' | 'pause' | 'partition' | 'link' | 'disk' | 'clock' };

/** `in` blocks messages to the host, `out` messages from it. */
export type Direction = 'both' | 'in' | 'out';

export function partitionHost(
  host: string,
  hosts: readonly string[],
  direction: Direction,
  durationMs: number,
): HostFault {
  const others = hosts.filter((other) => other !== host);
  const groups = direction === 'in' ? [others, [host]] : [[host], others];
  return { kind: 'partition', groups, oneWay: direction !== 'both', durationMs };
}

const namesShownMax = 4;

/** Describes a fault for the timeline, with rounded numbers and without long lists of hosts. */
export function describeFaultBriefly(fault: HostFault): string {
  const shorten = (field: string, value: unknown) => {
    if (typeof value === 'number') return Number(value.toFixed(field.endsWith('Rate') ? 2 : 0));
    return Array.isArray(value) && value.length > namesShownMax ? ['all others'] : value;
  };
  return describeFault(JSON.parse(JSON.stringify(fault, shorten)));
}
