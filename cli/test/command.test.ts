// Runs the built `kubelab` executable to test its help texts and usage errors.

import { spawnSync } from 'node:child_process';
import { accessSync, constants, readFileSync } from 'node:fs';
import { dirname, join, resolve } from 'node:path';
import { fileURLToPath } from 'node:url';
import t from 'tap';

const cliFolder = resolve(dirname(fileURLToPath(import.meta.url)), '../..');

t.test('the bin script exists before compilation, so npx --no kubelab works in a fresh clone', async (t) => {
  const { bin }: { bin: { kubelab: string } } = JSON.parse(
    readFileSync(join(cliFolder, 'package.json'), 'utf8'),
  );
  t.notMatch(bin.kubelab, /dist/);
  t.doesNotThrow(() => accessSync(join(cliFolder, bin.kubelab), constants.X_OK));
});

const runKubelab = (...args: readonly string[]) =>
  spawnSync(process.execPath, [join(cliFolder, '../dist/kubelab.mjs'), '--data', '/nowhere', ...args], {
    encoding: 'utf8',
  });

t.test('a wrong command line gets an error with the expected usage and the help command', async (t) => {
  const cases: readonly (readonly [args: readonly string[], code: number, stderr: RegExp])[] = [
    [['chaos', 'inject'], 2, /missing required argument 'what'\n\(see 'kubelab chaos inject --help'\)/],
    [
      ['chaos', 'inject', 'explode', 'leader'],
      2,
      /^kubelab: fault\.kind: must be one of kill, stop, .*"explode"\n$/,
    ],
    [['stop'], 2, /for example: kubelab stop apiserver-0; for the whole cluster: kubelab down\n$/],
    [
      ['pause'],
      2,
      /^kubelab: pause needs the name of a component, for example: kubelab pause apiserver-0\n$/,
    ],
    [['compose-file', '--node-ports', '80-90'], 2, /--node-ports must be FROM-TO within 30000-32767/],
    [['check', '--duration', '5'], 2, /expected a duration such as 60s or 5m/],
    [['check', '--detailed-exit-code', '--duration', '5'], 2, /expected a duration/],
    [['help', 'explode'], 2, /unknown command 'explode'/],
    [['explode'], 2, /unknown command 'explode'/],
    [['status', '--loud'], 2, /unknown option '--loud'/],
    [['trace', 'web'], 2, /specify an object as KIND\/NAME, such as deployment\/web, not 'web'/],
    [['status'], 1, /there is no cluster in \/nowhere; start one with/],
    [['scenario', 'run', '--app', '/nowhere/app'], 2, /^kubelab: \/nowhere\/app does not exist\n$/],
    [['trace', 'replay', `${cliFolder}/package.json/a`], 1, /\/a: a part of this path is not a directory\n$/],
    [['trace', 'replay', cliFolder], 1, /: it is a directory; specify a file\n$/],
    [['trace', 'replay', '/nowhere/at-all'], 1, /^kubelab: \/nowhere\/at-all does not exist\n$/],
  ];
  for (const [args, code, stderr] of cases) {
    const result = runKubelab(...args);
    t.match(result.stderr, stderr, args.join(' '));
    t.equal(result.status, code, args.join(' '));
  }
});

t.test('commands for faults and for observation list examples and -o json in their help', async (t) => {
  for (const command of ['trace', 'trace apply', 'chaos inject', 'chaos report', 'verdict', 'scenario run']) {
    const { stdout, status } = runKubelab(...command.split(' '), '--help');
    t.equal(status, 0);
    t.match(stdout, new RegExp(`Examples:\\n(.*\\n)*  kubelab ${command}`), command);
    t.match(stdout, /-o, --output <format> .*\n? *.*"json"/, command);
    t.notMatch(stdout, /default: false/, command);
  }
});

t.test('a compose file publishes the chosen NodePorts and the Ingress ports, each once', async (t) => {
  const { stdout } = runKubelab('compose-file', '--nodes=1', '--node-ports=31000-31099');
  t.strictSame(stdout.match(/(?<=:)3[\d-]{4,}$/gm), ['31000-31099', '31443']);
  t.match(stdout, '--preferred-node-ports=31000-31099');
  t.notMatch(stdout, 'cloud-controller-manager-1', 'one node needs no second cloud controller');
});

t.test('the help fits on one screen, starts with the main uses, and points to the full list', async (t) => {
  const { stdout } = runKubelab('--help');
  t.ok(stdout.split('\n').length <= 40);
  t.strictSame(stdout.match(/^\S.*(?=:$)/gm), [
    'Run a cluster',
    'Break and observe it',
    'Test an application',
    'Options',
  ]);
  t.match(stdout, "'kubelab help --all'");
  t.equal(runKubelab('help').stdout, stdout);
  const readme = readFileSync(join(cliFolder, '../README.md'), 'utf8');
  for (const name of new Set(readme.match(/(?<=(\.\/|--no )kubelab )[a-z]+/g)))
    t.match(stdout, `\n  ${name} `, `the README uses ${name}`);

  const fullHelp = runKubelab('help', '--all');
  t.equal(fullHelp.status, 0);
  for (const name of [...(stdout.match(/(?<=^ {2})[a-z]+/gm) ?? []), 'shake', 'renew', 'clusters'])
    t.match(fullHelp.stdout, `\n  ${name} `);
  t.notMatch(fullHelp.stdout, 'set-up-containers');
  t.match(runKubelab('image', '--help').stdout, 'Commands:\n  load ', 'subcommands have a plain list');
  t.match(runKubelab('help', 'chaos', 'inject').stdout, /^Usage: kubelab chaos inject .*\nExamples:/s);
});

t.test("the Compose wrapper's overview omits the commands that the wrapper rejects", async (t) => {
  const { stdout } = spawnSync(process.execPath, [join(cliFolder, '../dist/kubelab.mjs'), '--help'], {
    encoding: 'utf8',
    env: { ...process.env, KUBELAB_SHARED_DIRECTORY: cliFolder },
  });
  t.match(stdout, /'docker compose up'.*\n {2}scenario run --app PATH /s);
  t.notMatch(stdout, /^ {2}(up|down|test) /m);
});
