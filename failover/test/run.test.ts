// Runs failover test cases against a fake cluster. `makeShopObjects()` has the workload under test (pod
// web-0) and an unrelated workload with the same labels (pod mailer-0).

import { type KubeObject, localProvisioner, type Pod } from '@kubelab/api';
import type { IncidentState } from '@kubelab/history/incidents';
import type { KnownCluster } from '@kubelab/supervisor/cluster';
import t from 'tap';
import { findService } from '../src/client/observation-feed.js';
import { ClusterSetup } from '../src/cluster/setup.js';
import { CaseRun } from '../src/run/case.js';
import { readSettledIncidents } from '../src/run/history.js';
import { Installation } from '../src/run/installation.js';
import { SetupJobs } from '../src/run/jobs.js';
import { Targets } from '../src/run/targets.js';
import { Survey } from '../src/scope/survey.js';
import { labels, makeObject, makePod, makeShopObjects, runCase, withFakeSession } from './session.js';

const killStepYaml = 'steps: [{ fault: { kind: kill, target: pod/any } }]';

t.test('a fault targets a pod that the workload owns, not one that only matches its selector', (t) =>
  withFakeSession({ objects: makeShopObjects() }, async (session) => {
    const [firstCase] = session.test.cases.filter((testCase) => 'replicasMax' in testCase);
    t.equal(firstCase && (await new Targets(session, firstCase).chooseNext())?.metadata.name, 'web-0');
  }),
);

t.test('a blocked eviction does not delay other evictions, and the node is uncordoned last', async (t) => {
  const { writes, failures } = await runCase({ objects: makeShopObjects() });
  // Each request is reduced to the evicted pod's name or the value of `unschedulable`: 'true' cordons, and
  // 'null' uncordons.
  const drainRequests = writes.flatMap(
    (write) => /[\w-]+(?=\/eviction)|(?<="unschedulable":)\w+/.exec(write) ?? [],
  );
  t.strictSame([...drainRequests.slice(0, 3), drainRequests.at(-1)], ['true', 'mailer-0', 'web-0', 'null']);
  t.match(failures.join(), /the drain did not complete/);
});

t.test('neither a row nor steps pass with a fault that was only partly applied', async (t) => {
  const faultOverrides = { targets: ['default/web-0'], shortfall: 'its pods are still connected' };
  for (const testYaml of [killStepYaml, 'client: { image: app }\nsuite: { faults: [freeze] }']) {
    const { failures, verdict } = await runCase({ objects: makeShopObjects(), testYaml, faultOverrides });
    t.match(failures.join(), /its pods are still connected/);
    t.equal(verdict, 'undecided');
  }
});

t.test('steps must hit the application, with or without a client', async (t) => {
  for (const testYaml of [killStepYaml, `${killStepYaml}\nclient: { image: app }`]) {
    const failuresFor = async (faultOverrides: object) =>
      (await runCase({ objects: makeShopObjects(), testYaml, faultOverrides })).failures.join();
    t.equal(await failuresFor({ targets: ['default/web-0'] }), '');
    t.equal(await failuresFor({ targets: ['apiserver-0'] }), '');
    t.match(await failuresFor({ targets: ['default/mailer-0'] }), /no pod of the application/);
    t.match(await failuresFor({ hits: 0 }), /hit nothing/);
  }
  const record = { targets: ['default/mailer-0'], nodes: ['node-1'] };
  t.strictSame(
    (await runCase({ objects: makeShopObjects(), testYaml: killStepYaml, faultOverrides: record })).failures,
    [],
    'a fault on a node that also runs the application is valid',
  );
  const deletion = await runCase({
    objects: makeShopObjects(),
    testYaml: 'steps: [{ delete: pod/mailer-0 }]',
  });
  t.match(deletion.failures.join(), /no pod of the application/);
});

t.test('a step whose fault hits nothing is undecided, like a row of the suite', async (t) => {
  for (const faultOverrides of [{ hits: 0 }, { targets: ['default/mailer-0'] }, { error: 'no such pod' }])
    t.equal(
      (await runCase({ objects: makeShopObjects(), testYaml: killStepYaml, faultOverrides })).verdict,
      'undecided',
    );
});

t.test('a test without a client still fails if the workload does not recover', async (t) => {
  t.match(
    (await runCase({ objects: makeShopObjects(0), testYaml: killStepYaml })).failures.join(),
    /not ready.*0 of 1 pods/,
  );
});

t.test('continuing errors yield no recovery time, whichever operation is last', async (t) => {
  for (const parity of [0, 1]) {
    // The client logs one line per 100 ms tick. After 4.5 s, every second operation fails.
    const lineAt = (tick: number) => (tick > 45 && tick % 2 === parity ? 'fail' : 'ok');
    const { figures: metrics, failures } = await runCase({
      objects: makeShopObjects(),
      testYaml: `${killStepYaml}\nclient: { image: app }`,
      lineAt,
    });
    t.equal(metrics?.recoveryMs, null);
    t.match(failures.join(), /^not recovered/);
  }
});

t.test("a headless Service is chosen as the client's Service only if no other one matches", async (t) => {
  const chosenService = async (...clusterIps: string[]) => {
    const objects = clusterIps.map((clusterIP, index) =>
      makeObject(`Service/s${index}`, { spec: { clusterIP, selector: labels } }),
    );
    return (
      await withFakeSession({ objects }, (session) => findService(session, makePod('web-0', 'web') as Pod))
    )?.service;
  };
  t.equal(await chosenService('None', '10.0.0.1'), 'default/s1');
  t.equal(await chosenService('None'), 'default/s0');
  t.equal(await chosenService('10.0.0.1', '10.0.0.2'), undefined);
});

t.test('a setup Job counts as successful only if its completion was observed', async (t) => {
  const jobOutcome = (...objects: KubeObject[]) =>
    withFakeSession({ objects: [makeObject('Job/slow'), ...objects] }, async (session, writes) => {
      const jobs = new SetupJobs(session);
      jobs.track(makeObject('Job/slow'));
      t.strictSame(jobs.track(makeObject('Job/migrate', { spec: { ttlSecondsAfterFinished: 0 } })).spec, {});
      const result = await jobs.findObstacle().catch((error: Error) => error.message);
      await jobs.restoreTtls();
      t.match(writes.join(), 'migrate {"spec":{"ttlSecondsAfterFinished":0}}');
      return result;
    });
  const conditions = [{ type: 'Failed', status: 'True', reason: 'BackoffLimitExceeded' }];
  t.equal(
    await jobOutcome(makeObject('Job/migrate', { status: { conditions } })),
    'Job migrate failed: BackoffLimitExceeded',
  );
  t.equal(await jobOutcome(), 'Job migrate was deleted, so its result is unknown');
  t.equal(
    await jobOutcome(makeObject('Job/migrate', { status: { completionTime: 'now' } })),
    'Job slow: it has not completed',
  );
});

t.test('the report waits for history-0 only while records may be missing', async (t) => {
  // Records can take up to 2 s to reach history-0.
  const measureWaitMs = (faultAgeMs: number, ...states: IncidentState[]) =>
    withFakeSession({ objects: [] }, async (session) => {
      const { clock } = session.host.world;
      const toMs = clock.nowMs();
      const readIncidents = async () => ({
        incidents: states.map((state) => ({ state })),
        atMs: clock.nowMs(),
      });
      const { atMs } = await readSettledIncidents(
        session,
        { toMs, faults: [{ toMs: toMs - faultAgeMs }] },
        readIncidents,
      );
      return Math.round((atMs - toMs) / 100) * 100;
    });
  t.equal(await measureWaitMs(5_000, 'resolved'), 0);
  t.equal(await measureWaitMs(500, 'resolved'), 1_500);
  t.equal(await measureWaitMs(5_000, 'resolved', 'recovered'), 2_000);
  t.equal(await measureWaitMs(5_000), 2_000);
});

t.test(
  'in an existing cluster, the setup fails before any change if one of its objects exists',
  async (t) => {
    const prepare = (existing: string, fields: object) =>
      withFakeSession(
        {
          objects: [makeObject(existing)],
          testYaml: `${killStepYaml}\n${Object.entries(fields)
            .map(([name, value]) => `${name}: ${JSON.stringify(value)}`)
            .join('\n')}`,
        },
        async (session, writes) => {
          const access = { ...session.access, read: async () => ({ cluster: {} }) as KnownCluster };
          const setup = new ClusterSetup({ ...session, access }, { isTemporary: false, command: '' });
          const message = await setup.prepare().then(
            () => '',
            (error: Error) => error.message,
          );
          return [/already exist: (.*?)\. /.exec(message)?.[1] ?? message, ...writes];
        },
      );
    const manifestsOf = (apiVersion: string, kind: string, spec?: object) => ({
      manifests: [{ apiVersion, kind, metadata: { name: 'db' }, spec }],
    });
    t.strictSame(await prepare('Secret/db', manifestsOf('v1', 'Secret')), ['Secret default/db']);
    t.strictSame(await prepare('Secret/other', manifestsOf('v1', 'Secret')), ['']);
    t.strictSame(await prepare('Namespace/db', manifestsOf('v1', 'Namespace')), ['Namespace db']);
    t.strictSame(
      await prepare(
        'CustomResourceDefinition/db',
        manifestsOf('apiextensions.k8s.io/v1', 'CustomResourceDefinition'),
      ),
      ['CustomResourceDefinition db'],
    );
    const spec = {
      volumeClaimTemplates: [{ metadata: { name: 'data' }, spec: { accessModes: ['ReadWriteOnce'] } }],
    };
    t.strictSame(
      await prepare('PersistentVolumeClaim/data-db-0', manifestsOf('apps/v1', 'StatefulSet', spec)),
      ['PersistentVolumeClaim default/data-db-0'],
    );
    t.strictSame(await prepare('StorageClass/fast', { storage: { classes: { fast: 'disk' } } }), [
      'StorageClass fast',
    ]);
  },
);

t.test('in an existing cluster, the test names its default class in its own PVCs only', async (t) => {
  const makeClaim = (name: string, storageClassName?: string) => ({
    metadata: { name },
    spec: { accessModes: ['ReadWriteOnce'], storageClassName },
  });
  const volumes = [{ name: 'scratch', ephemeral: { volumeClaimTemplate: makeClaim('scratch') } }];
  const application = [
    { apiVersion: 'v1', kind: 'PersistentVolumeClaim', ...makeClaim('files') },
    { apiVersion: 'v1', kind: 'PersistentVolumeClaim', ...makeClaim('static', '') },
    {
      apiVersion: 'apps/v1',
      kind: 'StatefulSet',
      metadata: { name: 'db' },
      spec: {
        template: { spec: { volumes } },
        volumeClaimTemplates: [makeClaim('data'), makeClaim('log', 'gp3')],
      },
    },
  ];
  const makeDefaultClass = (provisioner: string) => ({
    apiVersion: 'storage.k8s.io/v1',
    kind: 'StorageClass',
    metadata: { name: 'own', annotations: { 'storageclass.kubernetes.io/is-default-class': 'true' } },
    provisioner,
  });
  for (const [name, ...classes] of [
    ['kubelab-test-default'],
    ['own', makeDefaultClass('ebs.csi.aws.com')],
    ['own', makeDefaultClass(localProvisioner)],
  ] as const) {
    const testYaml = `${killStepYaml}\nmanifests: ${JSON.stringify([...classes, ...application])}`;
    await withFakeSession({ objects: [], testYaml }, async (session, writes) => {
      const access = { ...session.access, read: async () => ({ cluster: {} }) as KnownCluster };
      const setup = new ClusterSetup({ ...session, access }, { isTemporary: false, command: '' });
      const objects = JSON.stringify((await setup.prepare()).objects);
      const classNames = [...objects.matchAll(/"storageClassName":"(.*?)"/g)].map((match) => match[1]);
      t.strictSame(classNames, [name, '', name, name, 'gp3']);
      t.match([objects, ...writes].join(), `"metadata":{"name":"${name}"`);
      t.notMatch([objects, ...writes].join(), 'is-default-class');
    });
  }
});

function runWithSurvey(client: string) {
  const testYaml = `${killStepYaml}\nclient: ${client}`;
  const faultOverrides = { targets: ['default/web-0'] };
  return withFakeSession(
    { objects: makeShopObjects(), testYaml, faultOverrides },
    async (session, writes) => {
      const [row] = session.test.cases;
      if (row === undefined) throw new Error('expected a case');
      let writesBeforeSurvey: string[] | undefined;
      const survey = new Survey(session, () => {
        writesBeforeSurvey = [...writes];
      });
      return { ...(await new CaseRun(session, row, survey).run()), writesBeforeSurvey };
    },
  );
}

t.test('a scenario does not pass for a tier that neither its client nor a direct probe checks', async (t) => {
  t.match(await runWithSurvey('{ image: app }'), {
    verdict: 'undecided',
    problems: [{ text: 'nothing checked deployment/web' }],
  });
});

t.test('direct probes are chosen before a client with runsFor starts', async (t) => {
  t.strictSame((await runWithSurvey('{ image: app, runsFor: 1m }')).writesBeforeSurvey, []);
});

t.test('a namespace that the manifests only use is neither changed nor deleted if it exists', (t) =>
  withFakeSession({ objects: [makeObject('Namespace/default')] }, async (session, writes) => {
    const installation = new Installation(session);
    await installation.applyMissing([{ apiVersion: 'v1', kind: 'Namespace', metadata: { name: 'default' } }]);
    await installation.remove();
    t.strictSame(writes, []);
  }),
);
