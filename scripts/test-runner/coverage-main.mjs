// @ts-check
// `npm run coverage [-- WORKSPACE...]`: measures with c8 how much of each workspace its own tests execute.
import { spawnSync } from 'node:child_process';
import { readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { prepare, root } from '../prepare.mjs';
import { isLong, testsOf } from './changed-tests.mjs';
import { FileGraph, workspaceOf } from './file-graph.mjs';
import { unsupportedPlatformMessage } from './platform.mjs';

const metrics = ['lines', 'branches', 'functions'];
const tests = testsOf(new FileGraph(root)).filter(
  (test) => !isLong(test) && !test.startsWith('testing/e2e/'),
);
const workspaces = [...new Set(tests.map(workspaceOf))];
const selectedWorkspaces = process.argv.slice(2).map((name) => name.replace(/\/$/, ''));
const problem = selectedWorkspaces.every((name) => workspaces.includes(name))
  ? unsupportedPlatformMessage(process.platform, selectedWorkspaces.length > 0)
  : `usage: npm run coverage [-- WORKSPACE...]\n\nWorkspaces: ${workspaces.join(' ')}`;
if (problem !== undefined) {
  console.error(problem);
  process.exit(2);
}

prepare();
const rows = (selectedWorkspaces.length > 0 ? selectedWorkspaces : workspaces).map(measureCoverage);
console.log(
  [
    '',
    formatRow(
      'WORKSPACE',
      metrics.map((name) => name.toUpperCase()),
    ),
    ...rows,
  ].join('\n'),
);
console.log('\nAnnotated sources: coverage/WORKSPACE/lcov-report/index.html');

/** @param {string} workspace */
function measureCoverage(workspace) {
  const reportsFolder = join(root, 'coverage', workspace);
  rmSync(reportsFolder, { recursive: true, force: true });
  const c8Args = [
    join(root, 'node_modules/c8/bin/c8.js'),
    '--all',
    `--src=${workspace}/dist/src`,
    `--include=${workspace}/dist/src/**/*.js`,
    '--merge-async',
    '--reporter=lcov',
    '--reporter=json-summary',
    `--reports-dir=${reportsFolder}`,
  ];
  const workspaceTests = tests.filter((test) => workspaceOf(test) === workspace);
  const runnerCommand = [process.execPath, 'scripts/test-runner/main.mjs', ...workspaceTests];
  const { status } = spawnSync(process.execPath, [...c8Args, ...runnerCommand], {
    cwd: root,
    stdio: 'inherit',
  });
  rmSync(join(reportsFolder, 'tmp'), { recursive: true, force: true });
  const { total } = JSON.parse(readFileSync(join(reportsFolder, 'coverage-summary.json'), 'utf8'));
  const row = formatRow(
    workspace,
    metrics.map((name) => `${total[name].pct}%`),
  );
  if (status === 0) return row;
  process.exitCode = 1;
  return `${row}  (tests failed)`;
}

/** @type {(name: string, cells: string[]) => string} */
function formatRow(name, cells) {
  return name.padEnd(34) + cells.map((cell) => cell.padStart(11)).join('');
}
