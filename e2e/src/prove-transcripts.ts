import t from 'tap';
import { embeddedCluster } from './embedded-cluster.js';
import { findKubectls } from './kubectl.js';
import { kubectlMinor, transcriptShell } from './transcript-shell.js';

/** Every kubectl with a version in its file name, from oldest to newest. */
function versioned(): string[] {
  const paths = findKubectls().filter((path) => !Number.isNaN(kubectlMinor(path)));
  return paths.sort((a, b) => kubectlMinor(a) - kubectlMinor(b));
}

/**
 * Starts one cluster and runs each transcript in its own namespace, with the newest kubectl or with every
 * second older one (all with KUBELAB_KUBECTLS=all). Each step is an assertion.
 */
export async function proveTranscripts(options: {
  readonly transcripts: readonly string[];
  /** `older` runs two versions in parallel. */
  readonly kubectls: 'newest' | 'older';
}): Promise<void> {
  const { transcripts, kubectls } = options;
  const cluster = embeddedCluster({ nodes: 2 });
  t.teardown(() => cluster.remove());
  const all = versioned();
  const older = all.slice(0, -1).filter((_, at) => at % 2 === 0 || process.env.KUBELAB_KUBECTLS === 'all');
  const chosen = kubectls === 'newest' ? all.slice(-1) : older;
  await t.test('a kubectl is installed, and the cluster starts', async (t) => {
    if (chosen.length === 0)
      t.fail('no kubectl.1.NN is on this machine: add a folder that has one to KUBECTL_DIRS');
    await cluster.up();
  });
  if (kubectls === 'older') t.jobs = 2;
  for (const name of transcripts)
    for (const path of chosen)
      t.test(`${name}, by kubectl 1.${kubectlMinor(path)}`, { buffered: kubectls === 'older' }, async (t) => {
        const namespace = `${name}-${kubectlMinor(path)}`;
        const shell = transcriptShell({ path, kubeconfig: cluster.kubeconfig, namespace });
        t.teardown(() => shell.close());
        for await (const { step, printed, wrong } of shell.play(name)) {
          const title = `${name}.txt:${step.line} ${step.command.split('\n')[0]}`;
          if (wrong === undefined) t.pass(title);
          else t.equal(printed.join('\n'), step.expected.join('\n'), `${title} (${wrong})`);
        }
      });
}
