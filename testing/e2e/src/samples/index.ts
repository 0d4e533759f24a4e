import { configSamples, nodeSamples, policySamples } from './core.js';
import { admissionSamples, deviceSamples, serverSamples } from './extensions.js';
import { networkSamples, serviceSamples } from './network.js';
import { containerSamples, podSamples } from './pods.js';
import type { Sample } from './sample.js';
import { parseSample } from './sample.js';
import { podVolumeSamples, storageSamples, volumeSamples } from './storage.js';
import { appSamples, batchSamples, scalingSamples } from './workloads.js';

/** Valid objects of the built-in kinds, by topic. Validation tests mutate their fields one at a time. */
export const sampleGroups: Readonly<Record<string, readonly Sample[]>> = {
  containers: containerSamples,
  pods: podSamples,
  'pod-volumes': podVolumeSamples,
  volumes: volumeSamples,
  storage: storageSamples,
  apps: appSamples,
  batch: batchSamples,
  scaling: scalingSamples,
  services: serviceSamples,
  network: networkSamples,
  config: configSamples,
  policies: policySamples,
  admission: admissionSamples,
  server: serverSamples,
  devices: deviceSamples,
};

export { inertPodFields } from './parts.js';
export { type ParsedSample, parseSample, type Sample } from './sample.js';
export {
  appSamples,
  batchSamples,
  containerSamples,
  nodeSamples,
  podSamples,
  policySamples,
  scalingSamples,
  storageSamples,
};

/**
 * Returns a valid object of a kind such as `apps/v1 Deployment`, without metadata and status. Uses the first
 * sample that is not restricted to certain fields.
 */
export function validObject(kind: string, namespace: string): Record<string, unknown> {
  const sample = Object.values(sampleGroups)
    .flat()
    .find((sample) => sample.kind === kind && sample.onlyPaths === undefined);
  if (sample === undefined) throw new Error(`there is no sample of ${kind}`);
  const { metadata: _metadata, status: _status, ...object } = parseSample(sample, namespace, 0).object;
  return object;
}
