// Tests `kubelab test`, which injects faults into an application and reports whether it stays available. This
// file runs only one example and two apps from the corpus of deliberately misconfigured apps.
// `npm run e2e -- failover` runs all examples and the whole corpus.
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { unmetRequirements } from '@kubelab/kubelet';
import { createRealWorld } from '@kubelab/world';
import { skipFileIf } from '@kubelab/world/needs';
import t from 'tap';
import { parse, stringify } from 'yaml';
import { checkCorpus } from '../failover/corpus/check.js';
import { mistakes } from '../failover/corpus/corpus.js';
import { checkExample, createScratchFolder, failoverExamples, kubelabEntry } from '../src/failover.js';
import { mustRun } from '../src/run.js';

// Containers need either root's capabilities ('rights') or an unprivileged user namespace.
const missingRequirements = await unmetRequirements(createRealWorld({ host: 'test' }), [
  process.getuid?.() === 0 ? 'rights' : 'user-namespace',
]);
skipFileIf(missingRequirements.length > 0 ? `needs ${missingRequirements.join('; ')}` : undefined);

t.test(
  "a generated test plan finds the example's misconfiguration, and the suggested fix passes",
  { timeout: 500_000 },
  async (t) => {
    const planPath = join(await createScratchFolder(t), 'plan.yaml');
    const appPath = join(failoverExamples, 'web/naive-app.yaml');
    await mustRun(process.execPath, [kubelabEntry, 'test', '--app', appPath, '--plan', planPath]);
    const plan = parse(readFileSync(planPath, 'utf8'));
    // Parallel tests keep the machine busy, which needs a long timeout and could lower an automatic rate.
    const client = { ...plan.client, rate: 20, timeout: '10s' };
    const suite = { faults: ['pod-deletion'], replicas: 1, observation: '3s' };
    writeFileSync(planPath, stringify({ ...plan, client, suite, cluster: { nodes: 1 } }));
    const { fixes } = await checkExample(t, 'web/naive', ['--scenario', planPath, '--try-fixes']);
    t.match(fixes, { patches: [{ file: 'fixes/deployment-web.yaml' }], reruns: [{ verdict: 'passed' }] });
  },
);

t.test(
  'misconfigured apps from the corpus fail, and their corrected versions pass',
  { timeout: 500_000 },
  (t) =>
    checkCorpus(
      t,
      mistakes.filter(({ name }) => ['data-in-emptydir', 'drops-used-column'].includes(name)),
    ),
);
