import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, mkdirSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { describeMachine } from './machine.js';
import { median } from './median.js';

interface PowerLossOptions {
  readonly root: string;
  readonly rounds: number;
  readonly seconds: number;
  readonly json: boolean;
}

interface Figure {
  readonly clients: number;
  /** Transactions per second in each round. */
  readonly ordinary: number[];
  readonly tracked: number[];
}

type RunProgram = (program: string, ...args: string[]) => string;

const postgresFolder = '/usr/lib/postgresql';
const sides = ['ordinary', 'tracked'] as const;

/** Runs pgbench against PostgreSQL's defaults on an ordinary and a tracked volume, in alternating runs. */
export async function benchPowerLoss(options: PowerLossOptions): Promise<void> {
  const version = existsSync(postgresFolder) ? readdirSync(postgresFolder).at(-1) : undefined;
  if (version === undefined) throw new Error('this needs PostgreSQL (sudo apt install postgresql)');
  const directory = mkdtempSync(`${tmpdir()}/kubelab-bench-`);
  for (const name of ['source', 'mount', ...sides]) mkdirSync(`${directory}/${name}`);
  writeFileSync(`${directory}/server.err`, '');
  const serverArgs = [`${options.root}/dist/volume-server.mjs`, `${directory}/source`, directory];
  const server = spawn('unshare', ['--map-root-user', '--mount', process.execPath, ...serverArgs], {
    stdio: ['ignore', 'ignore', 'inherit', 'pipe'],
  });
  // PostgreSQL refuses to run as root, so it gets another user namespace inside the server's.
  const wrapper = `-t ${server.pid} -U -m --preserve-credentials unshare --map-user=65534 --map-group=65534`;
  const run: RunProgram = (program, ...args) =>
    execFileSync('nsenter', [...wrapper.split(' '), `${postgresFolder}/${version}/bin/${program}`, ...args], {
      encoding: 'utf8',
      stdio: 'pipe',
    });
  try {
    await Promise.race([once(server.stdio[3] ?? server, 'data'), once(server, 'exit')]);
    if (server.exitCode !== null) throw new Error('this needs /dev/fuse and user namespaces');
    printFigures(measure(run, directory, options), options);
  } finally {
    server.kill('SIGKILL');
    rmSync(directory, { recursive: true, force: true });
  }
}

function measure(run: RunProgram, directory: string, { rounds, seconds }: PowerLossOptions): Figure[] {
  const runningDatabases: string[] = [];
  const pgbench = (side: string, ...args: string[]): string =>
    run('pgbench', '-h', `${directory}/${side}`, ...args, 'postgres');
  try {
    for (const side of sides) {
      const data = `${directory}/${side === 'tracked' ? 'mount' : side}/data`;
      run('initdb', '--no-sync', data);
      run(
        'pg_ctl',
        'start',
        '-D',
        data,
        '-l',
        `${directory}/${side}/log`,
        '-o',
        `-h '' -k '${directory}/${side}'`,
      );
      runningDatabases.push(data);
      pgbench(side, '--initialize', '--scale=10');
    }
    return [1, 8].map((clients) => {
      const figure: Figure = { clients, ordinary: [], tracked: [] };
      for (let round = 0; round < rounds; round += 1) {
        for (const side of sides) {
          const output = pgbench(side, `--client=${clients}`, `--time=${seconds}`);
          figure[side].push(Number(/^tps = (\d+)/m.exec(output)?.[1]));
        }
      }
      return figure;
    });
  } finally {
    for (const data of runningDatabases) run('pg_ctl', 'stop', '-D', data, '--mode=immediate');
  }
}

function printFigures(figures: readonly Figure[], { root, json }: PowerLossOptions): void {
  const machineInfo = describeMachine(root);
  const format = (rates: number[]): string =>
    `${median(rates)} tps (${Math.min(...rates)} to ${Math.max(...rates)})`;
  const lines = figures.map(({ clients, ordinary, tracked }) => {
    const ratio = (median(tracked) / median(ordinary)).toFixed(2);
    return `clients: ${clients}, ordinary: ${format(ordinary)}, tracked: ${format(tracked)}, ratio: ${ratio}`;
  });
  const report = json
    ? JSON.stringify({ ...machineInfo, figures })
    : [`${machineInfo.machine}, ${machineInfo.commit}`, ...lines].join('\n');
  process.stdout.write(`${report}\n`);
}
