import t from 'tap';
import { type ContainerProbe, inspectContainer } from '../src/index.js';

const inspectNode = (overrides: Partial<ContainerProbe>) =>
  inspectContainer(
    {
      isRunning: () => true,
      uptimeMs: () => 60_000,
      isAttached: async () => true,
      locate: async (name) => ({ network: 'lab_cluster', dockerName: `lab-${name}-1`, prefix: '192.0.2' }),
      ...overrides,
    },
    'node-2',
  );

t.test('stopped, restarting and disconnected containers are told apart', async (t) => {
  const isRunning = (name: string) => name === 'machine-2';
  t.strictSame(await inspectNode({}), { state: 'running' });
  t.strictSame(await inspectNode({ isRunning }), { state: 'stopped', containers: ['node-2'] });
  t.strictSame(await inspectNode({ isRunning, uptimeMs: () => 900 }), { state: 'restarting' });
  t.strictSame(await inspectNode({ isAttached: async () => false }), {
    state: 'disconnected',
    container: 'machine-2',
    command: 'docker network connect --ip 192.0.2.102 lab_cluster lab-machine-2-1',
  });
});

t.test('without evidence, the state is unknown', async (t) => {
  t.strictSame(await inspectNode({ isRunning: () => undefined }), { state: 'unknown' });
  t.strictSame(await inspectNode({ isAttached: async () => undefined }), { state: 'unknown' });
});
