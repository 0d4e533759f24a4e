export { connectKubeconfig, type KubeconfigConnection } from './connect.adapter.js';
export { type KubeconfigContext, readKubeconfig } from './kubeconfig.js';
export { httpsTransport, requestTimeoutMs } from './transport.adapter.js';
