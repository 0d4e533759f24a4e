import type {
  ClusterTrustBundle,
  Container,
  FileKeySelector,
  PersistentVolume,
  PersistentVolumeClaim,
  Pod,
  PodCertificateProjection,
  ResourceFieldSelector,
  Service,
} from '@kubelab/api';
import { quantityValue } from '@kubelab/api';
import { withPodLimits } from '../containers/unsupported.js';
import { findInEnvFile } from './env-file.js';
import type { TokenSource } from './service-account-tokens.js';

/**
 * The container cannot start because a reference is missing. Its waiting reason is
 * CreateContainerConfigError, with this message.
 */
export class ConfigError extends Error {
  override readonly name = 'ConfigError';
}

/** The node's allocatable resources, as quantities. */
export type Allocatable = Readonly<Record<string, string>>;

/** A private key and its certificates, as PEM. */
export interface Credential {
  readonly key: string;
  readonly chain: string;
}

export interface CertificateSource {
  /**
   * Returns the credential, or a message that explains why it is not issued yet. The call never waits for the
   * signer: each call takes the next step of a request or renewal. `sourceId` identifies the source within
   * its pod.
   */
  get(pod: Pod, sourceId: string, source: PodCertificateProjection): Promise<Credential | string>;
  forget(uid: string): void;
}

/** Provides everything that a pod's environment variables and volumes can reference. */
export interface EnvSources {
  /** Resolves to undefined if there is no such object. */
  configMap(name: string): Promise<Readonly<Record<string, string>> | undefined>;
  secret(name: string): Promise<Readonly<Record<string, string>> | undefined>;
  /** Returns all keys for a volume, including binary ones. */
  readFiles(
    kind: 'configmap' | 'secret',
    name: string,
  ): Promise<Readonly<Record<string, Uint8Array>> | undefined>;
  claim(name: string): Promise<PersistentVolumeClaim | undefined>;
  persistentVolume(name: string): Promise<PersistentVolume | undefined>;
  /** The node's allocatable resources, which are the default for containers without a limit. */
  readonly allocatable: Allocatable;
  /** Returns a token of the pod's service account, bound to the pod. Rejects with ApiError. */
  serviceAccountToken(source: TokenSource): Promise<string>;
  /**
   * Reads a file in a volume, for `fileKeyRef`. Returns undefined if the file is missing. The method is
   * omitted if the cluster's Kubernetes version lacks the EnvFiles feature.
   */
  readonly readVolumeFile?: ((volume: string, path: string) => Promise<string | undefined>) | undefined;
  /** Lists ClusterTrustBundles. Rejects with ApiError. */
  trustBundles(fieldSelector: string): Promise<readonly ClusterTrustBundle[]>;
  /** Absent on simulated nodes. */
  readonly certificates?: CertificateSource | undefined;
  readonly services: readonly Service[];
  readonly podIp: string;
  readonly hostIp: string;
  /** The addresses of all IP families. Default: only `podIp`. */
  readonly podIps?: readonly string[];
  readonly hostIps?: readonly string[];
}

const variablePattern = /\$\$|\$\(([^()]*)\)/g;

/** Replaces `$(VAR)` with the value from `env` and `$$` with `$`. Unknown variables stay as they are. */
export function expandVariables(text: string, env: Readonly<Record<string, string>>): string {
  return text.replace(variablePattern, (matchedText, name: string | undefined) =>
    name === undefined ? '$' : ((Object.hasOwn(env, name) ? env[name] : undefined) ?? matchedText),
  );
}

/** Returns the names that expandVariables looks up. */
export function findVariableNames(text: string): string[] {
  return [...text.matchAll(variablePattern)].flatMap(([, name]) => name ?? []);
}

/**
 * Builds a container's environment from service variables, envFrom and env. Later
 * sources override earlier ones.
 */
export async function buildContainerEnv(
  pod: Pod,
  container: Container,
  sources: EnvSources,
): Promise<Record<string, string>> {
  const env = buildServiceEnv(pod, sources.services);
  for (const envSource of container.envFrom ?? []) {
    const ref = envSource.configMapRef ?? envSource.secretRef;
    if (ref === undefined) continue;
    const isConfigMap = envSource.configMapRef !== undefined;
    const data = await (isConfigMap ? sources.configMap(ref.name ?? '') : sources.secret(ref.name ?? ''));
    if (data === undefined && ref.optional !== true)
      throw new ConfigError(`${isConfigMap ? 'configmap' : 'secret'} "${ref.name}" not found`);
    for (const [key, value] of Object.entries(data ?? {})) env[`${envSource.prefix ?? ''}${key}`] = value;
  }
  for (const envVar of container.env ?? []) {
    const { valueFrom } = envVar;
    const value =
      valueFrom === undefined
        ? expandVariables(envVar.value ?? '', env)
        : await resolveValueFrom(pod, container, valueFrom, sources);
    if (value !== undefined) env[envVar.name] = value;
  }
  return env;
}

async function resolveValueFrom(
  pod: Pod,
  container: Container,
  envSource: NonNullable<NonNullable<Container['env']>[number]['valueFrom']>,
  sources: EnvSources,
): Promise<string | undefined> {
  if (envSource.fieldRef !== undefined) return resolveFieldRef(pod, envSource.fieldRef.fieldPath, sources);
  if (envSource.resourceFieldRef !== undefined)
    return resolveResourceFieldRef(pod, envSource.resourceFieldRef, sources.allocatable, container);
  if (envSource.fileKeyRef !== undefined) return resolveFileKeyRef(envSource.fileKeyRef, sources);
  const ref = envSource.configMapKeyRef ?? envSource.secretKeyRef;
  if (ref === undefined) return undefined;
  const isConfigMap = envSource.configMapKeyRef !== undefined;
  const data = await (isConfigMap ? sources.configMap(ref.name ?? '') : sources.secret(ref.name ?? ''));
  if (data === undefined) {
    if (ref.optional === true) return undefined;
    throw new ConfigError(`${isConfigMap ? 'configmap' : 'secret'} "${ref.name}" not found`);
  }
  const value = data[ref.key];
  if (value === undefined && ref.optional !== true)
    throw new ConfigError(
      `couldn't find key ${ref.key} in ${isConfigMap ? 'ConfigMap' : 'Secret'} ${pod.metadata.namespace}/${ref.name}`,
    );
  return value;
}

async function resolveFileKeyRef(
  { volumeName, path, key, optional }: FileKeySelector,
  { readVolumeFile }: EnvSources,
): Promise<string | undefined> {
  if (readVolumeFile === undefined) return undefined;
  const { value, invalidLine } = findInEnvFile((await readVolumeFile(volumeName, path)) ?? '', key);
  if (invalidLine !== undefined)
    throw new ConfigError(`couldn't parse env file: line ${invalidLine} of "${path}" is not NAME='value'`);
  if (value === undefined && optional !== true)
    throw new ConfigError(`environment variable key "${key}" not found in file "${path}"`);
  return value;
}

/** Returns the value of a downward API field. */
export function resolveFieldRef(
  pod: Pod,
  path: string,
  addresses: Pick<EnvSources, 'podIp' | 'podIps' | 'hostIp' | 'hostIps'>,
): string {
  const { metadata, spec } = pod;
  const mapKeyMatch = /^metadata\.(labels|annotations)\['(.+)'\]$/.exec(path);
  if (mapKeyMatch !== null)
    return metadata[mapKeyMatch[1] === 'labels' ? 'labels' : 'annotations']?.[mapKeyMatch[2] ?? ''] ?? '';
  const formatMap = (values: Record<string, string> | undefined) =>
    Object.entries(values ?? {})
      .sort(([a], [b]) => (a < b ? -1 : 1))
      .map(([key, value]) => `${key}=${JSON.stringify(value)}`)
      .join('\n');
  const fields: Readonly<Record<string, string>> = {
    'metadata.name': metadata.name,
    'metadata.namespace': metadata.namespace ?? '',
    'metadata.uid': metadata.uid ?? '',
    'metadata.labels': formatMap(metadata.labels),
    'metadata.annotations': formatMap(metadata.annotations),
    'spec.nodeName': spec?.nodeName ?? '',
    'spec.serviceAccountName': spec?.serviceAccountName ?? '',
    'status.hostIP': addresses.hostIp,
    'status.hostIPs': (addresses.hostIps ?? [addresses.hostIp]).join(','),
    'status.podIP': addresses.podIp,
    'status.podIPs': (addresses.podIps ?? [addresses.podIp]).join(','),
  };
  const value = fields[path];
  if (value === undefined) throw new ConfigError(`unsupported fieldPath: ${path}`);
  return value;
}

/**
 * Resolves a resourceFieldRef. Returns the amount in units of the divisor, rounded up. A limit that is not
 * set defaults to that of the pod or to the node's allocatable amount, as in Kubernetes' downward API.
 * `currentContainer` is used if the selector has no containerName. Throws ConfigError.
 */
export function resolveResourceFieldRef(
  pod: Pod,
  { containerName = '', resource, divisor }: ResourceFieldSelector,
  allocatable: Allocatable,
  currentContainer?: Container,
): string {
  const allContainers = [...(pod.spec?.containers ?? []), ...(pod.spec?.initContainers ?? [])];
  const container =
    containerName === '' ? currentContainer : allContainers.find(({ name }) => name === containerName);
  if (container === undefined) throw new ConfigError(`container "${containerName}" not found`);
  const [kind = '', ...nameParts] = resource.split('.');
  const name = nameParts.join('.');
  const { limits, requests } = withPodLimits(pod, container).resources ?? {};
  const amount =
    kind === 'limits'
      ? quantityValue(limits?.[name]) || quantityValue(allocatable[name])
      : quantityValue(requests?.[name]);
  // Divide whole thousandths, because in floating point 4.001 / 0.001 is more than 4001.
  return String(Math.ceil(Math.round(amount * 1000) / Math.round((quantityValue(divisor) || 1) * 1000)));
}

/** Returns the variables for the services that exist when the container starts (docker-links style). */
export function buildServiceEnv(pod: Pod, services: readonly Service[]): Record<string, string> {
  const env: Record<string, string> = {};
  const linkedServices = services.filter(({ metadata }) => {
    const isApiService = metadata.namespace === 'default' && metadata.name === 'kubernetes';
    return (
      isApiService ||
      (pod.spec?.enableServiceLinks !== false && metadata.namespace === pod.metadata.namespace)
    );
  });
  for (const { metadata, spec } of linkedServices) {
    const ip = spec?.clusterIP ?? '';
    const [firstPort] = spec?.ports ?? [];
    if (ip === '' || ip === 'None' || firstPort === undefined) continue;
    const name = metadata.name.toUpperCase().replaceAll('-', '_');
    const host = ip.includes(':') ? `[${ip}]` : ip;
    env[`${name}_SERVICE_HOST`] = ip;
    env[`${name}_SERVICE_PORT`] = String(firstPort.port);
    env[`${name}_PORT`] = `${(firstPort.protocol ?? 'TCP').toLowerCase()}://${host}:${firstPort.port}`;
    for (const port of spec?.ports ?? []) {
      const protocol = (port.protocol ?? 'TCP').toLowerCase();
      const prefix = `${name}_PORT_${port.port}_${protocol.toUpperCase()}`;
      if (port.name !== undefined && port.name !== '')
        env[`${name}_SERVICE_PORT_${port.name.toUpperCase().replaceAll('-', '_')}`] = String(port.port);
      env[prefix] = `${protocol}://${host}:${port.port}`;
      env[`${prefix}_PROTO`] = protocol;
      env[`${prefix}_PORT`] = String(port.port);
      env[`${prefix}_ADDR`] = ip;
    }
  }
  return env;
}
