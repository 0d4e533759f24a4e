// The API warnings (`Warning` response headers) for networking kinds, mostly about non-canonical addresses.

import { hasFeature } from '../features.js';
import type { EndpointSlice, Endpoints, Ingress, NetworkPolicy, Service } from '../generated/types.js';
import type { FieldCursor } from '../validate/cursor.js';
import { ingressClassKey } from '../validate/network/ingress.js';
import { topologyHintsKey, topologyModeKey } from '../validate/network/service.js';
import { canonicalCidr, formatIp, isIP, networkOf, parseCidr, standardIp } from '../values/ip.js';
import type { Warner } from './contract.js';

const futureRejectionText = 'will be considered invalid in a future Kubernetes release';

export function ipWarnings(address: FieldCursor<string>): string[] {
  const [text, canonicalText] = [address.text, standardIp(address.text)];
  if (text === canonicalText) return [];
  // `isIP` returns 4, 6 or 0 (invalid). The results differ for IPv4 with leading zeros and for IPv4-mapped
  // addresses.
  return isIP(text) === isIP(canonicalText)
    ? [`${address.path}: IPv6 address "${text}" should be in RFC 5952 canonical format ("${canonicalText}")`]
    : [`${address.path}: non-standard IP address "${text}" ${futureRejectionText}: use "${canonicalText}"`];
}

export function cidrWarnings(range: FieldCursor<string>): string[] {
  const cidr = parseCidr(canonicalCidr(range.text));
  if (cidr === undefined) return [];
  const networkCidr = `${formatIp(networkOf(cidr))}/${cidr.prefix}`;
  const singleAddressCidr = `${formatIp(cidr.address)}/${cidr.address.version === 4 ? 32 : 128}`;
  const messages: string[] = [];
  if (networkOf(cidr).bits !== cidr.address.bits)
    messages.push(
      `CIDR value "${range.text}" is ambiguous in this context (should be "${networkCidr}" or "${singleAddressCidr}"?)`,
    );
  if (parseCidr(range.text)?.address.version !== cidr.address.version)
    messages.push(`non-standard CIDR value "${range.text}" ${futureRejectionText}: use "${networkCidr}"`);
  if (messages.length === 0 && range.text !== networkCidr)
    messages.push(
      `IPv6 CIDR value "${range.text}" should be in RFC 5952 canonical format ("${networkCidr}")`,
    );
  return messages.map((text) => `${range.path}: ${text}`);
}

function loadBalancerWarnings(object: FieldCursor<Pick<Ingress, 'status'>>): string[] {
  return object
    .at('status')
    .at('loadBalancer')
    .itemsAt('ingress')
    .flatMap((address) => ipWarnings(address.at('ip').withErrorPath(address)));
}

export const serviceWarner: Warner<Service> = {
  *warnings(object) {
    const spec = object.at('spec');
    const { type, clusterIP, loadBalancerIP, externalIPs, externalName, sessionAffinity } = spec.fields;
    if (object.at('metadata').at('annotations').ifSet(topologyHintsKey))
      yield `annotation ${topologyHintsKey} is deprecated, please use ${topologyModeKey} instead`;
    if (clusterIP === 'None') {
      if (loadBalancerIP) yield 'spec.loadBalancerIP is ignored for headless services';
      if (externalIPs) yield 'spec.externalIPs is ignored for headless services';
      if (sessionAffinity !== 'None') yield 'spec.SessionAffinity is ignored for headless services';
    }
    yield* [...spec.itemsAt('clusterIPs'), ...spec.itemsAt('externalIPs'), spec.at('loadBalancerIP')].flatMap(
      ipWarnings,
    );
    yield* spec.itemsAt('loadBalancerSourceRanges').flatMap(cidrWarnings);
    if (type === 'ExternalName' && externalIPs)
      yield 'spec.externalIPs is ignored when spec.type is "ExternalName"';
    else if (externalIPs && clusterIP !== 'None' && hasFeature(spec, 'ExternalIPsWarning'))
      yield 'spec.externalIPs is deprecated and may no longer be implemented in some clusters';
    if (type !== 'ExternalName' && externalName)
      yield 'spec.externalName is ignored when spec.type is not "ExternalName"';
    if (spec.fields.trafficDistribution === 'PreferClose' && hasFeature(spec, 'PreferCloseWarning'))
      yield 'spec.trafficDistribution: "PreferClose" is deprecated; use "PreferSameZone"';
  },
  statusWarnings: loadBalancerWarnings,
};

export const ingressWarner: Warner<Ingress> = {
  *warnings(object, old) {
    if (
      old === undefined &&
      object.at('metadata').at('annotations').ifSet(ingressClassKey) &&
      !object.at('spec').ifSet('ingressClassName')
    )
      yield `annotation "${ingressClassKey}" is deprecated, please use 'spec.ingressClassName' instead`;
  },
  statusWarnings: loadBalancerWarnings,
};

export const endpointsWarner: Warner<Endpoints> = {
  warnings: (object) =>
    object
      .itemsAt('subsets')
      .flatMap((subset) => [...subset.itemsAt('addresses'), ...subset.itemsAt('notReadyAddresses')])
      .flatMap((address) => ipWarnings(address.at('ip'))),
};

export const endpointSliceWarner: Warner<EndpointSlice> = {
  warnings(object, old) {
    if (object.fields.addressType === 'FQDN')
      return old === undefined ? ['spec.addressType: FQDN endpoints are deprecated'] : [];
    return object
      .itemsAt('endpoints')
      .flatMap((endpoint) => endpoint.itemsAt('addresses'))
      .flatMap(ipWarnings);
  },
};

export const networkPolicyWarner: Warner<NetworkPolicy> = {
  warnings(object) {
    const spec = object.at('spec');
    const peers = [
      ...spec.itemsAt('ingress').flatMap((rule) => rule.itemsAt('from')),
      ...spec.itemsAt('egress').flatMap((rule) => rule.itemsAt('to')),
    ];
    return peers
      .flatMap((peer) => [peer.at('ipBlock').at('cidr'), ...peer.at('ipBlock').itemsAt('except')])
      .flatMap(cidrWarnings);
  },
};
