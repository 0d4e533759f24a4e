import { silentTelemetry } from '@kubelab/telemetry';
import { createLinks, noBytes, serveWire } from '@kubelab/wire';
import { createSimulation } from '@kubelab/world';
import t from 'tap';
import { dialComponent } from '../src/cluster/dial-component.js';

const tls = { caPem: '', certPem: '', keyPem: '', identity: { commonName: 'admin', organizations: [] } };
const listen = { host: 'chaos-0', port: 6497 };
const message = { head: 'labs', payload: noBytes };

t.test('a request succeeds although its component sends nothing for 8 s', async (t) => {
  const simulation = createSimulation({ seed: 1 });
  const createContext = (name: string) => {
    const world = simulation.world(name);
    return { world, telemetry: silentTelemetry(world, 'test', name), links: createLinks() };
  };
  const serverContext = createContext(listen.host);
  const respondWithDelay = () => {
    serverContext.links.set('cli', { delayMs: 8_000 });
    return message;
  };
  const sendRequest = async () => {
    await serveWire(serverContext, {
      address: listen,
      tls,
      services: [{ unary: { list: respondWithDelay } }],
    });
    const client = dialComponent(createContext('cli'), { name: listen.host, listen }, tls);
    const { head } = await client.request('list', message).finally(() => client.close());
    return { head, isLate: simulation.nowMs >= 8_000 };
  };
  const [result] = await Promise.all([sendRequest(), simulation.run({ untilMs: 20_000 })]);
  t.strictSame(result, { head: 'labs', isLate: true });
});
