// Tests the probes that causes suggest if no path is known, and how causes quote logs.
import type { Container } from '@kubelab/api';
import t from 'tap';
import { quote } from '../src/diagnosis/logged-errors.js';
import { describePorts } from '../src/evidence/records.js';
import { diagnoseFixture, type FailureFixture, failsBetween, makePod, makeWorkload } from './evidence.js';
import { loadRecording, replay } from './replay/recording.js';

const tcpSocket = { port: 8080 };
const httpGet = { path: '/', port: 8080 };
const freeze: FailureFixture = {
  fault: 'freeze',
  rule: 'recovers',
  client: failsBetween(10, 70, 'timeout', 2),
};
const rollout: FailureFixture = {
  fault: 'rolling-restart',
  rule: 'no-errors',
  pods: [makePod('web-b'), makePod('web-c', '20 ready')],
  client: failsBetween(20, 30, 'status 503', 2),
};

function remedyFor(fixture: FailureFixture, settings: Partial<Container>) {
  const workloads = [makeWorkload('web', settings)];
  const [cause] =
    diagnoseFixture({ ...fixture, workloads, service: { ...fixture.service, httpPath: undefined } }).causes ??
    [];
  return { advice: cause?.advice, patch: JSON.stringify(cause?.changes) };
}

t.test('an HTTP server gets an httpGet probe, and the advice says that the path is a guess', async (t) => {
  for (const fixture of [freeze, rollout]) {
    for (const readinessProbe of [{ tcpSocket }, undefined])
      t.match(remedyFor(fixture, { readinessProbe }), {
        advice: 'responds to GET /',
        patch: JSON.stringify({ httpGet }).slice(1, -1),
      });
  }
});

t.test(
  'a server behind a proxy gets the path of the client, if it has logged a success for it',
  async (t) => {
    const recording = JSON.stringify(loadRecording('quotes-busy'));
    const pathsWith = (line: string): string[] => {
      const changed = recording.replace(/GET \/quotes => [^"]*/g, JSON.stringify(line).slice(1, -1));
      const changes = replay(JSON.parse(changed)).flatMap(({ causes = [] }) =>
        causes.map((cause) => cause.changes),
      );
      return [...new Set(JSON.stringify(changes).match(/(?<="path":")[^"]*/g))];
    };
    for (const [line, path] of [
      ['GET /quotes => generated 66 bytes in 0 msecs (HTTP/1.1 200)', '/quotes'],
      ['"GET /quotes HTTP/1.1" 200 66', '/quotes'],
      ['{"method":"GET","uri":"/quotes","status":200}', '/quotes'],
      ['GET /quotes => generated 200 bytes in 0 msecs (HTTP/1.1 404)', '/'],
      ['"GET /reset/token HTTP/1.1" 200 66', '/'],
    ] as const)
      t.strictSame(pathsWith(line), [path], line);
  },
);

t.test('the name of a port in the Service or in the pod shows that a server speaks HTTP', async (t) => {
  const metadata = { name: 'web', namespace: 'default', labels: { app: 'web' } };
  const patchFor = (names: { service?: string; container?: string }): string => {
    const ports = [{ name: names.container, containerPort: 9292 }];
    const spec = { selector: metadata.labels, ports: [{ name: names.service, port: 9292 }] };
    const service = describePorts({ apiVersion: 'v1', kind: 'Service', metadata, spec }, [
      { apiVersion: 'v1', kind: 'Pod', metadata, spec: { containers: [{ name: 'web', ports }] } },
    ]);
    return remedyFor({ ...freeze, service }, { ports, readinessProbe: undefined }).patch;
  };
  t.match(patchFor({ service: 'http' }), '"httpGet":{"path":"/","port":9292}');
  t.match(patchFor({ container: 'web' }), '"httpGet":{"path":"/","port":9292}');
  t.match(patchFor({ service: 'https' }), '"tcpSocket":{"port":9292}');
  t.match(patchFor({}), '"tcpSocket":{"port":9292}');
});

t.test('other servers get a TCP probe, and the advice names it', async (t) => {
  for (const settings of [{ image: 'mongo' }, { ports: [{ name: 'grpc', containerPort: 8080 }] }]) {
    const { advice, patch } = remedyFor(freeze, { ...settings, readinessProbe: undefined });
    t.match(advice, 'A TCP probe of port 8080');
    t.match(patch, JSON.stringify({ tcpSocket }).slice(1, -1));
  }
});

t.test('a JSON log line is quoted by its message and error', async (t) => {
  const examples = [
    [
      '{"s":"E","msg":"Heartbeat failed","attr":{"error":"HostUnreachable","target":"mon',
      'Heartbeat failed: HostUnreachable',
    ],
    ['{"level": "error", "message": "no table \\"notes\\""}', 'no table "notes"'],
    ['{"error":"refused"}', '{"error":"refused"}'],
    ['request failed: {"message":"no"}', 'request failed: {"message":"no"}'],
  ] as const;
  for (const [text, expected] of examples)
    t.equal(quote({ pod: makePod('web-a'), timeMs: 0, text }), ` web-a logged "${expected}".`);
});
