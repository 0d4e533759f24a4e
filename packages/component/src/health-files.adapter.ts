import { mkdirSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Logger } from '@kubelab/telemetry';
import type { RunningComponent } from './contract.js';

/*
 * Health files let checks run without starting Node.js (deploy/healthy.sh). In the directory
 * KUBELAB_HEALTH_DIRECTORY, a running component keeps the file `NAME.running`, and `NAME.ready` while it is
 * ready. The component rewrites the files every few seconds from its event loop, so stale files mean that the
 * component hangs.
 */

/** deploy/healthy.sh tolerates files of up to three times this age. */
const updateIntervalMs = 5_000;
/**
 * A shorter interval until the component is first ready, because the startup of other components depends on
 * it.
 */
const startupIntervalMs = 100;

export interface HealthFiles {
  /** Call this when the component stops while its process continues. */
  stop(): void;
}

interface HealthOptions {
  readonly directory: string;
  readonly name: string;
  readonly component: Pick<RunningComponent, 'ready'>;
  readonly log: Logger;
}

export function maintainHealthFiles({ directory, name, component, log }: HealthOptions): HealthFiles {
  const paths = { running: join(directory, `${name}.running`), ready: join(directory, `${name}.ready`) };
  mkdirSync(directory, { recursive: true });
  let timer: NodeJS.Timeout | undefined;
  let wasReady = false;
  const updateFiles = () => {
    const isReady = component.ready();
    wasReady ||= isReady;
    timer = setTimeout(updateFiles, wasReady ? updateIntervalMs : startupIntervalMs).unref();
    try {
      writeFileSync(paths.running, '');
      if (isReady) writeFileSync(paths.ready, '');
      else rmSync(paths.ready, { force: true });
    } catch (error) {
      // Health checks then fail, and the log says why. The component continues.
      log.error({ error, directory }, 'the files for health checks cannot be written');
    }
  };
  updateFiles();
  return {
    stop: () => {
      clearTimeout(timer);
      for (const file of Object.values(paths)) rmSync(file, { force: true });
    },
  };
}
