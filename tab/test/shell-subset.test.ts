// Compares the simulated shell, sed, awk and printf with the real programs (docs/reference/browser-shell.md).
// KUBELAB_SHELL_SEEDS=100 runs more seeds.
import t from 'tap';
import { mutatedAwkScript, randomAwkScript } from './shell-subset/awk-grammar.js';
import { Chooser } from './shell-subset/chooser.js';
import { mutatedPrintfScript, randomPrintfScript } from './shell-subset/printf-grammar.js';
import { type ReferenceShell, runInRealShell, runSimulated } from './shell-subset/run-script.js';
import { mutatedSedScript, randomSedScript } from './shell-subset/sed-grammar.js';
import { mutatedShellScript, randomShellScript } from './shell-subset/sh-grammar.js';
import { randomInputFiles } from './shell-subset/text-grammar.js';

interface Suite {
  readonly name: string;
  readonly generate: (choose: Chooser) => string;
  readonly reference?: ReferenceShell;
  /** Whether the scripts have random edits, so that they may be invalid or use unsupported features. */
  readonly isMutated?: boolean;
}

const seedCount = Number(process.env.KUBELAB_SHELL_SEEDS ?? 1);
const scriptsPerSeed = 100;
const suites: readonly Suite[] = [
  { name: 'sh', generate: randomShellScript },
  { name: 'sed', generate: randomSedScript },
  { name: 'awk', generate: randomAwkScript },
  { name: 'printf', generate: randomPrintfScript, reference: 'dash' },
  { name: 'sh', generate: mutatedShellScript, isMutated: true },
  { name: 'sed', generate: mutatedSedScript, isMutated: true },
  { name: 'awk', generate: mutatedAwkScript, isMutated: true },
  { name: 'printf', generate: mutatedPrintfScript, isMutated: true },
];

for (const { name, generate, reference = 'bash', isMutated = false } of suites) {
  const title = isMutated
    ? 'mutated scripts match the real program or are reported as unsupported'
    : 'generated scripts give the real result';
  t.test(`${name}: ${title}`, async (t) => {
    for (let seed = 1; seed <= seedCount; seed++) {
      const choose = new Chooser(seed);
      const files = randomInputFiles(choose);
      const scripts = Array.from({ length: scriptsPerSeed }, () => generate(choose));
      const realResults = runInRealShell(reference, scripts, t.testdir(files));
      const differences: object[] = [];
      let successCount = 0;
      for (const [index, script] of scripts.entries()) {
        const realResult = realResults[index];
        const simulatedResult = await runSimulated(script, files);
        const isSame =
          simulatedResult.stdout === realResult?.stdout && simulatedResult.status === realResult.status;
        const isUnsupported = /not supported in the browser|unsupported syntax/.test(simulatedResult.stderr);
        const isRejectedByBoth =
          simulatedResult.stderr !== '' && simulatedResult.status !== 0 && realResult?.status !== 0;
        const isAccepted = isMutated ? isSame || isUnsupported || isRejectedByBoth : isSame && !isUnsupported;
        if (!isAccepted) differences.push({ script, real: realResult, simulated: simulatedResult });
        if (isSame && simulatedResult.status === 0) successCount += 1;
      }
      t.strictSame(differences, [], `seed ${seed}`);
      t.ok(
        successCount > scriptsPerSeed / 20,
        `${successCount} scripts succeeded, so not all were refused or invalid`,
      );
    }
  });
}
