// Tests how the dashboard handles components, etcd members and nodes that are added or removed.

import type { Node } from '@kubelab/api';
import { debugService } from '@kubelab/component';
import { silentTelemetry } from '@kubelab/telemetry';
import type { RaftMemberStatus } from '@kubelab/telemetry/recording';
import { createLinks, LiveValue, serveWire } from '@kubelab/wire';
import { type Address, createSimulation } from '@kubelab/world';
import t from 'tap';
import { buildCard } from '../page/src/model/cards.js';
import { withExistingInstances } from '../page/src/model/fault-fields.js';
import { fitLayout } from '../page/src/model/layout.js';
import { quorumText } from '../page/src/model/quorum.js';
import { RaftHistory } from '../page/src/model/raft-history.js';
import { describeNode, externalNodeNames, toNodeInfo } from '../page/src/objects/model/nodes.js';
import { createComponentClients } from '../src/component-clients.js';
import { pollStatus } from '../src/live/status-polls.js';

t.test('status polling tracks added and removed components; a new component shows as starting', async (t) => {
  const simulation = createSimulation({ seed: 1 });
  const tls = {
    caPem: '',
    certPem: '',
    keyPem: '',
    identity: { commonName: 'test', organizations: ['kubelab:operators'] },
  };
  const createContext = (name: string) => {
    const world = simulation.world(name);
    return { world, telemetry: silentTelemetry(world, 'test', name), links: createLinks() };
  };
  const startComponent = (host: string) => {
    const context = createContext(host);
    const debug = debugService({
      ...context,
      name: host,
      component: 'kubelet',
      running: () => ({ role: () => '', ready: () => true }),
      processInfo: () => ({ pid: 1, memoryBytes: 0 }),
    });
    void serveWire(context, { address: { host, port: 1 }, tls, services: [debug] });
  };
  const addressesOf = (...names: string[]): Record<string, Address> =>
    Object.fromEntries(names.map((host) => [host, { host, port: 1 }]));
  const components = new LiveValue(addressesOf('node-1'));
  const context = createContext('dashboard-0');
  const clients = createComponentClients(context, tls, components);
  const polls = pollStatus(context, clients, { onChange: () => {}, onUnresponsive: () => {} });
  const statesAfter = async (seconds: number) => {
    await simulation.run({ untilMs: simulation.nowMs + seconds * 1_000 });
    return polls.states().map(({ name, state }) => `${name} ${state}`);
  };
  startComponent('node-1');
  components.set(addressesOf('node-1', 'node-2', 'node-3'));
  t.strictSame(await statesAfter(5), ['node-1 running', 'node-2 starting', 'node-3 starting']);
  startComponent('node-2');
  components.set(addressesOf('node-2', 'node-3'));
  t.strictSame(await statesAfter(50), ['node-2 running', 'node-3 down']);
  await t.rejects(clients.queryHistory('status', {}, tls.identity), /no history-0; 'kubelab add history'/);
});

function buildMemberStatus(name: string, role: string, voters: readonly string[]): RaftMemberStatus {
  const indexes = { commitIndex: 1, appliedIndex: 1, lastIndex: 1, firstIndex: 1 };
  return { name, role, voters, term: 1, vote: '', leader: 'a', ...indexes };
}

t.test('the Raft view shows the membership at a given time, and counts voters for the quorum', async (t) => {
  const history = new RaftHistory();
  history.add(0, 'a', buildMemberStatus('a', 'leader', ['a']));
  history.add(10, 'b', buildMemberStatus('b', 'learner', ['a']));
  history.add(20, 'a', buildMemberStatus('a', 'leader', ['a', 'b']));
  history.add(20, 'b', buildMemberStatus('b', 'follower', ['a', 'b']));
  history.retainMembers(30, ['b']);
  t.strictSame(
    [5, 15, 35].map((atMs) => history.membersAt(atMs).map(({ name }) => name)),
    [['a'], ['a', 'b'], ['b']],
  );
  t.equal(quorumText(history.membersAt(15)), '1 of 1 voter responding, 1 needed, 1 learner');
  t.equal(quorumText(history.membersAt(25)), '2 of 2 voters responding, 2 needed');
  t.strictSame(
    history.events.map(({ text }) => text),
    ['joins as learner', 'was promoted to voter', 'was removed from the cluster'],
  );
  const state = { name: 'etcd-raft-3', state: 'running', role: 'learner', ready: true, restarts: 0 };
  t.match(buildCard(state.name, state, []), { variant: 'learner', statusText: 'learner · no vote' });
});

t.test('a node with an external kubelet gets a topology box that shows its zone and size', async (t) => {
  const buildNodeCard = (name: string, labels: Record<string, string> = {}) => {
    const status = { capacity: { cpu: '2', memory: '4Gi' } };
    const node: Node = { apiVersion: 'v1', kind: 'Node', metadata: { name, labels }, status };
    return toNodeInfo(node, 'Ready');
  };
  const componentNames = ['apiserver-0', 'node-3'];
  const foreignNodes = externalNodeNames(
    [buildNodeCard('node-3'), buildNodeCard('real'), buildNodeCard('h', { type: 'hollow' })],
    componentNames,
  );
  const { layout } = fitLayout(
    { componentNames, foreignNodes, rows: [], hasOtherNodes: true },
    { width: 1_000, height: 600 },
  );
  t.strictSame(
    layout.machines.map(({ name }) => name),
    ['node-3', 'real', 'other nodes'],
  );
  t.equal(
    describeNode(buildNodeCard('real', { 'topology.kubernetes.io/zone': 'a' })),
    'zone a · 2 CPU · 4Gi',
  );
});

t.test('the fault form proposes components that exist', async (t) => {
  const names = ['etcd-raft-1', 'etcd-raft-3', 'etcd-raft-4'];
  t.equal(
    withExistingInstances('etcd-raft-0 / etcd-raft-1, etcd-raft-2', names),
    'etcd-raft-3 / etcd-raft-1, etcd-raft-4',
  );
  t.equal(withExistingInstances('10000', names), '10000');
});
