// Tests --peers-file, a JSON file that updates a component's flags at run time, such as its list of
// apiservers. An updatable flag has its latest value in `current`. The flag `first` is not updatable.

import { renameSync, writeFileSync } from 'node:fs';
import { createTelemetry } from '@kubelab/telemetry';
import { createRealWorld } from '@kubelab/world';
import t from 'tap';
import { parseFlags, updateFlags } from '../src/flags.js';
import { readPeersFile, watchPeersFile } from '../src/peers-file.adapter.js';

const specs = {
  apiserver: { kind: 'addresses', isReloadable: true, description: '' },
  'has-standby': { kind: 'boolean', isReloadable: true, description: '' },
  first: { kind: 'string', description: '', default: '' },
} as const;
const knownFlags = Object.keys(specs);

t.test('the peers file overrides the command line, and an omitted updatable flag is reset', async (t) => {
  const args = ['--apiserver', 'a:1', '--has-standby', '--first', 'x'];
  t.match(parseFlags(specs, args), { 'has-standby': { current: true } });
  const flags = parseFlags(specs, args, { apiserver: 'b:2' });
  t.strictSame([flags.apiserver.current, flags['has-standby'].current], [[{ host: 'b', port: 2 }], false]);
  t.strictSame(
    updateFlags(flags, parseFlags(specs, [], { apiserver: 'b:2', 'has-standby': 'true', first: 'y' })),
    ['has-standby'],
  );
  t.equal(flags.first, 'x', 'a flag that is not updatable keeps its startup value');
  t.throws(() => parseFlags(specs, [], {}), /--apiserver is required/);
});

t.test('the error for an invalid peers file has its path and the reason', async (t) => {
  const invalidFiles = {
    cut: ['{"flags":', /JSON/],
    list: ['{"flags":[]}', /"flags" must be an object/],
    typo: ['{"flags":{"apiservers":"a:1"}}', /no flag --apiservers/],
    number: ['{"flags":{"apiserver":1}}', /must be a string/],
    newer: ['{"format":2,"flags":{}}', /format/],
  } as const;
  const folder = t.testdir(
    Object.fromEntries(Object.entries(invalidFiles).map(([name, [text]]) => [name, text])),
  );
  for (const [name, [, reason]] of Object.entries(invalidFiles))
    t.throws(() => readPeersFile(`${folder}/${name}`, knownFlags), { name: 'FlagError', message: reason });
  t.throws(() => readPeersFile(`${folder}/none`, knownFlags), /--peers-file .*none cannot be used/);
});

t.test('a replaced file is reloaded; if it is invalid, the previous values stay', async (t) => {
  const path = `${t.testdir()}/peers.json`;
  const replacePeersFile = (apiserver: string) => {
    writeFileSync(`${path}.new`, JSON.stringify({ format: 1, flags: { apiserver } }));
    renameSync(`${path}.new`, path);
  };
  // The file watch does not keep the process alive, so this timer does.
  const keepAliveTimer = setInterval(() => {}, 1_000);
  t.teardown(() => clearInterval(keepAliveTimer));
  let onLogLine = (_line: string) => {};
  const { log } = createTelemetry({
    component: 'test',
    instance: 'test-0',
    world: createRealWorld({ host: 'test' }),
    destination: { write: (line) => onLogLine(line) },
  });
  replacePeersFile('a:1');
  const readFlags = () => parseFlags(specs, [], readPeersFile(path, knownFlags));
  const flags = readFlags();
  watchPeersFile(path, log, () => updateFlags(flags, readFlags()));
  replacePeersFile('no port');
  t.match(
    await new Promise((resolve) => (onLogLine = resolve)),
    /must be HOST:PORT.*keeping the previous values/,
  );
  t.strictSame(flags.apiserver.current, [{ host: 'a', port: 1 }]);
  replacePeersFile('b:2');
  t.strictSame(await new Promise((resolve) => flags.apiserver.onChange(resolve)), [{ host: 'b', port: 2 }]);
});
