import type { Container, ContainerStatus, Pod, Probe } from '@kubelab/api';
import { blame, type Suspect } from './blame.js';
import type { Evidence, Finding, Ref } from './contract.js';
import { because, conditionOf, finding, refOf, timeOf, warningOf } from './findings.js';
import { diagnoseSettings } from './missing.js';
import { controllerOf } from './workload-state.js';

/** A container that crashes at its start can count as ready for a moment, but not for this long. */
const steadyMs = 10_000;
/** A new container may fail its probe for this long after the first try; if the probe is new, for a third. */
const startMs = 30_000;
/** A ConfigMap or Secret is suspected if it changed at most this long before the container began to fail. */
const settingsMs = 300_000;
const backOffMsMax = 300_000;
const program = 'image$|command|args|env|workingDir|volumeMounts|securityContext|lifecycle';

export interface ContainerCase {
  readonly evidence: Evidence;
  readonly pod: Pod;
  /** The object in which people edit the pod. */
  readonly source: Ref;
  readonly container: Container;
  readonly status: ContainerStatus;
}

/** Returns undefined if the container is not the reason why its pod is not ready. */
export async function diagnoseContainer(given: ContainerCase): Promise<Finding | undefined> {
  const { evidence, pod, source, container, status } = given;
  const { waiting, running, terminated } = status.state ?? {};
  const { reason = '', message = '' } = waiting ?? {};
  const ref = refOf(pod);
  if (reason.includes('Image')) {
    const text = `cannot get the image ${container.image} (${reason}): ${message.replace(/^Back-off.*ErrImagePull: /, '')}`;
    const only: Suspect['only'] = (change) =>
      !change.field.endsWith('.image') || change.new === JSON.stringify(container.image);
    return finding('broken', ref, text, await blame(evidence, { ...fieldsOf(given, 'image'), only }));
  }
  if (reason.startsWith('CreateContainer')) {
    const text = `cannot create its container ${container.name}`;
    const settings = await diagnoseSettings(evidence, message, source);
    if (settings !== undefined) return because(ref, text, settings);
    const suspect = { ...source, fields: new RegExp(program), isInferred: true };
    return finding('broken', ref, `${text}: ${message}`, await blame(evidence, suspect));
  }
  if (status.ready) return undefined;
  const hasFailed =
    terminated !== undefined && terminated.exitCode !== 0 && pod.spec?.restartPolicy === 'Never';
  if (hasFailed || /CrashLoop|RunContainer|Hook/.test(reason)) return diagnoseEnd(given);
  if (running !== undefined) return diagnoseProbe(given, timeOf(running.startedAt));
  return terminated && { ...(await diagnoseEnd(given)), state: 'waiting' };
}

/** Suspects fields of this container. Its name is a DNS label, so it needs no escapes. */
function fieldsOf({ source, container }: ContainerCase, fields: string): Suspect {
  return { ...source, fields: new RegExp(`ontainers\\[${container.name}\\]\\.(${fields})`) };
}

async function diagnoseEnd(given: ContainerCase): Promise<Finding> {
  const { evidence, pod, container, status } = given;
  const { exitCode, reason, message, startedAt } =
    status.state?.terminated ?? status.lastState?.terminated ?? {};
  const ref = refOf(pod);
  const found = async (text: string, ...suspects: Suspect[]): Promise<Finding> => ({
    ...finding(
      'broken',
      ref,
      `has a container ${container.name} that ${text}`,
      await blame(evidence, ...suspects),
    ),
    group: controllerOf(pod)?.uid ?? pod.metadata.uid,
  });
  const inferred = (fields: string, clearedAfterMs = steadyMs) => ({
    ...fieldsOf(given, fields),
    clearedAfterMs,
    isInferred: true,
  });
  if (reason === 'StartError' || exitCode === undefined)
    return found(`cannot be started: ${message ?? status.state?.waiting?.message}`, {
      ...inferred('command|image$|workingDir|lifecycle'),
      isInferred: false,
    });
  if (reason === 'OOMKilled')
    return found('is killed for using too much memory', inferred(`resources.limits.memory|${program}`));
  const warning = await probeWarning(given, /^(Liveness|Startup)/);
  if (warning !== undefined && timeOf(warning.lastTimestamp) >= timeOf(startedAt))
    return found(
      `its kubelet restarts: ${warning.message}`,
      inferred(
        `livenessProbe|startupProbe|ports|${program}`,
        steadyMs +
          toleratedMs(container.livenessProbe) +
          (pod.spec?.terminationGracePeriodSeconds ?? 30) * 1_000,
      ),
    );
  const ended = await found(`ends with exit code ${exitCode}`, inferred(program), ...settingsOf(given));
  const previous = status.state?.terminated ? '' : ' --previous';
  return {
    ...ended,
    remedy: `Its output may say why: 'kubectl logs -n ${ref.namespace} ${ref.name} -c ${container.name}${previous}'.`,
  };
}

async function diagnoseProbe(given: ContainerCase, startedMs: number): Promise<Finding> {
  const { evidence, pod, container, status } = given;
  const ref = refOf(pod);
  const isStarting = status.started === false && container.startupProbe !== undefined;
  const warning = await probeWarning(given, isStarting ? /^Startup/ : /^Readiness/);
  if (warning === undefined) return finding('waiting', ref, `waits for its container ${container.name}`);
  const text = `has a container ${container.name} that is not ready: ${warning.message}`;
  const suspect = fieldsOf(given, `${isStarting ? 'startup' : 'readiness'}Probe|ports|${program}`);
  const changes = await blame(evidence, { ...suspect, isInferred: true }, ...settingsOf(given));
  const isNewProbe = changes.some(
    ({ type, fields }) => type === 'updated' && fields.some(({ field }) => field.includes('Probe')),
  );
  const { initialDelaySeconds = 0, periodSeconds = 10 } = container.readinessProbe ?? {};
  const patienceMs = (initialDelaySeconds + periodSeconds) * 1_000 + (isNewProbe ? startMs / 3 : startMs);
  const wasReady = timeOf(conditionOf(pod, 'ContainersReady')?.lastTransitionTime) > startedMs + steadyMs;
  const isLate = isStarting ? status.restartCount > 1 : wasReady || evidence.nowMs - startedMs > patienceMs;
  return finding(isLate ? 'broken' : 'waiting', ref, text, changes);
}

function probeWarning({ evidence, pod, container }: ContainerCase, kind: RegExp) {
  return warningOf(
    evidence,
    pod,
    /^Unhealthy$/,
    ({ message = '', involvedObject: { fieldPath } }) =>
      kind.test(message) && (fieldPath?.endsWith(`{${container.name}}`) ?? true),
  );
}

function toleratedMs({
  initialDelaySeconds = 0,
  periodSeconds = 10,
  failureThreshold = 3,
}: Probe = {}): number {
  return (initialDelaySeconds + periodSeconds * failureThreshold) * 1_000;
}

/** Suspects recent updates of the ConfigMaps and Secrets that the container reads. */
function settingsOf({ pod, source, container, status }: ContainerCase): Suspect[] {
  const { env = [], envFrom = [], volumeMounts = [] } = container;
  const volumes = (pod.spec?.volumes ?? []).filter(({ name }) =>
    volumeMounts.some((mount) => mount.name === name),
  );
  const pairs = [
    ...env.map(({ valueFrom }) => [valueFrom?.configMapKeyRef?.name, valueFrom?.secretKeyRef?.name]),
    ...envFrom.map(({ configMapRef, secretRef }) => [configMapRef?.name, secretRef?.name]),
    ...volumes.map(({ configMap, secret }) => [configMap?.name, secret?.secretName]),
  ];
  // Each restart can make the pod ready for a moment, so a crash loop is older than the condition.
  const failingMs =
    timeOf(conditionOf(pod, 'Ready')?.lastTransitionTime) - status.restartCount * backOffMsMax;
  const sinceMs = Math.max(failingMs, timeOf(pod.metadata.creationTimestamp)) - settingsMs;
  return ['ConfigMap', 'Secret'].flatMap((kind, at) =>
    [...new Set(pairs.flatMap((pair) => pair[at] ?? []))].map(
      (name): Suspect => ({
        ...source,
        kind,
        name,
        fields: /^data/,
        sinceMs,
        creation: 'never',
        isInferred: true,
      }),
    ),
  );
}
