import { LogWriter } from './log/writer.adapter.js';

const [dataDirectory] = process.argv.slice(2);
if (dataDirectory === undefined) {
  process.stderr.write('usage: log-writer-main.js DATA_DIRECTORY\n');
  process.exit(2);
}
// Ignore the signals of a terminal. Pods survive them, and their logs must still be written.
for (const signal of ['SIGHUP', 'SIGINT'] as const) process.on(signal, () => undefined);
new LogWriter(dataDirectory).start(() => process.exit(0));
