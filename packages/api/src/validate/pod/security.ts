import type {
  AppArmorProfile,
  PodSpec,
  SeccompProfile,
  SecurityContext,
  Sysctl,
} from '../../generated/types.js';
import type { FieldCursor } from '../cursor.js';
import { validateDescendingPath } from '../formats.js';
import { checkWindowsOptions } from './windows.js';

const sysctlPattern = '^([a-z0-9]([-_a-z0-9]*[a-z0-9])?[\\./])*[a-z0-9]([-_a-z0-9]*[a-z0-9])?$';
const sysctlRegex = new RegExp(sysctlPattern);
const ipcSysctlRegex =
  /^(kernel[./](sem|shm(all|max|mni|_rmid_forced)?|msg(max|mnb|mni)?)$|fs[./]mqueue[./])/;
const profileTypes = ['Localhost', 'RuntimeDefault', 'Unconfined'];

/** Checks a user or group ID. */
export function checkUserOrGroupId(id: FieldCursor<number>): void {
  id.between(0, 2 ** 31 - 1);
}

export function checkPodSecurity(spec: FieldCursor<PodSpec>): void {
  const context = spec.at('securityContext');
  for (const name of ['fsGroup', 'runAsUser', 'runAsGroup'] as const)
    context.ifSet(name)?.check(checkUserOrGroupId);
  context.itemsAt('supplementalGroups').forEach(checkUserOrGroupId);
  if (spec.fields.shareProcessNamespace === true && spec.fields.hostPID === true)
    context
      .withErrorPath(context, '.shareProcessNamespace')
      .invalid('ShareProcessNamespace and HostPID cannot both be enabled', true);
  context.ifSet('sysctls')?.check((sysctls) => checkSysctls(sysctls, spec.fields));
  context.ifSet('fsGroupChangePolicy')?.checkEnum(['Always', 'OnRootMismatch']);
  context.ifSet('seccompProfile')?.check(checkSeccomp);
  context.ifSet('windowsOptions')?.check(checkWindowsOptions);
  context.ifSet('appArmorProfile')?.check(checkAppArmor);
  context.ifSet('supplementalGroupsPolicy')?.checkEnum(['Merge', 'Strict']);
  context.ifSet('seLinuxChangePolicy')?.checkEnum(['Recursive']);
}

function checkSysctls(sysctls: FieldCursor<Sysctl[]>, { hostNetwork, hostIPC }: Partial<PodSpec>): void {
  const seenNames = new Set();
  for (const sysctl of sysctls.items()) {
    const name = sysctl.requireField('name');
    if (name === undefined) continue;
    if (name.text.length <= 253 && sysctlRegex.test(name.text)) name.checkUnique(seenNames);
    else name.invalid(`must have at most 253 characters and match regex ${sysctlPattern}`);
    if (hostNetwork && /^net[./]/.test(name.text))
      name.invalid("may not be specified when 'hostNetwork' is true");
    if (hostIPC && ipcSysctlRegex.test(name.text))
      name.invalid("may not be specified when 'hostIPC' is true");
  }
}

function checkSeccomp(profile: FieldCursor<SeccompProfile>): void {
  profile.requireField('type', 'type is required when seccompProfile is set')?.checkEnum(profileTypes);
  const path = profile.ifSet('localhostProfile');
  if (profile.fields.type !== 'Localhost')
    path?.invalid('can only be set when seccomp type is Localhost', profile.printedValue);
  else if (path === undefined)
    profile.requireField('localhostProfile', 'must be set when seccomp type is Localhost');
  else path.checkFormat(validateDescendingPath);
}

function checkAppArmor(profile: FieldCursor<AppArmorProfile>): void {
  if (!profile.requireField('type', 'type is required when appArmorProfile is set')?.checkEnum(profileTypes))
    return;
  if (profile.fields.type !== 'Localhost') {
    profile.ifSet('localhostProfile')?.invalid('can only be set when AppArmor type is Localhost');
    return;
  }
  const name = profile.requireField('localhostProfile', 'must be set when AppArmor type is Localhost');
  if (name?.text !== name?.text.trim()) name?.invalid('must not be padded with whitespace');
  name?.maxBytes(4095);
}

export function checkContainerSecurity(
  context: FieldCursor<SecurityContext>,
  { hostUsers }: Partial<PodSpec>,
): void {
  const { procMount, allowPrivilegeEscalation, privileged, capabilities } = context.fields;
  context.ifSet('runAsUser')?.check(checkUserOrGroupId);
  context.ifSet('runAsGroup')?.check(checkUserOrGroupId);
  context.ifSet('procMount')?.checkEnum(['Default', 'Unmasked']);
  if (procMount === 'Unmasked' && hostUsers !== false)
    context.at('procMount').invalid('`hostUsers` must be false to use `Unmasked`');
  context.ifSet('seccompProfile')?.check(checkSeccomp);
  if (allowPrivilegeEscalation === false) {
    const text = 'cannot set `allowPrivilegeEscalation` to false and';
    if (privileged) context.invalid(`${text} \`privileged\` to true`);
    if (capabilities?.add?.includes('CAP_SYS_ADMIN'))
      context.invalid(`${text} \`capabilities.Add\` CAP_SYS_ADMIN`);
  }
  context.ifSet('windowsOptions')?.check(checkWindowsOptions);
  context.ifSet('appArmorProfile')?.check(checkAppArmor);
}
