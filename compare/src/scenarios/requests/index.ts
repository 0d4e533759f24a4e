import type { Scenario } from '../../contract.js';
import { divergenceScenarios } from './divergences.js';
import type { Sample } from './sample.js';
import { configSamples, nodeSamples, policySamples } from './samples/core.js';
import { admissionSamples, deviceSamples, serverSamples } from './samples/extensions.js';
import { networkSamples, serviceSamples } from './samples/network.js';
import { containerSamples, podSamples } from './samples/pods.js';
import { podVolumeSamples, storageSamples, volumeSamples } from './samples/storage.js';
import { appSamples, batchSamples, scalingSamples } from './samples/workloads.js';
import { sendChanges } from './send-changes.js';
import { podChanges } from './subresources.js';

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

/** `--brief` sends about 600 requests. Samples with fixed names or ports would collide. */
const briefSamples = [
  ...containerSamples,
  ...podSamples,
  ...storageSamples,
  ...appSamples,
  ...batchSamples,
  ...scalingSamples,
  ...policySamples,
];
const briefStride = 23;

export const requestsScenarios: readonly Scenario[] = [
  ...Object.entries(sampleGroups).map(
    ([name, samples]): Scenario => ({
      name: `fields-${name}`,
      slow: true,
      run: (session) => sendChanges(session, samples),
    }),
  ),
  { name: 'fields-nodes', alone: true, slow: true, run: (session) => sendChanges(session, nodeSamples) },
  { name: 'fields-sample', run: (session) => sendChanges(session, briefSamples, briefStride) },
  podChanges,
  ...divergenceScenarios,
];
