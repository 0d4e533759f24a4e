// Checks that the probe distinguishes a serving server from a frozen or stopped one, without credentials.

import { execFile, spawn } from 'node:child_process';
import { once } from 'node:events';
import { chownSync, existsSync, mkdtempSync, rmSync } from 'node:fs';
import { createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { listeningPort } from '@kubelab/world/helpers';
import { onHostNetwork } from '@kubelab/world/host-network';
import t, { type Test } from 'tap';
import { startProbe } from './probe-process.js';
import { type RealServer, realServers } from './probe-servers.js';

const cacheFolder = fileURLToPath(new URL('../../../node_modules/.cache/probe-servers', import.meta.url));
const nobody = 65_534;
const startTimeoutMs = 120_000;

function missingPackage({ source }: RealServer): string | undefined {
  if ('apt' in source)
    return existsSync(source.file) ? undefined : `needs ${source.file} (sudo apt install ${source.apt})`;
  const hasMicromamba = process.env.PATH?.split(':').some((folder) => existsSync(join(folder, 'micromamba')));
  return hasMicromamba ? undefined : 'needs micromamba';
}

/** Returns the folder with the package's programs. */
async function installFromCondaForge(name: string): Promise<string> {
  const prefix = join(cacheFolder, name);
  const args = ['create', '--quiet', '--yes', '--channel=conda-forge', `--prefix=${prefix}`, name];
  if (!existsSync(join(prefix, 'bin'))) await promisify(execFile)(...onHostNetwork('micromamba', args));
  return join(prefix, 'bin');
}

async function freePort(): Promise<string> {
  const server = createServer().listen(0, '127.0.0.1');
  await once(server, 'listening');
  const port = listeningPort(server);
  await once(server.close(), 'close');
  return String(port);
}

async function startServer(t: Test, { source, script }: RealServer) {
  const programs = 'conda' in source ? await installFromCondaForge(source.conda) : '/usr/sbin';
  const cwd = mkdtempSync(join(tmpdir(), 'kubelab-probe-'));
  // PostgreSQL and PgBouncer refuse to run as root. Other users may be unable to read root's conda packages.
  const dropsRoot = process.getuid?.() === 0 && 'apt' in source;
  if (dropsRoot) chownSync(cwd, nobody, nobody);
  const [PORT, PORT2, PORT3] = await Promise.all([freePort(), freePort(), freePort()]);
  const env = { PATH: `${programs}:/usr/bin:/bin`, HOME: cwd, PORT, PORT2, PORT3 };
  const child = spawn('bash', ['--norc', '-ec', script], {
    cwd,
    env,
    detached: true,
    ...(dropsRoot && { uid: nobody, gid: nobody }),
  });
  const closed = once(child, 'close');
  const log: string[] = [];
  for (const stream of [child.stdout, child.stderr]) stream.on('data', (text) => log.push(String(text)));
  function signal(name: NodeJS.Signals) {
    if (child.pid !== undefined && child.exitCode === null && child.signalCode === null)
      process.kill(-child.pid, name);
  }
  t.teardown(async () => {
    signal('SIGKILL');
    await closed;
    if (!t.passing()) process.stderr.write(log.join('').slice(-4_000));
    rmSync(cwd, { recursive: true, force: true });
  });
  return { address: `127.0.0.1:${PORT}`, log, signal };
}

t.setTimeout(900_000);
for (const description of realServers) {
  const { name, protocol, isCheap, isQuiet } = description;
  if (process.env.KUBELAB_BRIEF === '1' && !isCheap) continue;
  t.test(name, { timeout: 400_000 }, async (t) => {
    const skip = missingPackage(description);
    if (skip !== undefined) return t.pass(t.name, { skip });
    const { address, log, signal } = await startServer(t, description);
    const probe = startProbe(t, { url: `${protocol}://${address}`, statuses: [401], timeoutMs: 500 });
    await probe.next('kubelab ok', startTimeoutMs);

    const schemes = [protocol, 'auto', protocol === 'http' ? 'postgres' : 'http'];
    const direct = schemes.map((scheme) => ({ name: scheme, urls: [`${scheme}://${address}`] }));
    const detector = startProbe(t, { direct, timeoutMs: 2_000 });
    const detected = await Promise.all(schemes.map((scheme) => detector.next(`${scheme} protocol `)));
    // etcd also speaks HTTP.
    t.strictSame(
      detected,
      [protocol, protocol, name === 'etcd' ? 'http' : protocol],
      'named, unknown, misnamed',
    );
    t.notMatch(log.join(''), /attack/i);
    await detector.stop();

    log.length = 0;
    for (let count = 0; count < 5; count++) await probe.next('kubelab ok');
    if (isQuiet) t.strictSame(log, [], 'the server logs nothing');

    signal('SIGSTOP');
    await probe.next('kubelab fail timeout');
    t.equal(await probe.next('kubelab '), 'fail timeout', 'frozen');
    signal('SIGCONT');
    await t.resolves(probe.next('kubelab ok'), 'resumed');
    signal('SIGTERM');
    return t.resolves(probe.next('kubelab fail ECONNREFUSED'), 'stopped');
  });
}
