/**
 * Checks that this machine has the programs and kernel features that a failover test needs, so that the test
 * does not fail halfway.
 */
import type { Fault } from '@kubelab/chaos';
import { type FailoverTest, rowTypeOf, type TestCase } from '@kubelab/failover';
import type { KernelFeature } from '@kubelab/kube-proxy';
import { findProgram, neededPackages } from '@kubelab/kubelet';
import { UsageError } from '@kubelab/terminal';
import { valueAt } from '@kubelab/world/helpers';
import type { CommandHost } from '../../host/command-host.js';
import { tryFeature, tryServiceRules } from '../machine/nftables.js';

const podNetworkFaults = ['podPartition', 'podDelay', 'podLink'];

interface KernelRequirement {
  readonly fault: string;
  readonly feature: KernelFeature;
}

/**
 * Package managers, for the installation hint. `packages` maps Debian package names to the distribution's
 * names where they differ.
 */
const installers: readonly { program: string; command: string; packages: Record<string, string> }[] = [
  { program: 'apt-get', command: 'apt-get install --yes', packages: {} },
  {
    program: 'dnf',
    command: 'dnf install --assumeyes',
    packages: {
      iproute2: 'iproute',
      mount: 'util-linux',
      'libc-bin': 'glibc-common',
      uidmap: 'shadow-utils',
    },
  },
  {
    program: 'pacman',
    command: 'pacman --sync',
    packages: { mount: 'util-linux', 'libc-bin': 'glibc', uidmap: 'shadow' },
  },
  { program: 'apk', command: 'apk add', packages: { 'libc-bin': 'musl-utils', uidmap: 'shadow-subids' } },
];

type Host = Pick<CommandHost, 'world' | 'uid'>;

/**
 * Rejects with a UsageError that lists what is missing. Support for Linux namespaces is checked later, by
 * `kubelab up`.
 */
export async function checkMachineRequirements(
  host: Host,
  { cases, cluster }: Pick<FailoverTest, 'cases' | 'cluster'>,
): Promise<void> {
  if (!(await host.world.disk.exists('/proc/self/ns')))
    throw new UsageError("a temporary cluster needs Linux; in Docker Compose, use './kubelab scenario run'");
  const requirements = cases
    .flatMap(kernelRequirementsOf)
    .filter((requirement) => cluster.proxyMode === 'nftables' || !isRowDelay(requirement));
  const reasonsForNft = [
    ...requirements.map(({ fault }) => fault),
    ...(cluster.proxyMode === 'nftables' ? ['the proxy mode'] : []),
  ];
  await requirePrograms(host, [...new Set(reasonsForNft)]);
  const problems: string[] = [];
  for (const feature of new Set(requirements.map((requirement) => requirement.feature))) {
    const support = await tryFeature(host.world, feature);
    const faults = new Set(
      requirements.filter((requirement) => requirement.feature === feature).map(({ fault }) => fault),
    );
    if (support.is === 'rejected')
      problems.push(`${feature} for ${[...faults].join(', ')} (${support.reason})`);
  }
  if (problems.length > 0)
    throw new UsageError(`the kernel needs ${problems.join('; ')}. Use another kernel, or omit these faults`);
}

/**
 * Returns the nftables mode if all rows work in it, or otherwise the reason. There is none if the machine
 * cannot run containers anyway.
 */
export async function chooseProxyMode(
  world: Host['world'],
  { cases }: Pick<FailoverTest, 'cases'>,
): Promise<{ readonly proxyMode?: 'nftables'; readonly reason?: string }> {
  const support = await tryServiceRules(world);
  if (support.is === 'unknown') return {};
  if (support.is !== 'supported')
    return { reason: 'reason' in support ? support.reason : 'nft is not installed' };
  const delay = cases.flatMap(kernelRequirementsOf).find(isRowDelay);
  if (delay !== undefined && (await tryFeature(world, delay.feature)).is === 'rejected')
    return {
      reason: `the kernel lacks ${delay.feature}, which the row ${delay.fault} needs in nftables mode`,
    };
  return { proxyMode: 'nftables' };
}

/**
 * Whether root's temporary clusters should each have a network namespace, as those of other users do. In a
 * shared one, every packet passes the rules of all clusters. Pods must keep their access to other networks,
 * which then needs a TAP device and a program.
 */
export async function prefersOwnNetwork({ world, uid }: Host): Promise<boolean> {
  if (uid !== 0 || !(await world.disk.exists('/dev/net/tun'))) return false;
  const paths = await Promise.all(['slirp4netns', 'pasta'].map((program) => findProgram(world, program)));
  return paths.some((path) => path !== undefined);
}

/**
 * The userspace proxy can delay a row's connections itself, and the row notices a caller that bypasses the
 * proxy. Steps have no such check.
 */
function isRowDelay({ fault, feature }: KernelRequirement): boolean {
  return feature === 'CONFIG_NFT_FWD_NETDEV' && !podNetworkFaults.includes(fault);
}

async function requirePrograms({ world, uid }: Host, reasonsForNft: readonly string[]): Promise<void> {
  const isInstalled = async (program: string) => (await findProgram(world, program)) !== undefined;
  const missingPrograms: string[] = [];
  const packages: string[] = [];
  const packageByProgram = { ...neededPackages, ...(reasonsForNft.length > 0 && { nft: 'nftables' }) };
  for (const [program, name] of Object.entries(packageByProgram)) {
    if (await isInstalled(program)) continue;
    missingPrograms.push(`${program} (for ${program === 'nft' ? reasonsForNft.join(', ') : 'containers'})`);
    packages.push(name);
  }
  if (missingPrograms.length === 0) return;
  // Also suggests the optional uidmap and slirp4netns, so that the user does not have to install packages
  // twice.
  if (uid !== 0 && !(await isInstalled('newuidmap'))) packages.push('uidmap');
  if (uid !== 0 && !(await isInstalled('slirp4netns')) && !(await isInstalled('pasta')))
    packages.push('slirp4netns');
  const installerPresence = await Promise.all(installers.map(({ program }) => isInstalled(program)));
  const installer = installers[installerPresence.indexOf(true)];
  const packageList = [...new Set(packages.map((name) => installer?.packages[name] ?? name))].join(' ');
  const advice = installer
    ? `Run: ${uid === 0 ? '' : 'sudo '}${installer.command} ${packageList}`
    : `Install your system's equivalent of these Debian packages: ${packageList}`;
  throw new UsageError(`missing programs: ${missingPrograms.join(', ')}. ${advice}`);
}

function kernelRequirementsOf(testCase: TestCase): KernelRequirement[] {
  if (testCase.name !== 'steps')
    return (rowTypeOf(testCase.name).kernelFeatures ?? []).map((feature) => ({
      fault: testCase.name,
      feature,
    }));
  return testCase.scenario.steps.flatMap((step) =>
    step.do === 'fault'
      ? requiredFeatures(step.fault).map((feature) => ({ fault: step.fault.kind, feature }))
      : [],
  );
}

function requiredFeatures(fault: Fault): KernelFeature[] {
  const hasField = (field: string) => Boolean(valueAt(fault, field));
  const isBetweenPods = podNetworkFaults.includes(fault.kind);
  const isolatesNodes =
    ['powerOff', 'isolate'].includes(fault.kind) || (fault.kind === 'partition' && hasField('wholeNode'));
  if (!isBetweenPods) return isolatesNodes ? ['CONFIG_NF_TABLES_INET'] : [];
  const featureUsage: [KernelFeature, boolean][] = [
    ['CONFIG_NF_TABLES_INET', true],
    ['CONFIG_NFT_CT', fault.kind === 'podPartition' && hasField('oneWay')],
    ['CONFIG_NFT_REJECT_INET', hasField('reset')],
    ['CONFIG_NFT_FWD_NETDEV', ['delayMs', 'jitterMs', 'bandwidthBytesPerSecond'].some(hasField)],
  ];
  return featureUsage.flatMap(([feature, isUsed]) => (isUsed ? feature : []));
}
