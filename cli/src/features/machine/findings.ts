import { installOciRuntime } from '@kubelab/kubelet';
import { packetFilterCondition } from '@kubelab/network-policy';
import type { Placement } from '@kubelab/supervisor/cluster';
import { lowPortsCommand } from '@kubelab/world/helpers';
import type { ContainerFacts, Facts } from './facts.js';

/** A line of `kubelab doctor`. */
export interface Finding {
  readonly subject: string;
  readonly ok: boolean;
  readonly text: string;
  /** Instructions for fixing the problem. */
  readonly advice: readonly string[];
}

const yes = (subject: string, text: string): Finding => ({ subject, ok: true, text, advice: [] });
const no = (subject: string, text: string, ...advice: string[]): Finding => ({
  subject,
  ok: false,
  text,
  advice,
});

const installNft = 'install nftables (Debian, Ubuntu: sudo apt install nftables)';
const placementTexts: Readonly<Record<Placement, string>> = {
  machine: 'in the host network',
  namespaces: 'in an isolated network',
  'user-namespace': 'in a user namespace, with an isolated network',
};

/** Turns the facts into the lines of `kubelab doctor`. The first one says whether containers work. Pure. */
export function findingsOf(facts: Facts): Finding[] {
  if ('unsupported' in facts) return [no('clusters', 'cannot start here', facts.unsupported)];
  const { containers, clusterHasProcesses, lowPorts, kubectl } = facts;
  const ofContainers =
    'missing' in containers
      ? [
          no(
            'containers',
            'do not work, so pods run as host processes. Containers need:',
            ...containers.missing,
          ),
        ]
      : [
          yes('containers', `run with ${containers.ociRuntime}, ${placementTexts[containers.placement]}`),
          ...(clusterHasProcesses
            ? [
                no(
                  'this cluster',
                  'was created to run pods as host processes',
                  "delete it with 'kubelab down --wipe'; a new cluster will use containers",
                ),
              ]
            : []),
          ...runtimeFindings(containers),
          ...userFindings(containers),
          ...nodeFindings(containers),
          ...networkFindings(containers),
        ];
  return [
    ...ofContainers,
    lowPorts
      ? yes('low ports', 'load balancers and Ingresses can listen on ports 80 and 443')
      : no(
          'low ports',
          'load balancers and Ingresses cannot listen on ports 80 and 443',
          lowPortsCommand(80),
        ),
    kubectl === undefined
      ? no(
          'kubectl',
          "is not installed; 'kubelab kubectl' supports only the most common commands",
          'install it: https://kubernetes.io/docs/tasks/tools/',
        )
      : yes('kubectl', kubectl),
  ];
}

function runtimeFindings({ working, failures }: ContainerFacts): Finding[] {
  const subject = 'OCI runtimes';
  const failed = failures.map(({ ociRuntime, reason }) => `${ociRuntime} failed (${reason})`);
  if (working.some((name) => name !== 'built-in'))
    return [yes(subject, [`working: ${working.join(', ')}`, ...failed].join('; '))];
  return [
    no(
      subject,
      "only kubelab's built-in runtime works, and it does not support all pod settings",
      ...failed,
      installOciRuntime,
    ),
  ];
}

function userFindings({ singleId, userNamespaces, placement }: ContainerFacts): Finding[] {
  const advice =
    placement === 'user-namespace'
      ? 'start a new cluster as root, with all capabilities'
      : 'start kubelab outside of this user namespace';
  return [
    singleId === undefined
      ? yes('user ids', 'images can switch users, as nginx and postgres do')
      : no('user ids', 'images that switch users, such as nginx and postgres, cannot run', singleId),
    userNamespaces
      ? yes('hostUsers: false', 'pods can have their own user namespace')
      : no('hostUsers: false', 'such pods are rejected, because the cluster has too few user IDs', advice),
  ];
}

function nodeFindings({ conditions, limitsUntil, terminalProblem }: ContainerFacts): Finding[] {
  const limits = conditions.find(({ type }) => type === 'ResourceLimits');
  return [
    limits?.status === 'True'
      ? yes('limits', 'CPU, memory and process limits are enforced')
      : no(
          'limits',
          'memory limits are enforced, but CPU limits have no effect',
          `CPU limits take effect when ${limitsUntil}`,
        ),
    terminalProblem === undefined
      ? yes('terminals', 'kubectl exec -it works')
      : no(
          'terminals',
          `kubectl exec -it fails: ${terminalProblem}`,
          'try another runtime: kubelab up --oci-runtime NAME',
        ),
  ];
}

function networkFindings(facts: ContainerFacts): Finding[] {
  const { conditions, noWayOut, translatesAddresses, missingForIpv6, missingForMachine, placement } = facts;
  const policies = conditions.find(({ type }) => type === packetFilterCondition);
  const installWayOut = 'install slirp4netns or pasta (Debian, Ubuntu: sudo apt install slirp4netns)';
  const nftAdvice = policies?.message.includes('the kernel lacks')
    ? 'use a kernel with CONFIG_NF_TABLES_IPV4, CONFIG_NF_TABLES_INET and CONFIG_NFT_CT'
    : installNft;
  const outboundAdvice = [
    ...(noWayOut === undefined ? [] : [noWayOut || installWayOut]),
    ...(translatesAddresses ? [] : [nftAdvice]),
  ];
  const reached = placement === 'machine' ? [yes('pod addresses', 'are reachable from this machine')] : [];
  return [
    ...(missingForMachine.length === 0
      ? reached
      : [
          no(
            'pod addresses',
            'are not reachable from this machine; NodePorts and load balancers are. To reach pods, a new cluster needs:',
            ...missingForMachine,
          ),
        ]),
    outboundAdvice.length === 0
      ? yes('other networks', 'pods can connect to them')
      : no(
          'other networks',
          'pods can reach only each other and Services; image pulls still work',
          ...outboundAdvice,
        ),
    policies?.status === 'True'
      ? yes('NetworkPolicies', 'apply to all connections')
      : no(
          'NetworkPolicies',
          policies?.message.replace(/^NetworkPolicies /, '') ?? 'do not apply',
          nftAdvice,
        ),
    missingForIpv6.length === 0
      ? yes('IPv6', 'is available to new clusters, with --ip-families ipv4,ipv6')
      : no('IPv6', 'pods have only IPv4 addresses. IPv6 needs:', ...missingForIpv6),
  ];
}
