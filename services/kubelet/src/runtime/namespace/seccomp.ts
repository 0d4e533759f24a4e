import { type Architecture, architectures, type SeccompProfile, type SyscallRule } from '@kubelab/launcher';
import { DiskError, parseJsonText, parseUserFile, readUserBytes, UserFileError } from '@kubelab/world';
import { propertiesOf } from '@kubelab/world/helpers';
import { type LinuxContainerConfig, RuntimeError } from '../cri.js';
import type { MonitorDependencies } from './monitor.js';

const errnoNoSuchCall = 38;
const errnoNotPermitted = 1;

/**
 * System calls that containerd's default profile refuses, by the capability that allows them. Rows with an
 * empty capability are always denied.
 */
const deniedSyscalls: readonly (readonly [capability: string, names: string])[] = [
  ['', '_sysctl add_key afs_syscall bdflush create_module get_kernel_syms getpmsg io_uring_enter'],
  ['', 'io_uring_register io_uring_setup kexec_file_load kexec_load keyctl migrate_pages move_pages'],
  ['', 'nfsservctl pivot_root putpmsg query_module request_key security swapoff swapon sysfs tuxcall'],
  ['', 'uselib userfaultfd ustat vm86 vm86old vserver'],
  ['sys_admin', 'bpf fanotify_init fsconfig fsmount fsopen fspick lookup_dcookie mount mount_setattr'],
  ['sys_admin', 'move_mount open_tree perf_event_open quotactl quotactl_fd setdomainname sethostname'],
  ['sys_admin', 'setns syslog umount umount2 unshare'],
  ['dac_read_search', 'open_by_handle_at'],
  ['sys_boot', 'reboot'],
  ['sys_chroot', 'chroot'],
  ['sys_module', 'delete_module finit_module init_module'],
  ['sys_pacct', 'acct'],
  ['sys_ptrace', 'kcmp pidfd_getfd process_madvise'],
  ['sys_rawio', 'ioperm iopl'],
  ['sys_time', 'clock_settime clock_settime64 settimeofday stime'],
  ['sys_tty_config', 'vhangup'],
  ['sys_nice', 'get_mempolicy mbind set_mempolicy set_mempolicy_home_node'],
  ['syslog', 'syslog'],
  ['bpf', 'bpf'],
  ['perfmon', 'perf_event_open'],
];
/** CLONE_NEW* of the kernel's `linux/sched.h`: mounts, cgroups, uts, ipc, users, pids, network. */
const cloneNamespaceFlags = [0x20000, 0x2000000, 0x4000000, 0x8000000, 0x10000000, 0x20000000, 0x40000000];
/** The refused families of sockets: the kernel's cryptography, and connections to a hypervisor. */
const deniedSocketFamilies = { alg: 38, vsock: 40 };
/** Allowed arguments of personality(2): PER_LINUX, PER_LINUX32, each of them with UNAME26, and the query. */
const personalities = [0x0, 0x8, 0x20000, 0x20008, 0xffffffff];

/**
 * Returns the container's profile; undefined if the container is unconfined. Rejects with RuntimeError for a
 * missing or invalid localhost profile.
 */
export async function loadSeccompProfile(
  { world, launcher, profilesDirectory }: MonitorDependencies & { readonly profilesDirectory: string },
  securityContext: LinuxContainerConfig['securityContext'] | undefined,
  capabilities: readonly string[],
): Promise<SeccompProfile | undefined> {
  if (securityContext === undefined || securityContext.privileged) return undefined;
  const { seccompDefault, seccompLocalhost: name } = securityContext;
  if (name === undefined)
    return seccompDefault === true ? buildDefaultProfile(launcher.architecture, capabilities) : undefined;
  const path = `${profilesDirectory}/${name}`;
  const notFoundMessage = 'no such file or directory';
  if (name.split('/').includes('..')) throw loadError(path, notFoundMessage);
  const bytes = await readUserBytes(world.disk, path).catch((error: unknown) => {
    if (error instanceof UserFileError) throw loadError(path, error.reason, error);
    if (!(error instanceof DiskError)) throw error;
    throw loadError(path, error.code === 'notFound' ? notFoundMessage : error.message, error);
  });
  return parseProfile(path, bytes);
}

const loadError = (name: string, reason: string, cause?: unknown) =>
  new RuntimeError(`cannot load seccomp profile "${name}": ${reason}`, {
    cause,
    reason: 'CreateContainerError',
  });

/**
 * Returns the profile RuntimeDefault, which allows what containerd's allows: all system calls, except those
 * that let a container escape from its namespaces.
 */
export function buildDefaultProfile(
  architecture: Architecture,
  capabilities: readonly string[],
): SeccompProfile {
  const syscallTables = architectures[architecture];
  const knownSyscalls = new Set(syscallTables.flatMap(({ syscalls }) => [...syscalls.keys()]));
  const hasCapability = (capability: string) => capabilities.includes(`CAP_${capability.toUpperCase()}`);
  const split = (names: string) => names.split(' ');
  const deniedNames = new Set(deniedSyscalls.flatMap(([, names]) => split(names)));
  for (const [capability, names] of deniedSyscalls)
    if (capability !== '' && hasCapability(capability))
      for (const name of split(names)) deniedNames.delete(name);
  const hasSysAdmin = hasCapability('sys_admin');
  const filteredByArgument = ['socket', 'personality', ...(hasSysAdmin ? [] : ['clone', 'clone3'])];
  const argumentRule = (name: string, op: string, value: number, valueTwo = 0) => ({
    names: [name],
    args: [{ index: 0, op, value, valueTwo }],
  });
  const allowRules = [
    {
      names: [...knownSyscalls].filter(
        (name) => !deniedNames.has(name) && !filteredByArgument.includes(name),
      ),
    },
    // crun and runc cannot combine two conditions on one argument, so three rules allow the families below,
    // between and above the two refused ones.
    argumentRule('socket', 'SCMP_CMP_LT', deniedSocketFamilies.alg),
    argumentRule('socket', 'SCMP_CMP_EQ', deniedSocketFamilies.alg + 1),
    argumentRule('socket', 'SCMP_CMP_GT', deniedSocketFamilies.vsock),
    ...personalities.map((value) => argumentRule('personality', 'SCMP_CMP_EQ', value)),
    ...(hasSysAdmin
      ? []
      : [
          argumentRule(
            'clone',
            'SCMP_CMP_MASKED_EQ',
            cloneNamespaceFlags.reduce((all, flag) => all | flag),
          ),
        ]),
  ];
  const denyRules = [
    { names: [...deniedNames] },
    ...Object.values(deniedSocketFamilies).map((family) => argumentRule('socket', 'SCMP_CMP_EQ', family)),
    ...(hasSysAdmin
      ? []
      : cloneNamespaceFlags.map((flag) => argumentRule('clone', 'SCMP_CMP_MASKED_EQ', flag, flag))),
  ];
  return {
    // C libraries fall back to an older call only after ENOSYS. So ENOSYS is returned for calls that this
    // list or the runtime does not know, and for clone3, whose flags are in memory, where a filter cannot
    // read them.
    defaultAction: 'SCMP_ACT_ERRNO',
    defaultErrnoRet: errnoNoSuchCall,
    architectures: syscallTables.map(({ name }) => name),
    syscalls: [
      ...allowRules.map((rule) => ({ ...rule, action: 'SCMP_ACT_ALLOW' })),
      ...denyRules.map((rule) => ({ ...rule, action: 'SCMP_ACT_ERRNO', errnoRet: errnoNotPermitted })),
    ],
  };
}

/** Reads a localhost profile. Throws RuntimeError if the file is invalid. */
export function parseProfile(name: string, bytes: Uint8Array): SeccompProfile {
  const invalidProfileError = (reason: string, cause?: unknown) => loadError(name, reason, cause);
  let value: unknown;
  try {
    // Programs in Go write `null` for absent fields.
    value = parseUserFile(name, bytes, (text) => parseJsonText(text, (_key, part) => part ?? undefined));
  } catch (error) {
    if (!(error instanceof UserFileError)) throw error;
    throw invalidProfileError(
      error.line === undefined ? error.reason : `line ${error.line}: ${error.reason}`,
      error,
    );
  }
  const { defaultAction, syscalls = [], architectures = [] } = propertiesOf(value) as Partial<SeccompProfile>;
  if (typeof defaultAction !== 'string') throw invalidProfileError('it has no defaultAction');
  if (!Array.isArray(syscalls)) throw invalidProfileError('syscalls is not a list');
  if (!Array.isArray(architectures)) throw invalidProfileError('architectures is not a list');
  for (const { names, action, args = [] } of [...syscalls].map(
    (rule) => propertiesOf(rule) as Partial<SyscallRule>,
  )) {
    if (!Array.isArray(names) || typeof action !== 'string')
      throw invalidProfileError('each entry of syscalls needs names and an action');
    if (!Array.isArray(args)) throw invalidProfileError('args is not a list');
  }
  return value as SeccompProfile;
}
