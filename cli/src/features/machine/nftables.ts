import type { KernelFeature } from '@kubelab/kube-proxy';
import { findProgram } from '@kubelab/kubelet';
import { systemPath } from '@kubelab/supervisor/rootless';
import type { World } from '@kubelab/world';

/**
 * The `unshare` flags to try in order. Root needs no user namespace, which may be disabled. Other users do
 * need one.
 */
const namespaceFlags = [['--net'], ['--user', '--map-root-user', '--net']];

/** `unknown`: this process cannot create a network namespace, so it cannot run containers either. */
type RulesSupport =
  | { readonly is: 'supported' | 'not-installed' | 'unknown' }
  | { readonly is: 'rejected'; readonly reason: string };

/** By the text of the rules. All jobs of a failover test ask the same questions. */
const resultsByWorld = new WeakMap<World, Map<string, Promise<RulesSupport>>>();

function tryRules(world: World, rules: string): Promise<RulesSupport> {
  const results = resultsByWorld.get(world) ?? new Map<string, Promise<RulesSupport>>();
  const result = results.get(rules) ?? loadRules(world, rules);
  resultsByWorld.set(world, results.set(rules, result));
  return result;
}

/** Loads nftables rules in a temporary network namespace. The rules of this machine do not change. */
async function loadRules(world: World, rules: string): Promise<RulesSupport> {
  if ((await findProgram(world, 'nft')) === undefined) return { is: 'not-installed' };
  if ((await findProgram(world, 'unshare')) === undefined) return { is: 'unknown' };
  for (const flags of namespaceFlags) {
    const { exitCode, stderr } = await world.processes.run({
      command: 'unshare',
      args: [...flags, 'nft', '-f', '-'],
      env: { PATH: systemPath, LC_ALL: 'C' },
      workingDirectory: '/',
      stdin: new TextEncoder().encode(rules),
      timeoutMs: 20_000,
      outputBytesMax: 64 * 1_024,
    });
    if (exitCode === 0) return { is: 'supported' };
    const [message = '', rule = ''] = new TextDecoder().decode(stderr).split('\n');
    if (/^unshare:|Operation not permitted/.test(message)) continue;
    const reason = `${message.replace(/.*Error: /, '')}${rule && `, in '${rule.trim()}'`}`;
    return { is: 'rejected', reason: reason || `nft exited with code ${exitCode}` };
  }
  return { is: 'unknown' };
}

/** Whether kube-proxy's nftables mode works on this machine. */
export async function tryServiceRules(world: World): Promise<RulesSupport> {
  const { sampleServiceRules } = await import('@kubelab/kube-proxy');
  return tryRules(world, sampleServiceRules());
}

export async function tryFeature(world: World, feature: KernelFeature): Promise<RulesSupport> {
  const { featureRules } = await import('@kubelab/kube-proxy');
  return tryRules(world, featureRules[feature]);
}
