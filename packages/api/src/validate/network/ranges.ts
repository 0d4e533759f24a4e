import type { IPAddress, ServiceCIDR } from '../../generated/types.js';
import type { Validator } from '../contract.js';
import { validateDnsSubdomain, validatePathSegment } from '../formats.js';
import { isDualStack, validateCanonicalCidr, validateCanonicalIp, validateLegacyCidr } from './addresses.js';

export const ipAddressValidator: Validator<IPAddress> = {
  nameFormat: validateCanonicalIp,
  requiresQualifiedFinalizers: true,
  check(address, old) {
    const parentRef = address.at('spec').requireField('parentRef');
    parentRef?.ifSet('group')?.checkFormat(validateDnsSubdomain);
    parentRef?.requireField('resource')?.checkFormat(validatePathSegment);
    parentRef?.requireField('name')?.checkFormat(validatePathSegment);
    parentRef?.ifSet('namespace')?.checkFormat(validatePathSegment);
    if (old !== undefined) address.at('spec').at('parentRef').immutable(old.spec?.parentRef);
  },
};

export const serviceCidrValidator: Validator<ServiceCIDR> = {
  requiresQualifiedFinalizers: true,
  check(serviceCidr, old) {
    const spec = serviceCidr.at('spec');
    const [cidrs, oldCidrs] = [spec.at('cidrs'), old?.spec?.cidrs ?? []];
    spec.requireField('cidrs', 'at least one CIDR required');
    if (cidrs.length > 2) cidrs.invalid('may only hold up to 2 values', spec.printedValue);
    else {
      for (const cidr of cidrs.items()) cidr.checkFormat(validateCanonicalCidr);
      if (
        cidrs.value?.filter((cidr) => validateLegacyCidr(cidr).length === 0).length === 2 &&
        !isDualStack(cidrs.value ?? [])
      )
        cidrs.invalid(
          'may specify no more than one IP for each IP family, i.e 192.168.0.0/24 and 2001:db8::/64',
        );
    }
    // Existing CIDRs are immutable, but an update may append a CIDR of the second IP family.
    if (cidrs.length < oldCidrs.length) cidrs.immutable(oldCidrs);
    else for (const [at, cidr] of cidrs.items().entries()) cidr.immutable(oldCidrs[at] ?? cidr.value);
  },
};
