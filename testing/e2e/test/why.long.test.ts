// Tests the diagnoses of `kubelab why` that need real containers or the ingress controller.
import type { IncidentSummary } from '@kubelab/history/incidents';
import t from 'tap';
import { testCluster } from '../src/cluster.js';
import { until } from '../src/run.js';

const cluster = testCluster({ port: 27_643, nodes: 2 });
const waitOptions = { timeoutMs: 90_000, everyMs: 1_000 };
const kubectl = (line: string) => cluster.kubectl()(...line.split(' '));
const apply = (apiVersion: string, kind: string, name: string, spec: object) =>
  cluster
    .kubectl()
    .applyText(JSON.stringify({ apiVersion, kind, metadata: { name, labels: { app: name } }, spec }));
const exposeService = (name: string) =>
  apply('v1', 'Service', name, { selector: { app: name }, ports: [{ port: 8_000, targetPort: 8_080 }] });
const podSpec = (script: string, containerFields: object = {}) => ({
  terminationGracePeriodSeconds: 0,
  containers: [{ name: 'main', image: 'kubelab/node', command: ['node', '-e', script], ...containerFields }],
});
const serverScript = "http.createServer((_, response) => response.end('ok')).listen(8080, process.env.BIND)";
const requestScript = (host: string) =>
  `fetch('http://${host}:8000').then((response) => response.text()).then(console.log, () => {})`;

/** Waits until the output matches, and returns the exit code. */
async function untilWhyPrints(args: string, expected: RegExp): Promise<number> {
  const checkOutput = async () => {
    const result = await cluster.kubelabResult('why', ...args.split(' '));
    if (!expected.test(result.stdout)) throw new Error(result.stdout + result.stderr);
    return result;
  };
  const { code, stdout } = await until(`why ${args} matches ${expected}`, checkOutput, waitOptions);
  t.comment(stdout);
  return code;
}

/**
 * Waits until `kubelab incidents` lists an incident (a recorded failure) for `subject` in the given state.
 * Returns its report as JSON.
 */
async function untilIncident(subject: string, state: IncidentSummary['state']): Promise<string> {
  const findIncident = async () => {
    const incidents: IncidentSummary[] = JSON.parse(await cluster.kubelab('incidents', '-o', 'json'));
    const latestIncident = incidents.findLast(
      (incident) => incident.subjects.includes(subject) && incident.state === state,
    );
    if (latestIncident === undefined) throw new Error(await cluster.kubelab('incidents'));
    return latestIncident;
  };
  const { id } = await until(`the incident of ${subject} is ${state}`, findIncident, waitOptions);
  return cluster.kubelab('incidents', `${id}`, '-o', 'json');
}

t.teardown(() => cluster.remove());

t.test('a port that is served but not declared is not reported as a problem', { bail: true }, async (t) => {
  await cluster.up('--runtime', 'namespace');
  const labels = { app: 'web' };
  const template = {
    metadata: { labels },
    spec: podSpec(serverScript, { ports: [{ containerPort: 9_090 }] }),
  };
  await apply('apps/v1', 'Deployment', 'web', { selector: { matchLabels: labels }, template });
  await exposeService('web');
  t.equal(await untilWhyPrints('service/web', /has 1 ready endpoint/), 0);
});

t.test('a missing TLS Secret is named, and a wrong ingress class is an incident', async (t) => {
  await kubectl('create ingress web --class=kubelab --rule=web.test/*=web:8000,tls=web-tls');
  await kubectl('wait ingress/web --for=jsonpath={.status.loadBalancer.ingress[0].ip} --timeout=90s');
  await untilWhyPrints('ingress/web', /TLS certificate\n.*Secret default\/web-tls does not exist/);
  t.match(await kubectl('get events'), /TLSSecretNotFound.*web-tls/);
  t.match(
    await kubectl('get ingress web -o yaml --show-managed-fields'),
    /manager: .*cloud-controller-manager/,
    '`kubelab why` recognizes the built-in controller by this name',
  );
  await kubectl('patch ingress web -p {"spec":{"ingressClassName":"ngnix"}}');
  t.match(await untilIncident('ingress/default/web', 'ongoing'), 'IngressClass ngnix does not exist');
  await kubectl('patch ingress web -p {"spec":{"ingressClassName":"kubelab"}}');
  await untilIncident('ingress/default/web', 'resolved');
});

t.test('a program that binds to loopback is reported, with the change that caused it', async (t) => {
  await apply('v1', 'Pod', 'client', podSpec(`setInterval(() => ${requestScript('web')}, 500)`));
  await kubectl('wait pod/client --for=condition=Ready --timeout=90s');
  await kubectl('set env deployment/web BIND=127.0.0.1');
  t.equal(
    await untilWhyPrints(
      'service/web',
      /cannot be reached.*listens only on 127.0.0.1:8080.*changed Deployment.*BIND.*To undo/s,
    ),
    1,
  );
  t.match(await untilIncident('service/default/web', 'ongoing'), 'listens only on 127.0.0.1:8080');
  t.equal(await untilWhyPrints('client --to service/web:8000', /cannot connect.*listens only on/s), 1);
  await kubectl('set env deployment/web BIND-');
  await untilIncident('service/default/web', 'resolved');
});

t.test('injected faults are reported as the cause, even if no API object shows a problem', async (t) => {
  for (const fault of [
    'pod-partition app=web *',
    'pause app=web',
    'isolate app=web',
    'power-off node-of/app=web',
  ]) {
    const { id } = JSON.parse(await cluster.kubelab('chaos', 'inject', ...fault.split(' '), '-o', 'json'));
    t.equal(
      await untilWhyPrints(
        'client --to service/web:8000',
        new RegExp(`cannot connect.*because Fault ${id} is active`, 's'),
      ),
      1,
      fault,
    );
    await cluster.kubelab('chaos', 'heal');
  }
  await cluster.untilReady();
});

t.test('the eviction of the only pod is an incident', async (t) => {
  const volumes = [{ name: 'data', emptyDir: { sizeLimit: '1Mi' } }];
  await apply('v1', 'Pod', 'full', {
    volumes,
    ...podSpec(serverScript, { volumeMounts: [{ name: 'data', mountPath: '/data' }] }),
  });
  await exposeService('full');
  await untilWhyPrints('service/full', /has 1 ready endpoint/);
  await kubectl("exec full -- node -e fs.writeFileSync('/data/file',Buffer.alloc(3e6,1))");
  t.match(await untilIncident('service/default/full', 'ongoing'), 'was evicted');
  t.equal(await untilWhyPrints('service/full', /Pod default\/full was evicted: .*1Mi/), 1);
});

t.test('a missing image volume, a last log line and denied DNS queries are named', async (t) => {
  const volumes = [{ name: 'data', image: { reference: 'models:1', pullPolicy: 'Never' } }];
  await apply('v1', 'Pod', 'volume', {
    volumes,
    ...podSpec(serverScript, { volumeMounts: [{ name: 'data', mountPath: '/data' }] }),
  });
  await apply('networking.k8s.io/v1', 'NetworkPolicy', 'only-pods', {
    podSelector: { matchLabels: { app: 'lookup' } },
    policyTypes: ['Egress'],
    egress: [{ to: [{ podSelector: {} }] }],
  });
  await apply(
    'v1',
    'Pod',
    'lookup',
    podSpec(
      `${requestScript('web')}; setTimeout(() => { console.error('giving up'); process.exit(3); }, 1000)`,
    ),
  );
  t.equal(await untilWhyPrints('pod/volume', /image models:1 of its volume data.*reference: "models:1"/s), 1);
  t.equal(
    await untilWhyPrints('pod/lookup', /denied DNS queries.*default\/only-pods.*Last log line: giving up/s),
    1,
  );
});
