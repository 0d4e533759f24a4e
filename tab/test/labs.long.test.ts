import type { LabSummary } from '@kubelab/chaos';
import t from 'tap';
import { call, perform, shell, startRun } from './support.js';

const run = await startRun();
const { labs } = await call<{ labs: LabSummary[] }>(run, 'chaos-0', 'lab.list');

for (const { name: lab } of labs)
  t.test(`the lab ${lab} passes with a clean verdict`, async (t) => {
    const frames = await perform(run, {
      type: 'stream',
      component: 'chaos-0',
      method: 'scenario.run',
      head: { lab },
    });
    t.match(frames.slice(-6).join('\n'), /"done":true,"passed":\d+,"failed":0/);
  });

t.test('the labs have left incidents', async (t) => {
  const { output } = await shell(run, 'kubelab incidents');
  t.match(output, /resolved .* disk of leader: full$/m);
  const id = /^(\d+) .* resolved .* kill leader$/m.exec(output)?.[1];
  t.match(await shell(run, `kubelab incidents ${id}`), { code: 0, output: /etcd-raft-\d/ });
});
