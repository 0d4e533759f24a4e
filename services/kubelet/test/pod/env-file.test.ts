// Tests reading environment variables from a file in a volume (`fileKeyRef`).

import t from 'tap';
import { findInEnvFile } from '../../src/pod/sources/env-file.js';
import { readVolumeText } from '../../src/pod/volumes/volume-text.adapter.js';

t.test('the format of a file with variables', async (t) => {
  for (const [text, expected] of [
    ["# A='no'\n\n  B='b' # note\nA='$B \\n'\nA='again'\nbroken", { value: '$B \\n' }],
    ["\uFEFFB='\r\nA='\r\nA='two\r\nlines'\r\n", { value: 'two\nlines' }],
    ['A= # empty', { value: '' }],
    ["AB='b'", {}],
    ["B='b'\n\nA=plain", { invalidLine: 3 }],
    ["A ='a'", { invalidLine: 1 }],
    ["A= 'a'", { invalidLine: 1 }],
    ["A='a'b", { invalidLine: 1 }],
    ["A='open\n", { invalidLine: 1 }],
  ] as const)
    t.strictSame(findInEnvFile(text, 'A'), expected, JSON.stringify(text));
});

t.test('only small files within the volume are read', async (t) => {
  const symlinkTo = (target: string) => t.fixture('symlink', target);
  const files = {
    env: 'text',
    near: symlinkTo('env'),
    up: symlinkTo('..'),
    folder: {},
    large: 'x'.repeat(2 ** 20 + 1),
  };
  const volumePath = `${t.testdir({ outside: '', volume: files })}/volume`;
  t.equal(await readVolumeText(volumePath, 'near'), 'text');
  t.equal(await readVolumeText(volumePath, 'missing'), undefined);
  await t.rejects(readVolumeText(volumePath, 'up/outside'), /points outside the volume/);
  for (const path of ['folder', 'large']) await t.rejects(readVolumeText(volumePath, path), /regular file/);
});
