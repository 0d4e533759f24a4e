/**
 * Loads the failover corpus (README.md): correct base applications, and patches that each add one typical
 * mistake.
 */
import { mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { type KubeObject, mergePatch, strategicMergePatch } from '@kubelab/api';
import { parse, parseAllDocuments, stringify } from 'yaml';

/**
 * Patches by their target: `KIND/NAME`, `pod/TIER`, `container/TIER` or `scenario`. A tier is one workload of
 * an application, such as `web`.
 */
type Patch = Readonly<Record<string, object>>;

export interface Mistake {
  readonly name: string;
  readonly title: string;
  /** A public report or discussion of this kind of mistake. */
  readonly source?: string;
  /**
   * The name of the correct application to which `patch` adds the mistake. That application must survive the
   * fault `row`.
   */
  readonly twin: string;
  /** The fault (a row of the failover report) under which the flawed application must fail. */
  readonly row: string;
  /** The strict-mode rule that the report must show as violated. */
  readonly rule: string;
  /** The cause that the report must give. */
  readonly cause: string;
  readonly patch: Patch;
}

export interface Application {
  readonly scenario: unknown;
  readonly objects: readonly KubeObject[];
}

const corpusFolder = fileURLToPath(new URL('../../../failover/corpus', import.meta.url));
const readCorpusFile = (...path: string[]) => readFileSync(join(corpusFolder, ...path), 'utf8');
const readPrograms = (...names: string[]) =>
  names.map((name) => [name, readCorpusFile('programs', name)] as const);
const baseApplications: Readonly<Record<string, { tiers?: string[]; patch?: Patch }>> = parse(
  readCorpusFile('bases.yaml'),
  {
    merge: true,
  },
);

export const mistakes: readonly Mistake[] = readdirSync(join(corpusFolder, 'mistakes')).flatMap((file) =>
  Object.entries<Omit<Mistake, 'name'>>(parse(readCorpusFile('mistakes', file))).map(([name, entry]) => ({
    name,
    ...entry,
  })),
);

/** Renders an application with a mistake, or a correct base application. */
export function renderApplication(name: string): Application {
  const mistake = mistakes.find((known) => known.name === name);
  if (mistake !== undefined)
    return applyPatches(applyPatches(renderApplication(mistake.twin), mistake.patch), {
      scenario: { title: mistake.title },
    });
  if (baseApplications[name] === undefined) throw new Error(`the corpus has no application '${name}'`);
  const { tiers = ['web'], patch = {} } = baseApplications[name];
  const data = Object.fromEntries(readPrograms('request.mjs', 'serve.mjs', 'server.mjs', 'store.mjs'));
  const objects = [
    { apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: 'programs' }, data },
    ...tiers.flatMap((tier) =>
      parseAllDocuments(readCorpusFile('web.yaml').replaceAll('web', tier)).map((document) =>
        document.toJS(),
      ),
    ),
  ];
  const scenario = {
    title: name,
    strict: true,
    manifests: ['app.yaml'],
    workload: 'deployment/web',
    client: { http: 'http://web/', rate: 10, timeout: '2s' },
    timeout: '75s',
  };
  return applyPatches({ scenario, objects }, patch);
}

/** `pod/*` patches the pods of all tiers. */
export function applyPatches(application: Application, { scenario = {}, ...patches }: Patch): Application {
  return {
    scenario: mergePatch(application.scenario, scenario),
    objects: Object.entries(patches).reduce(patchObjects, application.objects),
  };
}

function patchObjects(
  objects: readonly KubeObject[],
  [target, patch]: [string, object],
): readonly KubeObject[] {
  const [kind, name = ''] = target.split('/');
  if (kind === 'container')
    return patchObjects(objects, [`pod/${name}`, { containers: [{ name, ...patch }] }]);
  const isTarget = (object: KubeObject) =>
    (name === '*' || object.metadata.name === name) &&
    (kind === 'pod' ? object.apiVersion === 'apps/v1' : object.kind === kind);
  if (!objects.some(isTarget)) {
    if (kind !== 'Service') throw new Error(`the patch for ${target} matches no object`);
    return [{ apiVersion: 'v1', kind, metadata: { name }, ...patch }, ...objects];
  }
  const apply = (object: KubeObject): unknown =>
    kind === 'pod'
      ? strategicMergePatch(`io.k8s.api.apps.v1.${object.kind}`, object, {
          spec: { template: { spec: patch } },
        })
      : mergePatch(object, patch);
  return objects.map((object) => (isTarget(object) ? (apply(object) as KubeObject) : object));
}

/** Writes a plain scenario folder, and returns the path of its scenario file. */
export function writeScenario({ scenario, objects }: Application, directory: string): string {
  const files = [
    ['failover.yaml', stringify(scenario)],
    ['app.yaml', objects.map((object) => stringify(object, { lineWidth: 0 })).join('---\n')],
    ...readPrograms('client.mjs', 'request.mjs'),
  ] as const;
  mkdirSync(directory, { recursive: true });
  for (const [name, text] of files) writeFileSync(join(directory, name), text);
  return join(directory, 'failover.yaml');
}
