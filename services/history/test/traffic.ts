import type { ConnectionCount } from '@kubelab/history/availability';
import { atSecond } from './evidence.js';

/**
 * Returns one connection count per second between two times, given in seconds. Each has 5 successful
 * connections, or none if `failed` is set.
 */
export function createTraffic(
  fromSecond: number,
  toSecond: number,
  overrides: Partial<ConnectionCount> = {},
): ConnectionCount[] {
  return Array.from({ length: toSecond - fromSecond }, (_, index) => ({
    fromMs: atSecond(fromSecond + index),
    toMs: atSecond(fromSecond + index + 1),
    succeeded: overrides.failed === undefined ? 5 : 0,
    failed: 0,
    ...overrides,
  }));
}
