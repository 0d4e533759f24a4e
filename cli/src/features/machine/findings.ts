import { ociRuntimeAdvice } from '@kubelab/kubelet';
import { packetFilterCondition } from '@kubelab/network-policy';
import type { Placement } from '@kubelab/supervisor/cluster';
import { lowPortsCommand } from '@kubelab/world/helpers';
import type { ContainerFacts, MachineFacts } from './facts.js';

/** A line of `kubelab doctor`. */
export interface Finding {
  readonly subject: string;
  readonly ok: boolean;
  readonly text: string;
  /** Instructions for fixing the problem. */
  readonly advice: readonly string[];
}

const passedCheck = (subject: string, text: string): Finding => ({ subject, ok: true, text, advice: [] });
const failedCheck = (subject: string, text: string, ...advice: string[]): Finding => ({
  subject,
  ok: false,
  text,
  advice,
});

const installNftAdvice = 'install nftables (Debian, Ubuntu: sudo apt install nftables)';
const placementTexts: Readonly<Record<Placement, string>> = {
  machine: 'in the host network',
  namespaces: 'in an isolated network',
  'user-namespace': 'in a user namespace, with an isolated network',
};

/**
 * Turns what was detected about the machine into the lines of `kubelab doctor`. The first one says whether
 * containers work. Pure.
 */
export function findingsOf(facts: MachineFacts): Finding[] {
  if ('unsupported' in facts) return [failedCheck('clusters', 'cannot start here', facts.unsupported)];
  const { containers, usesProcessRuntime, canUseLowPorts, kubectl } = facts;
  const containerFindings =
    'missing' in containers
      ? [
          failedCheck(
            'containers',
            usesProcessRuntime
              ? 'do not work, and this cluster runs pods as host processes. Containers need:'
              : "do not work, so only the built-in images' own programs run. Containers need:",
            ...containers.missing,
          ),
        ]
      : [
          passedCheck(
            'containers',
            `run with ${containers.ociRuntime}, ${placementTexts[containers.placement]}`,
          ),
          ...(usesProcessRuntime
            ? [
                failedCheck(
                  'this cluster',
                  'runs pods as host processes',
                  'to use containers, restart it with --runtime namespace',
                ),
              ]
            : []),
          ...runtimeFindings(containers),
          ...userFindings(containers),
          ...nodeFindings(containers),
          ...networkFindings(containers),
        ];
  return [
    ...containerFindings,
    ...(facts.dataDirectoryProblem
      ? [
          failedCheck(
            'data',
            "'kubelab up' cannot save a cluster; 'kubelab test' is not affected",
            facts.dataDirectoryProblem,
          ),
        ]
      : []),
    canUseLowPorts
      ? passedCheck('low ports', 'load balancers and Ingresses can listen on ports 80 and 443')
      : failedCheck(
          'low ports',
          'load balancers and Ingresses cannot listen on ports 80 and 443',
          lowPortsCommand(80),
        ),
    kubectl === undefined
      ? failedCheck(
          'kubectl',
          "is not installed; 'kubelab kubectl' supports only the most common commands",
          'install it: https://kubernetes.io/docs/tasks/tools/',
        )
      : passedCheck('kubectl', kubectl),
  ];
}

function runtimeFindings({ workingRuntimes, failures }: ContainerFacts): Finding[] {
  const subject = 'OCI runtimes';
  const failureTexts = failures.map(({ ociRuntime, reason }) => `${ociRuntime} failed (${reason})`);
  if (workingRuntimes.some((name) => name !== 'built-in'))
    return [passedCheck(subject, [`working: ${workingRuntimes.join(', ')}`, ...failureTexts].join('; '))];
  return [
    failedCheck(
      subject,
      "only kubelab's built-in runtime works, and it does not support all pod settings",
      ...failureTexts,
      ociRuntimeAdvice,
    ),
  ];
}

function userFindings({ singleIdAdvice, userNamespaces, placement }: ContainerFacts): Finding[] {
  const advice =
    placement === 'user-namespace'
      ? 'start a new cluster as root, with all capabilities'
      : 'start kubelab outside of this user namespace';
  return [
    singleIdAdvice === undefined
      ? passedCheck('user ids', 'images can switch users, as nginx and postgres do')
      : failedCheck(
          'user ids',
          'images that switch users, such as nginx and postgres, cannot run',
          singleIdAdvice,
        ),
    userNamespaces
      ? passedCheck('hostUsers: false', 'pods can have their own user namespace')
      : failedCheck(
          'hostUsers: false',
          'such pods are rejected, because the cluster has too few user IDs',
          advice,
        ),
  ];
}

function nodeFindings({ conditions, cpuLimitsRequirement, terminalProblem }: ContainerFacts): Finding[] {
  const limitsCondition = conditions.find(({ type }) => type === 'ResourceLimits');
  return [
    limitsCondition?.status === 'True'
      ? passedCheck('limits', 'CPU, memory and process limits are enforced')
      : failedCheck(
          'limits',
          'memory limits are enforced, but CPU limits have no effect',
          `CPU limits take effect when ${cpuLimitsRequirement}`,
        ),
    terminalProblem === undefined
      ? passedCheck('terminals', 'kubectl exec -it works')
      : failedCheck(
          'terminals',
          `kubectl exec -it fails: ${terminalProblem}`,
          'try another runtime: kubelab up --oci-runtime NAME',
        ),
  ];
}

function networkFindings(facts: ContainerFacts): Finding[] {
  const { conditions, outboundProblem, hasNatProgram, missingForIpv6, missingForMachine, placement } = facts;
  const policyCondition = conditions.find(({ type }) => type === packetFilterCondition);
  const userNetworkingAdvice = 'install slirp4netns or pasta (Debian, Ubuntu: sudo apt install slirp4netns)';
  const nftAdvice = policyCondition?.message.includes('the kernel lacks')
    ? 'use a kernel with CONFIG_NF_TABLES_IPV4, CONFIG_NF_TABLES_INET and CONFIG_NFT_CT'
    : installNftAdvice;
  const outboundAdvice = [
    ...(outboundProblem === undefined ? [] : [outboundProblem || userNetworkingAdvice]),
    ...(hasNatProgram ? [] : [nftAdvice]),
  ];
  const reachableFindings =
    placement === 'machine' ? [passedCheck('pod addresses', 'are reachable from this machine')] : [];
  return [
    ...(missingForMachine.length === 0
      ? reachableFindings
      : [
          failedCheck(
            'pod addresses',
            'are not reachable from this machine; NodePorts and load balancers are. To reach pods, a new cluster needs:',
            ...missingForMachine,
          ),
        ]),
    outboundAdvice.length === 0
      ? passedCheck('other networks', 'pods can connect to them')
      : failedCheck(
          'other networks',
          'pods can reach only each other and Services; image pulls still work',
          ...outboundAdvice,
        ),
    policyCondition?.status === 'True'
      ? passedCheck('NetworkPolicies', 'apply to all connections')
      : failedCheck(
          'NetworkPolicies',
          policyCondition?.message.replace(/^NetworkPolicies /, '') ?? 'do not apply',
          nftAdvice,
        ),
    missingForIpv6.length === 0
      ? passedCheck('IPv6', 'is available to new clusters, with --ip-families ipv4,ipv6')
      : failedCheck('IPv6', 'pods have only IPv4 addresses. IPv6 needs:', ...missingForIpv6),
  ];
}
