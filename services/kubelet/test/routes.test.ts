import type { Node } from '@kubelab/api';
import { Client } from '@kubelab/client';
import { silentTelemetry } from '@kubelab/telemetry';
import t from 'tap';
import { NodeRoutes } from '../src/node/routes.js';
import { eventually, world } from './cluster.js';

t.test('a node routes to other nodes only, retries on failure, and restores a deleted route', async (t) => {
  const makeNode = (name: string, nodeNumber: number): Node => ({
    apiVersion: 'v1',
    kind: 'Node',
    metadata: { name },
    spec: { podCIDR: `10.244.${nodeNumber}.0/24` },
    status: { addresses: [{ type: 'InternalIP', address: `10.0.0.${nodeNumber}` }] },
  });
  const commands: string[] = [];
  // A fake `ip` command that fails twice and then succeeds.
  const run: typeof world.processes.run = async ({ args }) => {
    commands.push(args.join(' '));
    const exitCode = commands.length < 3 ? 2 : 0;
    const stderr = new TextEncoder().encode('RTNETLINK answers: Network is unreachable');
    return { exitCode, signal: null, stdout: new Uint8Array(0), stderr, timedOut: false };
  };
  const { spawn, spawnInteractive, referenceOf, isAlive, signal } = world.processes;
  const processes = { spawn, spawnInteractive, referenceOf, isAlive, signal, run };
  const nodeList = {
    metadata: { resourceVersion: '1' },
    items: [makeNode('node-1', 1), makeNode('node-2', 2)],
  };
  const neverResolves = new Promise<never>(() => {});
  const client = new Client({
    request: async () => ({
      code: 200,
      headers: {},
      body: new TextEncoder().encode(JSON.stringify(nodeList)),
    }),
    stream: () => neverResolves,
    close: async () => undefined,
  });
  const { log } = silentTelemetry(world, 'kubelet', 'test');
  // The route to 10.244.2.0/24 via 10.0.0.2, in the format of /proc/net/route.
  let routeTable = 'eth0\t0002F40A\t0200000A\t0003\t0\t0\t0\t00FFFFFF\t0\t0\t0\n';
  const disk = { ...world.disk, readFile: async () => new TextEncoder().encode(routeTable) };
  // Every interval is shortened to 10 ms, so that the periodic route check runs quickly.
  const timers: typeof world.timers = Object.assign(Object.create(world.timers), {
    setInterval: (callback: () => void) => world.timers.setInterval(callback, 10),
  });
  const routes = new NodeRoutes({
    world: { ...world, processes, disk, timers },
    log,
    client,
    nodeName: 'node-1',
  });
  t.teardown(() => routes.stop());
  routes.start();
  await eventually('the route is set', () => commands.length >= 3);
  await world.timers.sleep(100);
  t.strictSame(commands, Array(3).fill('route replace 10.244.2.0/24 via 10.0.0.2'));
  routeTable = '';
  await eventually('the route is set again', () => commands.length > 3);
  t.equal(commands[3], commands[0]);
});
