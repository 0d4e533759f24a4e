// State shared by the workbench: the time controls, terminal and editor of an in-browser cluster.

import { messageOf } from '@kubelab/world/helpers';
import { computed, signal } from '@preact/signals';
import { type BrowserCluster, browserCluster } from '../tab/browser-cluster.js';
import { tabStorage } from '../ui/storage.js';
import { storedList } from '../ui/stored-list.js';

/** Returns the in-browser cluster. The workbench is loaded only when that cluster exists. */
export function getCluster(): BrowserCluster {
  if (browserCluster.value === undefined) throw new Error('the workbench needs a cluster in this tab');
  return browserCluster.value;
}

export const isPaused = computed(() => getCluster().time.value.paused);

export const panes = ['Terminal', 'Editor', 'Messages'] as const;
type Pane = (typeof panes)[number];

const storedPane = storedList(tabStorage, 'kubelab-pane');

/** The pane that is open below the view. */
export const openPane = computed(() => panes.find((name) => name === storedPane.value[0]));

export function showPane(name: Pane | undefined): void {
  storedPane.value = name === undefined ? [] : [name];
}

/** The error of the last failed workbench action, or ''. It is shown below the time bar. */
export const workbenchError = signal('');

export function showErrorOnFailure(work: Promise<unknown>): void {
  work.catch((error: unknown) => {
    workbenchError.value = messageOf(error);
  });
}
