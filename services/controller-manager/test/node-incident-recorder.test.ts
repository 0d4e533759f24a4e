import type { Pod } from '@kubelab/api';
import { createTelemetry } from '@kubelab/telemetry';
import { createSimulation } from '@kubelab/world';
import t from 'tap';
import { NodeIncidentRecorder } from '../src/controllers/nodes/node-incident-recorder.js';

t.test('the incident timeline explains a delayed eviction, unless the node is already tainted', async (t) => {
  const world = createSimulation({ seed: 1 }).world('manager');
  const { tracer, journal } = createTelemetry({
    component: 'manager',
    instance: 'manager',
    world,
    level: 'silent',
    destination: { write: () => undefined },
    keepsJournal: true,
  });
  const recorder = new NodeIncidentRecorder(tracer, { restartGraceMs: 5_000, heartbeatTimeoutMs: 40_000 });
  // The reason `ended` means that the node's kubelet has exited. The recorder writes each timeline entry to
  // the journal's `steps` stream.
  for (const node of ['a', 'b', 'c']) recorder.recordLoss(node, 'ended', {});
  const makePodOn = (nodeName: string, tolerationSeconds: number): Pod => ({
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: { name: 'web' },
    spec: { nodeName, containers: [], tolerations: [{ operator: 'Exists', tolerationSeconds }] },
  });
  recorder.recordTaint('a', [makePodOn('a', 9), makePodOn('a', 5), makePodOn('b', 1)], 1_000, {});
  t.match(
    journal.read('steps', 0, 2 ** 20)?.lines.at(-1),
    '"untilMs":6000',
    'untilMs is the taint time plus the shortest toleration on that node',
  );
  for (const node of ['a', 'b', 'c']) recorder.recordEvictionDelay(node, { hasReadyNode: node !== 'c' });
  t.strictSame(
    journal
      .read('steps', 0, 2 ** 20)
      ?.lines.join()
      .match(/evicts nothing[^"]*/g),
    [
      'evicts nothing from b for now: the rate of evictions is limited',
      'evicts nothing from c for now: no node is ready to take its pods',
    ],
  );
});
