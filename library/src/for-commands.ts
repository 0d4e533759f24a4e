// Library internals for the CLI commands `kubelab test`, `kubelab envtest`, `kubelab shake` and `kubelab
// addons`. These exports are not part of the public API.
export { type ApplyContext, applyAll, hasDefaultServiceAccount, resolveKind } from './apply.js';
export { apiFaultsOf } from './faults.js';
export { internalsOf } from './internals.js';
export { isCrd, readCrds, readManifests } from './manifest-files.js';
