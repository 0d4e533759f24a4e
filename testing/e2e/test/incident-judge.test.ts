// Tests the helper that compares an incident's reported availability with what a client observed.

import type { StateInterval } from '@kubelab/history/availability';
import t from 'tap';
import { compareWithClient } from '../src/incident-judge.js';

/**
 * The times of the client's successful requests: one every 200 ms, except during an outage from second 5 to
 * second 15.
 */
const successesMs = Array.from({ length: 100 }, (_, index) => index * 200).filter(
  (timeMs) => timeMs <= 5_000 || timeMs >= 15_000,
);

/** Returns the problems found in a timeline that reports `state` from second 5 until `toMs`. */
function findProblems(state: StateInterval['state'], toMs: number): readonly string[] {
  const client = { target: 'api', connections: 'new', periodMs: 200, timeoutMs: 2_000, successesMs } as const;
  const timeline = { target: 'api', intervals: [{ state, fromMs: 5_000, toMs, evidence: [] }] };
  return compareWithClient(client, [timeline], { fromMs: 0, toMs: 20_000 }).problems;
}

t.test('`compareWithClient` rejects timelines that hide an outage or misreport its duration', async (t) => {
  t.strictSame(findProblems('down', 15_500), []);
  t.strictSame(findProblems('not-observed', 15_000), []);
  // The outage counts as 9,800 ms, because half a request interval is subtracted at each end.
  t.strictSame(findProblems('up', 15_000), ['9800 ms of the outage are reported as up, and 0 ms not at all']);
  t.strictSame(findProblems('down', 12_000), [
    '0 ms of the outage are reported as up, and 2900 ms not at all',
  ]);
  t.strictSame(findProblems('down', 18_000), ['3200 ms are reported as down while the client was served']);
});

t.test('a reported stall of one apiserver explains only the outage of a kept-alive API client', async (t) => {
  const period = { fromMs: 0, toMs: 20_000 };
  const isAccepted = (target: string, connections: 'new' | 'kept-alive', toMs: number) => {
    const client = { target, connections, periodMs: 200, timeoutMs: 2_000, successesMs };
    const timeline = { target, intervals: [{ state: 'up' as const, evidence: [], ...period }] };
    return compareWithClient(client, [timeline], period, [{ fromMs: 5_000, toMs }]).problems.length === 0;
  };
  t.ok(isAccepted('api', 'kept-alive', 15_000));
  t.notOk(isAccepted('api', 'kept-alive', 10_000));
  t.notOk(isAccepted('api', 'new', 15_000));
  t.notOk(isAccepted('service/default/echo', 'kept-alive', 15_000));
});
