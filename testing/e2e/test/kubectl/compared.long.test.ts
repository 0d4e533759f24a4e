// Compares the built-in kubectl with the real one. KUBELAB_KUBECTL_CASES is `all`, or a pattern for the names
// of the cases; without it, a sample runs. KUBELAB_SEED chooses the sample and the random cases.
import { join } from 'node:path';
import { createSimulation } from '@kubelab/world';
import t from 'tap';
import { fetchFromCondaForge } from '../../src/foreign-clients.js';
import { Comparison } from '../../src/kubectl-compared/comparison.js';
import { generateFlagCases } from '../../src/kubectl-compared/flag-cases.js';
import { listedCases } from '../../src/kubectl-compared/listed-cases.js';
import { generateApplyCase, generateJsonPathCase } from '../../src/kubectl-compared/random-cases.js';
import { kubernetesVersion } from '../../src/kubernetes.js';

const { KUBELAB_KUBECTL_CASES: caseFilter, KUBELAB_SEED: seed = '1' } = process.env;
const { random } = createSimulation({ seed: Number(seed) });
const randomCases = Array.from({ length: 30 }, (_, index) => [
  generateApplyCase(random, index),
  generateJsonPathCase(random, index),
]).flat();
const commandCases = [...listedCases, ...generateFlagCases()];
/** The sample omits these cases, because they need a second cluster or spend time waiting. */
const slowCasePattern =
  /^(logs|exec|attach|top|wait|rollout status|describe \w+$)|--(watch|watch-only|wait|attach|stdin)( |$)/;
/** The default sample has one JSONPath case, one apply case, and about one in 50 of the fast commands. */
const cases =
  caseFilter === undefined
    ? [
        ...randomCases.slice(1, 3),
        ...commandCases.filter(({ name }) => !slowCasePattern.test(name) && random.int(50) === 0),
      ]
    : [...randomCases, ...commandCases].filter(
        ({ name }) => caseFilter === 'all' || new RegExp(caseFilter).test(name),
      );

const comparison = new Comparison(
  join(await fetchFromCondaForge(`kubernetes-client=${kubernetesVersion}`), 'bin/kubectl'),
);
t.teardown(() => comparison.close());
const timeout = 120_000 + 5_000 * cases.length;
t.setTimeout(timeout);

t.test('the built-in kubectl matches the real kubectl, or rejects the command', { timeout }, async (t) => {
  // `refused` counts commands that the built-in kubectl does not support, and `known` counts intentional
  // differences.
  const verdictCounts = { same: 0, refused: 0, known: 0, differs: 0 };
  for (const testCase of cases) {
    const { verdict, expected, actual } = await comparison.run(testCase);
    verdictCounts[verdict] += 1;
    if (verdict === 'differs') t.equal(actual, expected, testCase.name, { steps: testCase.steps });
  }
  t.ok(cases.length > 0, `${cases.length} cases: ${JSON.stringify(verdictCounts)}`);
});
