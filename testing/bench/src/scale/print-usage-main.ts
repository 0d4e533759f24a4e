import { startUsageMeter } from './cost.js';

// The scale benchmark preloads this file into a kubelab command, to print the command's CPU time and peak
// memory on exit. It avoids getrusage(), which would report the peak memory inherited from the parent
// process.
const readUsage = startUsageMeter(process.pid);
process.on('exit', () => process.stderr.write(JSON.stringify(readUsage())));
