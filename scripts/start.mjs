// `npm start [-- FLAGS]`: prepares the project, then runs `kubelab up FLAGS` in this process.
import { pathToFileURL } from 'node:url';
import { entryPointOf, prepareCluster } from './prepare.mjs';

// Refuse Windows before the slow installation starts.
if (process.platform === 'win32') {
  console.error(
    "kubelab: 'npm start' does not work on Windows. Run it in WSL 2 (wsl --install), or 'docker compose up --build'",
  );
  process.exit(1);
}
prepareCluster();
process.argv.splice(1, process.argv.length, entryPointOf('cli'), 'up', ...process.argv.slice(2));
await import(pathToFileURL(entryPointOf('cli')).href);
