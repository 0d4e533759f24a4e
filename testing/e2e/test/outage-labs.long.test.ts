import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { join } from 'node:path';
import t from 'tap';
import { root, testCluster } from '../src/cluster.js';
import { outageLabs, promptPattern, stepThroughLab } from '../src/labs.js';
import { openShell } from '../src/learner-shell.js';

/**
 * Steps through the outage labs (guided failure scenarios) on a real cluster. labs-in-tab.long.test.ts runs
 * all but one of these labs on the simulated cluster.
 */
const cluster = testCluster({ port: 27_043 });

t.teardown(() => cluster.remove());
t.before(() => cluster.up());

for (const name of outageLabs)
  t.test(`outage ${name}`, { timeout: 300_000 }, async (t) => {
    const shell = await openShell(cluster);
    const kubelabCommand = [
      process.execPath,
      join(root, 'dist/kubelab.mjs'),
      '--data',
      cluster.dataDirectory,
    ];
    const labProcess = spawn('sh', [
      '-c',
      'exec "$@" 2>&1',
      'sh',
      ...kubelabCommand,
      'scenario',
      'run',
      name,
      '--step',
    ]);
    t.teardown(() => {
      labProcess.kill();
      return shell.close();
    });
    const exited = once(labProcess, 'exit');
    const outputChunks = labProcess.stdout.setEncoding('utf8')[Symbol.asyncIterator]();
    const readUntilPrompt = async () => {
      let output = '';
      while (!promptPattern.test(output)) {
        const chunk = await outputChunks.next();
        if (chunk.done) return { output, code: Number((await exited)[0] ?? 1) };
        output += chunk.value;
      }
      return { output, code: undefined };
    };
    await stepThroughLab(
      t,
      { read: readUntilPrompt, pressEnter: () => labProcess.stdin.write('\n') },
      shell.runLine,
    );
  });
