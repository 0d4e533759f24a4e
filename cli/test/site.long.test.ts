// Tests `kubelab site` with a teacher's own exercises. The option `onlyOwn` omits the built-in material, and
// `play: false` skips testing the solutions.

import { existsSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { createRealWorld } from '@kubelab/world';
import t from 'tap';
import { writeSite } from '../src/actions/site/write-site.js';

const root = fileURLToPath(new URL('../../..', import.meta.url));

t.test(
  'the solutions of custom exercises are tested before the site is written',
  { timeout: 300_000 },
  async (t) => {
    // This exercise is faulty on purpose: its "wrong" repair passes the check.
    const faultyExercise = `title: No Service
symptom: The shop has no Service.
steps: [{ apply: manifests/web.yaml }]
check: [{ goal: It answers., expect: service web answers }]
hints: [Expose it.]
solution: kubectl -n exercise expose deployment web --port=8080
wrong: [kubectl -n exercise expose deployment web --port=8080 --type=NodePort]
explanation: None.`;
    const manifests = { 'web.yaml': readFileSync(join(root, 'examples/exercises/manifests/web.yaml')) };
    const directory = t.testdir({ own: { 'mine.yaml': faultyExercise, manifests } });
    const outputLines: string[] = [];
    const print = (line: unknown) => void outputLines.push(String(line));
    const terminal = { print, write: print, progress: print, colour: false };
    const host = { terminal, root, env: {}, version: '1.0.0', world: createRealWorld({ host: 'teacher' }) };
    const siteFolder = join(directory, 'public');
    const options = { exercises: join(directory, 'own'), onlyOwn: true };
    await t.rejects(writeSite(host, siteFolder, options), /1 of 2 failed/);
    t.match(outputLines, [/^ok .* the solution/, /^FAILED .* wrong repair 1/, /passes the check/]);
    t.notOk(existsSync(siteFolder));

    await writeSite(host, siteFolder, { ...options, play: false });
    const materialFileName =
      readdirSync(join(siteFolder, 'assets')).find((name) => /^material-.*json$/.test(name)) ?? '';
    t.strictSame(
      [...new Map(JSON.parse(readFileSync(join(siteFolder, 'assets', materialFileName), 'utf8'))).keys()],
      ['own/exercises/mine.yaml', 'own/exercises/manifests/web.yaml'],
    );
    t.match(readFileSync(join(siteFolder, 'index.html'), 'utf8'), 'kubelab-only-own');
    await t.rejects(writeSite(host, siteFolder, { onlyOwn: true }), /needs --exercises or --labs/);

    const interactiveExercise = faultyExercise.replace(
      /^solution:.*\nwrong:.*/m,
      'solution: kubectl -n exercise edit deploy web',
    );
    writeFileSync(join(options.exercises, 'mine.yaml'), interactiveExercise);
    await writeSite(host, join(directory, 'warned'), options);
    t.match(outputLines.join('\n'), /WARNING .* the solution.*opens an editor/s);
    t.ok(
      existsSync(join(directory, 'warned/index.html')),
      'an exercise whose solution opens an editor (allowed in 0.12) is still published',
    );
  },
);
