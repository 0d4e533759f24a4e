import type { Versioned } from '@kubelab/api';
import type { World } from '@kubelab/world';
import type { CommandHost } from '../../host/command-host.js';
import { interruptible, uninterrupted } from '../../host/signals.adapter.js';
import { storedMinorVersion } from './adapt.js';
import { openFile } from './files.adapter.js';
import { backupName, loadBackup, type PlanOptions, planRestore } from './plan.js';
import { runRestore } from './steps.js';
import { stoppedClusterDriver } from './stopped-site.js';

/** Restores a backup that waits in the folder of a new cluster, and then deletes that copy. */
export async function restoreAtStart(host: CommandHost, path: string, options: PlanOptions): Promise<void> {
  const { world, terminal } = host;
  const file = await openFile(path);
  try {
    const backup = await loadBackup(world, file);
    const plan = planRestore(backup, options);
    for (const note of plan.notes) terminal.progress(`note: ${note}`);
    const driver = stoppedClusterDriver(host, options.cluster);
    // After a signal the restore is undone or finished, and then `up` exits.
    await uninterrupted(() =>
      interruptible((interrupted) =>
        runRestore(world, driver, plan, { progress: terminal.progress, interrupted }),
      ),
    );
    terminal.progress(`restored ${backupName(backup)}`);
  } finally {
    await file.close();
  }
  await world.disk.remove(path);
  await world.disk.syncDirectory(options.cluster.dataDirectory);
}

/** A backup does not record whether its cluster was strict, so it counts as lenient. */
export async function versionOfBackup(world: World, path: string): Promise<Versioned> {
  const file = await openFile(path);
  try {
    const { keys } = await loadBackup(world, file);
    return { kubernetesVersion: { minor: storedMinorVersion(keys), isStrict: false } };
  } finally {
    await file.close();
  }
}
