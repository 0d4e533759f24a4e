export {
  ingressClassAnnotation,
  ingressClassKind,
  ingressControllerName,
  ingressKind,
} from './ingress/kinds.js';
export { ingressServiceKey } from './ingress/service.js';
export { createRemotePortCheck, tryPort } from './machine/try-port.adapter.js';
export { type CloudControllerManagerConfig, startCloudControllerManager } from './start.js';
