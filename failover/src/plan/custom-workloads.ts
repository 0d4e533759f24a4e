import { UserFileError } from '@kubelab/world';
import { builtInKind } from '../file/manifests.js';
import { isWorkload, titleOf } from '../install/objects.js';
import type { Manifest } from '../install/origins.js';

const chartAdvice =
  "Download its chart with 'helm pull', save its values in a file, and pass --app CHART --values FILE";
const sourceAdvice = 'Pass the folder or chart that it deploys to --app';
const deploymentAdvice = 'Test a Deployment with the same pod template instead';
const operatorAdvice =
  'If it creates the workloads, write a scenario file that installs its operator and names them (docs/tasks/failover.md)';

/** The custom resources of Flux, k3s, Argo, OpenShift and Knative that stand for workloads. */
const adviceByKind = new Map([
  ['HelmRelease', chartAdvice],
  ['HelmChart', chartAdvice],
  ['Kustomization', sourceAdvice],
  ['Application', sourceAdvice],
  ['ApplicationSet', sourceAdvice],
  ['Rollout', deploymentAdvice],
  ['DeploymentConfig', deploymentAdvice],
  ['Service', deploymentAdvice],
]);

/** For manifests without an entry point: throws UserFileError if a custom resource is the likely reason. */
export function rejectCustomWorkloads(manifests: readonly Manifest[]): void {
  const custom = manifests.filter(({ object }) => builtInKind(object) === undefined);
  const culprit =
    custom.find(({ object }) => adviceByKind.has(object.kind)) ??
    (manifests.some(({ object }) => isWorkload(object)) ? undefined : custom[0]);
  if (culprit === undefined) return;
  const { file, object } = culprit;
  throw new UserFileError(
    { file },
    `${titleOf(object)} is a custom resource (${object.apiVersion}), but --app needs a Deployment, StatefulSet or DaemonSet. ${adviceByKind.get(object.kind) ?? operatorAdvice}`,
  );
}
