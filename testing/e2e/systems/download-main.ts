// Downloads test dependencies into the cache, so that CI can fetch them in parallel with other steps. Without
// an argument, it fetches Debian and Node.js for the Linux systems in table.ts. With `kubectl`, it fetches
// only kubectl. With `test`, it fetches kubectl and the minimal Debian that bare-main.ts uses. With `node`,
// it fetches the version of Node.js that the Dockerfile uses, and prints the program's path.
import { join } from 'node:path';
import { isBriefRun } from '../src/brief.js';
import { fetchFromCondaForge } from '../src/foreign-clients.js';
import { fetchDebian, fetchNode } from './downloads.js';
import { bareSystem, briefSystemNames, systems } from './table.js';

const imageNodeMajor = 24;
const [selection] = process.argv.slice(2);
if (selection === 'node') {
  process.stdout.write(`${join(await fetchNode(imageNodeMajor), 'bin/node')}\n`);
} else if (selection !== undefined) {
  await fetchFromCondaForge('kubernetes-client=1.34.3');
  if (selection === 'test') await fetchDebian(bareSystem.debian);
} else {
  const testedSystems = systems.filter(({ name }) => !isBriefRun || briefSystemNames.includes(name));
  for (const { debian, node } of testedSystems) await Promise.all([fetchDebian(debian), fetchNode(node)]);
}
