import { isIP as nodeIsIP } from 'node:net';
import fc from 'fast-check';
import t from 'tap';
import {
  addressInCidr,
  canonicalCidr,
  containsCidr,
  formatIp,
  indexInCidr,
  isIP,
  parseCidr,
  parseIp,
  standardIp,
} from '../../src/index.js';

fc.configureGlobal({ seed: 1 });

const ipv6Group = fc.constantFrom('0', '0', '1', 'ff', 'FFFF', '0a0', '1.2.3.4', '1.2.3.256', 'g', '');
const ipv6LikeText = fc.array(ipv6Group, { maxLength: 9 }).map((groups) => groups.join(':'));
const ipv4LikeParts = fc.array(fc.constantFrom('0', '10', '255', '256', '01', ''), { maxLength: 5 });

t.test('isIP accepts the same strings as isIP of node:net', async () => {
  const candidateStrings = fc.oneof(
    fc.ipV4(),
    fc.ipV6(),
    ipv6LikeText,
    ipv4LikeParts.map((parts) => parts.join('.')),
  );
  fc.assert(fc.property(candidateStrings, (text) => isIP(text) === nodeIsIP(text)));
});

t.test('an address is formatted like the host of a URL', async () => {
  const addresses = fc.oneof(fc.ipV6(), ipv6LikeText).filter((text) => nodeIsIP(text) === 6);
  fc.assert(
    fc.property(addresses, (text) => {
      const address = parseIp(text);
      return address !== undefined && `[${formatIp(address)}]` === new URL(`http://[${text}]/`).hostname;
    }),
  );
  fc.assert(fc.property(fc.ipV4(), (text) => formatIp(parseIp(text) ?? { version: 4, bits: 0n }) === text));
});

t.test('CIDR helpers convert between addresses and indexes, and check subnet containment', async (t) => {
  const [outerCidr, innerCidr, ipv6Cidr] = ['10.96.7.9/16', '10.96.255.0/24', 'fd00::/120'].map(parseCidr);
  if (outerCidr === undefined || innerCidr === undefined || ipv6Cidr === undefined)
    throw new Error('CIDR not parsed');
  t.equal(addressInCidr(outerCidr, 0), '10.96.0.0');
  t.equal(addressInCidr(outerCidr, 65_535), '10.96.255.255');
  t.equal(addressInCidr(outerCidr, 65_536), undefined);
  t.equal(addressInCidr(ipv6Cidr, 255), 'fd00::ff');
  // The addresses below are 10.96.1.2, which is in the range, and 10.97.0.0, which is not.
  t.equal(indexInCidr(outerCidr, { version: 4, bits: 0x0a60_0102n }), 258);
  t.equal(indexInCidr(outerCidr, { version: 4, bits: 0x0a61_0000n }), undefined);
  t.equal(indexInCidr(ipv6Cidr, { version: 4, bits: 0x0a60_0102n }), undefined);
  t.strictSame(
    [
      containsCidr(outerCidr, innerCidr),
      containsCidr(innerCidr, outerCidr),
      containsCidr(outerCidr, outerCidr),
    ],
    [true, false, true],
  );
  for (const text of ['10.0.0.0', '10.0.0.0/33', '10.0.0.0/8/8', '10.0.0/8', 'fd00::/129', '10.0.0.0/-1'])
    t.equal(parseCidr(text), undefined, text);
});

t.test('legacy IP address formats are converted to the standard form', async (t) => {
  t.strictSame(['010.0.00.1', '::ffff:10.0.0.1', 'FD00:0::01', 'a b'].map(standardIp), [
    '10.0.0.1',
    '10.0.0.1',
    'fd00::1',
    'a b',
  ]);
  t.strictSame(['010.0.0.0/08', '::ffff:10.0.0.0/104'].map(canonicalCidr), ['10.0.0.0/8', '10.0.0.0/8']);
});
