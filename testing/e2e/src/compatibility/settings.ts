import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { parse } from 'yaml';
import { type Facts, fixturesFolder, importFrom } from './facts.js';

/**
 * Returns the defaults of `up`, the environment variables and the Compose names of a built checkout, as lists
 * of short statements (facts) that compatibility tests compare with earlier releases.
 */
export async function collectSettingFacts(checkout: string): Promise<Facts> {
  return {
    'defaults of up': await listUpDefaults(checkout),
    'environment variables': findPublicVariables(checkout),
    'docker-compose.yml': composeFacts(readFileSync(join(checkout, 'docker-compose.yml'), 'utf8')),
  };
}

/**
 * Lists the default options and ports of `kubelab up`. Options that the command leaves unset fall back to the
 * components' flag defaults, which declared.ts records.
 */
async function listUpDefaults(checkout: string): Promise<string[]> {
  const { clusterOf } = await importFrom(checkout, 'cli/dist/src/features/lifecycle/up-options.js');
  const { components } = await importFrom(checkout, 'supervisor/dist/src/cluster/topology.js');
  const { createRealWorld } = await importFrom(checkout, 'packages/world/dist/src/index.js');
  const dataDirectory = join(fixturesFolder, 'absent');
  const host = { world: createRealWorld({ host: 'test' }), platform: 'linux', dataDirectory };
  // `prepared` skips the preflight checks of the host.
  const cluster = await clusterOf(host, dataDirectory, { prepared: true }, () => undefined);
  const specs: { name: string; listen: { port: number } }[] = components(cluster);
  return [
    ...Object.entries(cluster)
      .filter(([name]) => !['dataDirectory', 'numbers', 'own'].includes(name))
      .map(([name, value]) => `${name} = ${JSON.stringify(value)}`),
    ...specs.map(({ name, listen }) => `${name} on port ${listen.port}`),
  ];
}

/** A variable is public if the manual names it, and a program or a Compose file uses it. */
function findPublicVariables(checkout: string): string[] {
  const findVariablesIn = (folder: string, filePattern: RegExp, recursive = true): string[] =>
    readdirSync(join(checkout, folder), { recursive, encoding: 'utf8' })
      .filter((file) => filePattern.test(file))
      .flatMap(
        (file) => readFileSync(join(checkout, folder, file), 'latin1').match(/\b(KUBELAB|OTEL)_\w+/g) ?? [],
      );
  const usedVariables = new Set([
    ...findVariablesIn('dist', /\.[cm]js$/),
    ...findVariablesIn('.', /^kubelab$|\.yml$/, false),
  ]);
  return [...new Set(findVariablesIn('docs', /\.md$/))].filter((name) => usedVariables.has(name)).sort();
}

interface ComposeFile {
  readonly services: Record<string, { readonly profiles?: string[]; readonly ports?: string[] }>;
  readonly volumes: object;
  readonly networks: object;
}

function composeFacts(text: string): string[] {
  const { services, volumes, networks }: ComposeFile = parse(text, { merge: true, maxAliasCount: -1 });
  return [
    ...Object.entries(services).flatMap(([name, { profiles = ['default'], ports = [] }]) => [
      ...profiles.map((profile) => `service ${name} in profile ${profile}`),
      ...ports.map((port) => `publishes ${port}`),
    ]),
    ...Object.keys(volumes).map((name) => `volume ${name}`),
    ...Object.keys(networks).map((name) => `network ${name}`),
    ...new Set(text.match(/(?<=\$\{)[A-Z_]+(?=:-)/g)),
    ...new Set(text.match(/(?<=\$\{)KUBELAB_\w+:-[^}]+/g)),
  ];
}
