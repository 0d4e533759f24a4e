// systems.test.ts runs this test inside one of the Linux systems of table.ts, as that system's user. The
// argument is the system's name.
import assert from 'node:assert/strict';
import { join } from 'node:path';
import t from 'tap';
import { serveOciLayout } from '../src/machine-images.js';
import { runApplications } from './applications.js';
import { testInputsFolder } from './paths.js';
import { Session } from './session.js';
import { assertBasicWorkflow, assertNothingIsLeft, assertSystem } from './system-checks.js';
import { systems } from './table.js';

const system = systems.find(({ name }) => name === process.argv[2]);
assert.ok(system, `no system is called ${process.argv[2]}`);

t.test('a cluster starts, runs workloads, and leaves nothing behind after `down`', async (t) => {
  const registry = await serveOciLayout(join(testInputsFolder, 'images'));
  t.teardown(() => registry.close());
  const session = new Session(system, registry.host);
  await assertSystem(t, system);
  await session.install();
  try {
    const startupWarnings = await session.up();
    t.comment(startupWarnings);
    assert.doesNotMatch(startupWarnings, /only the built-in images/);
    await assertBasicWorkflow(t, session);
    if (system.runsApplications) await runApplications(t, session);
  } catch (error) {
    // Prints the error as a comment too, because tap would join its lines into one.
    t.comment(String(error));
    throw error;
  } finally {
    await session.kubelab('down', '--wipe');
  }
  await assertNothingIsLeft(t, session);
});
