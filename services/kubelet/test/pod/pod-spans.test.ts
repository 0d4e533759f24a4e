import type { Pod } from '@kubelab/api';
import { createTracer } from '@kubelab/telemetry';
import { createRealWorld } from '@kubelab/world';
import t from 'tap';
import { startPodSpan } from '../../src/pod/pod-spans.js';
import { ConfigError } from '../../src/pod/sources/env.js';

const pod = {
  apiVersion: 'v1',
  kind: 'Pod',
  metadata: { name: 'web' },
  spec: { containers: [{ name: 'app', envFrom: [{ secretRef: { name: 'db' } }] }] },
} satisfies Pod;
const trace = `00-${'a'.repeat(32)}-${'b'.repeat(16)}-01`;

t.test('a span names a missing Secret, but hides errors that may quote its values', async (t) => {
  const tracer = createTracer({
    component: 'kubelet',
    instance: 'node-1',
    world: createRealWorld({ host: 'test' }),
  });
  for (const error of [
    new ConfigError('secret "db" not found'),
    new ConfigError('subPath "../hunter2" leaves the volume'),
    new Error('secret "hunter2" not found'),
  ])
    startPodSpan(tracer, 'container start', pod, 'app', trace)?.end(error);
  t.strictSame(
    tracer.spans().map(({ error }) => error),
    ['secret "db" not found', '(not kept)', '(not kept)'],
  );
});
