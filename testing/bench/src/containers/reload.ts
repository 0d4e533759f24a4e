import { appendFileSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { cloneCommit } from '../first-start.js';
import { describeMachine } from '../machine.js';
import { median } from '../median.js';
import { BenchProject, measureSeconds } from './project.js';

/** In a clone of HEAD, times a one-line edit of the scheduler until both schedulers run it and are ready. */
export function benchReload(options: {
  readonly root: string;
  readonly rounds: number;
  readonly json: boolean;
}): void {
  const { root, rounds, json } = options;
  const folder = mkdtempSync(join(tmpdir(), 'kubelab-reload-'));
  cloneCommit({ root, commit: 'HEAD', folder });
  const project = new BenchProject(folder, 'kubelab/bench');
  const up = () => project.compose('up', '--build', '--detach', '--wait');
  const reload = () => project.compose('run', '--rm', 'reload');
  const measureEdit = (apply: () => void) => {
    const marker = `edit-${Date.now()}`;
    appendFileSync(join(folder, 'services/scheduler/src/start.ts'), `console.error('${marker}');\n`);
    const seconds = measureSeconds(apply);
    for (const name of ['scheduler-0', 'scheduler-1'])
      if (!project.compose('logs', name).includes(marker)) throw new Error(`${name} does not run the edit`);
    return seconds;
  };
  try {
    up();
    const seconds = {
      'first reload, which builds its image': measureEdit(reload),
      reload: median(Array.from({ length: rounds }, () => measureEdit(reload))),
      'up --build': measureEdit(up),
    };
    const machine = describeMachine(root);
    const lines = Object.entries(seconds).map(([title, value]) => `${title}: ${value.toFixed(1)} s`);
    process.stdout.write(
      `${json ? JSON.stringify({ ...machine, seconds }) : [...lines, `${machine.machine}, commit ${machine.commit}`].join('\n')}\n`,
    );
  } finally {
    project.down();
    project.tryRun('docker', 'image', 'rm', `${project.name}-reload`);
    rmSync(folder, { recursive: true, force: true });
  }
}
