import { readdirSync } from 'node:fs';
import t from 'tap';
import { ConfigError } from '../../src/pod/sources/env.js';
import { makeSubPaths } from '../../src/pod/volumes/sub-path.adapter.js';

t.test('an unusable subPath is a configuration error, and creates nothing outside its volume', async (t) => {
  const directory = t.testdir({
    outside: {},
    volume: {
      file: '',
      escaping: t.fixture('symlink', '../outside'),
      dangling: t.fixture('symlink', '../outside/absent'),
      loop: t.fixture('symlink', 'loop'),
    },
  });
  const volume = `${directory}/volume`;
  const container = { name: 'main', volumeMounts: [{ name: 'data', mountPath: '/data' }] };
  for (const name of ['file', 'escaping', 'dangling', 'loop']) {
    const mount = { containerPath: '/data', hostPath: `${volume}/${name}/new`, readonly: false };
    const error = await makeSubPaths(container, [mount], new Map([['data', volume]])).catch((error) => error);
    t.type(error, ConfigError, name);
    t.match(error.message, 'failed to prepare subPath for volumeMount "data" of container "main"', name);
  }
  t.strictSame(readdirSync(`${directory}/outside`), []);
});
