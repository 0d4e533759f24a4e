import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { createRealWorld } from '@kubelab/world';
import t from 'tap';
import { openReportFolder } from '../src/features/failover/report-folder.js';

const world = createRealWorld({ host: 'test' });
const open = (folder: string) => openReportFolder({ world, resolvePath: (path) => path }, folder);
const filesIn = (folder: string) => readdirSync(folder, { recursive: true }).toSorted();
const report = new Map([['report.json', '{}']]);

t.test('a run removes the patches of the previous run', async (t) => {
  const folder = join(t.testdir(), 'report');
  await (await open(folder)).write(new Map([...report, ['fixes/deployment-web.yaml', 'a']]));
  await (await open(folder)).write(report);
  t.strictSame(filesIn(folder), ['.kubelab-report', 'report.json']);
});

t.test("a report without a marker is replaced, but the user's files in it stay", async (t) => {
  const patch = '# kubectl patch deployment web --patch-file fixes/deployment-web.yaml\n# With kustomize: a';
  const log = '2026-01-01T00:00:00Z ok\n';
  const folder = t.testdir({
    'report.json': '{\n  "format": 1,\n  "cases": []\n}\n',
    'client-crash.log': log,
    'client-notes.log': 'mine',
    fixes: { 'deployment-web.yaml': patch, 'copy.yaml': patch },
    evidence: { crash: { 'evidence.json': '{"pods":[]}', 'default_web_web.log': log } },
  });
  await (await open(folder)).write(report);
  t.strictSame(filesIn(folder), [
    '.kubelab-report',
    'client-notes.log',
    'fixes',
    'fixes/copy.yaml',
    'report.json',
  ]);
});

t.test("another program's report is refused", async (t) => {
  await t.rejects(open(t.testdir({ 'report.json': '{"tests":3}' })), { message: /other files/ });
});
