import type {
  Container,
  ContainerState,
  ContainerStatus,
  EnvFromSource,
  EnvVar,
  Probe,
  VolumeMount,
} from '@kubelab/api';
import { type ObjectMeta, quantityValue, type SeccompProfile } from '@kubelab/api';
import { formatPairs, indentLines, type Lines, none, optionalLine, section, timeText } from './layout.js';

/**
 * Formats one container for `kubectl describe`. `status` and `pod` are undefined for a container in a pod
 * template.
 */
export function containerLines(
  container: Container,
  status: ContainerStatus | undefined,
  pod: ObjectMeta | undefined,
): Lines {
  const {
    name,
    image,
    ports = [],
    command = [],
    args = [],
    resources,
    env = [],
    envFrom = [],
    volumeMounts = [],
  } = container;
  const portLine = (title: string, field: 'containerPort' | 'hostPort') => {
    const portTexts = ports.map(
      (port) => `${port[field] ?? 0}/${port.protocol}${port.name ? ` (${port.name})` : ''}`,
    );
    return `${title}${ports.length > 1 ? 's' : ''}:\t${portTexts.join(', ') || none}`;
  };
  const details = [
    status && `Container ID:\t${status.containerID ?? ''}`,
    `Image:\t${image}`,
    status && `Image ID:\t${status.imageID ?? ''}`,
    portLine('Port', 'containerPort'),
    portLine('Host Port', 'hostPort'),
    seccompLines(container.securityContext?.seccompProfile, '  '),
    section('Command', argumentLines(command)),
    section('Args', argumentLines(args)),
    status && statusLines(status),
    section('Limits', formatPairs(resources?.limits, ':\t')),
    section('Requests', formatPairs(resources?.requests, ':\t')),
    probeLine('Liveness', container.livenessProbe),
    probeLine('Readiness', container.readinessProbe),
    probeLine('Startup', container.startupProbe),
    section('Environment Variables from', envFrom.map(envSourceLine)),
    section(
      'Environment',
      env.map((variable) => `${variable.name}:\t${envText(variable, container, pod)}`),
      none,
    ),
    section('Mounts', volumeMounts.map(mountLine).sort(), none),
  ];
  return section(name, details);
}

/**
 * Splits command arguments into lines. Empty lines become a space, because the layout drops empty strings.
 */
const argumentLines = (words: readonly string[]) =>
  words.flatMap((word) => word.split('\n')).map((line) => line || ' ');

export function seccompLines(profile: SeccompProfile | undefined, indent = ''): Lines {
  return [
    optionalLine('SeccompProfile', profile?.type),
    optionalLine(`${indent}LocalhostProfile`, profile?.localhostProfile),
  ];
}

function statusLines({ state = {}, lastState, ready, restartCount = 0 }: ContainerStatus): Lines {
  return [
    stateLines('State', state),
    lastState?.terminated && stateLines('Last State', lastState),
    `Ready:\t${ready ? 'True' : 'False'}`,
    `Restart Count:\t${restartCount}`,
  ];
}

function stateLines(title: string, { running, terminated, waiting }: ContainerState): Lines {
  const details = [
    optionalLine('Reason', (terminated ?? waiting)?.reason),
    optionalLine('Message', terminated?.message),
    terminated && `Exit Code:\t${terminated.exitCode ?? 0}`,
    optionalLine('Started', timeText((running ?? terminated)?.startedAt)),
    optionalLine('Finished', timeText(terminated?.finishedAt)),
  ];
  return [
    `${title}:\t${(running && 'Running') ?? (terminated && 'Terminated') ?? 'Waiting'}`,
    indentLines(details),
  ];
}

function probeLine(title: string, probe: Probe | undefined): string | undefined {
  if (probe === undefined) return undefined;
  const timingText = `delay=${probe.initialDelaySeconds ?? 0}s timeout=${probe.timeoutSeconds}s period=${probe.periodSeconds}s`;
  return `${title}:\t${probeAction(probe)} ${timingText} #success=${probe.successThreshold} #failure=${probe.failureThreshold}`;
}

function probeAction({ httpGet, tcpSocket, grpc, exec }: Probe): string {
  if (httpGet)
    return `http-get ${httpGet.scheme?.toLowerCase()}://${httpGet.host ?? ''}:${httpGet.port}${httpGet.path ?? ''}`;
  if (tcpSocket) return `tcp-socket ${tcpSocket.host ?? ''}:${tcpSocket.port}`;
  return grpc ? `grpc <pod>:${grpc.port} ${grpc.service ?? ''}` : `exec [${exec?.command?.join(' ')}]`;
}

function envText(
  { value = '', valueFrom = {} }: EnvVar,
  { resources }: Container,
  pod: ObjectMeta | undefined,
): string {
  const { fieldRef, resourceFieldRef, secretKeyRef, configMapKeyRef } = valueFrom;
  if (fieldRef) {
    const resolvedValue = { 'metadata.name': pod?.name, 'metadata.namespace': pod?.namespace }[
      fieldRef.fieldPath
    ];
    return `${resolvedValue ?? ''} (${fieldRef.apiVersion}:${fieldRef.fieldPath})`;
  }
  if (resourceFieldRef) {
    const { resource, divisor } = resourceFieldRef;
    const [limitsOrRequests, name = ''] = resource.split('.');
    const amount = quantityValue(
      resources?.[limitsOrRequests === 'limits' ? limitsOrRequests : 'requests']?.[name],
    );
    const scaledAmount = Math.ceil(
      Math.round(amount * 1000) / Math.round((quantityValue(divisor) || 1) * 1000),
    );
    return `${scaledAmount === 0 && /^limits\.(cpu|memory)/.test(resource) ? 'node allocatable' : scaledAmount} (${resource})`;
  }
  const source = secretKeyRef ?? configMapKeyRef;
  if (source === undefined) return value.replaceAll('\n', '\n\t');
  const sourceText = secretKeyRef ? 'in secret' : 'of config map';
  return `<set to the key '${source.key}' ${sourceText} '${source.name}'>\tOptional: ${source.optional ?? false}`;
}

function envSourceLine({ configMapRef, secretRef, prefix }: EnvFromSource): string {
  const source = configMapRef ?? secretRef;
  const kind = `${configMapRef ? 'ConfigMap' : 'Secret'}${prefix ? ` with prefix '${prefix}'` : ''}`;
  return `${source?.name}\t${kind}\tOptional: ${source?.optional ?? false}`;
}

function mountLine({ mountPath, name, readOnly, subPath }: VolumeMount): string {
  return `${mountPath} from ${name} (${readOnly ? 'ro' : 'rw'}${subPath ? `,path="${subPath}"` : ''})`;
}
