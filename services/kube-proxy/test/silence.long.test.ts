// Runs silent-host.ts, which disconnects a network peer, and checks that proxied TCP connections time out or
// survive just like direct connections.

import { execFile, spawnSync } from 'node:child_process';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import t from 'tap';
import type { SilenceReport } from './silent-host.js';

const unshareFlags = ['--user', '--map-root-user', '--net'];
const timeout = 120_000;
t.setTimeout(timeout);

/** After a failed neighbour lookup, Linux reports a timeout as EHOSTUNREACH. */
const normalizeOutcome = (outcome: string | undefined) =>
  outcome === 'EHOSTUNREACH' ? 'ETIMEDOUT' : outcome;

t.test('an unresponsive peer has the same effect with and without the proxy', { timeout }, async (t) => {
  if (spawnSync('unshare', [...unshareFlags, 'ip', 'link', 'add', 'type', 'veth']).status !== 0) {
    t.pass(t.name, { skip: 'needs user namespaces and iproute2' });
    return;
  }
  const helperPath = fileURLToPath(new URL('silent-host.js', import.meta.url));
  const { stdout } = await promisify(execFile)('unshare', [...unshareFlags, process.execPath, helperPath], {
    timeout,
  });
  const { direct = {}, ...proxiedResults }: SilenceReport = JSON.parse(stdout);
  // Of the eight kinds of client, four time out during the outage and four survive it.
  t.strictSame(
    Object.values(direct).map(({ outcome }) => normalizeOutcome(outcome)),
    [...Array(4).fill('ETIMEDOUT'), ...Array(4).fill('survived')],
  );
  for (const [path, results] of Object.entries(proxiedResults)) {
    for (const [client, expected] of Object.entries(direct)) {
      const { outcome, afterMs = 0 } = results[client] ?? {};
      const title = `${path}; ${client}: ${outcome} after ${afterMs} ms, directly after ${expected.afterMs} ms`;
      // A documented difference: the request is acknowledged before the proxy can know that the peer is lost.
      const isAcknowledged = client === 'request, user timeout' && path !== 'injected fault';
      t.equal(
        normalizeOutcome(outcome),
        isAcknowledged ? 'survived' : normalizeOutcome(expected.outcome),
        title,
      );
      if (outcome !== 'survived')
        t.ok(
          Math.abs(afterMs - expected.afterMs) < 4_000,
          'the proxied connection fails within 4 s of the direct connection',
        );
    }
  }
});
