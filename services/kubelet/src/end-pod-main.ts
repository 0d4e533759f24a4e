// Kills the containers of one pod, without needing a running kubelet. assets/disk-guard.sh runs this program
// when the pod's disk is forcibly detached.

import { createRealWorld } from '@kubelab/world';
import { killPod } from './cleanup.js';

const [dataDirectory, uid] = process.argv.slice(2);
if (dataDirectory === undefined || uid === undefined) {
  process.stderr.write('usage: end-pod-main.js DATA_DIRECTORY POD_UID\n');
  process.exit(2);
}
process.exit((await killPod(createRealWorld({ host: 'disk-guard' }), { dataDirectory, uid })) ? 0 : 1);
