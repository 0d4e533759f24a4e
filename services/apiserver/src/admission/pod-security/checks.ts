import {
  type Container,
  type EphemeralContainer,
  getField,
  type ObjectMeta,
  type PodSpec,
  type Volume,
} from '@kubelab/api';

/** The parts of a pod that the Pod Security Standards check. */
export interface CheckedPod {
  readonly metadata: Partial<ObjectMeta>;
  readonly spec: PodSpec;
  /** Minor version of the standard: `v1.MINOR`. */
  readonly minor: number;
}

type AnyContainer = Container | EphemeralContainer;
type SecurityContext = NonNullable<AnyContainer['securityContext']>;

/** A violated rule: its name in messages, and the containers or fields that violate it. */
export interface Violation {
  readonly reason: string;
  readonly detail: string;
}

/** Returns undefined if the pod complies. */
export type Check = (pod: CheckedPod) => Violation | undefined;

function containersOf({ initContainers, containers, ephemeralContainers }: PodSpec): AnyContainer[] {
  return [...(initContainers ?? []), ...containers, ...(ephemeralContainers ?? [])];
}

function quoteAll(names: readonly string[]): string {
  return names.map((name) => `"${name}"`).join(', ');
}

function plural(singular: string, many: string, count: number): string {
  return count === 1 ? singular : many;
}

function describeContainers(names: readonly string[]): string {
  return `${plural('container', 'containers', names.length)} ${quoteAll(names)}`;
}

function sortedUnique(values: readonly string[]): string[] {
  return [...new Set(values)].sort();
}

function violatingContainers(
  spec: PodSpec,
  violates: (context: SecurityContext, container: AnyContainer) => boolean,
): string[] {
  return containersOf(spec)
    .filter((container) => violates(container.securityContext ?? {}, container))
    .map(({ name }) => name);
}

/**
 * `pod` says whether the pod-level security context violates the rule. Returns a text such as `pod and
 * containers "a", "b"`.
 */
function describeViolators(pod: boolean, names: readonly string[]): string | undefined {
  const all = [...(pod ? ['pod'] : []), ...(names.length > 0 ? [describeContainers(names)] : [])];
  return all.length === 0 ? undefined : all.join(' and ');
}

/** Windows pods are exempt from the checks of Linux-only fields, from version 1.25 on (KEP-2802). */
function isForWindows({ spec, minor }: CheckedPod): boolean {
  return minor >= 25 && spec.os?.name === 'windows';
}

const baselineCapabilities = new Set([
  'AUDIT_WRITE',
  'CHOWN',
  'DAC_OVERRIDE',
  'FOWNER',
  'FSETID',
  'KILL',
  'MKNOD',
  'NET_BIND_SERVICE',
  'SETFCAP',
  'SETGID',
  'SETPCAP',
  'SETUID',
  'SYS_CHROOT',
]);
const appArmorPrefix = 'container.apparmor.security.beta.kubernetes.io/';

const appArmorProfile: Check = ({ metadata, spec }) => {
  const forbiddenProfiles = Object.entries(metadata.annotations ?? {})
    .filter(
      ([key, value]) => key.startsWith(appArmorPrefix) && !/^(|runtime\/default|localhost\/.*)$/.test(value),
    )
    .map(([key, value]) => `${key}="${value}"`)
    .sort();
  const isForbidden = (type: string | undefined) =>
    type !== undefined && !['RuntimeDefault', 'Localhost'].includes(type);
  const podType = spec.securityContext?.appArmorProfile?.type;
  const names = violatingContainers(spec, (context) => isForbidden(context.appArmorProfile?.type));
  const types = sortedUnique(
    [
      podType,
      ...containersOf(spec).map((container) => container.securityContext?.appArmorProfile?.type),
    ].flatMap((type) => (type !== undefined && isForbidden(type) ? [type] : [])),
  );
  const violators = describeViolators(isForbidden(podType), names);
  if (violators !== undefined)
    forbiddenProfiles.unshift(`${violators} must not set AppArmor profile type to ${quoteAll(types)}`);
  if (forbiddenProfiles.length === 0) return undefined;
  const reason = plural(
    'forbidden AppArmor profile',
    'forbidden AppArmor profiles',
    forbiddenProfiles.length,
  );
  return { reason, detail: forbiddenProfiles.join(', ') };
};

const capabilitiesBaseline: Check = ({ spec }) => {
  const forbiddenAdditions = (context: SecurityContext) =>
    (context.capabilities?.add ?? []).filter((capability) => !baselineCapabilities.has(capability));
  const names = violatingContainers(spec, (context) => forbiddenAdditions(context).length > 0);
  if (names.length === 0) return undefined;
  const addedCapabilities = sortedUnique(
    containersOf(spec).flatMap((container) => forbiddenAdditions(container.securityContext ?? {})),
  );
  const detail = `${describeContainers(names)} must not include ${quoteAll(addedCapabilities)} in securityContext.capabilities.add`;
  return { reason: 'non-default capabilities', detail };
};

const capabilitiesRestricted: Check = (pod) => {
  if (isForWindows(pod)) return undefined;
  const { spec } = pod;
  const forbiddenAdditions = (context: SecurityContext) =>
    (context.capabilities?.add ?? []).filter((capability) => capability !== 'NET_BIND_SERVICE');
  const containersNotDroppingAll = violatingContainers(
    spec,
    (context) => context.capabilities?.drop?.includes('ALL') !== true,
  );
  const containersAddingForbidden = violatingContainers(
    spec,
    (context) => forbiddenAdditions(context).length > 0,
  );
  const details: string[] = [];
  if (containersNotDroppingAll.length > 0)
    details.push(
      `${describeContainers(containersNotDroppingAll)} must set securityContext.capabilities.drop=["ALL"]`,
    );
  if (containersAddingForbidden.length > 0) {
    const addedCapabilities = sortedUnique(
      containersOf(spec).flatMap((container) => forbiddenAdditions(container.securityContext ?? {})),
    );
    details.push(
      `${describeContainers(containersAddingForbidden)} must not include ${quoteAll(addedCapabilities)} in securityContext.capabilities.add`,
    );
  }
  return details.length === 0
    ? undefined
    : { reason: 'unrestricted capabilities', detail: details.join('; ') };
};

const hostNamespaces: Check = ({ spec }) => {
  const enabledFields = (['hostNetwork', 'hostPID', 'hostIPC'] as const).filter(
    (name) => spec[name] === true,
  );
  if (enabledFields.length === 0) return undefined;
  return { reason: 'host namespaces', detail: enabledFields.map((name) => `${name}=true`).join(', ') };
};

const hostPathVolumes: Check = ({ spec }) => {
  const names = (spec.volumes ?? [])
    .filter((volume) => volume.hostPath !== undefined)
    .map(({ name }) => name);
  if (names.length === 0) return undefined;
  return {
    reason: 'hostPath volumes',
    detail: `${plural('volume', 'volumes', names.length)} ${quoteAll(names)}`,
  };
};

const hostPorts: Check = ({ spec }) => {
  const portsOf = (container: AnyContainer) =>
    (container.ports ?? []).flatMap(({ hostPort = 0 }) => (hostPort === 0 ? [] : [hostPort]));
  const names = violatingContainers(spec, (_context, container) => portsOf(container).length > 0);
  if (names.length === 0) return undefined;
  const ports = sortedUnique(containersOf(spec).flatMap(portsOf).map(String));
  const usesPhrase = `${plural('uses', 'use', names.length)} ${plural('hostPort', 'hostPorts', ports.length)}`;
  return { reason: 'hostPort', detail: `${describeContainers(names)} ${usesPhrase} ${ports.join(', ')}` };
};

const hostProbes: Check = ({ spec, minor }) => {
  const hostsOf = ({ livenessProbe, readinessProbe, startupProbe, lifecycle }: AnyContainer) =>
    [livenessProbe, readinessProbe, startupProbe, lifecycle?.postStart, lifecycle?.preStop].flatMap(
      (handler) => handler?.httpGet?.host || handler?.tcpSocket?.host || [],
    );
  const names = violatingContainers(spec, (_context, container) => hostsOf(container).length > 0);
  if (minor < 34 || names.length === 0) return undefined;
  const hosts = sortedUnique(containersOf(spec).flatMap(hostsOf));
  const usesPhrase = `${plural('uses', 'use', names.length)} probe or lifecycle ${plural('host', 'hosts', hosts.length)}`;
  return {
    reason: 'probe or lifecycle host',
    detail: `${describeContainers(names)} ${usesPhrase} ${quoteAll(hosts)}`,
  };
};

const privileged: Check = ({ spec }) => {
  const names = violatingContainers(spec, (context) => context.privileged === true);
  if (names.length === 0) return undefined;
  return {
    reason: 'privileged',
    detail: `${describeContainers(names)} must not set securityContext.privileged=true`,
  };
};

const defaultProcMount: Check = ({ spec }) => {
  const violates = ({ procMount: mount = 'Default' }: SecurityContext) => mount !== 'Default';
  const names = violatingContainers(spec, violates);
  if (names.length === 0) return undefined;
  const mounts = sortedUnique(
    containersOf(spec).flatMap(({ securityContext }) =>
      securityContext?.procMount !== undefined && violates(securityContext)
        ? [securityContext.procMount]
        : [],
    ),
  );
  return {
    reason: 'procMount',
    detail: `${describeContainers(names)} must not set securityContext.procMount to ${quoteAll(mounts)}`,
  };
};

/** With its own user namespace, a pod at the baseline level may have an unmasked /proc (KEP-4265). */
const procMount: Check = (pod) =>
  pod.minor >= 35 && pod.spec.hostUsers === false ? undefined : defaultProcMount(pod);

const seLinuxTypes = ['', 'container_t', 'container_init_t', 'container_kvm_t'];

const seLinuxOptions: Check = ({ spec, minor }) => {
  const allowedTypes = minor >= 31 ? [...seLinuxTypes, 'container_engine_t'] : seLinuxTypes;
  const violates = (context: { seLinuxOptions?: SecurityContext['seLinuxOptions'] }) => {
    const { type = '', user = '', role = '' } = context.seLinuxOptions ?? {};
    return !allowedTypes.includes(type) || user !== '' || role !== '';
  };
  const pod = spec.securityContext ?? {};
  const violators = describeViolators(violates(pod), violatingContainers(spec, violates));
  if (violators === undefined) return undefined;
  const options = [pod, ...containersOf(spec).map((container) => container.securityContext ?? {})].map(
    (context) => context.seLinuxOptions ?? {},
  );
  const types = sortedUnique(
    options.map(({ type = '' }) => type).filter((type) => !allowedTypes.includes(type)),
  );
  const details = [
    ...(types.length > 0 ? [`${plural('type', 'types', types.length)} ${quoteAll(types)}`] : []),
    ...(options.some(({ user = '' }) => user !== '') ? ['user may not be set'] : []),
    ...(options.some(({ role = '' }) => role !== '') ? ['role may not be set'] : []),
  ];
  const detail = `${violators} set forbidden securityContext.seLinuxOptions: ${details.join('; ')}`;
  return { reason: 'seLinuxOptions', detail };
};

/** Finds seccomp profiles that neither standard allows. */
function checkSeccompTypes({ spec }: CheckedPod): Violation | undefined {
  const violates = (type: string | undefined) =>
    type !== undefined && !['RuntimeDefault', 'Localhost'].includes(type);
  const podType = spec.securityContext?.seccompProfile?.type;
  const names = violatingContainers(spec, (context) => violates(context.seccompProfile?.type));
  const violators = describeViolators(violates(podType), names);
  if (violators === undefined) return undefined;
  const types = [
    podType,
    ...containersOf(spec).map((container) => container.securityContext?.seccompProfile?.type),
  ];
  const values = sortedUnique(types.flatMap((type) => (type !== undefined && violates(type) ? [type] : [])));
  const detail = `${violators} must not set securityContext.seccompProfile.type to ${quoteAll(values)}`;
  return { reason: 'seccompProfile', detail };
}

const seccompBaseline: Check = (pod) => (pod.minor < 19 ? undefined : checkSeccompTypes(pod));

const seccompRestricted: Check = (pod) => {
  if (pod.minor < 19 || isForWindows(pod)) return undefined;
  const violation = checkSeccompTypes(pod);
  if (violation !== undefined) return violation;
  if (pod.spec.securityContext?.seccompProfile !== undefined) return undefined;
  const names = violatingContainers(pod.spec, (context) => context.seccompProfile === undefined);
  if (names.length === 0) return undefined;
  const detail = `pod or ${describeContainers(names)} must set securityContext.seccompProfile.type to "RuntimeDefault" or "Localhost"`;
  return { reason: 'seccompProfile', detail };
};

/** Safe sysctls, with the minor version that added them. */
const safeSysctls: Readonly<Record<string, number>> = {
  'kernel.shm_rmid_forced': 0,
  'net.ipv4.ip_local_port_range': 0,
  'net.ipv4.tcp_syncookies': 0,
  'net.ipv4.ping_group_range': 0,
  'net.ipv4.ip_unprivileged_port_start': 0,
  'net.ipv4.ip_local_reserved_ports': 27,
  'net.ipv4.tcp_keepalive_time': 29,
  'net.ipv4.tcp_fin_timeout': 29,
  'net.ipv4.tcp_keepalive_intvl': 29,
  'net.ipv4.tcp_keepalive_probes': 29,
  'net.ipv4.tcp_rmem': 32,
  'net.ipv4.tcp_wmem': 32,
  'net.ipv4.tcp_slow_start_after_idle': 37,
  'net.ipv4.tcp_notsent_lowat': 37,
};

const sysctls: Check = ({ spec, minor }) => {
  const names = (spec.securityContext?.sysctls ?? []).map(({ name }) => name);
  const forbiddenSysctls = names.filter(
    (name) => minor < (getField(safeSysctls, name) ?? Number.POSITIVE_INFINITY),
  );
  return forbiddenSysctls.length === 0
    ? undefined
    : { reason: 'forbidden sysctls', detail: forbiddenSysctls.join(', ') };
};

const windowsHostProcess: Check = ({ spec }) => {
  const names = violatingContainers(spec, (context) => context.windowsOptions?.hostProcess === true);
  const violators = describeViolators(spec.securityContext?.windowsOptions?.hostProcess === true, names);
  if (violators === undefined) return undefined;
  return {
    reason: 'hostProcess',
    detail: `${violators} must not set securityContext.windowsOptions.hostProcess=true`,
  };
};

const allowPrivilegeEscalation: Check = (pod) => {
  if (isForWindows(pod)) return undefined;
  const names = violatingContainers(pod.spec, (context) => context.allowPrivilegeEscalation !== false);
  if (names.length === 0) return undefined;
  const detail = `${describeContainers(names)} must set securityContext.allowPrivilegeEscalation=false`;
  return { reason: 'allowPrivilegeEscalation != false', detail };
};

const allowedVolumeFields = new Set<keyof Volume>([
  'name',
  'configMap',
  'csi',
  'downwardAPI',
  'emptyDir',
  'ephemeral',
  'image',
  'persistentVolumeClaim',
  'projected',
  'secret',
]);

const restrictedVolumes: Check = ({ spec }) => {
  const isAllowed = (type: string) => [...allowedVolumeFields].some((allowed) => allowed === type);
  const forbiddenVolumes = (spec.volumes ?? []).flatMap((volume) => {
    const type = Object.keys(volume).find((key) => !isAllowed(key));
    return type === undefined ? [] : [{ name: volume.name, type }];
  });
  if (forbiddenVolumes.length === 0) return undefined;
  const types = sortedUnique(forbiddenVolumes.map(({ type }) => type));
  const names = forbiddenVolumes.map(({ name }) => name);
  const usesPhrase = `${plural('uses', 'use', names.length)} restricted volume ${plural('type', 'types', types.length)}`;
  const detail = `${plural('volume', 'volumes', names.length)} ${quoteAll(names)} ${usesPhrase} ${quoteAll(types)}`;
  return { reason: 'restricted volume types', detail };
};

const runAsNonRoot: Check = ({ spec, minor }) => {
  if (minor >= 35 && spec.hostUsers === false) return undefined;
  const reason = 'runAsNonRoot != true';
  const pod = spec.securityContext?.runAsNonRoot;
  const rootContainers = violatingContainers(spec, (context) => context.runAsNonRoot === false);
  const violators = describeViolators(pod === false, rootContainers);
  if (violators !== undefined)
    return { reason, detail: `${violators} must not set securityContext.runAsNonRoot=false` };
  if (pod === true) return undefined;
  const names = violatingContainers(spec, (context) => context.runAsNonRoot === undefined);
  if (names.length === 0) return undefined;
  return { reason, detail: `pod or ${describeContainers(names)} must set securityContext.runAsNonRoot=true` };
};

const runAsUser: Check = ({ spec, minor }) => {
  if (minor < 23 || (minor >= 35 && spec.hostUsers === false)) return undefined;
  const names = violatingContainers(spec, (context) => context.runAsUser === 0);
  const violators = describeViolators(spec.securityContext?.runAsUser === 0, names);
  return violators === undefined
    ? undefined
    : { reason: 'runAsUser=0', detail: `${violators} must not set runAsUser=0` };
};

/** The checks of the baseline level, in the order in which error messages list them. */
export const baselineChecks: readonly Check[] = [
  appArmorProfile,
  capabilitiesBaseline,
  hostNamespaces,
  hostPathVolumes,
  hostPorts,
  hostProbes,
  privileged,
  procMount,
  seLinuxOptions,
  seccompBaseline,
  sysctls,
  windowsHostProcess,
];

/**
 * The checks of the restricted level. They include the baseline checks, except those that a stricter check
 * replaces.
 */
export const restrictedChecks: readonly Check[] = [
  ...baselineChecks
    .filter((check) => ![capabilitiesBaseline, hostPathVolumes, seccompBaseline].includes(check))
    .map((check) => (check === procMount ? defaultProcMount : check)),
  allowPrivilegeEscalation,
  capabilitiesRestricted,
  restrictedVolumes,
  runAsNonRoot,
  runAsUser,
  seccompRestricted,
];
