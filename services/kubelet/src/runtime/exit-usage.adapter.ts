// Lets the shim (assets/shim.sh) record the resource usage of a container when the container exits.

import { access, constants, readFile, rm, writeFile } from 'node:fs/promises';
import { arch, platform } from 'node:os';
import {
  type ChildrenUsage,
  finalUsagePlan,
  isArchitecture,
  launcherExecutable,
  parseChildrenUsage,
  smallPagesPlan,
} from '@kubelab/launcher';

export interface ShimCommand {
  readonly command: string;
  readonly args: string[];
  readonly env: Readonly<Record<string, string>>;
}

/**
 * Returns a command that becomes `shim`, and writes the files with which the shim records the usage in the
 * container's `directory`. Returns `shim` itself if the launcher cannot run there.
 */
export async function withExitUsage(directory: string, shim: ShimCommand): Promise<ShimCommand> {
  const architecture = arch() === 'x64' ? 'amd64' : arch();
  if (platform() !== 'linux' || !isArchitecture(architecture)) return shim;
  const [launcher, startPlan] = [`${directory}/launcher`, `${directory}/start.plan`];
  // An interrupted start may still be running the previous file.
  await rm(launcher, { force: true });
  await writeFile(launcher, launcherExecutable(architecture), { mode: 0o700 });
  const isExecutable = await access(launcher, constants.X_OK).then(
    () => true,
    () => false,
  );
  if (!isExecutable) return shim;
  const env = Object.entries(shim.env).map(([name, value]) => `${name}=${value}`);
  const paths = { usagePath: `${directory}/usage`, exitPath: `${directory}/exit` };
  await writeFile(`${directory}/exit.plan`, finalUsagePlan(architecture, paths), { mode: 0o600 });
  await writeFile(startPlan, smallPagesPlan(architecture, { command: [shim.command, ...shim.args], env }), {
    mode: 0o600,
  });
  return { command: launcher, args: [startPlan], env: {} };
}

/** Returns undefined if the shim recorded no usage, for example because it was killed. */
export async function readExitUsage(directory: string): Promise<ChildrenUsage | undefined> {
  return readFile(`${directory}/usage`).then(parseChildrenUsage, () => undefined);
}
