import { createSimulation } from '@kubelab/world';
import t from 'tap';
import { listExercises } from '../src/exercise/catalogue.js';
import { parseExercise } from '../src/exercise/parse.js';
import { missingComponents } from '../src/exercise/set-up.js';
import { parseScenario } from '../src/scenario/parse.js';

/** Returns the YAML of a troubleshooting exercise, with one line per field. */
function makeExerciseYaml(overrides: Readonly<Record<string, string>>): string {
  const fields = {
    title: 'A test',
    symptom: '"It is\\nbroken.\\n\\nHelp!"',
    steps: '[{ sleep: 1s }]',
    check: '[{ goal: It runs., expect: deployment web runs 2 }]',
    hints: '[Look.]',
    solution: 'kubectl get pods',
    explanation: 'That is why.',
    ...overrides,
  };
  return Object.entries(fields)
    .map(([name, value]) => `${name}: ${value}\n`)
    .join('');
}

const makeApplyStep = (kind: string, metadata: string) =>
  `[{ apply: { apiVersion: v1, kind: ${kind}, metadata: ${metadata} } }]`;

t.test('an exercise lists its namespaces; conditions default to the exercise namespace', async (t) => {
  t.match(
    parseExercise(makeExerciseYaml({ steps: makeApplyStep('Secret', '{ name: a, namespace: exercise-b }') })),
    {
      summary: { symptom: 'It is broken.\n\nHelp!', level: 1, runsInTab: true },
      namespaces: ['exercise', 'exercise-b'],
      goals: [{ expectation: { condition: { is: 'deployment', namespace: 'exercise', count: 2 } } }],
    },
  );
});

t.test(
  'an exercise states whether it runs in a browser tab, needs the CLI, or lacks components',
  async (t) => {
    t.match(parseExercise(makeExerciseYaml({ tab: 'false' })).summary, {
      runsInTab: false,
      needsCommandLine: false,
    });
    t.match(parseExercise(makeExerciseYaml({ steps: '[backup]' })).summary, {
      runsInTab: false,
      needsCommandLine: true,
    });
    const steps = '[{ stop: dns }, { stop: scheduler }, { wait: node node-2 Ready }]';
    t.strictSame(missingComponents(parseExercise(makeExerciseYaml({ steps })), ['dns-0', 'node-1']), [
      'scheduler',
      'node-2',
    ]);
  },
);

t.test('an error is reported with its line', async (t) => {
  const invalidCases: [Record<string, string>, RegExp][] = [
    [{ symptom: "''" }, /the field symptom is missing/],
    [{ level: '4' }, /line 8: level must be one of 1, 2, 3/],
    [{ hint: 'a' }, /line 8: an exercise has no field 'hint'/],
    [{ hints: '[{ Look: here }]' }, /line 5: a hint must be a string/],
    [{ hints: `[${'a,'.repeat(21)}]` }, /line 5: hints: at most 20/],
    [{ check: '[]' }, /line 4: check must be a list/],
    [{ check: '[ready]' }, /line 4: each check must be a map/],
    [{ check: '[{ goal: a, expect: ready within 11s }]' }, /line 4: .* at most 10s/],
    [{ check: '[{ goal: a, expect: writes go on }]' }, /line 4: .* live verdict/],
    [{ check: '[{ goal: a, expect: account a may get tulips }]' }, /line 4: .* is not a condition/],
    [{ steps: '[{ stop: chaos }]' }, /line 3: an exercise cannot stop chaos/],
    [{ steps: '[{ stop: leader }]' }, /line 3: stop needs an instance/],
    [{ steps: '[{ patchNodes: all }]' }, /line 3: patchNodes must be a map/],
    [{ steps: makeApplyStep('Secret', '{ name: a, namespace: kube-system }') }, /line 3: Secret a: .* only/],
    [{ steps: makeApplyStep('Node', '{ name: a, namespace: exercise }') }, /line 3: Node a: .* only/],
    [{ cleanUp: '[{ sleep: 1s }]' }, /line 8: a cleanUp step/],
  ];
  for (const [overrides, message] of invalidCases)
    t.throws(() => parseExercise(makeExerciseYaml(overrides)), message);
  t.throws(() => parseScenario(makeExerciseYaml({})), /this is an exercise/);
});

t.test(
  'a custom folder adds and overrides exercises, and invalid files are reported separately',
  async (t) => {
    const simulation = createSimulation({ seed: 1 });
    const { disk } = simulation.world('chaos-0');
    const files = {
      '/ours/a.yaml': makeExerciseYaml({}),
      '/theirs/a.yaml': makeExerciseYaml({ level: '2' }),
      '/theirs/b.yml': makeExerciseYaml({}),
      '/theirs/My File.yaml': makeExerciseYaml({}),
      '/theirs/wrong.yaml': makeExerciseYaml({ level: '0' }),
      '/theirs/notes.txt': '',
    };
    const writeAndList = async () => {
      for (const folder of ['/ours', '/theirs']) await disk.makeDirectory(folder);
      for (const [path, text] of Object.entries(files)) await disk.writeFileAtomic(path, text);
      return listExercises(disk, ['/ours', '/theirs', '/none']);
    };
    const [{ exercises, invalid }] = await Promise.all([writeAndList(), simulation.run({ untilMs: 1_000 })]);
    t.strictSame(
      exercises.map(({ name, level }) => [name, level]),
      [
        ['b', 1],
        ['a', 2],
      ],
    );
    t.match(invalid, [/My File.yaml.*lowercase letters/, /wrong.yaml.*8.*level/]);
  },
);
