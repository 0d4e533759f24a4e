// Tests the safety check that every suggested change passes through.
import type { KubeObject } from '@kubelab/api';
import { Simulation } from '@kubelab/world';
import { valueAt } from '@kubelab/world/helpers';
import t from 'tap';
import type { Cause, Change } from '../src/diagnosis/contract.js';
import { applyPatches, buildPatches, patchText, withApplicableChanges } from '../src/fixes/patches.js';

const namespace = 'default';
const name = 'web';
const labels = { app: name };
const pod = (fields: object, container: object = {}) => ({
  template: { metadata: { labels }, spec: { ...fields, containers: [{ name, ...container }] } },
});
const container = (fields: object) => pod({}, fields);
const object = (apiVersion: string, kind: string, spec: Change['spec']): KubeObject => ({
  apiVersion,
  kind,
  metadata: { name },
  spec,
});
const deployment = (spec: Change['spec']) => object('apps/v1', 'Deployment', { ...pod({}), ...spec });
const scaleTargetRef = { kind: 'Deployment', name };
const autoscaler = (maxReplicas: number) =>
  object('autoscaling/v2', 'HorizontalPodAutoscaler', { scaleTargetRef, maxReplicas });
const change = (spec: Change['spec'], kind = 'Deployment'): Change => ({
  target: { kind, namespace, name },
  spec,
});
const texts = { symptom: '', evidence: '', advice: '' };
const cause = (...changes: Change[]): Cause => ({ id: 'unknown', certainty: 'observed', changes, ...texts });
const check = (objects: KubeObject[], ...changes: Change[]) =>
  withApplicableChanges(cause(...changes), { namespace, objects });

const exec = { command: ['ping'] };
const pinned = { nodeSelector: { host: 'a' }, volumes: [{ name: 'data', hostPath: { path: '/data' } }] };
const claimed = pod({ volumes: [{ name: 'data', persistentVolumeClaim: { claimName: name } }] });
const sleep = (seconds: number) => ({ lifecycle: { preStop: { sleep: { seconds } } } });
const liveness = container({ livenessProbe: { exec, timeoutSeconds: 15, initialDelaySeconds: 400 } });
const podAntiAffinity = { requiredDuringSchedulingIgnoredDuringExecution: [{ topologyKey: 'host' }] };

t.test('a harmful change becomes advice, with or without manifests', async (t) => {
  const examples: [Change['spec'], Change['spec'], string][] = [
    [pod(pinned), pod({ nodeSelector: null }), 'from its data'],
    [claimed, pod({ topologySpreadConstraints: [{ topologyKey: 'host' }] }), 'from its data'],
    [claimed, { replicas: 2 }, 'another pod'],
    [{ ...claimed, strategy: { type: 'Recreate' } }, { strategy: null }, 'another pod'],
    [liveness, container({ startupProbe: { exec, failureThreshold: 99 } }), 'less than 15 s'],
    [liveness, container({ startupProbe: { exec, timeoutSeconds: 15 } }), 'startup budget'],
    [liveness, container({ livenessProbe: { exec: null, tcpSocket: { port: 80 } } }), 'detect a hang'],
    [pod({ terminationGracePeriodSeconds: 60 }), pod({ terminationGracePeriodSeconds: null }), 'grace'],
    [container(sleep(9)), container(sleep(5)), 'preStop delay'],
    [{}, container(sleep(28)), 'time to exit'],
    [container({ lifecycle: { preStop: { exec } } }), container(sleep(5)), 'replace the preStop hook'],
    [pod({ affinity: { podAntiAffinity } }), pod({ affinity: null }), 'apart'],
  ];
  for (const [spec, patch, reason] of examples) {
    const result = check([deployment(spec)], change(patch));
    t.match(result.advice, reason);
    t.strictSame(result.changes, []);
    t.strictSame(
      withApplicableChanges(cause(change(patch)), { namespace, objects: [] }, [deployment(spec)]),
      result,
    );
  }
});

t.test('a shared volume allows more replicas', async (t) => {
  const claim = object('v1', 'PersistentVolumeClaim', { accessModes: ['ReadWriteMany'] });
  t.equal(check([deployment(claimed), claim], change({ replicas: 2 })).changes.length, 1);
});

t.test('the budget of a single replica is relaxed only together with a second replica', async (t) => {
  const budget = object('policy/v1', 'PodDisruptionBudget', {
    maxUnavailable: 0,
    selector: { matchLabels: labels },
  });
  const relax = change({ maxUnavailable: 1 }, budget.kind);
  t.match(check([deployment({}), budget], relax).advice, 'last replica');
  t.match(check([budget], relax).advice, 'unknown workload');
  t.equal(check([deployment({}), budget], relax, change({ replicas: 2 })).changes.length, 2);
});

t.test("a second replica changes only the autoscaler's minimum", async (t) => {
  const scale = (scaler: KubeObject) => check([deployment({}), scaler], change({ replicas: 2 }));
  t.strictSame(scale(autoscaler(5)).changes, [change({ minReplicas: 2 }, 'HorizontalPodAutoscaler')]);
  t.match(scale(autoscaler(1)).advice, 'override HorizontalPodAutoscaler');
  const keda = object('keda.sh/v1alpha1', 'ScaledObject', { scaleTargetRef: { name } });
  t.match(
    buildPatches([scale(keda)], { namespace, objects: [keda] })
      .map(patchText)
      .join(),
    /--type merge.*minReplicaCount: 2/s,
  );
});

t.test('no combination of random changes does harm', async (t) => {
  let patchedCount = 0;
  for (let seed = 1; seed <= 500; seed += 1) {
    const { random } = new Simulation({ seed });
    const number = (): number => 1 + random.int(60);
    const some = (fields: object) =>
      Object.fromEntries(Object.entries(fields).filter(() => random.int(3) === 0));
    const timing = (next: () => unknown) =>
      some({ timeoutSeconds: next(), periodSeconds: next(), failureThreshold: next() });
    const orNull = () => (random.int(4) === 0 ? null : number());
    const hasData = random.int(2) === 0;
    const scalers = random.int(2) === 0 ? [autoscaler(3)] : [];
    const settings = { ...(hasData && pinned), ...some({ terminationGracePeriodSeconds: number() }) };
    const before = deployment(
      pod(settings, { startupProbe: { exec, ...timing(number) }, ...some(sleep(number())) }),
    );
    const manifests = { namespace, objects: [before, ...scalers] };
    const causes = Array.from({ length: 8 }, () => {
      const fields = some({ nodeSelector: null, terminationGracePeriodSeconds: orNull() });
      const spec = pod(fields, { startupProbe: timing(orNull), ...some(sleep(number())) });
      return check(manifests.objects, change({ ...spec, ...some({ replicas: 2 }) }));
    });
    const [after] = applyPatches(manifests, buildPatches(causes, manifests));
    const oldLimits = limitsOf(before);
    const isSafe =
      limitsOf(after).every((limit, index) => limit >= (oldLimits[index] ?? 0)) &&
      (!hasData || valueAt(after, 'spec', 'template', 'spec', 'nodeSelector', 'host') === 'a') &&
      ((!hasData && scalers.length === 0) || valueAt(after, 'spec', 'replicas') === undefined);
    if (!isSafe) t.fail(`seed ${seed}`, { original: before, patched: after });
    if (after !== before) patchedCount += 1;
  }
  t.ok(patchedCount > 250, 'safe changes are kept');
});

function limitsOf(workload: unknown): number[] {
  const spec = valueAt(workload, 'spec', 'template', 'spec');
  const read = (path: string, fallback: number) =>
    Number(valueAt(spec, 'containers', 0, ...path.split('.')) ?? fallback);
  return [
    Number(valueAt(spec, 'terminationGracePeriodSeconds') ?? 30),
    read('lifecycle.preStop.sleep.seconds', 0),
    read('startupProbe.timeoutSeconds', 1),
    read('startupProbe.periodSeconds', 10) * read('startupProbe.failureThreshold', 3),
  ];
}
