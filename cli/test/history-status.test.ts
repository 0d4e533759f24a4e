// Tests the table that shows history-0's disk usage and dropped records. A gap's `lane` is the type of record
// that was dropped.

import type { HistoryStatus } from '@kubelab/history/status';
import t from 'tap';
import { formatHistoryStatus } from '../src/actions/history/history-status.js';

const terminal = { print: () => {}, write: () => {}, progress: () => {}, colour: false };
const noonMs = Date.UTC(2026, 0, 1, 12);
const healthyStatus: HistoryStatus = {
  ageMaxMs: 8 * 3_600_000,
  parts: [
    { name: 'logs', bytes: 3 * 2 ** 19, bytesMax: 512 * 2 ** 20, oldestMs: noonMs },
    { name: 'gaps', bytes: 0, bytesMax: 16 * 1024 },
  ],
  gaps: [],
  unreached: [],
};

t.test('the table shows the size, limit and oldest record of each kind of stored data', async (t) => {
  t.strictSame(formatHistoryStatus(terminal, healthyStatus), [
    'PART   SIZE      LIMIT     OLDEST RECORD',
    'logs   1.5 MiB   512 MiB   2026-01-01T12:00:00Z',
    'gaps   0 B       16 KiB    -',
    '',
    'The oldest records are removed when a part reaches its size limit, or after 8 hours.',
    'No records were dropped.',
  ]);
});

t.test('drops are summed per source, and unreachable components and a full disk are shown', async (t) => {
  const gaps = [
    { source: 'default/flood/main', lane: 'logs', count: 700, timeMs: noonMs },
    { source: 'node-1', lane: 'spans', count: 3, timeMs: noonMs + 1_000 },
    { source: 'default/flood/main', lane: 'logs', count: 50, timeMs: noonMs + 2_000 },
  ];
  const status = { ...healthyStatus, gaps, unreached: ['node-2', 'kube-proxy-2'], problem: 'no space left' };
  t.strictSame(formatHistoryStatus(terminal, status).slice(-7), [
    'SOURCE               RECORDS   DROPPED   LAST TIME',
    'node-1               spans     3         2026-01-01T12:00:01Z',
    'default/flood/main   logs      750       2026-01-01T12:00:02Z',
    '',
    'Currently unreachable: node-2, kube-proxy-2',
    '',
    'Nothing is being stored: no space left',
  ]);
});

t.test('the list of sources is truncated with a notice', async (t) => {
  const gaps = Array.from({ length: 25 }, (_, n) => ({
    source: `pod-${n}`,
    lane: 'logs',
    count: 1,
    timeMs: n,
  }));
  const lines = formatHistoryStatus(terminal, { ...healthyStatus, gaps });
  t.match(lines.slice(-2), [/^pod-24 /, 'and 5 more; -o json lists them']);
});
