import { register } from 'node:module';
import type * as controllers from '@kubelab/controller-manager';
import type * as store from '@kubelab/etcd-raft';
import type * as core from '@kubelab/etcd-raft/core';
import type * as history from '@kubelab/history-service';
import type { ControllerBug } from './controller-bugs.js';
import type { HistoryBug } from './history-bugs.js';
import type { StoreBug } from './store-bugs.js';

interface Services {
  readonly '@kubelab/history-service': { readonly module: typeof history; readonly bug: HistoryBug };
  readonly '@kubelab/controller-manager': {
    readonly module: typeof controllers;
    readonly bug: ControllerBug;
  };
  readonly '@kubelab/etcd-raft': { readonly module: typeof store; readonly bug: StoreBug };
  readonly '@kubelab/etcd-raft/core': { readonly module: typeof core; readonly bug: StoreBug };
}

let areHooksRegistered = false;

/**
 * Imports a service, optionally with a deliberate bug (bugs.ts), which the loader hooks in hooks.ts
 * inject.
 */
export async function importWithBug<Name extends keyof Services>(
  name: Name,
  bug: Services[Name]['bug'] | undefined,
): Promise<Services[Name]['module']> {
  if (bug === undefined) return import(name);
  if (!areHooksRegistered) register('./hooks.js', import.meta.url);
  areHooksRegistered = true;
  return import(`${import.meta.resolve(name)}?planted=${bug}`);
}
