// Runs each text file in raft-scripts/ as a test. A script consists of blocks: commands, a `----` line, and
// the expected output. Pass --update to rewrite the expected output.

import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import t from 'tap';
import { runCommand } from './raft-script-commands.js';
import { ScriptGroup } from './raft-script-group.js';

const scriptDirectory = new URL('../../test/raft-scripts/', import.meta.url);
const separator = '\n----\n';

/** Runs a block's commands. Returns the block, with their actual output in place of the expected one. */
function runBlock(group: ScriptGroup, block: string): string {
  const [input = '', expectedOutput] = block.split(separator);
  const lines = input.split('\n').filter((line) => !line.startsWith('#'));
  const output = lines.flatMap((line) => runCommand(group, line));
  if (expectedOutput === undefined) return input;
  return input + separator + (output.length === 0 ? '(nothing)' : output.join('\n'));
}

for (const name of readdirSync(scriptDirectory).filter((file) => file.endsWith('.txt')))
  t.test(name, async (t) => {
    const path = new URL(name, scriptDirectory);
    const script = readFileSync(path, 'utf8');
    const group = new ScriptGroup();
    const blocks = script.trimEnd().split('\n\n');
    const actualScript = `${blocks.map((block) => runBlock(group, block)).join('\n\n')}\n`;
    if (process.argv.includes('--update')) writeFileSync(path, actualScript);
    else t.equal(actualScript, script);
  });
