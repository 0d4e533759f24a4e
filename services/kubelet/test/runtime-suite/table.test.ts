import { readFile } from 'node:fs/promises';
import { fileURLToPath } from 'node:url';
import t from 'tap';
import type { Behaviour } from './behaviour.js';
import type { RuntimeUnderTest } from './harness.js';
import { behaviours } from './suite.js';

/** Formats a behaviour as a row of docs/runtime-behaviour.md. */
function rowOf({ name, not, refused }: Behaviour): string {
  const cell = (runtime: RuntimeUnderTest) =>
    refused?.[runtime] !== undefined
      ? 'refused'
      : not?.[runtime] === undefined
        ? 'yes'
        : `no: ${not[runtime]}`;
  return `| ${name} | ${cell('process')} | ${cell('namespace')} | ${cell('cri')} |`;
}

t.test('docs/runtime-behaviour.md lists the tested behaviours and their results', async (t) => {
  const path = fileURLToPath(new URL('../../../../../docs/runtime-behaviour.md', import.meta.url));
  const lines = (await readFile(path, 'utf8')).split('\n');
  const rows = lines.filter((line) => /^\| .*( \| (yes|no: .*|refused)){3} \|$/.test(line));
  t.same(rows, behaviours.map(rowOf));
});
