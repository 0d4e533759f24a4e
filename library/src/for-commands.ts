// The parts that `kubelab test`, `envtest`, `shake` and `addons` build on. They are not public.
export { type ApplyTools, applyAll, hasServiceAccount, kindOf } from './apply.js';
export { apiFaultsOf } from './faults.js';
export { internalsOf } from './internals.js';
export { isCrd, readCrds, readManifests } from './manifest-files.js';
