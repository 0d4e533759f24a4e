// Generates random `apply` and JSONPath cases, to compare the built-in kubectl with the stock kubectl.

import { JsonPathError, parseJsonPathTemplate } from '@kubelab/api';
import type { Random } from '@kubelab/world';
import type { Case, Step } from './contract.js';
import { jsonPathSample } from './objects.js';

function createPickers(random: Random) {
  return {
    pick: <T>(...options: T[]) => options[random.int(options.length)],
    /** Returns a random subset in random order. */
    subset: <T>(...items: T[]) =>
      items
        .map((item) => ({ item, sortKey: random.next() }))
        .filter(({ sortKey }) => sortKey < 0.7)
        .sort((a, b) => a.sortKey - b.sortKey)
        .map(({ item }) => item),
  };
}

function randomManifests(random: Random, hasNulls: boolean) {
  const { pick, subset } = createPickers(random);
  const maybe = <T>(value: T) => pick(value, value, value, undefined, hasNulls ? null : undefined);
  const pickMap = () => maybe({ a: maybe(pick('1', '2')), b: maybe('3') });
  const pickResources = () => maybe({ cpu: maybe(pick<unknown>(0.5, '1')), memory: maybe('1Gi') });
  const makeContainer = (name: string) => ({
    name,
    image: pick('a', 'b'),
    args: maybe(subset('x', 'y')),
    env: maybe(subset('A', 'B', 'C').map((key) => ({ name: key, value: maybe(pick('1', '2')) }))),
    resources: maybe({ limits: pickResources() }),
  });
  const makeVolume = (name: string) => ({ name, ...pick<object>({ emptyDir: {} }, { configMap: { name } }) });
  const metadata = {
    name: 'new',
    labels: pickMap(),
    annotations: pickMap(),
    finalizers: maybe(subset('a.b/c', 'a.b/d')),
  };
  const labels = { app: 'new' };
  const podSpec = {
    containers: ['app', ...subset('b', 'c')].map(makeContainer),
    volumes: maybe(subset('v', 'w').map(makeVolume)),
    nodeSelector: pickMap(),
  };
  const strategy = maybe({ type: pick('Recreate', 'RollingUpdate') });
  const ports = [80, ...subset(81, 82)].map((port) => ({
    name: `p${port}`,
    port,
    targetPort: maybe(pick(1, 2)),
  }));
  return [
    {
      apiVersion: 'apps/v1',
      kind: 'Deployment',
      metadata,
      spec: {
        replicas: maybe(pick(2, 3)),
        strategy,
        selector: { matchLabels: labels },
        template: { metadata: { labels }, spec: podSpec },
      },
    },
    { apiVersion: 'v1', kind: 'Service', metadata, spec: { selector: pickMap(), ports } },
    { apiVersion: 'v1', kind: 'ResourceQuota', metadata, spec: { hard: pickResources() } },
    { apiVersion: 'v1', kind: 'ConfigMap', metadata, data: pickMap() },
    {
      apiVersion: 'policy/v1',
      kind: 'PodDisruptionBudget',
      metadata,
      spec: { selector: { matchLabels: pickMap() } },
    },
    {
      apiVersion: 'example.com/v1',
      kind: 'Widget',
      metadata,
      spec: maybe({ map: pickMap(), list: maybe(subset({ a: 1 }, { a: 2 })) }),
    },
  ];
}

const conflictingCommands = [
  'patch configmap new -p {"data":{"a":"9","z":"9"}}',
  'set env deploy/new A=9 Z=9',
  'scale deploy/new --replicas=9',
  'label deploy/new svc/new widget/new a=9 z=9 --overwrite',
  'patch widget new --type=merge -p {"spec":{"map":{"b":"9","z":"9"}}}',
];

/**
 * Applies changing manifests with a mix of the stock and the built-in kubectl, while other commands change
 * the same fields.
 */
export function generateApplyCase(random: Random, caseNumber: number): Case {
  const { pick } = createPickers(random);
  const makeApplyStep = (client?: Step['client']): Step => ({
    line: 'apply -f -',
    input: randomManifests(random, client !== 'released')
      .map((manifest) => JSON.stringify(manifest))
      .join('\n'),
    client,
  });
  const name = `apply in turns ${caseNumber}`;
  // Every third case tests an upgrade: the client `released` imitates `apply` of an earlier kubelab release.
  if (caseNumber % 3 === 0) return { name, steps: [makeApplyStep('released'), makeApplyStep()] };
  const pickConflictStep = () => ({ line: pick(...conflictingCommands) ?? '' });
  const finalApply = makeApplyStep();
  return {
    name,
    steps: [
      makeApplyStep(pick('kubectl', undefined)),
      pickConflictStep(),
      makeApplyStep(pick('kubectl', undefined)),
      pickConflictStep(),
      finalApply,
      finalApply,
    ],
  };
}

function randomTemplate(random: Random): string {
  const { pick } = createPickers(random);
  // Picks one of the space-separated words. Each extra space adds the empty string as a choice.
  const pickWord = (words: string) => pick(...words.split(' '));
  const pickField = () =>
    pickWord(String.raw`.a .a .m .n .s .f .b .odd ['a'] ['n','s'] .k\.e/y ['k\.e/y'] ['k.e/y'] .9`);
  const pickBound = () => pickWord('  0 1 2 3 -1 -2 -4');
  const pickFilter = () =>
    `[?(@${pickField()}${pick('', `${pickWord('== == != < <= > >= =')}${pick('', ' ')}${pickWord('1 -2 1.5 1.0 "x" \'x\' "" true @.n x')}`)})]`;
  const pickSubscript = () =>
    pick(
      '[*]',
      `[${pickBound()}]`,
      `[${pickBound()}:${pickBound()}]`,
      `[::${pickBound()}]`,
      '[0,2]',
      pickFilter(),
      pickFilter(),
    );
  const pickPathSteps = () =>
    Array.from({ length: random.int(3) }, () => pick(pickField(), pickField(), pickSubscript())).join('');
  // Go iterates over maps in random order, so `.*` and `..` appear only at the end of a path. There they
  // affect the order of the results, but not which values are selected.
  const path = `${pickWord('.spec $.spec @.spec')}${pick(`.a${pickSubscript()}`, `.a${pickSubscript()}`, '.m', '')}${pickPathSteps()}`;
  const plainTemplate = `{${path}${pickWord('    .* ..n ..s')}}`;
  const malformedTemplate = `{${path}${pickWord('[ ] " ["a"] [?(@.n .... , }{end }{odd }{')}}`;
  return (
    pick(
      plainTemplate,
      plainTemplate,
      plainTemplate,
      `x{ ${path} }{"\\t\\u00e9"}`,
      `{range .spec.a[*]}{@${pickPathSteps()}}{','}{range .a[*]}{@};{end}{end}`,
      malformedTemplate,
    ) ?? ''
  );
}

function templateFails(text: string): boolean {
  try {
    parseJsonPathTemplate(text)({ spec: jsonPathSample });
    return false;
  } catch (error) {
    if (error instanceof JsonPathError) return true;
    throw error;
  }
}

/**
 * kubectl stops at the first error. All valid templates are therefore joined into one command, and up to four
 * invalid templates each get a separate command.
 */
export function generateJsonPathCase(random: Random, caseNumber: number): Case {
  const templates = Array.from({ length: 100 }, () => randomTemplate(random));
  const commands = [
    templates.filter((text) => !templateFails(text)).join('{"\\n"}'),
    ...templates.filter(templateFails).slice(0, 4),
  ];
  const steps = commands.map((text) => ({
    line: `get widget sample -o 'jsonpath=${text.replaceAll("'", "''")}'`,
  }));
  return { name: `jsonpath ${caseNumber}`, steps };
}
