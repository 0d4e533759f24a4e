// Scenarios that change sample objects one field at a time, and compare how Kubernetes and kubelab validate
// and default them.

import {
  appSamples,
  batchSamples,
  containerSamples,
  nodeSamples,
  podSamples,
  policySamples,
  sampleGroups,
  scalingSamples,
  storageSamples,
} from '@kubelab/e2e/samples';
import type { Scenario } from '../../contract.js';
import { divergenceScenarios } from './divergences.js';
import { sendChanges } from './send-changes.js';
import { podSubresourcesScenario } from './subresources.js';

/**
 * The samples for a `--brief` run. Samples with fixed names or ports are excluded, because they would collide
 * with other scenarios.
 */
const briefSamples = [
  ...containerSamples,
  ...podSamples,
  ...storageSamples,
  ...appSamples,
  ...batchSamples,
  ...scalingSamples,
  ...policySamples,
];
/** A `--brief` run sends only every 23rd single-field change, which is about 600 requests. */
const briefStride = 23;

/** An `exclusive` scenario runs while no other scenario does. */
export const requestsScenarios: readonly Scenario[] = [
  ...Object.entries(sampleGroups).map(
    ([name, samples]): Scenario => ({
      name: `fields-${name}`,
      slow: true,
      run: (session) => sendChanges(session, samples),
    }),
  ),
  { name: 'fields-nodes', exclusive: true, slow: true, run: (session) => sendChanges(session, nodeSamples) },
  { name: 'fields-sample', run: (session) => sendChanges(session, briefSamples, briefStride) },
  podSubresourcesScenario,
  ...divergenceScenarios,
];
