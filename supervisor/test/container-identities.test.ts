import { readFileSync } from 'node:fs';
import { dirname, join, resolve } from 'node:path';
import { fileURLToPath } from 'node:url';
import t from 'tap';
import { parse } from 'yaml';
import { topologyOf } from '../src/cluster/cluster-options.js';
import { identityFiles } from '../src/containers/identities.js';

const root = resolve(dirname(fileURLToPath(import.meta.url)), '../../..');

interface ComposeFile {
  readonly services: Readonly<
    Record<
      string,
      {
        readonly command?: readonly string[];
        readonly volumes?: readonly string[];
        readonly ports?: readonly string[];
      }
    >
  >;
}

const topology = topologyOf({ nodes: 2, containers: true });
const { services }: ComposeFile = parse(readFileSync(join(root, 'docker-compose.yml'), 'utf8'), {
  merge: true,
});

const sharedIdentities: Record<string, string> = {
  kubelab: 'admin',
  cli: 'admin',
  reload: 'admin',
  grafana: 'monitoring',
  jaeger: 'monitoring',
};

t.test(
  'only the `set-up` container and the supervisor see all private keys; each component gets its own',
  async (t) => {
    const identities = identityFiles(topology);
    const keyVolumes = (services['set-up']?.volumes ?? []).filter((volume) =>
      volume.includes(':/identities/'),
    );
    t.strictSame(
      keyVolumes.sort(),
      [...identities.keys()].map((name) => `pki-${name}:/identities/${name}`).sort(),
    );
    for (const [service, { command = [], volumes = [] }] of Object.entries(services)) {
      if (service === 'set-up' || service === 'supervisor') continue;
      const identity = sharedIdentities[service] ?? service;
      const keyMounts = volumes.filter((volume) => volume.startsWith('pki'));
      if (!identities.has(identity)) t.strictSame(keyMounts, [], service);
      else t.match(keyMounts, [new RegExp(`^pki-${identity}:/(state/)?pki:ro$`)], service);
      const referencedFiles = command.flatMap((flag) => /=\/pki\/(.*)$/.exec(flag)?.[1] ?? []);
      t.strictSame(
        referencedFiles.filter(
          (file) => file !== `${identity}.peers.json` && !identities.get(identity)?.includes(file),
        ),
        [],
        `${service} has its files`,
      );
    }
  },
);

t.test('private keys of certificate authorities go only to the containers that need them', async (t) => {
  const findHolders = (file: string) =>
    [...identityFiles(topology)].filter(([, files]) => files.includes(file)).map(([name]) => name);
  t.strictSame(findHolders('ca.key'), ['controller-manager-0', 'controller-manager-1']);
  t.strictSame(findHolders('admin.key'), ['admin']);
  t.strictSame(findHolders('sa.key'), [
    'apiserver-0',
    'apiserver-1',
    'controller-manager-0',
    'controller-manager-1',
  ]);
});

t.test('ports are published on this machine only, unless another address is given', async (t) => {
  const ports = Object.values(services).flatMap(({ ports: published = [] }) => published);
  t.ok(ports.length > 5);
  for (const port of ports) t.match(port, /^(127\.0\.0\.1|\$\{KUBELAB_ADDRESS:-127\.0\.0\.1\}):/);
});
