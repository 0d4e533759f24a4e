import type { YamlMap } from '@kubelab/api';
import { toPlainValue } from '@kubelab/chaos-engine/scenario';
import { endpointDelayMsMax } from '@kubelab/supervisor/cluster';
import { parseClusterNode } from '@kubelab/supervisor/config-file';
import { propertiesOf } from '@kubelab/world/helpers';
import type { FailoverTest } from '../contract.js';
import { clusterFormat, storageFormat, testFormat } from './format.js';
import { fieldError } from './values.js';

/**
 * A test with a traffic-generating client pod checks the application rather than the control plane, so one
 * replica of each component is enough.
 */
const minimalControlPlane = { members: 1, apiservers: 1, schedulers: 1, controllerManagers: 1 };

/**
 * Converts the `cluster` section of a failover test file into a configuration for `kubelab up --config`.
 * Paths are made absolute, because the configuration is saved in another directory.
 */
export function clusterOf(root: YamlMap, folder: string, isStrict: boolean): FailoverTest['cluster'] {
  const map = testFormat.read(root, 'cluster');
  const { options, instances, without } = parseClusterNode(map, folder);
  // These values are only validated here, and passed on as they are.
  for (const name of ['runtime', 'proxyMode', 'ipFamilies'] as const) clusterFormat.read(map, name);
  validateTimingSettings(map, isStrict);
  if (without.includes('chaos'))
    throw fieldError(map, 'without', 'a test needs chaos-0, which injects the faults');
  if (
    Object.values(instances)
      .flat()
      .some(({ program }) => program !== undefined)
  )
    throw fieldError(
      root,
      'cluster',
      "start a cluster that has your own components with 'kubelab up', then use 'kubelab scenario run'",
    );
  const settings = propertiesOf(toPlainValue(map));
  const withResolvedMounts = (node: unknown, index: number): unknown => {
    const extraMounts = instances.kubelet?.[index]?.extraMounts;
    return extraMounts === undefined ? node : { ...propertiesOf(node), extraMounts };
  };
  return {
    ...(root.fields.has('client') && minimalControlPlane),
    ...settings,
    ...Object.fromEntries(options.map(({ name, text }) => [name, text])),
    ...(Array.isArray(settings.nodes) && { nodes: settings.nodes.map(withResolvedMounts) }),
    runtime: 'namespace',
  };
}

function validateTimingSettings(map: YamlMap, isStrictTest: boolean): void {
  const isStrict = clusterFormat.read(map, 'strict') ?? isStrictTest;
  if (isStrictTest && !isStrict)
    throw fieldError(map, 'strict', 'a strict test needs a strict cluster; remove this field');
  if (clusterFormat.read(map, 'timings') === 'kubelab' && isStrict)
    throw fieldError(map, 'timings', "a strict cluster uses Kubernetes' timings; remove this field");
  if ((clusterFormat.read(map, 'endpointDelay') ?? 0) > endpointDelayMsMax)
    throw fieldError(map, 'endpointDelay', 'endpointDelay must be at most 60s');
}

export function readStorage(root: YamlMap): FailoverTest['storage'] {
  if (!root.fields.has('storage')) return undefined;
  const storage = testFormat.read(root, 'storage');
  const classes = Object.fromEntries(storageFormat.read(storage, 'classes'));
  return { default: storageFormat.read(storage, 'default'), classes };
}
