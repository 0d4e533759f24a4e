// Tests how a failover test checks that its faults hit the application, and which notes it adds to the
// report.

import { deploymentKind, type Pod } from '@kubelab/api';
import { parseFault } from '@kubelab/chaos';
import { readScenarioFile } from '@kubelab/chaos-engine/scenario';
import { createRealWorld } from '@kubelab/world';
import t from 'tap';
import { redactLines } from '../src/client/output.js';
import { clientLabelKey } from '../src/contract.js';
import { describePodState } from '../src/readiness.js';
import {
  activeDurationsMs,
  findFaultDefect,
  findStepFaultDefect,
  healingNotes,
  unnoticedMisses,
  withoutPatchValues,
} from '../src/run/findings.js';
import { ApplicationSecrets } from '../src/secrets.js';

const { disk } = createRealWorld({ host: 'test' });
const parseSteps = async (steps: string) =>
  (await readScenarioFile(disk, 'test.yaml', {}, `steps: [${steps}]`)).scenario.steps;

function makePod(nodeName: string, owner: string, metadata = {}): Pod {
  const [kind = '', name = ''] = owner.split('/');
  const ownerReferences = [{ apiVersion: 'apps/v1', kind, name, uid: name, controller: true }];
  return {
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: { name, uid: name, namespace: 'shop', ownerReferences, ...metadata },
    spec: { nodeName, containers: [{ name, env: [{ name: 'PASSWORD', value: 'hunter2' }] }] },
  };
}

const clientPod = makePod('node-2', 'Job/client', { labels: { [clientLabelKey]: 'true' } });

t.test('a node fault must hit the application, but not the test client', async (t) => {
  const pods = [
    makePod('node-1', 'ReplicaSet/web-abc'),
    clientPod,
    makePod('node-3', 'DaemonSet/logs'),
    makePod('node-3', 'ReplicaSet/web-abc', { namespace: 'kube-system' }),
    makePod('node-4', 'StatefulSet/db'),
  ];
  const application = {
    namespace: 'shop',
    objects: [],
    workload: { kind: deploymentKind, namespace: 'shop', name: 'web' },
  };
  const defectOnNode = (node: string, overrides = {}) =>
    findFaultDefect({ text: '', nodes: [node] }, pods, { ...application, ...overrides });
  t.equal(defectOnNode('node-1'), undefined);
  t.match(defectOnNode('node-2'), /client's own node/);
  t.match(defectOnNode('node-3'), /hit nothing/);
  t.match(defectOnNode('node-3', { workload: undefined }), /hit nothing/);
  t.match(defectOnNode('node-4'), /hit nothing/);
  t.equal(
    defectOnNode('node-4', {
      objects: [{ apiVersion: 'apps/v1', kind: 'StatefulSet', metadata: { name: 'db' } }],
    }),
    undefined,
  );
  t.match(findFaultDefect({ text: '', hits: 0 }, pods, application), /hit nothing/);
});

t.test("a step's fault must not be healed immediately, and must not hit the test client", async (t) => {
  const makeFaultRecord = (fields = {}) => ({
    text: '',
    fault: parseFault({ kind: 'pause', target: 'pod/a', ...fields }),
  });
  const pods = [{ namespace: 'shop', name: 'client', uid: 'client', node: 'node-2' }];
  t.match(findStepFaultDefect({ ...makeFaultRecord(), pods }, [clientPod], 9_000), /the client itself/);
  t.match(findStepFaultDefect(makeFaultRecord({ duration: '60s' }), [], 100), /healed at once/);
  t.equal(findStepFaultDefect(makeFaultRecord({ duration: '1s' }), [], 999), undefined);
  t.equal(findStepFaultDefect(makeFaultRecord({ kind: 'kill' }), [], 0), undefined);
  const untimedFault = '{ fault: { kind: pause, target: pod/a }, as: a }';
  const timedFault = '{ fault: { kind: pause, target: pod/b, duration: 60s } }';
  // Given the end time of each step, `activeDurationsMs` returns how long each fault was active.
  t.strictSame(activeDurationsMs(await parseSteps(`${timedFault}, { heal: all }`), [2_000, 5_000]), [0]);
  t.strictSame(
    activeDurationsMs(await parseSteps(`${untimedFault}, { expect: ready }`), [2_000, 2_050]),
    [50],
  );
  t.strictSame(
    activeDurationsMs(
      await parseSteps(`${untimedFault}, { sleep: 2s }, ${timedFault}, { heal: a }`),
      [0, 2_000, 3_000, 3_100],
    ),
    [3_000, 60_000],
  );
});

t.test('a note is added if the client recovers, or starts failing, only after the healing', async (t) => {
  const lastingFaults = [
    { fromMs: 0, toMs: 4_000 },
    { fromMs: 2_000, toMs: 52_000 },
  ];
  // A gap is the time between two successful client operations. The last fault is healed at 52 s.
  const noteForGap = (fromMs: number, firstErrorAtMs: number | undefined, toMs: number) =>
    healingNotes(
      [
        {
          fromMs,
          firstErrorAtMs,
          toMs,
          dueAtMs: fromMs + 1_500,
          isStall: toMs > fromMs + 1_500,
          isDisturbed: true,
          isOpen: false,
        },
      ],
      {
        lastingFaults,
        faults: [],
      },
    ).join();
  t.equal(noteForGap(0, 100, 30_000), '');
  t.match(noteForGap(0, undefined, 53_000), /only after the fault was healed/);
  t.match(noteForGap(51_700, 51_800, 51_900), /only after the fault was healed/);
  t.match(noteForGap(51_950, 52_900, 56_000), /began after the target of the fault returned/);
  t.match(noteForGap(56_000, undefined, 70_000), /began after the target of the fault returned/);
});

t.test('a fault on a pod outside the manifests is valid only if it affects the client', async (t) => {
  const misses = [{ text: 'missed', fromMs: 10_000, toMs: 20_000 }];
  const gapsWithErrorAt = (fromMs: number) => [
    { fromMs, toMs: fromMs + 100, dueAtMs: fromMs + 1_500, isStall: false, isDisturbed: true, isOpen: false },
  ];
  t.strictSame(unnoticedMisses(misses, gapsWithErrorAt(15_000)), []);
  t.strictSame(unnoticedMisses(misses, gapsWithErrorAt(5_000)), [{ verdict: 'undecided', text: 'missed' }]);
});

t.test('credentials are redacted from reports, and long client log lines are not truncated', async (t) => {
  const [step] = await parseSteps('{ patch: { object: secret/db, merge: { stringData: { a: hunter2 } } } }');
  t.equal(withoutPatchValues(`line 1: ${step?.text}: denied`, step), 'line 1: patch Secret db: denied');
  const state = { waiting: { reason: 'RunContainerError', message: 'exec: "cli hunter2": not found' } };
  const containerStatuses = [{ name: 'a', image: '', imageID: '', ready: false, restartCount: 0, state }];
  t.match(
    describePodState({ ...clientPod, status: { containerStatuses } }),
    /^RunContainerError: (?!.*hunter2)/,
  );
  const secrets = new ApplicationSecrets();
  secrets.add(clientPod);
  const line = `TIME kubelab read ${Array.from({ length: 9_000 }, (_, index) => `v${index}`).join(' ')}`;
  t.strictSame(redactLines([`${line} hunter2`], secrets.maskOutput), [`${line} (not kept)`]);
});
