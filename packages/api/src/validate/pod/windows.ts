// Validates `spec.os` and the Windows options of a pod. A `FieldCursor` is a value with its field path, and
// its methods report errors at that path.

import type {
  Container,
  PodSecurityContext,
  PodSpec,
  WindowsSecurityContextOptions,
} from '../../generated/types.js';
import type { FieldCursor } from '../cursor.js';
import { type Format, validateDnsSubdomain } from '../formats.js';

const netBiosPattern = /^[^\\/:*?"<>|.][^\\/:*?"<>|]{0,14}$/;
const dnsDomainPattern = /^[a-z\d]([a-z\d-]{0,61}[a-z\d])?(\.[a-z\d]([a-z\d-]{0,61}[a-z\d])?)*$/i;

const windowsUserFormat: Format = (name) => {
  const [user = '', domain, ...extraParts] = name.split('\\').reverse();
  if (name === '') return ['runAsUserName cannot be an empty string'];
  if (/\p{Cc}/u.test(name)) return ['runAsUserName cannot contain control characters'];
  if (extraParts.length > 0) return ['runAsUserName cannot contain more than one backslash'];
  const rules = [
    [(domain ?? '').length >= 256, 'Domain length must be under 256 characters'],
    [
      domain !== undefined && !netBiosPattern.test(domain) && !dnsDomainPattern.test(domain),
      "Domain doesn't match the NetBios nor the DNS format",
    ],
    [user === '', 'User cannot be empty'],
    [user.length > 104, 'User length must not be longer than 104 characters'],
    [/^[. ]+$/.test(user), 'User cannot contain only periods or spaces'],
    [/["/:;|=,+*?<>@[\]]/.test(user), 'User cannot contain the following characters: "/\\:;|=,+*?<>@[]'],
  ] as const;
  return rules.filter(([isViolated]) => isViolated).map(([, text]) => `runAsUserName's ${text}`);
};

export function checkWindowsOptions(options: FieldCursor<WindowsSecurityContextOptions>): void {
  options.ifSet('gmsaCredentialSpecName')?.checkFormat(validateDnsSubdomain);
  const credentials = options.at('gmsaCredentialSpec');
  if (credentials.value === '') credentials.invalid('gmsaCredentialSpec cannot be an empty string');
  if (credentials.text.length > 64 * 1024)
    credentials.invalid('gmsaCredentialSpec size must be under 64 KiB');
  options.ifSet('runAsUserName')?.checkFormat(windowsUserFormat);
}

export function checkHostProcesses(
  spec: FieldCursor<PodSpec>,
  containers: readonly FieldCursor<Container>[],
): void {
  const podHostProcess = spec.fields.securityContext?.windowsOptions?.hostProcess;
  let hostProcessCount = 0;
  for (const container of containers) {
    const hostProcess = container.ifSet('securityContext')?.ifSet('windowsOptions')?.ifSet('hostProcess');
    if (podHostProcess !== undefined)
      hostProcess?.mustEqual(
        podHostProcess,
        `pod hostProcess value must be identical if both are specified, was ${podHostProcess}`,
      );
    if (hostProcess?.value ?? podHostProcess) hostProcessCount += 1;
  }
  if (hostProcessCount === 0) return;
  if (hostProcessCount < containers.length)
    spec.invalid(
      'If pod contains any hostProcess containers then all containers must be HostProcess containers',
      '',
    );
  if (!spec.fields.hostNetwork)
    spec.at('hostNetwork').invalid('hostNetwork must be true if pod contains any hostProcess containers');
}

const linuxFields = [
  'appArmorProfile',
  'seLinuxOptions',
  'seccompProfile',
  'capabilities',
  'readOnlyRootFilesystem',
  'privileged',
  'allowPrivilegeEscalation',
  'procMount',
  'runAsUser',
  'runAsGroup',
] as const;

/** A Linux pod must not set Windows-only fields, and vice versa. */
export function checkOperatingSystem(
  spec: FieldCursor<PodSpec>,
  containers: readonly FieldCursor<Container>[],
): void {
  const [os, podContext] = [spec.at('os'), spec.at('securityContext')];
  const containerContexts = containers.map((container) => container.at('securityContext'));
  os.requireField('name')?.withErrorPath(os).checkEnum(['linux', 'windows']);
  if (os.fields.name === 'linux')
    for (const options of [
      podContext.ifSet('windowsOptions'),
      ...containerContexts.map((containerContext) => containerContext.ifSet('windowsOptions')),
    ])
      options?.forbidden('windows options cannot be set for a linux pod');
  if (os.fields.name !== 'windows') return;
  const podContextFields = (...names: (keyof PodSecurityContext)[]) =>
    names.map((name) => podContext.ifSet(name));
  const forbiddenFields = [
    ...podContextFields('appArmorProfile', 'seLinuxOptions'),
    spec.ifSet('hostUsers'),
    spec.ifSet('hostPID'),
    spec.ifSet('hostIPC'),
    ...podContextFields('seccompProfile', 'fsGroup', 'fsGroupChangePolicy', 'sysctls'),
    spec.ifSet('shareProcessNamespace'),
    ...podContextFields(
      'runAsUser',
      'runAsGroup',
      'supplementalGroups',
      'supplementalGroupsPolicy',
      'seLinuxChangePolicy',
    ),
    ...containerContexts.flatMap((containerContext) =>
      linuxFields.map((name) => containerContext.ifSet(name)),
    ),
  ];
  for (const field of forbiddenFields) field?.forbidden('cannot be set for a windows pod');
}
