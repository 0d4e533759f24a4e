import { startUsageMeter } from './cost.js';

// Preloaded into a command. getrusage() would report the peak memory of the benchmark that has forked it.
const usage = startUsageMeter(process.pid);
process.on('exit', () => process.stderr.write(JSON.stringify(usage())));
