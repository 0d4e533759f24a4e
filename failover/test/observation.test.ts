// Tests that problems of the test's own client and observations are not blamed on the application.
import { type ApiTransport, Client } from '@kubelab/client';
import t from 'tap';
import { DirectProbes } from '../src/client/direct-probes.js';
import { describeLoss } from '../src/client/exit.js';
import { EvidenceArchive } from '../src/evidence/archive.js';
import { CaseRun } from '../src/run/case.js';
import { runLeaderCheck } from '../src/run/leader.adapter.js';
import type { Session } from '../src/session.js';
import { makeShopObjects, withFakeSession } from './session.js';

const testYaml = 'strict: true\nclient: { image: app }\nsuite: { faults: [freeze] }';
const exited = (exitCode: number, reason = 'Error') => ({
  containerStatuses: [{ state: { terminated: { exitCode, reason } } }],
});

interface Trouble {
  /** The status of the client's pod from the trouble on. Its log ends then. */
  readonly status?: object;
  readonly logError?: Error;
  readonly startsAt: 'fault' | 'stop';
}

function runRow({ status, logError, startsAt }: Trouble) {
  const injections: [] = [];
  return withFakeSession({ objects: makeShopObjects(), testYaml, injections }, async (session, writes) => {
    const { transport } = session.api;
    const hasStarted = (): boolean =>
      startsAt === 'fault' ? injections.length > 0 : writes.join().includes('{"activeDeadlineSeconds":1}');
    const troubled: ApiTransport = {
      close: () => transport.close(),
      request: async (request) => {
        const response = await transport.request(request);
        if (!status || !hasStarted() || !request.path.includes('kubelab-client')) return response;
        const pod = JSON.parse(Buffer.from(response.body).toString());
        return { ...response, body: Buffer.from(JSON.stringify({ ...pod, status })) };
      },
      stream: async (request) => {
        if (logError && hasStarted()) throw logError;
        const stream = await transport.stream(request);
        return hasStarted() && startsAt === 'fault'
          ? Object.assign((async function* () {})(), { code: 200, headers: {}, cancel() {} })
          : stream;
      },
    };
    const [row] = session.test.cases;
    if (row === undefined) throw new Error('expected a row');
    const run = new CaseRun({ ...session, api: new Client(troubled) }, row);
    const { verdict, problems } = await run.run();
    return { verdict, text: problems.map(({ text }) => text).join('; '), hasLog: run.log.length > 0 };
  });
}

const cases: readonly (readonly [Trouble, string, RegExp])[] = [
  [{ startsAt: 'stop', status: exited(0) }, 'passed', /^$/],
  [{ startsAt: 'stop', status: exited(130) }, 'undecided', /SIGINT.*STOPSIGNAL/],
  [{ startsAt: 'stop', status: exited(137) }, 'undecided', /was killed/],
  [{ startsAt: 'stop', status: exited(1) }, 'failed', /exited with code 1$/],
  [{ startsAt: 'stop', status: {} }, 'undecided', /could not be stopped/],
  [{ startsAt: 'fault', status: exited(0) }, 'failed', /before the test was over/],
  [
    { startsAt: 'fault', status: { ...exited(137), phase: 'Failed', reason: 'Evicted' } },
    'undecided',
    /Evicted/,
  ],
  [{ startsAt: 'fault', status: exited(137, 'OOMKilled') }, 'undecided', /out of memory/],
  [{ startsAt: 'fault', logError: new TypeError('a bug') }, 'undecided', /read: unexpected TypeError: a bug/],
];
for (const [trouble, verdict, text] of cases) {
  t.test(`${verdict}: ${text.source}`, async (t) => {
    t.match(await runRow(trouble), { verdict, text, hasLog: true });
  });
}

t.test('any early exit of the built-in probe is a loss', async (t) => {
  const pod = JSON.parse(JSON.stringify({ metadata: { name: 'probe' }, status: exited(1) }));
  t.match(describeLoss(pod, { isBuiltIn: true, isStopping: false }), /built-in probe exited with code 1/);
  t.equal(describeLoss(pod, { isBuiltIn: false, isStopping: false }), undefined);
});

t.test("the recording of a lost direct probe ends at its target's last operation", async (t) => {
  await withFakeSession({ objects: makeShopObjects() }, async (session) => {
    const { clock, timers } = session.host.world;
    const { transport } = session.api;
    let isLost = false;
    const api = new Client({
      ...transport,
      request: (request) => transport.request(isLost ? { ...request, path: '/api/v1/pods/none' } : request),
    });
    const probes = new DirectProbes({ ...session, api }, [{ name: 'db', urls: ['tcp://db:1'] }], 'node-1');
    await probes.start();
    const lastMs = Math.floor(clock.nowMs());
    const [log] = probes.logs.values();
    log?.append(Buffer.from(`${new Date(lastMs).toISOString()} kubelab ok\n`));
    isLost = true;
    await timers.sleep(60_000);
    await t.rejects(probes.stop());
    t.equal(log && probes.endOf(log), lastMs);
  });
});

t.test('a bug in an observation becomes a gap that names it', async (t) => {
  const fail = () => Promise.reject(new TypeError('a bug'));
  await withFakeSession({ objects: makeShopObjects() }, async (original) => {
    const access = { ...original.access, read: fail, withHistory: fail, withWhy: fail };
    const session: Session = { ...original, access };
    const archive = new EvidenceArchive();
    await archive.record(
      session,
      'row',
      () => session.host.world.timers.sleep(100),
      () => true,
    );
    t.match(archive.entries.get('row'), {
      gaps: [
        /sockets were not observed: unexpected TypeError: a bug/,
        /Logs and Services .*TypeError: a bug/,
      ],
    });
    const check = await runLeaderCheck(session, { apiVersion: 'v1', kind: 'Pod', metadata: { name: 'a' } }, [
      'true',
    ]);
    t.strictSame(check, { state: 'unknown', reason: 'unexpected TypeError: a bug' });
  });
});
