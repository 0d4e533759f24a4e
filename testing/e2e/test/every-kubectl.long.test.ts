import { join } from 'node:path';
import { fetchHelmAndKubectl } from '../src/foreign-clients.js';

/**
 * Runs the kubectl compatibility tests with kubectl 1.35 and every installed version, not only
 * with the oldest and the newest.
 */
process.env.KUBELAB_KUBECTLS = 'all';
process.env.KUBECTL_DIRS = join(await fetchHelmAndKubectl(), 'kubectl');
await import('./kubectls.test.js');
await import('./streams.test.js');
