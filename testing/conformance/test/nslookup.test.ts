import t from 'tap';
import { nslookupAddressPattern } from '../src/match.js';

const dnsServerLines = 'Server:\t\t10.96.0.10\nAddress:\t10.96.0.10:53\n\n';

t.test("the DNS checks accept an address record, but not the DNS server's address", async (t) => {
  for (const address of ['Address: 10.96.0.1', 'Address: fd00::1', 'Address 1: 10.96.0.1 web'])
    t.match(`${dnsServerLines}Name:\tweb\n${address}\n`, nslookupAddressPattern);
  for (const failure of ["** server can't find web: NXDOMAIN", "*** Can't find web: No answer"])
    t.notMatch(`${dnsServerLines}${failure}\n`, nslookupAddressPattern);
});
