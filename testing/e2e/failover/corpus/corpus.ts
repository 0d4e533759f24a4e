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

interface Variant {
  readonly patch?: Patch;
  /** Turns the patched application into its previous version, for upgrades and rollbacks. */
  readonly previous?: Patch;
}

interface FailedRow {
  /** The strict-mode rule that the report must show as violated. */
  readonly rule: string;
  /** All causes that the report must give, each as `ID@WORKLOAD`, or as `ID` for the client. */
  readonly causes: readonly string[];
}

interface FailedSetup {
  /** A text that the setup error must contain. */
  readonly setupAdvice: string;
}

interface Entry extends Variant {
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
}

type UnnamedMistake = Entry & (FailedRow | FailedSetup);
export type Mistake = UnnamedMistake & { readonly name: string };

export interface Application {
  readonly scenario: unknown;
  readonly objects: readonly KubeObject[];
  /** The patches that turn `objects` into the previous version. Empty if there is only one version. */
  readonly previous: readonly Patch[];
}

const corpusFolder = fileURLToPath(new URL('../../../failover/corpus', import.meta.url));
const readCorpusFile = (...path: string[]) => readFileSync(join(corpusFolder, ...path), 'utf8');
const readPrograms = (...names: string[]) =>
  names.map((name) => [name, readCorpusFile('programs', name)] as const);
const apiVersionsOfNewKinds: Readonly<Record<string, string>> = { Service: 'v1', Job: 'batch/v1' };
const baseApplications: Readonly<Record<string, Variant & { tiers?: string[]; programs?: string[] }>> = parse(
  readCorpusFile('bases.yaml'),
  {
    merge: true,
  },
);

export const mistakes: readonly Mistake[] = readdirSync(join(corpusFolder, 'mistakes')).flatMap((file) =>
  Object.entries<UnnamedMistake>(parse(readCorpusFile('mistakes', file))).map(([name, entry]) => ({
    name,
    ...entry,
  })),
);

/** Renders an application with a mistake, or a correct base application. */
export function renderApplication(name: string): Application {
  const mistake = mistakes.find((known) => known.name === name);
  if (mistake !== undefined)
    return applyPatches(applyVariant(renderApplication(mistake.twin), mistake), {
      scenario: { title: mistake.title },
    });
  if (baseApplications[name] === undefined) throw new Error(`the corpus has no application '${name}'`);
  const { tiers = ['web'], programs = [], ...variant } = baseApplications[name];
  const data = Object.fromEntries(
    readPrograms('request.mjs', 'serve.mjs', 'server.mjs', 'store.mjs', ...programs),
  );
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
  return applyVariant({ scenario, objects, previous: [] }, variant);
}

function applyVariant(application: Application, { patch = {}, previous }: Variant): Application {
  return { ...applyPatches(application, patch), previous: application.previous.concat(previous ?? []) };
}

/** `pod/*` patches the pods of all tiers and Jobs. */
export function applyPatches(application: Application, { scenario = {}, ...patches }: Patch): Application {
  return {
    scenario: mergePatch(application.scenario, scenario),
    objects: Object.entries(patches).reduce(patchObjects, application.objects),
    previous: application.previous,
  };
}

function patchObjects(
  objects: readonly KubeObject[],
  [target, patch]: [string, object],
): readonly KubeObject[] {
  const [kind = '', name = ''] = target.split('/');
  if (kind === 'container')
    return patchObjects(objects, [`pod/${name}`, { containers: [{ name, ...patch }] }]);
  const isTarget = (object: KubeObject) =>
    (name === '*' || object.metadata.name === name) &&
    (kind === 'pod' ? object.apiVersion === 'apps/v1' || object.kind === 'Job' : object.kind === kind);
  if (!objects.some(isTarget)) {
    const apiVersion = apiVersionsOfNewKinds[kind];
    if (apiVersion === undefined) throw new Error(`the patch for ${target} matches no object`);
    return [{ apiVersion, kind, metadata: { name }, ...patch }, ...objects];
  }
  const apply = (object: KubeObject): unknown =>
    kind === 'pod'
      ? strategicMergePatch(`io.k8s.api.${object.apiVersion.replace('/', '.')}.${object.kind}`, object, {
          spec: { template: { spec: patch } },
        })
      : mergePatch(object, patch);
  return objects.map((object) => (isTarget(object) ? (apply(object) as KubeObject) : object));
}

const manifestsOf = ({ objects }: Application) =>
  objects.map((object) => stringify(object, { lineWidth: 0 })).join('---\n');

/** Writes a plain scenario folder, and returns the path of its scenario file. */
export function writeScenario(application: Application, directory: string): string {
  const { scenario, previous } = application;
  const files = [
    ['failover.yaml', stringify(scenario)],
    ['app.yaml', manifestsOf(application)],
    ...readPrograms('client.mjs', 'request.mjs'),
  ] as const;
  mkdirSync(directory, { recursive: true });
  for (const [name, text] of files) writeFileSync(join(directory, name), text);
  if (previous.length > 0)
    writeFileSync(join(directory, 'previous.yaml'), manifestsOf(previous.reduce(applyPatches, application)));
  return join(directory, 'failover.yaml');
}
