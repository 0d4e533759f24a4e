/** Runs rows in two clusters, with direct probes, a reinstallation and an accepted downtime. */
import { cp, readdir, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { Test } from 'tap';
import { createScratchFolder, failoverExamples, kubelabEntry } from '../src/failover.js';
import { run } from '../src/run.js';

const slowStart = '{ name: slow, image: kubelab/node, args: [-e, "setTimeout(() => {}, 3000)"] }';

export async function checkJobs(t: Test): Promise<void> {
  const cwd = await createScratchFolder(t);
  await cp(join(failoverExamples, '../../testing/bench/three-tier'), join(cwd, 'app'), { recursive: true });
  for (const path of ['api', 'store'].map((name) => join(cwd, `app/${name}.yaml`))) {
    const text = await readFile(path, 'utf8');
    await writeFile(
      path,
      text
        .replace('replicas: 2', 'replicas: 1')
        .replace(/.*preStop.*\n/, '')
        .replace('      volumes:', `      initContainers: [${slowStart}]\n$&`),
    );
  }
  // Neither entry point calls another tier.
  const entries = ['--entry=front/healthz', '--entry=tcp://front:80'];
  const flags = [
    '--only=pod-deletion',
    '--jobs=2',
    '--allow-downtime=store',
    '--directory=.',
    '--report=report',
  ];
  const result = await run(process.execPath, [kubelabEntry, 'test', '--app=app', ...entries, ...flags], {
    cwd,
    env: { ...process.env, INIT_CWD: cwd },
    timeoutMs: 600_000,
  });
  t.equal(result.code, 1, 'the exit code', result);
  t.notMatch(result.stderr, /without job/);
  t.match(JSON.parse(await readFile(join(cwd, 'report/report.json'), 'utf8')).cases, [
    { id: 'pod-deletion.front', verdict: 'passed', tiers: [{ decidedBy: 'client' }] },
    { id: 'pod-deletion.api', verdict: 'failed', tiers: [{ decidedBy: 'direct' }] },
    { id: 'pod-deletion.store', verdict: 'passed', accepted: ['deployment/store'] },
  ]);
  t.strictSame(await readdir(cwd), ['app', 'report'], 'both clusters are removed');
}
