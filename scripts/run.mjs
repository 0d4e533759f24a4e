// `node scripts/run.mjs WORKSPACE ARGS...`: prepares the project, then runs the workspace's main with ARGS.
import { pathToFileURL } from 'node:url';
import { entryPointOf, prepare } from './prepare.mjs';

const [workspace, ...args] = process.argv.slice(2);
if (workspace === undefined) {
  console.error('usage: node scripts/run.mjs cli|sim|testing/NAME [ARGS...]');
  process.exit(2);
}
prepare();
process.argv.splice(1, process.argv.length, entryPointOf(workspace), ...args);
await import(pathToFileURL(entryPointOf(workspace)).href);
