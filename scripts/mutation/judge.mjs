// Mutation testing: runs the tests of a code area (areas.mjs) against each mutant, a small deliberate bug.
import { Runner } from './runner.mjs';

/** Yields each mutant with its verdict: killed, survived, uncovered or stalled. */
export async function* testMutants(mutants, suite, omittedTests) {
  let runner = new Runner();
  try {
    const loadResult = await requirePass('loading the tests', runner.request({ suite }));
    const tests = [];
    for (const [index, name] of loadResult.names.entries())
      if (!omittedTests?.test(name))
        tests.push({ index, name, ...(await requirePass(name, runner.request({ test: index }))) });
    tests.sort((a, b) => a.cpuSeconds - b.cpuSeconds);
    for (const mutant of mutants) {
      if (!runner.isAlive) {
        runner = new Runner();
        await requirePass('loading the tests', runner.request({ suite }));
      }
      const coveringTests = tests.filter(({ reached }) => reached.includes(mutant.id));
      let verdict = await runUntilFailure(runner, mutant.id, coveringTests, { confirm: true });
      // An expression that runs during an import is only mutated if the mutant is active before the modules
      // load, which needs a new process.
      if (verdict !== 'killed' && loadResult.reached.includes(mutant.id))
        verdict = await runInOwnProcess(suite, mutant.id, tests);
      else if (verdict === 'unconfirmed') verdict = await runInOwnProcess(suite, mutant.id, coveringTests);
      yield { verdict, ...mutant };
    }
  } finally {
    runner.stop();
  }
}

/**
 * `confirm` repeats a failed test without the mutant, because an earlier mutant may have damaged shared
 * state.
 */
async function runUntilFailure(runner, mutant, tests, { confirm }) {
  for (const { index: test, cpuSeconds } of tests) {
    const cpuSecondsMax = 2 + 5 * cpuSeconds;
    const { outcome } = await runner.request({ test, mutant }, cpuSecondsMax);
    if (outcome === 'passed') continue;
    if (outcome === 'stalled') return outcome;
    if (!confirm || !runner.isAlive) return 'killed';
    if ((await runner.request({ test }, cpuSecondsMax)).outcome === 'passed') return 'killed';
    runner.stop();
    return 'unconfirmed';
  }
  return tests.length === 0 ? 'uncovered' : 'survived';
}

async function runInOwnProcess(suite, mutant, tests) {
  const runner = new Runner();
  try {
    const { outcome } = await runner.request({ suite, mutant });
    if (outcome !== 'passed') return outcome === 'failed' ? 'killed' : outcome;
    return await runUntilFailure(runner, mutant, tests, { confirm: false });
  } finally {
    runner.stop();
  }
}

async function requirePass(name, pendingResult) {
  const result = await pendingResult;
  if (result.outcome !== 'passed')
    throw new Error(`"${name}" ${result.outcome} without a mutant; run npm test`);
  return result;
}
