// Tests the rows of `--split-brain`, and the rows that the verification of a patch must run.
import type { Pod } from '@kubelab/api';
import { KubectlError } from '@kubelab/kubectl';
import t from 'tap';
import type { LeaderClaim } from '../src/contract.js';
import { carriesRequests } from '../src/extended/call-order.js';
import { type ReadOptions, readFailoverTest } from '../src/file/read.js';
import { mayWorsen } from '../src/fixes/effects.js';
import { describeClaims, findRivalClaims, leadershipNotes } from '../src/rules/leadership.js';
import type { LeaderCheck } from '../src/run/leader.adapter.js';
import { LeaderWatch } from '../src/run/leader-watch.js';
import { createHost, makeTier } from './applications.js';
import { diagnoseFixture, makePod } from './evidence.js';
import { makeShopObjects, runCase, withFakeSession } from './session.js';

const host = createHost(t, { 'app.yaml': [...makeTier('web'), ...makeTier('db')] });
const read = (fields: string, options: ReadOptions = {}) => {
  const text = `manifests: [app.yaml]\nworkload: [deploy/web, deploy/db]\nclient: { http: "http://web/" }\n${fields}`;
  return readFailoverTest(host.world.disk, { path: host.resolvePath('test.yaml'), text }, options);
};
const claim = (pod: string, from: number, to: number, state: LeaderClaim['state'] = 'leads') => ({
  pod: `default/${pod}`,
  state,
  fromMs: from * 1_000,
  toMs: to * 1_000,
  isOpen: to === 100,
});
const fault = { text: 'cut', fromMs: 10_000, toMs: 70_000, pods: ['default/web-a'] };

t.test('the leader rows run only on request, and make the test strict without cloud disks', async (t) => {
  const rowsOf = async (fields: string, options?: ReadOptions) =>
    (await read(fields, options)).cases.flatMap(({ id }) => (id.startsWith('leader') ? id : [])).join(' ');
  t.equal(await rowsOf('upgradeFrom: [app.yaml]', { extended: true }), '');
  t.equal(
    await rowsOf('', { splitBrain: true }),
    'leader-partition.web leader-partition.db leader-loses-api.web leader-loses-api.db',
  );
  t.equal(await rowsOf('', { only: ['leader-loses-api.db'] }), 'leader-loses-api.web leader-loses-api.db');
  const test = await read('suite: { faults: [leader-partition] }\nexpect: { outage: 1s, lostWrites: 2 }');
  t.match(test, { isStrict: true, isExtended: false });
  t.strictSame(test.cases[0]?.limits, { lostWrites: 2 });
  await t.rejects(read('steps: [{ sleep: 1s }]', { splitBrain: true }), /steps cannot use .*--split-brain/);
});

t.test('a patch puts the rows of every flag at risk', async (t) => {
  const { cases } = await read('upgradeFrom: [app.yaml]', { extended: true, splitBrain: true });
  const target = { kind: 'Deployment', namespace: 'default', name: 'web' };
  const rowsAtRisk = (spec: object): string => {
    const object = { apiVersion: 'apps/v1', kind: target.kind, metadata: target, spec };
    const candidate = { patch: { file: '', target, object, isNew: false }, workloads: [target], rowIds: [] };
    return cases.flatMap((row) => (mayWorsen(candidate, row) ? row.id : [])).join(' ');
  };
  t.equal(rowsAtRisk({ strategy: {} }), 'rolling-restart.web upgrade rollback');
  t.equal(rowsAtRisk({ replicas: 2 }), 'rolling-restart.web drain upgrade rollback');
  t.equal(
    rowsAtRisk({ template: { spec: { containers: [{ name: 'web', livenessProbe: {} }] } } }),
    'crash.web freeze.web dns-outage slow.web slow.db unreachable.web unreachable.db blackout upgrade rollback leader-partition.web leader-loses-api.web',
  );
  t.match(rowsAtRisk({ minReadySeconds: 5 }), /api-outage dns-outage .*upgrade/);
});

t.test('a proxy carries requests, but a Sentinel and a replica do not', async (t) => {
  const calls = [
    ...['client proxy', 'proxy db', 'replica db', 'db replica'].map((pair) => [pair, 'request'] as const),
    ['client sentinel', 'request'] as const,
    ['sentinel db', 'background'] as const,
  ].map(([pair, kind]) => ({ from: pair.split(' ')[0] ?? '', to: pair.split(' ')[1] ?? '', kind }));
  t.strictSame(
    ['proxy', 'replica', 'sentinel'].filter((name) => carriesRequests(calls, name, 'db')),
    ['proxy'],
  );
});

t.test('the record says who led, and the leaders of other shards are no rivals', async (t) => {
  const claims = [claim('web-a', 8, 76), claim('web-c', 8, 100), claim('web-b', 16, 100)];
  t.strictSame(findRivalClaims(claims, fault), {
    pods: ['default/web-a', 'default/web-b'],
    fromMs: 16_000,
    toMs: 76_000,
  });
  t.equal(findRivalClaims([claim('web-a', 8, 14), ...claims.slice(1)], fault), undefined);
  t.equal(
    describeClaims([...claims, claim('web-a', 78, 82, 'unknown')], [fault]),
    'Claimed to lead, counted from the start of the fault: web-a until 1m6s; web-c throughout; web-b from 6.0 s until the end; web-a could not be asked from 1m8s until 1m12s.',
  );
  t.match(
    leadershipNotes({ name: 'leader-partition', leaders: claims, faults: [fault], figures: null }).join('\n'),
    /web-a and web-b both claimed to lead for 1m\.\nLost writes were not tested/,
  );
});

t.test('writes that a cut-off leader acknowledged are a split brain, and earlier ones are not', async (t) => {
  const diagnoseLoss = (from: number, to: number, leaders?: LeaderClaim[], workload = 'deployment/web') => {
    const kept = Array.from({ length: 990 }, (_, tick) => tick).filter((n) => n < from * 10 || n > to * 10);
    const { causes = [] } = diagnoseFixture({
      fault: 'leader-partition',
      rule: 'keeps-data',
      pods: [makePod('web-a'), makePod('web-b')],
      result: { leaders, replicas: [{ workload, tested: ['web-a'], total: 2 }] },
      ...(workload !== 'deployment/web' && { workloads: [] }),
      client: (seconds) => {
        if (seconds < 99) return `ok write=${Math.round(seconds * 10)}`;
        return seconds === 99 ? `read ${kept.join(' ')}` : '';
      },
    });
    return causes.map(({ id, certainty, workload }) => `${id} ${certainty} ${workload?.name}`).join();
  };
  t.equal(diagnoseLoss(10, 78, [claim('web-a', 8, 78), claim('web-b', 16, 100)]), 'split-brain observed web');
  t.equal(diagnoseLoss(10, 78), 'split-brain likely web');
  t.equal(diagnoseLoss(10, 78, [], 'kubegres/pg'), 'split-brain likely pg', 'the StatefulSet is gone');
  t.match(diagnoseLoss(9, 10), /^acknowledged-too-early/);
});

t.test('the former leader must step down, and a pod that does not respond decides nothing', async (t) => {
  const watch = (formerStateAt: (seconds: number) => LeaderCheck['state']) =>
    withFakeSession({ objects: [] }, async (session) => {
      const { clock, timers } = session.host.world;
      const startMs = clock.nowMs();
      const pods = ['a', 'b'].map(
        (name): Pod => ({ apiVersion: 'v1', kind: 'Pod', metadata: { namespace: 'db', name } }),
      );
      const leaders = new LeaderWatch(session, {
        listPods: async () => pods,
        check: async ({ metadata }) => {
          const seconds = (clock.nowMs() - startMs) / 1_000;
          if (metadata.name === 'a') return { state: formerStateAt(seconds) };
          return { state: seconds < 5 ? 'follows' : 'leads' };
        },
      });
      await leaders.start();
      await timers.sleep(11_000, session.signal);
      const problem = await leaders.awaitAgreement().catch((error) => error.problem);
      const claims = await leaders.stop();
      return { problem, times: claims.map(({ fromMs, toMs }) => [fromMs - startMs, toMs - startMs]) };
    });
  const { problem, times } = await watch((seconds) => (seconds < 21 ? 'leads' : 'follows'));
  t.equal(problem, undefined);
  t.strictSame([times[0], times[1]?.[0]], [[0, 20_000], 6_000]);
  t.match((await watch(() => 'leads')).problem, { verdict: 'failed', text: /a and b all claim to lead/ });
  t.match((await watch((seconds) => (seconds < 5 ? 'leads' : 'unknown'))).problem, { verdict: 'undecided' });
  const throwsUntil =
    (endSeconds: number) =>
    (seconds: number): LeaderCheck['state'] => {
      if (seconds > 1 && seconds < endSeconds) throw new KubectlError('unable to upgrade connection');
      return 'follows';
    };
  t.equal((await watch(throwsUntil(20))).problem, undefined, 'a failed exec is only an unknown sample');
  t.match((await watch(throwsUntil(Infinity))).problem, { verdict: 'undecided', text: /may also lead/ });
});

t.test('a single replica has no peers to be cut off from', async (t) => {
  const testYaml = 'client: { image: app }\nsuite: { faults: [leader-partition] }';
  t.match(await runCase({ objects: makeShopObjects(), testYaml }), {
    verdict: 'passed',
    notApplicable: 'web-0 has no peers',
  });
});
