// Fills the cache, so that CI can do it beside other steps.
import { fetchDebian, fetchNode } from './downloads.js';
import { systems } from './table.js';

for (const { debian, node } of systems) await Promise.all([fetchDebian(debian), fetchNode(node)]);
