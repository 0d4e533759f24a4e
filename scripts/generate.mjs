// `npm run generate`: writes the committed files that follow from packages/topology and the command line.
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { prepare, root } from './prepare.mjs';

prepare();
const { generatedFiles } = await import('../cli/dist/src/containers/generated-files.js');
const { commandReference } = await import('../cli/dist/src/reference/command-reference.js');
const files = { ...generatedFiles(), 'docs/commands.md': commandReference() };
for (const [path, text] of Object.entries(files)) writeFileSync(join(root, path), text);
