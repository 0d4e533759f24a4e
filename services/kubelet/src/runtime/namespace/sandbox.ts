import type { ProcessReference, World } from '@kubelab/world';
import { type PodSandbox, RuntimeError } from '../cri.js';
import { readText, writeScratch } from '../process/files.js';
import { recordedProcess } from '../recorded.js';
import { Notices } from './notices.js';
import { pauseCommand, pauseScript, recordedScript } from './pause.js';
import { podFiles } from './pod-files.js';
import { attachPod, type PodNetwork } from './pod-network.js';
import { systemPath } from './shell.js';
import { holderFile } from './user-namespace.js';

const startPollMs = 3;
const startWaitMs = 20_000;
/** A process that is still there this long after SIGKILL hangs in the kernel. */
export const killedWaitMs = 10_000;

/**
 * Creates a pod's namespaces and sets its address. If it fails, endPause removes the remains. `devTemplate`
 * is the folder that devTemplateScript created.
 */
export async function startPause(
  world: World,
  sandbox: PodSandbox,
  { network, devTemplate }: { readonly network: PodNetwork; readonly devTemplate: string },
): Promise<ProcessReference> {
  const { directory, hostNetwork, ip, additionalIps: [ipv6] = [] } = sandbox;
  const { disk, processes } = world;
  await disk.makeDirectory(`${directory}/dev`);
  // The pause script makes them readable for everybody.
  for (const [name, text] of Object.entries(await podFiles(world, sandbox)))
    await writeScratch(world, `${directory}/${name}`, text);
  await disk.remove(`${directory}/ready`);
  const notices = new Notices(world, 'ready');
  const command = pauseCommand(sandbox, pauseScript(devTemplate, sandbox));
  const child = await processes.spawn({
    command: '/bin/sh',
    args: ['-c', recordedScript, 'kubelab-pause', `${directory}/pause`, ...command],
    env: { PATH: systemPath },
    workingDirectory: '/',
    outputPath: `${directory}/pause.log`,
    detached: true,
    notice: notices.take,
  });
  const pause = await processes.reference(child.pid);
  const said = async () => ((await readText(world, `${directory}/pause.log`)) ?? '').trim();
  const startedMs = world.clock.monotonicMs();
  const until = async (word: string, isTrue: () => Promise<boolean>) => {
    while (!(await isTrue())) {
      if (pause === undefined || !(await processes.isAlive(pause)))
        throw new RuntimeError(`no namespaces for the pod: ${await said()}`);
      if (world.clock.monotonicMs() - startedMs > startWaitMs)
        throw new RuntimeError(`no namespaces for the pod after ${startWaitMs / 1000} s: ${await said()}`);
      await notices.next(word, child);
    }
  };
  await until('namespaces', async () => notices.has('namespaces'));
  if (pause === undefined) throw new RuntimeError(`no namespaces for the pod: ${await said()}`);
  // The pod gets its network while its pause process still mounts /dev.
  await Promise.all([
    hostNetwork ? undefined : attachPod(world, network, { pid: pause.pid, address: ip, ipv6 }),
    until('ready', () => disk.exists(`${directory}/ready`)),
  ]);
  return pause;
}

/**
 * Ends the pause process, even if the kubelet ended before it recorded it. The pod's network and
 * mounts disappear with the process.
 */
export async function endPause(
  world: World,
  directory: string,
  known: ProcessReference | undefined,
): Promise<void> {
  const recorded = await recordedProcess(world, `${directory}/pause`);
  for (const pause of [known, recorded]) if (pause !== undefined) await killGroup(world, pause);
  // It belongs to the pause process's group, but may outlive a pause process that failed.
  const holder = await recordedProcess(world, `${directory}/${holderFile}`);
  if (holder !== undefined) await world.processes.signal(holder, 'SIGKILL');
}

/** Resolves with true when the process has ended, or with false if SIGKILL had no effect. */
export async function killGroup(world: World, leader: ProcessReference): Promise<boolean> {
  const { processes, clock, timers } = world;
  await processes.signal(leader, 'SIGKILL', { group: true });
  // A container's first process leads no group: it is in that of its shim.
  await processes.signal(leader, 'SIGKILL');
  const untilMs = clock.monotonicMs() + killedWaitMs;
  while (await processes.isAlive(leader)) {
    if (clock.monotonicMs() > untilMs) return false;
    await timers.sleep(startPollMs);
  }
  return true;
}
