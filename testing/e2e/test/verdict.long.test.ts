import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import t from 'tap';
import { testCluster } from '../src/cluster.js';
import { until } from '../src/run.js';

/**
 * The live consistency checker (`kubelab verdict`) must detect a deliberately injected etcd bug: followers
 * serve reads from their local, possibly stale data.
 */
process.env.KUBELAB_PLANTED = 'followerReadsLocally';
const cluster = testCluster({ port: 26_443, nodes: 1 });

t.teardown(() => cluster.remove());

interface Verdict {
  readonly state: string;
  readonly store: {
    readonly linearizable: boolean | null;
    readonly counterexample?: {
      readonly property: string;
      readonly message: string;
      /** The lines of text that list the operations in the counterexample. */
      readonly story: readonly string[];
      readonly html?: string;
    };
  };
}

t.test(
  'an etcd member with an injected bug does not start without KUBELAB_TEST_ONLY',
  { timeout: 120_000 },
  async (t) => {
    const { code, stderr } = await cluster.kubelabResult(
      'up',
      '--detach',
      '--port',
      `${cluster.port}`,
      '--nodes',
      '1',
      '--runtime',
      'process',
    );
    t.not(code, 0);
    t.match(
      stderr,
      /KUBELAB_PLANTED=followerReadsLocally .* is for tests, which set KUBELAB_TEST_ONLY=1 too/,
    );
    await cluster.kubelabResult('down');
  },
);

t.test(
  'with the bug, the verdict reports a violation and shows the counterexample',
  { timeout: 240_000 },
  async (t) => {
    process.env.KUBELAB_TEST_ONLY = '1';
    await cluster.up();
    await cluster.kubelab('verdict', 'start');
    // This delay makes the followers' data stale enough that the verdict soon notices a stale read.
    await cluster.kubelab('chaos', 'inject', 'link', 'leader', 'etcd-raft', '--delay', '100ms');
    const diagramPath = join(cluster.dataDirectory, 'counterexample.html');
    const readVerdict = async () => {
      const { code, stdout } = await cluster.kubelabResult('verdict', '-o', 'json', '--picture', diagramPath);
      const parsed: Verdict = JSON.parse(stdout);
      return { code, ...parsed };
    };
    const violation = await until(
      'the verdict has a counterexample',
      async () => {
        const latestVerdict = await readVerdict();
        return latestVerdict.store.counterexample?.html === undefined ? undefined : latestVerdict;
      },
      { timeoutMs: 120_000, everyMs: 1_000 },
    );
    t.equal(violation.code, 1);
    t.equal(violation.state, 'violated');
    t.equal(violation.store.linearizable, false);
    const { property, message, story = [], html = '' } = violation.store.counterexample ?? {};
    t.equal(property, 'linearizability');
    t.match(message, /no order explains these \d+ of \d+ operations/);
    t.match(
      story.join('\n'),
      /<- has no place/,
      'the counterexample marks the response that cannot be linearized',
    );
    t.match(html, /<svg/, 'the counterexample has a diagram');
    t.ok(existsSync(diagramPath));
    t.equal(readFileSync(diagramPath, 'utf8'), html);

    const stopResult = await cluster.kubelabResult('verdict', 'stop', '--picture', diagramPath);
    t.match(stopResult.stdout, /^verdict: violated\n/, 'the verdict stays violated');
    t.match(stopResult.stdout, /NOT linearizable/);
    t.equal(stopResult.code, 1);
  },
);
