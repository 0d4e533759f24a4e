// Tests the shell script in kubelab's GitHub Action (action.yml).

import { spawnSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import t, { type Test } from 'tap';
import { parse } from 'yaml';

interface Action {
  readonly inputs: Readonly<Record<string, { readonly default?: string }>>;
  readonly runs: {
    readonly steps: readonly { if?: string; run: string; env?: Readonly<Record<string, string>> }[];
  };
}

const action: Action = parse(readFileSync(new URL('../../../action.yml', import.meta.url), 'utf8'));

t.test('by default, the action changes only GitHub-hosted runners', async (t) => {
  t.equal(action.inputs['prepare-runner']?.default, 'auto');
  const conditions = action.runs.steps.filter(({ run }) => run.includes('sudo')).map((step) => step.if);
  t.match(conditions, [/== 'auto' && runner\.environment == 'github-hosted'/]);
  t.equal(conditions.length, 1);
});

/**
 * Runs the action's last step as a GitHub runner would. A stub `kubelab` prints its arguments, and then runs
 * `stubBody`. In the result, `page` is the job summary.
 */
function runStep(t: Test, inputs: Readonly<Record<string, string>>, stubBody: string) {
  const cwd = t.testdir({ page: '', 'kubelab-report': { 'summary.md': 'an earlier run' } });
  const step = action.runs.steps.at(-1);
  const env: NodeJS.ProcessEnv = { PATH: process.env.PATH, GITHUB_STEP_SUMMARY: 'page' };
  for (const [variable, expression] of Object.entries(step?.env ?? {})) {
    const name = /inputs\.(\S+)/.exec(expression)?.[1] ?? '';
    env[variable] = inputs[name] ?? action.inputs[name]?.default ?? '';
  }
  const script = `kubelab() { printf '%s\\n' "$@"; ${stubBody}; }\n${step?.run}`;
  const { status, stdout } = spawnSync('bash', ['--norc', '-eo', 'pipefail', '-c', script], {
    cwd,
    env,
    encoding: 'utf8',
  });
  return { status, lines: stdout.trimEnd().split('\n'), page: readFileSync(join(cwd, 'page'), 'utf8') };
}

t.test(
  'inputs are not expanded by the shell, and a failed test has a summary and its exit code',
  async (t) => {
    for (const { run } of action.runs.steps) t.notMatch(run, /\$\{\{/);
    const shellMetacharacters = `-my "app's" $(echo x); \\n *`;
    const inputs = {
      app: shellMetacharacters,
      'try-fixes': 'true',
      args: `--only=crash\n\n${shellMetacharacters}\n`,
    };
    t.strictSame(runStep(t, inputs, 'echo failed >kubelab-report/summary.md; return 1'), {
      status: 1,
      lines: [
        'test',
        '--report=kubelab-report',
        `--app=${shellMetacharacters}`,
        '--try-fixes',
        '--only=crash',
        shellMetacharacters,
      ],
      page: 'failed\n',
    });
  },
);

t.test('a failed setup does not show the summary of an earlier run', async (t) => {
  t.match(runStep(t, { scenario: 'a.yaml' }, 'return 3'), { status: 3, page: /^kubelab exited with code 3/ });
});

t.test('invalid inputs start no test', async (t) => {
  const invalidInputs: Record<string, string>[] = [
    {},
    { app: 'a', 'try-fixes': 'yes' },
    { app: 'a', report: '' },
  ];
  for (const inputs of invalidInputs) t.match(runStep(t, inputs, ':'), { status: 2, lines: [/^::error::/] });
});

t.test('a job runs a shard, or merges the reports', async (t) => {
  t.strictSame(runStep(t, { app: 'a', shard: '1/4' }, ':').lines.slice(2), ['--app=a', '--shard=1/4']);
  t.strictSame(runStep(t, { 'merge-reports': 'all' }, ':').lines.slice(2), ['--merge-reports=all']);
});
