// Simulated commands, such as id, ps and df, that describe the container or the machine on which they run. A
// `Task` is a simulated process. The string passed to `Options` lists the accepted flags.

import type { Program, Task } from '../system/contract.js';
import { nodeSize } from '../system/contract.js';
import { ProgramError } from '../system/errors.js';
import { Options } from '../system/options.js';
import { findProgram, printLines, requireContainer, resolvePath } from '../system/task.js';
import { formatTable } from './filters.js';

const userOf = ({ system }: Task) => system.user ?? { uid: 0, gid: 0, groups: [] };
const accountNameOf = (id: number) => (id === 0 ? 'root' : String(id));
/** Packages that count as installed although no program has the package's name. */
const toolPackages =
  /^((bind9?-)?(dnsutils|tools|utils)|procps|net-tools|iproute2|iputils(-ping)?|netcat.*|gawk|coreutils)$/;

const id: Program = (task, args) => {
  const options = new Options(args, 'u g G n');
  const { uid, gid, groups } = userOf(task);
  const allGroups = [...new Set([gid, ...groups])];
  const [, selectedIds] =
    Object.entries({ u: [uid], g: [gid], G: allGroups }).find(([name]) => options.has(name)) ?? [];
  const fullOutput = `uid=${uid} gid=${gid} groups=${allGroups}`.replace(/\b0\b/g, '0(root)');
  return printLines(task, [
    selectedIds?.map((number) => (options.has('n') ? accountNameOf(number) : number)).join(' ') ?? fullOutput,
  ]);
};

const uname: Program = (task, args) => {
  const options = new Options(args, 'a s n r m');
  const fields = Object.entries({ s: 'Linux', n: task.env.get('HOSTNAME'), r: 'simulated', m: 'x86_64' });
  const selectedFields = fields.filter(([name]) => options.has(name) || options.has('a'));
  return printLines(task, [selectedFields.map(([, text]) => text).join(' ') || 'Linux']);
};

/** Ignores its options and always prints the same columns, like BusyBox's ps. */
const ps: Program = (task) => {
  const rows = [...task.system.tasks].map(({ title = 'sh' }, at) => [
    `${at + 1}`,
    accountNameOf(userOf(task).uid),
    title,
  ]);
  return printLines(task, formatTable([['PID', 'USER', 'COMMAND'], ...rows]));
};

/** Prints once, as `top -bn1` does. */
const top: Program = (task) => {
  const { cpuNanoCores, memoryBytes } = requireContainer(task).usage();
  task.stdout(`Mem: ${Math.round(memoryBytes / 1_024)}K used\nCPU: ${Math.round(cpuNanoCores / 1e7)}%\n`);
  return ps(task, []);
};

/** Reports the node's memory as the total, and this container's memory as used. */
const free: Program = (task, args) => {
  const options = new Options(args, 'm h');
  const [total, used] = [nodeSize.memoryBytes, requireContainer(task).usage().memoryBytes];
  const formatBytes = (bytes: number) =>
    `${Math.round(bytes / 2 ** (args.length > 0 ? 20 : 10))}${options.has('h') ? 'Mi' : ''}`;
  return printLines(
    task,
    formatTable([
      ['', 'total', 'used', 'free'],
      ['Mem:', ...[total, used, total - used].map(formatBytes)],
    ]),
  );
};

const mount: Program = (task, args) => {
  if (args.length > 0) throw new ProgramError('permission denied');
  return printLines(
    task,
    task.system.files.mounts.map(
      ({ path, isReadOnly }) => `simulated on ${path} type text (${isReadOnly ? 'ro' : 'rw'})`,
    ),
  );
};

const df: Program = (task, args) => {
  const { mounts } = task.system.files;
  const matchingMounts = new Options(args, 'h k').positionals.flatMap(
    (name) =>
      mounts.find(({ path }) => `${resolvePath(task, name)}/`.startsWith(`${path}/`)) ?? mounts.slice(0, 1),
  );
  const rows = (matchingMounts.length > 0 ? matchingMounts : mounts).map(({ path, used, free }) => [
    'simulated',
    ...[used + free, used, free].map((length) => `${Math.ceil(length / 1_024)}K`),
    path,
  ]);
  return printLines(task, formatTable([['Filesystem', 'Size', 'Used', 'Available', 'Mounted on'], ...rows]));
};

const ip: Program = (task, args) => {
  const [subject = 'addr'] = new Options(args, '4').positionals;
  const podIp = task.system.client.ip;
  if ('route'.startsWith(subject)) return printLines(task, [`default dev eth0 src ${podIp}`]);
  if (!'address'.startsWith(subject)) throw new ProgramError("only 'ip addr' and 'ip route' are simulated");
  return printLines(task, [
    '1: lo: <LOOPBACK,UP>',
    '    inet 127.0.0.1/8 scope host lo',
    '2: eth0: <UP>',
    `    inet ${podIp}/24 scope global eth0`,
  ]);
};

const netstat: Program = (task, args) => {
  const options = new Options(args, 'a l n p t u');
  const ports = options.has('u') && !options.has('t') ? [] : [...requireContainer(task).ports];
  return printLines(
    task,
    formatTable([
      ['Proto', 'Local Address', 'State'],
      ...ports.map((port) => ['tcp', `0.0.0.0:${port}`, 'LISTEN']),
    ]),
  );
};

/**
 * Imitates apt and apk, because tutorials install tools before using them. Installation succeeds only for
 * tools that the image already has.
 */
const packageManager: Program = (task, args) => {
  const [verb = '', ...names] = args.filter((word) => !word.startsWith('-'));
  if (verb === 'update') return printLines(task, ['A simulated image has no package lists to update.']);
  const missingPackage = names.find(
    (name) => !toolPackages.test(name) && findProgram(task, name) === undefined,
  );
  if (missingPackage !== undefined || !['install', 'add'].includes(verb))
    throw new ProgramError(
      `a simulated image cannot ${verb} ${missingPackage ?? 'packages'}; 'help shell' lists its programs`,
    );
  return printLines(
    task,
    names.map((name) => `${name} is already installed.`),
  );
};

export const systemInfoPrograms: Readonly<Record<string, Program>> = {
  id,
  whoami: (task) => id(task, ['-un']),
  uname,
  ps,
  top,
  free,
  nproc: (task) => printLines(task, [String(nodeSize.cores)]),
  mount,
  df,
  ip,
  ifconfig: (task) => ip(task, []),
  netstat,
  ss: netstat,
  apt: packageManager,
  'apt-get': packageManager,
  apk: packageManager,
};
