import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { root } from '../src/cluster.js';

/** Returns the block of commands in docs/tasks/swarm.md that contains `text`. */
export function findGuideCommands(text: string): string {
  const parts = readFileSync(join(root, 'docs/tasks/swarm.md'), 'utf8').split(/^```\r?\n/m);
  const [block, ...otherBlocks] = parts.filter((part, index) => index % 2 === 1 && part.includes(text));
  if (block === undefined || otherBlocks.length > 0)
    throw new Error(`docs/tasks/swarm.md needs exactly one block of commands with '${text}'`);
  return block;
}
