import { newTraceparent, silentTelemetry } from '@kubelab/telemetry';
import { createRealWorld } from '@kubelab/world';
import t from 'tap';
import { traceAnnotation } from '../../src/objects/trace-annotation.js';
import { startReadyServer } from '../harness.js';
import { configMapsPath } from '../watching.js';

t.test('creating an object with a trace annotation adds a child span to the annotated trace', async (t) => {
  const world = createRealWorld({ host: 'test' });
  const telemetry = silentTelemetry(world, 'apiserver', 'apiserver-0');
  const server = await startReadyServer(undefined, undefined, undefined, { telemetry });
  t.teardown(() => server.stop());
  const annotatedTraceparent = telemetry.tracer.newSampledContext();
  const [, traceId, annotatedSpanId] = annotatedTraceparent.split('-');
  // The request header names an unrelated trace, so only the annotation can link the spans. The second call
  // fails as a duplicate, and its span must record the error.
  const createConfigMap = () =>
    server.call('POST', configMapsPath, {
      body: { metadata: { name: 'copy', annotations: { [traceAnnotation]: annotatedTraceparent } } },
      headers: { traceparent: newTraceparent(world.random) },
    });
  await createConfigMap();
  const spans = telemetry.tracer.spans(traceId);
  const childSpanNames = (id?: string) =>
    spans.filter((span) => span.parentSpanId === id).map(({ name }) => name);
  t.strictSame(childSpanNames(annotatedSpanId), ['create configmaps']);
  t.match(childSpanNames(spans.find(({ name }) => name === 'create configmaps')?.spanId), [
    'admission mutate',
  ]);
  await createConfigMap();
  t.match(
    telemetry.tracer.spans(traceId).findLast(({ name }) => name === 'create configmaps')?.error,
    /already exists/,
  );
});
