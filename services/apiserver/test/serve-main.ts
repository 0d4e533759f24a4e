import { startReadyServer } from './harness.js';

// For manual tests with kubectl: starts an apiserver with an in-memory store, and prints the kubeconfig paths
// of an admin and of an unprivileged user.
const server = await startReadyServer();
process.stdout.write(`${server.kubeconfig('admin')}\n${server.kubeconfig('reader')}\n`);
process.once('SIGTERM', () => void server.stop().then(() => process.exit(0)));
