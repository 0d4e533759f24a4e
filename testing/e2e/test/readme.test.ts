import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import t from 'tap';
import { root } from '../src/cluster.js';
import { readmeSteps } from '../src/tours.js';

t.test('the tested commands match the README and the tour in the manual exactly', async (t) => {
  const docsText = ['README.md', 'docs/start/tour.md']
    .map((page) => readFileSync(join(root, page), 'utf8'))
    .join('');
  const commandLines = [...docsText.matchAll(/^```sh\n(.*?)\n```$/gms)].flatMap(([, block = '']) =>
    block.split('\n'),
  );
  t.strictSame(
    commandLines.map((line) => line.replace(/ +# .*/, '')),
    readmeSteps.map(({ command }) => command),
  );
});
