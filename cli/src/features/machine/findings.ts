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
  machine: "in this machine's network",
  namespaces: 'in a network of their own',
  'user-namespace': 'in a user namespace, with a network of their own',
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
            'do not start, so pods are processes of this machine. Containers need:',
            ...containers.missing,
          ),
        ]
      : [
          yes('containers', `run with ${containers.ociRuntime}, ${placementTexts[containers.placement]}`),
          ...(clusterHasProcesses
            ? [
                no(
                  'this cluster',
                  'was made with processes as pods',
                  "'kubelab down --wipe' deletes it, and the next one has containers",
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
      ? yes('low ports', 'load balancers and Ingresses can listen at 80 and 443')
      : no('low ports', 'load balancers and Ingresses cannot listen at 80 and 443', lowPortsCommand(80)),
    kubectl === undefined
      ? no(
          'kubectl',
          "is not installed; 'kubelab kubectl' has only the most common commands",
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
      'only the built-in launcher works, which refuses some settings of pods',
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
      ? yes('user ids', 'images can change their user, as nginx and postgres do')
      : no('user ids', 'images that change their user, as nginx and postgres do, cannot run', singleId),
    userNamespaces
      ? yes('hostUsers: false', 'pods can have user ids of their own')
      : no('hostUsers: false', 'such pods are refused, because the cluster has too few user ids', advice),
  ];
}

function nodeFindings({ conditions, limitsUntil, terminalProblem }: ContainerFacts): Finding[] {
  const limits = conditions.find(({ type }) => type === 'ResourceLimits');
  return [
    limits?.status === 'True'
      ? yes('limits', 'the kernel limits CPU, memory and processes')
      : no(
          'limits',
          'memory limits hold, but CPU limits have no effect',
          `CPU is limited when ${limitsUntil}`,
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
  const reached = placement === 'machine' ? [yes('pod addresses', 'this machine reaches them')] : [];
  return [
    ...(missingForMachine.length === 0
      ? reached
      : [
          no(
            'pod addresses',
            'this machine reaches only NodePorts and load balancers. For pods, a new cluster needs:',
            ...missingForMachine,
          ),
        ]),
    outboundAdvice.length === 0
      ? yes('other networks', 'pods can connect to them')
      : no(
          'other networks',
          'pods reach only each other and Services; images are pulled nevertheless',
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
      ? yes('IPv6', 'a new cluster can have it, with --ip-families ipv4,ipv6')
      : no('IPv6', 'pods have only IPv4 addresses. They would need:', ...missingForIpv6),
  ];
}
