import type { ConnectionCount } from '@kubelab/history/availability';
import { atSecond } from './evidence.js';

/**
 * Returns one connection count per second between two times, given in seconds. Each has 5 successful
 * connections, or none if `failed` is set.
 */
export function traffic(fromSecond: number, to: number, overrides: Partial<ConnectionCount> = {}): ConnectionCount[] {
  return Array.from({ length: to - fromSecond }, (_, index) => ({
    fromMs: atSecond(fromSecond + index),
    toMs: atSecond(fromSecond + index + 1),
    succeeded: overrides.failed === undefined ? 5 : 0,
    failed: 0,
    ...overrides,
  }));
}
