// Checks .github/workflows with actionlint, which micromamba installs.
import { spawnSync } from 'node:child_process';
import { join } from 'node:path';
import { compile, root } from '../prepare.mjs';

compile();
const { fetchFromCondaForge } = await import('../../testing/e2e/dist/src/foreign-clients.js');
const actionlint = join(await fetchFromCondaForge('actionlint'), 'bin/actionlint');
process.exit(spawnSync(actionlint, { cwd: root, stdio: 'inherit' }).status ?? 1);
