// Tests `ServicePublisher`, which opens the NodePorts of a rootless cluster on the host.

import type { Service } from '@kubelab/api';
import { Client, EventRecorder } from '@kubelab/client';
import { MemoryApi } from '@kubelab/client/memory-api';
import { silentTelemetry } from '@kubelab/telemetry';
import { createSimulation } from '@kubelab/world';
import t from 'tap';
import type { PublishedAddress } from '../src/rootless/contract.js';
import { ServicePublisher } from '../src/rootless/publisher.js';

const service: Service = {
  apiVersion: 'v1',
  kind: 'Service',
  metadata: { namespace: 'default', name: 'web' },
  spec: { type: 'NodePort', ports: [{ port: 80, nodePort: 30_080 }] },
};

t.test(
  'a NodePort that is in use causes one Event, and another after the Service is recreated',
  async (t) => {
    const simulation = createSimulation({ seed: 1 });
    const world = simulation.world('supervisor');
    const { log } = silentTelemetry(world, 'cli', 'supervisor');
    const api = new MemoryApi();
    const client = new Client(api);
    const events = new EventRecorder({ world, log, client, component: 'supervisor' });
    const recordedEvents = t.capture(events, 'record');
    let attempts = 0;
    const publish = (address: PublishedAddress): void => {
      attempts += 1;
      simulation.schedule(1, () => publisher.onRefused(address, 'EADDRINUSE'));
    };
    const publisher = new ServicePublisher({ world, log, client, events, publish });
    t.teardown(() => publisher.stop());
    const advanceOneMinute = () => simulation.run({ untilMs: simulation.nowMs + 60_000 });

    api.put('services', service);
    await advanceOneMinute();
    t.ok(attempts > 1, 'the address is retried');
    t.equal(recordedEvents.args().length, 1, 'only the first refusal is reported');

    api.remove('services', 'default/web');
    await advanceOneMinute();
    api.put('services', service);
    await advanceOneMinute();
    // `args()` returns only the calls since it was last called.
    t.equal(recordedEvents.args().length, 1, 'the refusal is reported again for a new Service');
  },
);
