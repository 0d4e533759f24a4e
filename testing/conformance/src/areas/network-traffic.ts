// Conformance checks for TCP and UDP traffic to pods, host ports and node ports. Each check receives a `Lab`:
// an API client with a separate namespace.

import type { ApiObject } from '../api-object.js';
import { type ConformanceCheck, checkFactoryFor } from '../contract.js';
import type { Lab } from '../lab.js';
import { absent, expect, fieldAt, including } from '../match.js';
import { runInPod, startPod, untilRunning } from '../pods.js';
import { collectResponders, createService, startServer, untilEndpoints, untilResponds } from './network.js';

const baseCheck = checkFactoryFor('network');
const checkOnNodes = (title: string, run: (lab: Lab) => Promise<void>) =>
  baseCheck(title, run, { needs: ['nodes'] });

const nodeJsContainer = { image: 'node:22-alpine', command: undefined };

/** Responds to datagrams with the name of the pod. */
const udpServerScript = `const socket = require('dgram').createSocket('udp4');
socket.on('message', (_, from) => socket.send(process.env.NAME, from.port, from.address));
socket.bind(8080, process.env.POD_IP, () => console.log('listens'));`;

async function startUdpServer(
  lab: Lab,
  name: string,
  spec: object,
  portFields: object = {},
): Promise<ApiObject> {
  const env = [{ name: 'NAME', value: name }];
  const ports = [{ containerPort: 8_080, protocol: 'UDP', ...portFields }];
  await startPod(lab, {
    name,
    spec,
    container: { ...nodeJsContainer, args: ['-e', udpServerScript], env, ports },
  });
  return untilRunning(lab, name);
}

/**
 * Sends datagrams from a pod until one gets a response. Returns that response, or the string 'nothing' after
 * 5 s.
 */
async function queryUdp(
  lab: Lab,
  clientName: string,
  destination: string,
  spec: object = {},
): Promise<string> {
  const script = `const [host, port] = process.argv[1].split(':');
const socket = require('dgram').createSocket('udp4');
const end = (text) => { console.log(text); process.exit(0); };
socket.on('message', (text) => end(String(text))).on('error', () => {});
setInterval(() => socket.send('?', Number(port), host, () => {}), 200);
setTimeout(end, 5000, 'nothing');`;
  const container = { ...nodeJsContainer, args: ['-e', script, destination] };
  return (await runInPod(lab, [], { name: clientName, container, spec })).trim();
}

async function listReadyNodes(lab: Lab): Promise<ApiObject[]> {
  const { items } = await lab.list('nodes');
  return items.filter(
    ({ spec, status }) =>
      fieldAt(spec, 'unschedulable') !== true &&
      fieldAt(spec, 'taints') === undefined &&
      including({ type: 'Ready', status: 'True' })(fieldAt(status, 'conditions')),
  );
}

function internalIpOf(node: ApiObject | undefined): string {
  const addresses = fieldAt(node, 'status.addresses') as {
    readonly type: string;
    readonly address: string;
  }[];
  return addresses.find(({ type }) => type === 'InternalIP')?.address ?? '';
}

/** Checks that a client pod on the first node reaches a pod on every node. */
async function checkReachesEveryNode(
  lab: Lab,
  protocol: 'HTTP' | 'UDP',
  extraClientSpec: object,
): Promise<void> {
  const nodes = (await listReadyNodes(lab)).slice(0, 3);
  const clientSpec = { nodeName: nodes[0]?.metadata.name, ...extraClientSpec };
  const checkNode = async ({ metadata }: ApiObject, index: number) => {
    const [name, clientName, spec] = [`server-${index}`, `client-${index}`, { nodeName: metadata.name }];
    if (protocol === 'UDP') {
      const ip = fieldAt(await startUdpServer(lab, name, spec), 'status.podIP');
      expect(await queryUdp(lab, clientName, `${ip}:8080`, clientSpec), name);
    } else {
      const ip = fieldAt(await startServer(lab, name, { app: name }, spec), 'status.podIP');
      await untilResponds(lab, `http://${ip}:8080/`, new RegExp(`^${name} `), clientName, clientSpec);
    }
  };
  await Promise.all(nodes.map(checkNode));
}

const hostNetwork = { hostNetwork: true };

/** Checks that three pods can use the same hostPort if they differ in hostIP or protocol. */
async function checkSharedHostPort(lab: Lab): Promise<void> {
  const [firstNode] = await listReadyNodes(lab);
  const spec = { nodeName: firstNode?.metadata.name };
  const hostPort = 54_323;
  const address = internalIpOf(firstNode);
  const portAt = (hostIP: string) => ({ hostPort, hostIP });
  await Promise.all([
    startServer(lab, 'local', { app: 'local' }, spec, portAt('127.0.0.1')),
    startServer(lab, 'outer', { app: 'outer' }, spec, portAt(address)),
    startUdpServer(lab, 'datagrams', spec, portAt(address)),
  ]);
  const hostClientSpec = { ...spec, ...hostNetwork };
  const [, , udpResponse] = await Promise.all([
    untilResponds(lab, `http://127.0.0.1:${hostPort}/`, /^local /, 'first-client', hostClientSpec),
    untilResponds(lab, `http://${address}:${hostPort}/`, /^outer /, 'second-client', hostClientSpec),
    queryUdp(lab, 'third-client', `${address}:${hostPort}`, hostClientSpec),
  ]);
  expect(udpResponse, 'datagrams');
}

/** Checks a Service that serves both TCP and UDP on port 80. */
async function checkTcpAndUdp(lab: Lab): Promise<void> {
  const makeServicePort = (protocol: string) => ({
    name: protocol.toLowerCase(),
    protocol,
    port: 80,
    targetPort: 8_080,
  });
  const webService = await createService(lab, {
    selector: { app: 'both' },
    ports: [makeServicePort('TCP'), makeServicePort('UDP')],
  });
  await startPod(lab, {
    name: 'both',
    container: {
      ...nodeJsContainer,
      env: [{ name: 'NAME', value: 'both' }],
      args: [
        '-e',
        `${udpServerScript}require('http').createServer((_, answer) => answer.end('both')).listen(8080);`,
      ],
    },
  });
  await untilRunning(lab, 'both');
  const destination = `${fieldAt(webService, 'spec.clusterIP')}:80`;
  const [udpResponse] = await Promise.all([
    queryUdp(lab, 'first-client', destination),
    untilResponds(lab, `http://${destination}/`, /^both/, 'second-client'),
  ]);
  expect(udpResponse, 'both');
  await lab.patch('services', 'web', { spec: { ports: [makeServicePort('TCP')] } });
  await lab.sleep(1_000);
  expect(await queryUdp(lab, 'third-client', destination), 'nothing', 'without the port for datagrams');
  await untilResponds(lab, `http://${destination}/`, /^both/, 'fourth-client');
}

async function checkNamedPorts(lab: Lab): Promise<void> {
  const ports = ['one', 'two'].map((name, index) => ({ name, port: 80 + index, targetPort: name }));
  const webService = await createService(lab, { selector: { side: 'server' }, ports });
  const startWithPort = (name: string, port: string, containerPort: number) =>
    startServer(lab, name, { side: 'server' }, {}, { name: port, containerPort });
  const pods = await Promise.all([
    startWithPort('first', 'one', 8_080),
    startWithPort('second', 'two', 8_081),
  ]);
  const [firstPodIp, secondPodIp] = pods.map((pod) => fieldAt(pod, 'status.podIP'));
  const hasSubset = (ip: unknown, name: string, port: number) =>
    including({ addresses: [{ ip }], ports: [{ name, port }] });
  await untilEndpoints(lab, hasSubset(firstPodIp, 'one', 8_080));
  await untilEndpoints(lab, hasSubset(secondPodIp, 'two', 8_081));
  const ip = fieldAt(webService, 'spec.clusterIP');
  await Promise.all([
    untilResponds(lab, `http://${ip}:80/`, /^first 8080/, 'first-client'),
    untilResponds(lab, `http://${ip}:81/`, /^second 8081/, 'second-client'),
  ]);
  await Promise.all([lab.remove('pods', 'first'), lab.remove('pods', 'second')]);
  await untilEndpoints(lab, absent);
}

/** Sends requests to the node port of each node, and checks sessionAffinity there. */
async function checkNodePorts(lab: Lab): Promise<void> {
  const webService = await createService(lab, {
    type: 'NodePort',
    selector: { app: 'web' },
    sessionAffinity: 'ClientIP',
    ports: [{ port: 80, targetPort: 8_080 }],
  });
  await Promise.all([startServer(lab, 'one'), startServer(lab, 'two')]);
  await untilEndpoints(lab, [{ addresses: [{}, {}] }]);
  const port = fieldAt(webService, 'spec.ports.0.nodePort');
  const nodes = await listReadyNodes(lab);
  const requests = nodes
    .slice(0, 3)
    .map((node, index) =>
      untilResponds(lab, `http://${internalIpOf(node)}:${port}/`, /^(one|two) /, `client-${index}`),
    );
  await Promise.all(requests);
  const firstNodeAddress = `${internalIpOf(nodes[0])}:${port}`;
  // 'kept' and 'spread' are the names of the client pods.
  expect((await collectResponders(lab, firstNodeAddress, 'kept')).size, 1, 'pods with affinity');
  await lab.patch('services', 'web', { spec: { sessionAffinity: 'None' } });
  await lab.sleep(1_000);
  expect((await collectResponders(lab, firstNodeAddress, 'spread')).size, 2, 'pods without affinity');
}

export const trafficChecks: readonly ConformanceCheck[] = [
  checkFactoryFor('architecture')(
    'two nodes take pods',
    async (lab) => {
      expect((await listReadyNodes(lab)).length, (count: number) => count >= 2);
    },
    { needs: ['nodes'] },
  ),
  checkOnNodes('pods reach those of every node by HTTP', (lab) => checkReachesEveryNode(lab, 'HTTP', {})),
  checkOnNodes('pods reach those of every node by UDP', (lab) => checkReachesEveryNode(lab, 'UDP', {})),
  checkOnNodes('nodes reach the pods of every node by HTTP', (lab) =>
    checkReachesEveryNode(lab, 'HTTP', hostNetwork),
  ),
  checkOnNodes('nodes reach the pods of every node by UDP', (lab) =>
    checkReachesEveryNode(lab, 'UDP', hostNetwork),
  ),
  checkOnNodes('one hostPort serves a pod for each address and protocol', checkSharedHostPort),
  checkOnNodes('a port of a Service takes connections and datagrams', checkTcpAndUdp),
  checkOnNodes('named ports of a Service lead to the pods that have them', checkNamedPorts),
  checkOnNodes('a node port answers at every node, and keeps a client if asked to', checkNodePorts),
];
