import { cpSync, mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import t from 'tap';
import { root } from '../src/cluster.js';
import { mustRun, run } from '../src/run.js';
import { reserveEchoPort, untilSubnetIsFree } from '../src/turns.js';

/** A copy of the checkout, because the commands use its `.kubelab` folder and the default ports. */
const copy = mkdtempSync(join(tmpdir(), 'kubelab-readme-'));
const env = { CI: 'true', KUBELAB_QUIET: '1' };

t.before(async () => {
  for (const name of readdirSync(root))
    if (!['.git', '.kubelab', '.tap', 'node_modules'].includes(name))
      cpSync(join(root, name), join(copy, name), { recursive: true, preserveTimestamps: true });
  await mustRun('cp', ['-al', join(root, 'node_modules'), join(copy, 'node_modules')]);
});
t.teardown(async () => {
  await run(process.execPath, [join(copy, 'dist/kubelab.mjs'), 'down'], { timeoutMs: 60_000 });
  rmSync(copy, { recursive: true, force: true });
});

t.test('every command of README works as written, in this order', async (t) => {
  const readme = readFileSync(join(root, 'README.md'), 'utf8');
  const blocks = [...readme.matchAll(/^```sh\n(.*?)^```$/gms)].map(([, block]) => block ?? '');
  const commands = blocks.flatMap((block) => block.split('\n').filter((line) => line !== ''));
  t.ok(commands.length > 20, 'the commands are found');
  await reserveEchoPort();
  await untilSubnetIsFree(6443);
  // Run all commands in one shell, so that exported variables remain set.
  const script = commands.map((line) => `echo '### ${line.replaceAll("'", '"')}'\n${line}`).join('\n');
  const { code, stdout, stderr } = await run('bash', ['-e', '-o', 'pipefail', '-c', script], {
    ...{ cwd: copy, env, timeoutMs: 420_000 },
  });
  const [last] = stdout
    .split('\n')
    .filter((line) => line.startsWith('### '))
    .slice(-1);
  t.equal(code, 0, `${last}\n${stdout.slice(-2_000)}\n${stderr.slice(-2_000)}`);
});
