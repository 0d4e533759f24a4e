// Downloads each system's Debian and Node.js into the cache. CI can run this in parallel with other steps.
import { fetchDebian, fetchNode } from './downloads.js';
import { systems } from './table.js';

for (const { debian, node } of systems) await Promise.all([fetchDebian(debian), fetchNode(node)]);
