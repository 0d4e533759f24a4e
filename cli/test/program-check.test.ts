// Tests the validation of `kubelab add scheduler --program FILE`.

import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import t from 'tap';
import { checkProgram } from '../src/features/reconfigure/program.js';

t.test('a program that cannot run is rejected with a suggested fix', async (t) => {
  const folder = mkdtempSync(join(tmpdir(), 'kubelab-program-'));
  t.teardown(() => rmSync(folder, { recursive: true }));
  const createFile = (name: string, text: string, mode: number) => {
    writeFileSync(join(folder, name), text, { mode });
    return join(folder, name);
  };
  const checkScheduler = (path: string, containers = false) =>
    checkProgram({ containers }, 'scheduler', { path, args: [] });
  await t.resolves(checkScheduler(createFile('mine.mjs', '', 0o644)));
  await t.resolves(checkScheduler(createFile('kube-scheduler', '#!/bin/sh', 0o755)));
  await t.rejects(checkScheduler(join(folder, 'none')), /there is no program/);
  await t.rejects(checkScheduler(folder), /is not a file/);
  await t.rejects(checkScheduler(createFile('plain', '#!/bin/sh', 0o644)), /chmod \+x/);
  await t.rejects(checkScheduler(createFile('windows.exe', 'MZ', 0o755)), /not a program for this system/);
  await t.rejects(
    checkScheduler(join(folder, 'kube-controller-manager')),
    /'kubelab add controller-manager'/,
  );
  await t.rejects(checkScheduler(join(folder, 'kubelet')), /kubelet is not a scheduler; pass the program/);
  await t.rejects(checkScheduler(join(folder, 'mine.mjs'), true), /cannot be mounted/);
});
