import { execFileSync } from 'node:child_process';
import { appendFileSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

export function cloneCommit({ root, commit, folder }: Record<'root' | 'commit' | 'folder', string>): void {
  const git = (cwd: string, ...args: string[]) => execFileSync('git', args, { cwd, encoding: 'utf8' }).trim();
  const hash = git(root, 'rev-parse', '--verify', '--end-of-options', `${commit}^{commit}`);
  git(root, 'clone', '--quiet', '--shared', '--no-checkout', '.', folder);
  git(folder, 'checkout', '--quiet', '--detach', hash);
}

/**
 * Times `npm start` in a new clone of the checkout's last commit, and again after an edit of the scheduler.
 * npm's cache starts empty, as on a new machine. The cluster uses the default ports.
 */
export function measureFirstStart(checkout: string): [title: string, seconds: number][] {
  const tempDirectory = mkdtempSync(join(tmpdir(), 'kubelab-first-start-'));
  const folder = join(tempDirectory, 'clone');
  const env = { ...process.env, npm_config_cache: join(tempDirectory, 'cache'), INIT_CWD: folder };
  const runInClone = (command: string, ...args: string[]) =>
    execFileSync(command, args, { cwd: folder, env, stdio: 'pipe' });
  const timeStart = () => {
    const startedAtMs = performance.now();
    runInClone('npm', 'start', '--', '--detach');
    const seconds = (performance.now() - startedAtMs) / 1_000;
    runInClone(process.execPath, 'dist/kubelab.mjs', 'down');
    return seconds;
  };
  try {
    cloneCommit({ root: checkout, commit: 'HEAD', folder });
    const firstStartSeconds = timeStart();
    appendFileSync(join(folder, 'services/scheduler/src/scheduler.ts'), 'void 0;\n');
    return [
      ['new clone to ready cluster, s', firstStartSeconds],
      ['edit a service and start again, s', timeStart()],
    ];
  } finally {
    rmSync(tempDirectory, { recursive: true, force: true });
  }
}
