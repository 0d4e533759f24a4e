import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { join } from 'node:path';
import t from 'tap';
import { root } from '../src/cluster.js';
import { curl } from '../src/http.js';
import { sleep } from '../src/run.js';

/** After SIGTERM, the echo server exits once it has received no request for this long. */
const idleTimeoutMs = 1_000;

t.test('kubelab/echo serves after SIGTERM until requests stop arriving', async (t) => {
  const server = spawn(process.execPath, [join(root, 'images/kubelab/echo/server.mjs')], {
    env: { PORT: '0' },
  });
  t.teardown(() => server.kill('SIGKILL'));
  const exited = once(server, 'exit');
  const [startupLine] = await once(server.stdout, 'data');
  const url = `http://127.0.0.1:${/"port":(\d+)/.exec(String(startupLine))?.[1]}/`;
  await curl(url, 10_000);

  let lastServedAtMs = performance.now();
  const deadlineMs = lastServedAtMs + 2 * idleTimeoutMs;
  server.kill('SIGTERM');
  let failedAfterMs = Number.POSITIVE_INFINITY;
  while (performance.now() < deadlineMs) {
    const startedAtMs = performance.now();
    if ((await curl(url, 10_000).catch(() => undefined)) === undefined) {
      failedAfterMs = performance.now() - lastServedAtMs;
      break;
    }
    lastServedAtMs = startedAtMs;
    await sleep(20);
  }
  // On a busy machine, this client can pause for so long that the server correctly exits. A failure after a
  // long pause is therefore allowed.
  t.ok(
    failedAfterMs >= idleTimeoutMs / 2,
    `no request fails soon after a successful request (${failedAfterMs} ms)`,
  );
  t.strictSame(await exited, [0, null]);
});
