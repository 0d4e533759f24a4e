import type { IPBlock, NetworkPolicy, NetworkPolicyPeer, NetworkPolicyPort } from '../../generated/types.js';
import { canonicalCidr, containsCidr, parseCidr } from '../../values/ip.js';
import type { Validator } from '../contract.js';
import type { FieldCursor } from '../cursor.js';
import { checkSelector } from '../selectors.js';
import { checkCidr, checkPort } from './addresses.js';

export const networkPolicyValidator: Validator<NetworkPolicy> = {
  requiresQualifiedFinalizers: true,
  check(policy) {
    const spec = policy.at('spec');
    checkSelector(spec.at('podSelector'));
    for (const rule of spec.itemsAt('ingress')) {
      rule.itemsAt('ports').forEach(checkPolicyPort);
      rule.itemsAt('from').forEach(checkPeer);
    }
    for (const rule of spec.itemsAt('egress')) {
      rule.itemsAt('ports').forEach(checkPolicyPort);
      rule.itemsAt('to').forEach(checkPeer);
    }
    const policyTypes = spec.at('policyTypes');
    if (policyTypes.length > 2) policyTypes.invalid('may not specify more than two policyTypes');
    else for (const type of policyTypes.items()) type.checkEnum(['Ingress', 'Egress']);
  },
};

function checkPolicyPort(policyPort: FieldCursor<NetworkPolicyPort>): void {
  const [port, endPort] = [policyPort.ifSet('port'), policyPort.ifSet('endPort')];
  policyPort.ifSet('protocol')?.checkEnum(['TCP', 'UDP', 'SCTP']);
  if (typeof port?.value !== 'number')
    endPort?.invalid(`may not be specified when \`port\` is ${port ? 'non-numeric' : 'not specified'}`);
  port?.check(checkPort);
  if (typeof port?.value !== 'number' || endPort === undefined) return;
  if (endPort.number < port.value) endPort.invalid('must be greater than or equal to `port`', port.value);
  checkPort(endPort);
}

function checkPeer(peer: FieldCursor<NetworkPolicyPeer>): void {
  const { podSelector, namespaceSelector, ipBlock } = peer.fields;
  checkSelector(peer.at('podSelector'));
  checkSelector(peer.at('namespaceSelector'));
  peer.ifSet('ipBlock')?.check(checkIpBlock);
  if (!podSelector && !namespaceSelector && !ipBlock) peer.required('must specify a peer');
  if (ipBlock && (podSelector || namespaceSelector))
    peer.forbidden('may not specify both ipBlock and another peer');
}

function checkIpBlock(block: FieldCursor<IPBlock>): void {
  block.requireField('cidr')?.check(checkCidr);
  const blockCidr = parseCidr(canonicalCidr(block.at('cidr').text));
  if (blockCidr === undefined) return;
  for (const except of block.itemsAt('except')) {
    checkCidr(except);
    const exceptCidr = parseCidr(canonicalCidr(except.text));
    if (
      exceptCidr !== undefined &&
      !(containsCidr(blockCidr, exceptCidr) && exceptCidr.prefix > blockCidr.prefix)
    )
      except.invalid('must be a strict subset of `cidr`');
  }
}
