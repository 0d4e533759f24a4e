import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { root } from './cluster.js';

interface SourceEdit {
  readonly file: string;
  readonly before: string;
  readonly after: string;
}

/** Returns the edits that the guide to changing a component asks for. */
export function readExperiments(): Record<'scheduler' | 'raft', SourceEdit> {
  const guide = readFileSync(join(root, 'docs/tasks/changing-components.md'), 'utf8');
  const [scheduler, raft] = [...guide.matchAll(/`(\S+)`:\n\n```diff\n-(.*)\n\+(.*)\n/g)].map(
    ([, file = '', before = '', after = '']) => ({ file, before, after }),
  );
  if (scheduler === undefined || raft === undefined) throw new Error('the guide must have two edits');
  return { scheduler, raft };
}
