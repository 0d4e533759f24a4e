import type { Container, Probe } from '@kubelab/api';

export type ProbeKind = 'startup' | 'liveness' | 'readiness';

/** The data that probes and hooks need to reach a running container. */
export interface HookTarget {
  readonly container: Container;
  readonly containerId: string;
  readonly podIp: string;
}

export function probesOf(container: Container): [ProbeKind, Probe][] {
  const optionalProbes: [ProbeKind, Probe | undefined][] = [
    ['startup', container.startupProbe],
    ['liveness', container.livenessProbe],
    ['readiness', container.readinessProbe],
  ];
  return optionalProbes.flatMap(([kind, probe]): [ProbeKind, Probe][] =>
    probe === undefined ? [] : [[kind, probe]],
  );
}

export function resolveContainerPort(container: Container, port: number | string): number {
  if (typeof port === 'number') return port;
  return container.ports?.find(({ name }) => name === port)?.containerPort ?? Number(port);
}
