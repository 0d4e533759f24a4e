import { spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { fileURLToPath } from 'node:url';
import t from 'tap';
import { parse } from 'yaml';
import { composeFile } from '../src/features/compose/compose-file.js';

/*
 * Tests the node services of the Compose file and their start scripts, without Docker. A "machine" is the
 * container whose network namespace a node's containers share. testing/e2e/containers/nodes.ts tests the same
 * files with Docker.
 */

const root = fileURLToPath(new URL('../../..', import.meta.url));

interface Service {
  readonly privileged?: boolean;
  readonly cap_drop?: readonly string[];
  readonly cap_add?: readonly string[];
  readonly security_opt?: readonly string[];
  readonly entrypoint?: readonly string[];
  readonly network_mode?: string;
  readonly volumes?: readonly string[];
  readonly extends?: object;
}

const parseServices = (text: string): Record<string, Service> =>
  parse(text, { merge: true, maxAliasCount: -1 }).services;
const services = parseServices(composeFile({ nodes: 3 }));

t.test('only nodes that run containers get more privileges than Docker grants by default', async (t) => {
  const { process: processNodeSettings } = parseServices(
    readFileSync(join(root, 'deploy/compose/rights.yml'), 'utf8'),
  );
  t.strictSame(Object.keys(processNodeSettings ?? {}), ['security_opt']);
  for (const [name, service] of Object.entries(services)) {
    const isNode = name.startsWith('node-');
    const { privileged, cap_drop: droppedCapabilities, cap_add: addedCapabilities = [] } = service;
    const securityOptions = (isNode ? processNodeSettings : service)?.security_opt;
    t.strictSame(
      [
        privileged,
        droppedCapabilities,
        addedCapabilities.filter((capability) => capability.startsWith('SYS_')),
        'extends' in service,
      ],
      [undefined, ['ALL'], [], isNode],
      name,
    );
    t.match(securityOptions?.[0], /^no-new-privileges:/, name);
    const hasBindMounts = service.volumes?.some((mount) => /^[.$]/.test(mount));
    t.strictSame(securityOptions?.slice(1), hasBindMounts ? ['label=disable'] : [], `SELinux and ${name}`);
  }
});

t.test("each container in a machine's network watches that machine", async (t) => {
  const sharedNetworkServices = Object.entries(services).filter(([, service]) =>
    service.network_mode?.startsWith('service:'),
  );
  t.ok(sharedNetworkServices.length > 6);
  for (const [name, { network_mode: mode = '', entrypoint = [] }] of sharedNetworkServices) {
    const [, lockPath] = services[mode.replace('service:', '')]?.entrypoint ?? [];
    t.strictSame(entrypoint.slice(0, 2), ['deploy/compose/on-machine.sh', lockPath], name);
  }
});

t.test('a kubelet that exits is started again, with growing delays, until SIGTERM', async (t) => {
  // The first two runs fail. The third one waits for the signal.
  const fakeKubeletScript = `echo run >>runs; [ "$(wc -l <runs)" -gt 2 ] || exit 3
trap 'echo stopped >&2; exit' TERM; echo "runs with $1" >&2; while :; do sleep 0.05; done`;
  const folder = t.testdir();
  const script = spawn(
    join(root, 'deploy/compose/kubelet.sh'),
    ['unused', 'sh', '-c', fakeKubeletScript, 'kubelet'],
    {
      cwd: folder,
      env: { PATH: process.env.PATH, KUBELAB_RUNTIME: 'process', KUBELAB_HEALTH_DIRECTORY: folder },
    },
  );
  const scriptExit = once(script, 'close');
  const lines: string[] = [];
  for await (const line of createInterface(script.stderr)) {
    lines.push(line);
    if (line.startsWith('runs with')) script.kill('SIGTERM');
  }
  t.match(lines, [/code 3;.* in 0\.1 s/, /code 3;.* in 0\.2 s/, 'runs with --runtime=process', 'stopped']);
  t.strictSame(await scriptExit, [0, null]);
});

t.test('a node without the privileges for containers says what to do', async (t) => {
  const folder = t.testdir({
    runtime: 'namespace\n',
    services: { kubelet: { assets: { 'preflight.sh': 'echo the capability SYS_ADMIN' } } },
  });
  const { status, stderr } = spawnSync(join(root, 'deploy/compose/kubelet.sh'), ['runtime', 'true'], {
    cwd: folder,
    env: { PATH: process.env.PATH },
    encoding: 'utf8',
  });
  t.equal(status, 1);
  t.match(stderr, /It lacks:\nthe capability SYS_ADMIN\n.*KUBELAB_RUNTIME=process/s);
});
