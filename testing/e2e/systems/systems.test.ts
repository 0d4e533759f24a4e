// Builds a root file system for each Linux system in table.ts and runs session-main.ts inside it, which
// installs kubelab and tests a cluster. KUBELAB_SYSTEMS selects systems by name.

import { copyFileSync, mkdirSync, mkdtempSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import t from 'tap';
import { isBriefRun } from '../src/brief.js';
import { root as checkout } from '../src/cluster.js';
import { cacheFolder } from '../src/foreign-clients.js';
import { findKubectls } from '../src/kubectl.js';
import { writeOciLayout } from '../src/machine-images.js';
import { packKubelab } from '../src/package.js';
import { applicationImages, greeterImage } from './images.js';
import { accountOf, installSystem } from './install.js';
import { checkoutFolder } from './paths.js';
import { briefSystemNames, describeSystem, type System, systems } from './table.js';

const sessionTimeoutSeconds = 600;
const requestedNames = process.env.KUBELAB_SYSTEMS?.split(' ').filter(Boolean) ?? [];
const selectedNames = requestedNames.length === 0 && isBriefRun ? briefSystemNames : requestedNames;
const selectedSystems = systems.filter(
  ({ name }) => selectedNames.length === 0 || selectedNames.includes(name),
);
const unknownNames = selectedNames.filter((name) => !systems.some((system) => system.name === name));
if (unknownNames.length > 0)
  throw new Error(`testing/e2e/systems/table.ts has no system ${unknownNames.join(', ')}`);

// Root file systems are built inside the cache folder, because they hard-link cached files, and hard links
// cannot cross file systems.
mkdirSync(cacheFolder, { recursive: true });
const directory = mkdtempSync(join(cacheFolder, 'systems-'));
/** Holds kubectl, the kubelab package and the test images. It is mounted into each system. */
const testInputsFolder = join(directory, 'supplies');
t.teardown(() => rmSync(directory, { recursive: true, force: true }));

t.before(async () => {
  const kubectlPath = findKubectls().at(-1);
  if (kubectlPath === undefined) throw new Error('kubectl is missing: apt-get install kubernetes-client');
  mkdirSync(testInputsFolder);
  copyFileSync(kubectlPath, join(testInputsFolder, 'kubectl'));
  await packKubelab(join(testInputsFolder, 'kubelab.tgz'));
  const extraImages = selectedSystems.some(({ runsApplications }) => runsApplications)
    ? applicationImages()
    : {};
  writeOciLayout(join(testInputsFolder, 'images'), { greeter: greeterImage, ...extraImages });
});

/** Returns the bash arguments that enter the system's root file system and run session-main.ts there. */
function sessionArguments(system: System, rootfs: string): string[] {
  const { name, id, home } = accountOf(system);
  const enterCommand = [
    join(checkout, 'testing/e2e/systems/enter.sh'),
    rootfs,
    checkout,
    testInputsFolder,
    String(id),
    home,
  ];
  const path = `${system.nodePrefix}/bin:/usr/bin${system.user === 'root' ? ':/usr/sbin' : ''}`;
  const env = [`HOME=${home}`, `USER=${name}`, `PATH=${path}`, `TAP_TIMEOUT=${sessionTimeoutSeconds}`];
  const sessionCommand = ['node', `${checkoutFolder}/testing/e2e/dist/systems/session-main.js`, system.name];
  return [...enterCommand, system.traits.join(' '), 'env', '-i', ...env, ...sessionCommand];
}

for (const system of selectedSystems)
  t.test(describeSystem(system), { timeout: 0 }, async (t) => {
    const rootfs = join(directory, system.name);
    t.teardown(() => rmSync(rootfs, { recursive: true, force: true }));
    await installSystem(system, rootfs);
    await t.spawn(
      'bash',
      sessionArguments(system, rootfs),
      { timeout: sessionTimeoutSeconds * 1_000 },
      'session',
    );
  });
