// `npm run check`: types, format and lint, this project's own rules, dead code, shell scripts. All steps
// run, even if one fails.
import { spawnSync } from 'node:child_process';
import { join } from 'node:path';
import { prepare, root } from '../prepare.mjs';

const binPath = (name) => join(root, 'node_modules/.bin', name);
const steps = [
  { name: 'types', command: binPath('tsc'), args: ['-b'] },
  { name: 'types of the test runner', command: binPath('tsc'), args: ['-p', 'scripts/test-runner'] },
  { name: 'format and lint', command: binPath('biome'), args: ['check', '--diagnostic-level=warn', '.'] },
  { name: 'Markdown format', command: binPath('rumdl'), args: ['check', '.'] },
  { name: 'rules', command: process.execPath, args: [join(root, 'scripts/checks/rules.mjs')] },
  {
    name: 'dead code and unused dependencies',
    command: binPath('knip'),
    args: [
      '--no-progress',
      '--no-config-hints',
      '--include',
      'files,exports,dependencies,unlisted,unresolved,duplicates',
    ],
  },
];

// npm cannot install shellcheck. CI fails without it.
if (spawnSync('shellcheck', ['--version']).status === 0)
  steps.push({
    name: 'shell scripts',
    command: process.execPath,
    args: [join(root, 'scripts/checks/shell.mjs')],
  });
else console.log('shell scripts are not checked: install shellcheck');

prepare();
const failedSteps = steps.filter(({ name, command, args }) => {
  const result = spawnSync(command, args, { cwd: root, stdio: 'inherit' });
  console.log(`${result.status === 0 ? 'ok    ' : 'FAILED'} ${name}`);
  return result.status !== 0;
});
console.log(`${steps.length - failedSteps.length} passed, ${failedSteps.length} failed`);
process.exit(failedSteps.length === 0 ? 0 : 1);
