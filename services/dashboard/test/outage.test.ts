// Tests what the dashboard reports while etcd members, apiservers or other components are unavailable.

import { debugService } from '@kubelab/component';
import { silentTelemetry } from '@kubelab/telemetry';
import { createLinks, serveWire } from '@kubelab/wire';
import { createSimulation } from '@kubelab/world';
import t from 'tap';
import type { ApiHealth } from '../page/src/model/api-health.js';
import { summarizeImpact } from '../page/src/model/impact-summary.js';
import { addUnreportedMembers, quorumText } from '../page/src/model/quorum.js';
import { RaftHistory } from '../page/src/model/raft-history.js';
import { canSuspend, progressOf } from '../page/src/objects/model/progress.js';
import { RequestSlots } from '../page/src/objects/model/request-slots.js';
import { createComponentClients } from '../src/component-clients.js';
import { createLiveData } from '../src/live/live.js';

const voters = ['a', 'b', 'c'];

/**
 * Builds the history of the etcd members a, b and c from one word each, as in `leader follower down`. A word
 * is a Raft role or, for a member without a Raft report, a process state (`silent` means unresponsive).
 */
function historyWithRoles(words: string) {
  const history = new RaftHistory();
  const states = words.split(' ').map((role, index) => {
    const name = voters[index] ?? '';
    if (['down', 'silent', 'running'].includes(role)) return { name, state: role };
    const indexes = { commitIndex: 1, appliedIndex: 1, lastIndex: 1, firstIndex: 1 };
    history.add(0, name, {
      name,
      role,
      voters,
      term: 1,
      vote: '',
      leader: role === 'candidate' ? '' : 'a',
      ...indexes,
    });
    return { name, state: 'running' };
  });
  return { history, states };
}

t.test('a member that was down before the dashboard opened is shown and counted', async (t) => {
  const { history, states } = historyWithRoles('candidate down down');
  history.add(0, 'b', undefined);
  t.strictSame(history.roleSpans('b', 10), [{ fromMs: 0, toMs: 10, role: 'gone', term: 0 }]);
  t.strictSame(
    addUnreportedMembers(history.membersAt(0), []).map(({ name }) => name),
    voters,
  );
  const textAt = (atMs: number) => quorumText(addUnreportedMembers(history.membersAt(atMs), states));
  t.equal(textAt(0), '1 of 3 voters responding, 2 needed');
  history.markUnobserved(5);
  t.equal(textAt(5), 'quorum not observed');
});

t.test('a member that has lost its data does not count for the quorum', async (t) => {
  const { history } = historyWithRoles('leader lost follower');
  t.equal(quorumText(history.membersAt(0)), '2 of 3 voters responding, 2 needed');
});

t.test(
  'the server reports each stage of an API outage, and never reports a paused component as down',
  async (t) => {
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
    const names = ['etcd-raft-0', 'apiserver-0', 'apiserver-1', 'history-0'];
    const readyComponents = new Set(names);
    for (const name of names) {
      const context = createContext(name);
      const debug = debugService({
        ...context,
        name,
        component: name.slice(0, -2),
        running: () => ({ role: () => '', ready: () => readyComponents.has(name) }),
        processInfo: () => ({ pid: 1, memoryBytes: 0 }),
      });
      void serveWire(context, { address: { host: name, port: 1 }, tls, services: [debug] });
    }
    const context = createContext('dashboard-0');
    const clients = createComponentClients(
      context,
      tls,
      Object.fromEntries(names.map((host) => [host, { host, port: 1 }])),
    );
    const disconnectedNames: string[] = [];
    const liveData = createLiveData(context, clients, (name) => disconnectedNames.push(name));
    const advanceTime = (ms: number) => simulation.run({ untilMs: simulation.nowMs + ms });
    await advanceTime(3_000);
    const frames: ApiHealth[] = [];
    liveData.createHealthHandler().onOpen((frame) => frames.push(JSON.parse(frame)) > 0, t.fail);
    readyComponents.delete('apiserver-1');
    await advanceTime(3_000);
    t.strictSame(
      disconnectedNames,
      ['apiserver-1'],
      'the proxy disconnects from an apiserver that has lost etcd',
    );
    const etcdLostAtMs = context.world.clock.nowMs();
    simulation.crash('etcd-raft-0');
    await advanceTime(10_000);
    simulation.crash('apiserver-1');
    for (const name of ['apiserver-0', 'history-0']) simulation.pause(name);
    await advanceTime(60_000);
    t.strictSame(
      frames.map(({ state }) => state),
      ['current', 'cached', 'unreachable'],
    );
    t.ok(Math.abs(etcdLostAtMs - (frames[2]?.asOfMs ?? 0)) <= 1_000, 'the age counts from the loss of etcd');
    t.strictSame(
      liveData.states().map(({ state }) => state),
      ['down', 'silent', 'down', 'silent'],
    );
    const queryRejection = t.rejects(clients.queryHistory('incidents', {}, tls.identity), /not responding/);
    await advanceTime(1_000);
    await queryRejection;
    liveData.stop();
  },
);

t.test('the list of incidents names only what was affected', async (t) => {
  const service = {
    service: 'default/web',
    down: [{ fromMs: 0 }],
    degraded: [],
    noPod: [{ fromMs: 0 }],
    failing: [],
    failed: 0,
    succeeded: 0,
  };
  t.equal(
    summarizeImpact({ noWrites: [{ fromMs: 0, toMs: 1 }], services: [service] }),
    'Affected: API writes, Service web (still failing)',
  );
  t.equal(summarizeImpact({ noWrites: [], services: [] }), undefined);
});

t.test('a finished Job cannot be suspended', async (t) => {
  const jobWithCondition = (type: string) => ({
    apiVersion: 'batch/v1',
    kind: 'Job',
    metadata: { name: 'once' },
    status: { succeeded: 1, conditions: [{ type, status: 'True', reason: type }] },
  });
  t.strictSame(['Complete', 'Failed', 'Suspended'].map(jobWithCondition).map(canSuspend), [
    false,
    false,
    true,
  ]);
  t.equal(progressOf(jobWithCondition('Complete')).text, 'Completions 1/1');
});

t.test('RequestSlots queues requests over the limit and frees the slot of a failed request', async (t) => {
  const slots = new RequestSlots(1);
  const startedRequests: string[] = [];
  const sendFailingRequest = (name: string) =>
    slots.run(async () => {
      startedRequests.push(name);
      throw new Error(name);
    });
  const requests = ['pods', 'nodes'].map(sendFailingRequest);
  t.strictSame(startedRequests, ['pods']);
  await Promise.allSettled(requests);
  await t.rejects(sendFailingRequest('services'));
  t.strictSame(startedRequests, ['pods', 'nodes', 'services']);
});
