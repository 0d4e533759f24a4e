import { once } from 'node:events';
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { type AddressInfo, createServer } from 'node:net';
import { join, resolve } from 'node:path';
import { PassThrough, Readable } from 'node:stream';
import { builtInKubectl, overHttps, userFiles } from '@kubelab/kubectl';
import { createRealWorld } from '@kubelab/world';
import t from 'tap';
import { root } from '../../src/cluster.js';
import { embeddedCluster } from '../../src/embedded-cluster.js';
import { until } from '../../src/run.js';
import { mismatch, parseTranscript, printedLines } from '../../src/transcript.js';

const world = createRealWorld({ host: 'test' });
const cluster = embeddedCluster({ nodes: 2 });
t.teardown(() => cluster.remove());
await cluster.up();

const endpoint = `https://127.0.0.1:${cluster.port}`;
const soon = (what: string, holds: () => Promise<boolean>) =>
  until(what, holds, { timeoutMs: 40_000, everyMs: 20 });

function pem(field: string): string {
  const [, data = ''] =
    new RegExp(`${field}-data"?: "?([^"\\s]+)`).exec(readFileSync(cluster.kubeconfig, 'utf8')) ?? [];
  return Buffer.from(data, 'base64').toString();
}
const tls = { caPem: pem('authority'), certPem: pem('certificate'), keyPem: pem('key') };

/** Starts the built-in kubectl in this process, which takes a tenth of the time of starting a program. */
function start(args: readonly string[], { input = '', inputIsTerminal = false } = {}) {
  let output = '';
  const write = (bytes: Uint8Array | string) => {
    output += Buffer.from(bytes).toString();
  };
  const print = (line: string) => write(`${line}\n`);
  const stdout = new PassThrough().on('data', write);
  const stdio = { stdin: Readable.from([Buffer.from(input)]), stdout, stderr: stdout };
  const context = {
    reach: (url = endpoint) => ({ ...overHttps({ url, tls }, stdio), inputIsTerminal }),
    version: '1.2.3',
    command: './kubelab',
    terminal: { print, progress: print, write, colour: false },
    clock: world.clock,
    timers: world.timers,
    readFiles: (path: string) => userFiles(world.disk, resolve(cluster.directory, path), path),
    readStdin: async () => Buffer.from(input),
    edit: async () => undefined,
  };
  const printed = builtInKubectl(context, args).then((code) => printedLines(output, code));
  return {
    printed,
    shows: (pattern: RegExp) => soon(`${pattern} is printed`, async () => pattern.test(output)),
  };
}

const kubectl = async (line: string, input = '') =>
  (await start(line.split(' '), { input }).printed).join('\n');

t.test('it prints the transcript that the real kubectl prints', async (t) => {
  const namespace = 'first-hour';
  await kubectl(`create namespace ${namespace}`);
  const text = readFileSync(join(root, 'e2e/test/kubectl/transcripts/first-hour.txt'), 'utf8');
  for (const { command, expected, eventually, line } of parseTranscript(text)) {
    const [words = '', given] = command.replaceAll('$NS', namespace).split(/ <<<| <<END\n/);
    const args = (words.match(/'[^']*'|\S+/g) ?? []).slice(1).map((word) => word.replaceAll("'", ''));
    const input = `${given?.replace(/^'|'$|\nEND$/g, '') ?? ''}\n`;
    let printed: string[] = [];
    const fits = async () => {
      printed = await start(['-n', namespace, ...args], { input }).printed;
      return mismatch(expected, printed, namespace) === undefined;
    };
    if (eventually) await soon(command, fits);
    else if (await fits()) t.pass(words);
    else
      t.equal(
        printed.join('\n'),
        expected.join('\n'),
        `first-hour.txt:${line} ${words} (${mismatch(expected, printed, namespace)})`,
      );
  }
});

t.test('watches and logs are followed, and exec gives a terminal', async (t) => {
  await kubectl('create namespace followed');
  const inside = (...args: string[]) => start(['-n', 'followed', ...args], { inputIsTerminal: true });
  const watch = inside('get', 'pods', '--watch');
  const script = `echo first; until [ -e ${cluster.directory}/go ]; do sleep 0.05; done; echo second`;
  await soon('the namespace accepts pods', async () =>
    (await inside('run', 'talk', '--image=busybox', '--restart=Never', '--', '-c', script).printed).includes(
      'pod/talk created',
    ),
  );
  await watch.shows(/^NAME .*\n(talk .*\n)*talk +1\/1 +Running/);
  await inside('events', '--for=pod/talk', '-w').shows(/Normal +Scheduled +Pod\/talk/);
  const logs = inside('logs', '-f', 'talk');
  await logs.shows(/first/);
  t.match((await inside('exec', '-it', 'talk', '--', 'tty').printed).join(), /\/dev\/pts\/\d/);
  const gone = inside('wait', '--for=delete', 'pod/talk');
  writeFileSync(join(cluster.directory, 'go'), '');
  t.same(await logs.printed, ['first', 'second']);
  await inside('delete', 'pod', 'talk').printed;
  t.same(await gone.printed, ['pod/talk condition met']);
});

t.test('it reads files and directories, and knows custom kinds', async (t) => {
  const folder = join(cluster.directory, 'manifests');
  mkdirSync(join(folder, 'below.yaml'), { recursive: true });
  const versions =
    '[{ name: v1, served: true, storage: true, schema: { openAPIV3Schema: { type: object } } }]';
  const definition = `apiVersion: apiextensions.k8s.io/v1\r\nkind: CustomResourceDefinition\r\nmetadata: { name: cats.example.com }\r\nspec: { group: example.com, scope: Namespaced, names: { kind: Cat, plural: cats }, versions: ${versions} }`;
  writeFileSync(join(folder, 'cats.yaml'), Buffer.from(`\ufeff${definition}`, 'utf16le'));
  writeFileSync(join(folder, 'notes'), 'grün');
  t.equal(
    await kubectl('apply -f manifests'),
    'customresourcedefinition.apiextensions.k8s.io/cats.example.com created',
  );
  t.match(
    await kubectl('apply -f manifests/below.yaml'),
    /^error: error reading .* recognized file extensions/,
  );
  t.match(await kubectl('wait --for=condition=Established -f manifests/cats.yaml'), /condition met$/);
  const cat = '{ apiVersion: example.com/v1, kind: Cat, metadata: { name: tom } }';
  await soon(
    'cats are served',
    async () => (await kubectl('create -f -', cat)) === 'cat.example.com/tom created',
  );
  t.match(await kubectl('get cats'), /^NAME +AGE\ntom +\ds$/);
  t.match(await kubectl('explain deploy.spec.replicas'), /FIELD: replicas <integer>/);
  const made = await kubectl('create cm files --from-file=manifests -o jsonpath={.data}{.binaryData}');
  t.match(made, /^\{"notes":"grün"\}\{"cats.yaml":"\/\/5h/);
});

t.test('it says what it lacks, and how to get the real kubectl', async (t) => {
  const advice = /install kubectl .*'\.\/kubelab env' prints the KUBECONFIG/;
  t.match(await kubectl('cp a b'), /^error: unknown command "cp" .* get, describe, .*\n.*\n\[1\]$/);
  t.match(await kubectl('create token x'), /unknown command "create token" .* create deployment, /);
  for (const line of ['cp a b', 'get pods --chunk-size=1', 'help', '--help', 'rollout'])
    t.match(await kubectl(line), advice);
  t.match(await kubectl('create --help'), /kubectl create secret generic NAME.*--filename=FILE/s);
  t.equal(await kubectl('delete cm/'), 'error: resource name may not be empty\n[1]');
});

t.test('--server names another apiserver, and a refused connection is reported', async (t) => {
  const other = createServer().listen(0, '127.0.0.1');
  await once(other, 'listening');
  const { port } = other.address() as AddressInfo;
  await once(other.close(), 'close');
  t.equal(
    await kubectl(`--server https://127.0.0.1:${port} get pods`),
    `The connection to the server 127.0.0.1:${port} was refused - is the cluster running?\n[1]`,
  );
});
