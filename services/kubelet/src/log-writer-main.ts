// Entry point of the log writer, which copies container output to log files. It is a separate process, so
// that logging continues while the kubelet is down.

import { LogWriter } from './log/writer.adapter.js';

const [dataDirectory] = process.argv.slice(2);
if (dataDirectory === undefined) {
  process.stderr.write('usage: log-writer-main.js DATA_DIRECTORY\n');
  process.exit(2);
}
// Pods keep running after Ctrl-C or a closed terminal, so the log writer must too.
for (const signal of ['SIGHUP', 'SIGINT'] as const) process.on(signal, () => undefined);
new LogWriter(dataDirectory).start(() => process.exit(0));
