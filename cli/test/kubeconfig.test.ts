import {
  chmodSync,
  lstatSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  rmSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { parseYaml } from '@kubelab/api';
import { kubeconfig } from '@kubelab/pki';
import { createRealWorld } from '@kubelab/world';
import { propertiesOf, valueAt } from '@kubelab/world/helpers';
import t from 'tap';
import { changeKubeconfig } from '../src/features/kubeconfig/locked-file.adapter.js';
import { addContext, removeContext } from '../src/features/kubeconfig/merge.js';
import { mergeKubeconfig, unmergeKubeconfig } from '../src/features/kubeconfig/user-kubeconfig.js';

const entry = { name: 'kubelab', cluster: { server: 'https://127.0.0.1:6443' }, user: { token: 'x' } };
const userKubeconfig = `# work
apiVersion: v1
kind: Config
clusters:
- name: prod # careful
  cluster: {server: "https://prod.example"}
users:
- name: ann
  user: {token: secret}
contexts:
- name: prod
  context: {cluster: prod, user: ann}
current-context: prod
extensions: [{name: mine, extension: 7}]
`;

const currentContext = (text: string): unknown => valueAt(parseYaml(text), 'current-context');

t.test('the context is added, selected and removed again', async (t) => {
  const mergedText = addContext(userKubeconfig, entry);
  t.equal(currentContext(mergedText), 'kubelab');
  t.match(mergedText, /# work.*name: prod # careful.*extension: 7/s);
  t.equal(addContext(mergedText, entry), mergedText, 'adding the context again changes nothing');
  const addedEntry = { name: 'kubelab', authority: undefined };
  t.strictSame(
    parseYaml(removeContext(mergedText, addedEntry) ?? ''),
    parseYaml(userKubeconfig.replace('current-context: prod', "current-context: ''")),
    'the earlier context is not selected again',
  );
  t.equal(removeContext(userKubeconfig, addedEntry), undefined);
  const switchedText = mergedText.replace('current-context: kubelab', 'current-context: prod');
  t.equal(currentContext(removeContext(switchedText, addedEntry) ?? ''), 'prod', "the user's choice stays");
});

t.test('a context can be added to an empty file, empty lists or JSON, but not invalid YAML', async (t) => {
  t.match(parseYaml(addContext('', entry)), {
    'current-context': 'kubelab',
    clusters: [{ name: 'kubelab' }],
  });
  t.match(parseYaml(addContext('clusters: null\nusers: []\n', entry)), { users: [{ name: 'kubelab' }] });
  t.match(parseYaml(addContext('{"kind":"Config","contexts":[]}', entry)), {
    contexts: [{ name: 'kubelab' }],
  });
  t.throws(() => addContext('a: [', entry), /not valid YAML/);
  t.throws(() => addContext('- a', entry), /not a kubeconfig/);
});

t.test("the kubeconfig is changed under kubectl's lock file, and keeps its mode and symlink", async (t) => {
  const directory = mkdtempSync(join(tmpdir(), 'kubelab-kubeconfig-'));
  t.teardown(() => rmSync(directory, { recursive: true, force: true }));
  const world = createRealWorld({ host: 'test' });
  const [targetPath, linkPath] = [join(directory, 'real'), join(directory, 'config')];
  writeFileSync(targetPath, userKubeconfig);
  chmodSync(targetPath, 0o640);
  symlinkSync(targetPath, linkPath);
  await changeKubeconfig(world, linkPath, { change: (text) => addContext(text, entry), backup: true });
  t.equal(currentContext(readFileSync(targetPath, 'utf8')), 'kubelab');
  t.ok(lstatSync(linkPath).isSymbolicLink());
  t.equal(statSync(targetPath).mode & 0o777, 0o640);
  t.equal(readFileSync(`${targetPath}.before-kubelab`, 'utf8'), userKubeconfig);
  const originalText = readFileSync(targetPath, 'utf8');
  await t.rejects(
    changeKubeconfig(world, linkPath, { change: () => addContext('a: [', entry), backup: true }),
    /was not changed: .*not valid YAML/,
  );
  writeFileSync(`${linkPath}.lock`, '');
  await t.rejects(
    changeKubeconfig(world, linkPath, { change: () => 'x', backup: true }),
    /another program is changing this kubeconfig/,
  );
  t.equal(readFileSync(targetPath, 'utf8'), originalText);
});

t.test(
  'clusters of several checkouts share a kubeconfig, and each removes only its own context',
  async (t) => {
    const home = mkdtempSync(join(tmpdir(), 'kubelab-kubeconfig-'));
    t.teardown(() => rmSync(home, { recursive: true, force: true }));
    const world = createRealWorld({ host: 'test' });
    const warnings: string[] = [];
    const terminal = {
      print: () => {},
      write: () => {},
      progress: (line: string) => void warnings.push(line),
    };
    const path = join(home, 'config');
    writeFileSync(path, userKubeconfig);
    chmodSync(path, 0o644);
    const createCheckout = (name: string, port: number) => {
      const dataDirectory = join(home, name, '.kubelab');
      mkdirSync(dataDirectory, { recursive: true });
      const pem = { caPem: `CA of ${name}`, certPem: 'certificate', keyPem: 'key' };
      const entryNames = { clusterName: 'kubelab', userName: 'kubernetes-admin' };
      const clusterKubeconfig = kubeconfig({ server: `https://127.0.0.1:${port}`, ...pem, ...entryNames });
      writeFileSync(join(dataDirectory, 'kubeconfig'), clusterKubeconfig);
      const resolvePath = (relative: string) => relative;
      const env = { KUBECONFIG: path };
      const host = { world, dataDirectory, env, resolvePath, terminal: { ...terminal, colour: false } };
      return {
        merge: async () =>
          (await mergeKubeconfig(host, { port, nodes: 1, hollowNodes: 0, dataDirectory })).context,
        unmerge: () => unmergeKubeconfig(host, dataDirectory),
      };
    };
    // Returns the current context, followed by the names of all kubelab contexts.
    const readContextNames = () => {
      const text = readFileSync(path, 'utf8');
      return [
        currentContext(text),
        ...[...text.matchAll(/- name: (kubelab\S*)\n +context:/g)].map(([, name]) => name),
      ];
    };
    const [firstCheckout, secondCheckout, thirdCheckout] = [
      createCheckout('one', 21_100),
      createCheckout('two', 21_110),
      createCheckout('three', 21_100),
    ];
    t.equal(await firstCheckout.merge(), 'kubelab');
    t.match(warnings, [
      /^warning: other users can read .*config, which now contains the administrator's key: chmod 600/,
    ]);
    chmodSync(path, 0o600);
    warnings.length = 0;
    t.equal(await firstCheckout.merge(), 'kubelab', 'a killed cluster reuses its context');
    t.strictSame(warnings, []);
    t.equal(await secondCheckout.merge(), 'kubelab-2');
    t.match(warnings, [/has a context kubelab for another cluster, so this one is named kubelab-2/]);
    t.strictSame(readContextNames(), ['kubelab-2', 'kubelab', 'kubelab-2']);
    t.equal(await thirdCheckout.merge(), 'kubelab', 'a new cluster on the same port takes over the context');
    await firstCheckout.unmerge();
    t.strictSame(
      readContextNames(),
      ['kubelab', 'kubelab-2', 'kubelab'],
      'the first cluster has no context to remove',
    );
    await thirdCheckout.unmerge();
    await secondCheckout.unmerge();
    t.strictSame(parseYaml(readFileSync(path, 'utf8')), {
      ...propertiesOf(parseYaml(userKubeconfig)),
      'current-context': '',
    });
  },
);
