import { readdirSync, readFileSync, rmSync } from 'node:fs';
import { connectApiserver } from '@kubelab/client';
import { httpsTransport } from '@kubelab/client/https';
import { silentTelemetry } from '@kubelab/telemetry';
import { createLinks } from '@kubelab/wire';
import { createRealWorld } from '@kubelab/world';
import t from 'tap';
import { AuditLogFile } from '../../src/audit/log-file.js';
import { matchesRule } from '../../src/audit/match.js';
import { parseAuditPolicy } from '../../src/audit/policy.js';
import { admin, startServer } from '../harness.js';

// Tests audit policies and the audit log file. The content of audit events is compared with kube-apiserver's
// elsewhere, in the api-audit-log scenario under testing/compare/.

const parseRules = (rules: string) =>
  parseAuditPolicy('p.yaml', `apiVersion: audit.k8s.io/v1\nkind: Policy\nrules: [${rules}]`);

t.test('an error in an audit policy is reported with its line', async (t) => {
  const invalidPolicies = [
    ['', 'line 1: a Policy has 1 to 1000 rules'],
    ['{level: All}', 'line 3: level must be None or'],
    ['{level: None,\n  user: [a]}', 'line 4: a rule has no field "user"'],
    ['{level: None, verbs: get}', 'line 3: verbs must be a list'],
    ['{level: None, omitStages: [Done]}', 'line 3: a stage must be'],
    ['{level: None, nonResourceURLs: [/a*b]}', 'line 3: nonResourceURLs begin with /'],
    ['{level: None, resources: [{group: apps/v1}]}', 'line 3: group must be'],
  ] as const;
  for (const [rules, message] of invalidPolicies)
    t.throws(() => parseRules(rules), { message: `p.yaml, ${message}` });
});

t.test('rules select requests as in Kubernetes', async (t) => {
  const request = { verb: 'get', group: '', resource: 'pods', subresource: 'log', namespace: 'a', name: 'b' };
  const matchesRequest = (selector: string) =>
    parseRules(`{level: None, ${selector}}`).some((rule) => matchesRule(rule, admin, request));
  for (const name of ['pods/log', 'pods/*', '*/log', '*'])
    t.ok(matchesRequest(`resources: [{resources: ['${name}']}]`), name);
  t.ok(matchesRequest("resources: [{group: '*'}]"));
  t.ok(matchesRequest('userGroups: [system:masters], namespaces: [a], verbs: [get]'));
  for (const nonMatchingSelector of [
    'resources: [{resources: [pods]}]',
    'resources: [{group: apps}]',
    "resources: [{group: '*', resources: [secrets]}]",
    "namespaces: ['']",
    "nonResourceURLs: ['*']",
    'users: [ada]',
  ])
    t.notOk(matchesRequest(nonMatchingSelector), nonMatchingSelector);
});

t.test('HTTPS and wire requests are audited, and requests succeed even if the audit log fails', async (t) => {
  const events: unknown[] = [];
  const sink = { write: async (line: string) => void events.push(JSON.parse(line)) };
  const server = await startServer(undefined, undefined, undefined, {
    audit: { rules: parseRules('{level: Metadata}'), sink },
  });
  t.teardown(() => server.stop());
  const { world, apiserver, identities } = server;
  const tls = identities.admin;
  if (tls === undefined) throw new Error('no certificate');
  const context = {
    world,
    telemetry: silentTelemetry(world, 'scheduler', 'scheduler-0'),
    links: createLinks(),
  };
  // "Wire" is kubelab's internal RPC protocol, which components use instead of HTTPS.
  const wireClient = connectApiserver(context, { addresses: [apiserver.address], tls });
  const url = `https://127.0.0.1:${apiserver.secureAddress.port}`;
  const httpsClient = httpsTransport({
    url,
    tls: { ca: tls.caPem },
    userAgent: 'test',
    toConnectionError: (error) => error,
  });
  for (const [transport, username, userAgent] of [
    [wireClient, admin.name, 'kube-scheduler/'],
    [httpsClient, 'system:anonymous', 'test'],
  ] as const) {
    const { headers } = await transport.request({ method: 'GET', path: '/livez' });
    await transport.request({ method: 'GET', path: '/api', headers: { authorization: 'Bearer wrong' } });
    const commonFields = {
      auditID: headers['audit-id'],
      user: { username },
      userAgent,
      sourceIPs: ['127.0.0.1'],
    };
    t.match(events.splice(0), [
      { ...commonFields, stage: 'RequestReceived' },
      { ...commonFields, stage: 'ResponseComplete', responseStatus: { code: 200 } },
      { stage: 'ResponseStarted', responseStatus: { code: 401 } },
    ]);
    await transport.close();
  }
  sink.write = () => Promise.reject(new Error('full'));
  t.match((await server.call('GET', '/metrics')).text, 'apiserver_audit_error_total{plugin="log"} 1');
});

t.test('a full log is rotated, old backups are deleted, and unrelated files are kept', async (t) => {
  const folder = t.testdir({ 'audit-2001-01-01T00-00-00.000.log': '', 'audit-notes.log': 'notes' });
  const log = new AuditLogFile(createRealWorld({ host: 'test' }), `${folder}/audit.log`, {
    bytesMax: 4,
    backupsMax: 2,
    ageMsMax: 3_600_000,
  });
  const readLogFiles = () =>
    readdirSync(folder)
      .sort()
      .map((name) => readFileSync(`${folder}/${name}`, 'utf8'));
  await Promise.all([log.write('a\n'), log.write('b\n')]);
  await log.write('c\n');
  t.strictSame(readLogFiles(), ['a\nb\n', 'notes', 'c\n']);
  for (const line of ['long line\n', 'd\n']) await log.write(line);
  rmSync(`${folder}/audit.log`);
  await log.write('e\n');
  t.strictSame(readLogFiles(), ['c\n', 'long line\n', 'notes', 'e\n']);
});
