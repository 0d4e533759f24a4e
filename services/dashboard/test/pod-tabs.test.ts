// Tests the models behind a pod's Logs and Terminal tabs.

import { execFileSync } from 'node:child_process';
import type { ContainerStatus, Pod } from '@kubelab/api';
import fc from 'fast-check';
import t from 'tap';
import { containerToInspect, whyNotRunning } from '../page/src/objects/model/containers.js';
import { LogLines, linesMax } from '../page/src/objects/model/log-lines.js';
import { splitShellWords } from '../page/src/objects/model/shell-words.js';

const finishedAt = '2026-01-01T00:00:00Z';
const healthy = { image: '', imageID: '', ready: true, restartCount: 0, state: { running: {} } };
const restarted = { ...healthy, restartCount: 8, lastState: { terminated: { exitCode: 3, finishedAt } } };
const crashing = { ...restarted, ready: false, state: { waiting: { reason: 'CrashLoopBackOff' } } };
const pulling = { ...healthy, ready: false, state: { waiting: { reason: 'ErrImagePull' } } };

function podWith(statuses: Readonly<Record<string, Omit<ContainerStatus, 'name'>>>): Pod {
  return {
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: { name: 'web' },
    spec: { containers: Object.keys(statuses).map((name) => ({ name })) },
    status: {
      phase: 'Running',
      containerStatuses: Object.entries(statuses).map(([name, status]) => ({ name, ...status })),
    },
  };
}

t.test('the log opens at the container that fails', async (t) => {
  t.equal(containerToInspect(podWith({ a: healthy, b: healthy })), 'a');
  t.equal(containerToInspect(podWith({ a: healthy, b: restarted })), 'b');
  t.equal(containerToInspect(podWith({ a: restarted, b: { ...healthy, ready: false } })), 'b');
  t.equal(containerToInspect(podWith({ a: restarted, b: healthy, c: crashing })), 'c');
});

t.test('a log that fills the requested tail may have earlier lines', async (t) => {
  const log = new LogLines(linesMax, false);
  log.push(`${finishedAt} line\n`.repeat((log.nextQuery.tailLines ?? 0) - 1));
  t.equal(log.mayHaveEarlierLines, false);
  log.push(`${finishedAt} line\n`);
  t.equal(log.mayHaveEarlierLines, true);
});

t.test('the terminal says why a container of a running pod takes no commands', async (t) => {
  const pod = podWith({ a: restarted, b: crashing, c: pulling });
  t.strictSame(
    ['a', 'b', 'c'].map((name) => whyNotRunning(pod, name)),
    [undefined, 'b exited with code 3 (CrashLoopBackOff).', 'c has not started (ErrImagePull).'],
  );
});

t.test('a command is split as sh splits it', async (t) => {
  const sequenceOf = (...parts: readonly string[]) =>
    fc.array(fc.constantFrom(...parts), { maxLength: 4 }).map((chosen) => chosen.join(''));
  const piece = fc.oneof(
    fc.constantFrom(' ', '\t', 'a', '-c', 'é', '\\ ', '\\\\', '\\"', "\\'", '\\a', '\\|'),
    sequenceOf('a', ' ', '"', '\\', '$x', ';').map((text) => `'${text}'`),
    sequenceOf('a', ' ', "'", '\\\\', '\\"', '\\$', '\\`', '\\a', '|').map((text) => `"${text}"`),
  );
  const generated = fc.sample(fc.array(piece, { maxLength: 8 }), { numRuns: 500, seed: 1 });
  const lines = ['sh -c "echo a b"', ...generated.map((pieces) => pieces.join(''))];
  const script = lines.map((line) => `set -- ${line}\nfor word; do printf '%s\\0' "$word"; done; echo`);
  const output = execFileSync('sh', { input: script.join('\n'), encoding: 'utf8' });
  const expected = output.split('\n').map((words) => words.split('\0').slice(0, -1));
  t.strictSame(lines.map(splitShellWords), expected.slice(0, -1));
});

t.test('a command that needs a shell, or is unfinished, is refused', async (t) => {
  t.throws(() => splitShellWords('ls | wc'), /Only a shell understands \|/);
  t.throws(() => splitShellWords('echo "a'), /lacks a closing "/);
  t.throws(() => splitShellWords('echo a\\'), /ends with a backslash/);
});
