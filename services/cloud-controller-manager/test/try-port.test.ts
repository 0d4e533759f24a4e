import { createServer, type Server } from 'node:net';
import t from 'tap';
import { tryPort } from '../src/machine/try-port.adapter.js';

const listen = (port: number, host: string) =>
  new Promise<Server>((resolve) => {
    const server = createServer().listen(port, host, () => resolve(server));
  });

t.test('tryPort distinguishes a free port, a port in use and an address that is not local', async (t) => {
  const server = await listen(0, '127.0.0.1');
  t.teardown(() => server.close());
  const address = server.address();
  const port = typeof address === 'object' ? (address?.port ?? 0) : 0;
  t.equal(await tryPort('127.0.0.1', port, 'TCP'), 'inUse');
  t.equal(await tryPort('127.0.0.1', port, 'UDP'), undefined);
  t.equal(await tryPort('192.0.2.1', port, 'TCP'), 'noSuchAddress');
  server.close();
  await new Promise((resolve) => server.once('close', resolve));
  t.equal(await tryPort('127.0.0.1', port, 'TCP'), undefined);
  t.equal(await tryPort('127.0.0.1', port, 'TCP'), undefined, 'the previous check has released the port');
});
