// Tests `withConfigCopy`, which prepares the arguments and configuration file of an external kube-scheduler
// binary.

import { createSimulation } from '@kubelab/world';
import t from 'tap';
import { withConfigCopy } from '../src/program.js';

t.test('kube-scheduler gets a copy of its config with clientConnection.kubeconfig set', async (t) => {
  const simulation = createSimulation({ seed: 1 });
  const world = simulation.world('scheduler-2');
  const makeProgram = (...args: string[]) => ({ path: '/bin/kube-scheduler', args, directory: '/own' });
  const copyConfig = async (args: string[], clusterConfigPath: string) => {
    const result = await withConfigCopy(world, makeProgram(...args), clusterConfigPath);
    const text = Buffer.from(await world.disk.readFile('/own/configuration.json')).toString();
    return [result.args, JSON.parse(text).clientConnection];
  };
  const runAssertions = async () => {
    await world.disk.makeDirectory('/etc');
    await world.disk.writeFileAtomic('/etc/mine.yaml', 'clientConnection: { qps: 5 }');
    await world.disk.writeFileAtomic('/etc/cluster.yaml', 'profiles: []');
    t.strictSame((await withConfigCopy(world, makeProgram('--v=2'), '')).args, ['--v=2']);
    const [configFlag, kubeconfig] = ['--config=/own/configuration.json', '/own/kubeconfig'];
    t.strictSame(await copyConfig([], '/etc/cluster.yaml'), [[configFlag], { kubeconfig }]);
    for (const args of [['--config', '/etc/mine.yaml'], ['--config=/etc/mine.yaml']])
      t.strictSame(await copyConfig([...args, '--v=2'], '/etc/cluster.yaml'), [
        ['--v=2', configFlag],
        { qps: 5, kubeconfig },
      ]);
    await t.rejects(withConfigCopy(world, makeProgram('--config=mine.yaml'), ''), /absolute path/);
  };
  await Promise.all([runAssertions(), simulation.run({ untilMs: simulation.nowMs + 10_000 })]);
});
