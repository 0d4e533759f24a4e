// Tests the `./kubelab` wrapper script, which runs commands in the idle Compose container `cli`.

import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { join } from 'node:path';
import { run, until } from '../src/run.js';
import { type ClusterTest, docker, waitTimeoutMs } from './compose-cluster.js';

const watchCommand = 'kubectl get leases --all-namespaces --watch';

const idleContainerTest: ClusterTest = {
  title: './kubelab reuses the idle container, leaves no process in it, and works without it',
  run: async (t, cluster) => {
    const container = await cluster.containerIdOf('cli');
    const isWatching = async () => (await docker('top', container, '-eo', 'pid,args')).includes(watchCommand);
    const untilWatchExits = () =>
      until('the watch exits', async () => !(await isWatching()), { timeoutMs: waitTimeoutMs });
    const options = { cwd: cluster.checkout, env: { ...process.env, ...cluster.env } };
    const wrapper = spawn(join(cluster.checkout, 'kubelab'), watchCommand.split(' '), options);
    await once(wrapper.stdout, 'data');
    t.ok(await isWatching(), 'the command runs in the idle container');
    wrapper.kill('SIGTERM');
    // 143 is a shell's exit code after SIGTERM (128 + 15).
    t.strictSame(await once(wrapper, 'exit'), [143, null]);
    await untilWatchExits();
    t.match(
      await run('sh', ['-c', `./kubelab ${watchCommand} | head -n 1`], { ...options, env: cluster.env }),
      {
        stdout: /^NAMESPACE/,
      },
    );
    await untilWatchExits();
    await cluster.compose('kill', 'cli');
    t.match(await cluster.runKubelabScript(['which', 'leader']), { code: 0, stdout: /^etcd-raft-\d\n$/ });
    await docker('start', container);
  },
};

export const wrapperTests: readonly ClusterTest[] = [idleContainerTest];
