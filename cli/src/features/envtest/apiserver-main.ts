// The entry point of the `kube-apiserver` replacement that `kubelab envtest` provides for
// controller-runtime's envtest.

import { createRealWorld } from '@kubelab/world';
import { startKubeApiserver } from './apiserver.js';
import { runServer } from './run-server.adapter.js';

void runServer('kube-apiserver', (warn) =>
  startKubeApiserver(createRealWorld({ host: 'envtest' }), {
    args: process.argv.slice(2),
    env: process.env,
    warn,
    print: (line) => process.stdout.write(line),
    writeLog: (line) => void process.stderr.write(line),
  }),
);
