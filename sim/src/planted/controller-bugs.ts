import type { PlantedBug } from './bugs.js';

/** Bugs in services/controller-manager. */
export const controllerBugs = {
  rolloutIgnoresSurge: {
    effect: 'a rollout ignores maxSurge, and creates all new pods at once',
    breaks: 'surge',
    edits: [
      {
        file: 'controllers/workloads/deployment.js',
        find: 'planRollout(deployment, ',
        replace: `planRollout({ ...deployment, spec: { ...deployment.spec, strategy: {
          type: 'RollingUpdate', rollingUpdate: { maxSurge: '100%', maxUnavailable: 0 } } } }, `,
      },
    ],
  },
  unorderedStatefulSet: {
    effect: 'a StatefulSet creates a pod before the previous one is ready',
    breaks: 'order',
    edits: [
      {
        file: 'controllers/workloads/statefulset.js',
        find: 'planStatefulSet(set, ',
        replace: "planStatefulSet({ ...set, spec: { ...set.spec, podManagementPolicy: 'Parallel' } }, ",
      },
    ],
  },
  endpointsKeepDeleted: {
    effect: 'an EndpointSlice keeps the endpoints of deleted pods',
    breaks: 'convergence',
    edits: [
      {
        file: 'controllers/services/slice-writer.js',
        find: 'endpoints: [...endpoints]',
        replace: `endpoints: [...endpoints, ...(slice?.endpoints ?? []).filter(
          ({ targetRef }) => endpoints.every((kept) => kept.targetRef?.uid !== targetRef?.uid))]`,
      },
    ],
  },
  collectorTakesShared: {
    effect: 'foreground deletion also deletes dependents that have another owner',
    breaks: 'ownership',
    edits: [
      // A 'solid' owner exists, and a 'waiting' owner is being deleted in the foreground.
      {
        file: 'controllers/garbage/collect.js',
        find: "if (uidsIn('solid', 'orphaning').length > 0) {",
        replace: "if (uidsIn('solid', 'orphaning').length > 0 && uidsIn('waiting').length === 0) {",
      },
    ],
  },
  quotaKeepsUsage: {
    effect: 'a quota keeps counting deleted objects',
    breaks: 'convergence',
    edits: [
      // Ignores changes of the counted objects.
      {
        file: 'controllers/resource-quota.js',
        find: 'follower(context, (namespace, kind) => {',
        replace: 'follower(context, (namespace, kind) => { return;',
      },
    ],
  },
} as const satisfies Readonly<Record<string, PlantedBug>>;

export type ControllerBug = keyof typeof controllerBugs;

export function isControllerBug(name: string): name is ControllerBug {
  return Object.hasOwn(controllerBugs, name);
}
