import { headOnly, implement, serveWire } from '@kubelab/wire';
import { runComponent, withoutDiskFaults } from '../src/index.js';
import { tinyMethods } from './tiny-methods.js';

/* A component that does no work, for tests of the debug service. */
await runComponent({
  component: 'tiny',
  about: 'A test component that does no work.',
  example: '',
  flags: { file: { kind: 'path', description: 'marker file to write when the whole node is stopped' } },
  start: async (world, config, { file }) => {
    const { telemetry, links, tls, listen, debug } = config;
    telemetry.metrics.counter('tiny_total', 'A metric of the component.');
    const service = implement(tinyMethods, { now: () => headOnly({ nowMs: world.clock.nowMs() }) });
    const server = await serveWire(
      { world, telemetry, links },
      { address: listen, tls, services: [debug, service] },
    );
    return {
      address: server.address,
      role: () => (config.isReset === true ? 'reset' : 'standing'),
      prepareReset: async () => undefined,
      ready: () => true,
      stop: () => server.close(0),
      killPods: () => withoutDiskFaults(world).disk.writeFileAtomic(file, 'the machine ended'),
    };
  },
});
