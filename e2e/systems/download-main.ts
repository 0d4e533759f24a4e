// Fills the cache, which CI does in parallel with other steps. The argument `kubectl` selects CI's kubectl,
// and `test` adds the bare system. The default is each system's Debian and Node.js.
import { isBrief } from '../src/brief.js';
import { fetchFromCondaForge } from '../src/foreign-clients.js';
import { fetchDebian, fetchNode } from './downloads.js';
import { bareSystem, briefNames, systems } from './table.js';

const [selection] = process.argv.slice(2);
if (selection !== undefined) {
  await fetchFromCondaForge('kubernetes-client=1.34.3');
  if (selection === 'test') await fetchDebian(bareSystem.debian);
} else {
  const tested = systems.filter(({ name }) => !isBrief || briefNames.includes(name));
  for (const { debian, node } of tested) await Promise.all([fetchDebian(debian), fetchNode(node)]);
}
