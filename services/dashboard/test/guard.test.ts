import t from 'tap';
import { mayCall } from '../src/calls.js';
import { type RequestFacts, rejectionReason } from '../src/http/guard.js';

const plain: RequestFacts = {
  method: 'GET',
  secure: false,
  host: '127.0.0.1:6499',
  origin: undefined,
  upgrade: false,
  certificate: false,
};
const secure: RequestFacts = { ...plain, secure: true, host: 'dashboard.example:8443' };

const cases: readonly {
  readonly what: string;
  readonly facts: RequestFacts;
  readonly expectedReason: RegExp | undefined;
}[] = [
  { what: 'reads from this machine', facts: plain, expectedReason: undefined },
  { what: 'reads by the name localhost', facts: { ...plain, host: 'localhost:6499' }, expectedReason: undefined },
  { what: 'reads by IPv6', facts: { ...plain, host: '[::1]:6499' }, expectedReason: undefined },
  {
    what: 'a foreign name that points here',
    facts: { ...plain, host: 'evil.example:6499' },
    expectedReason: /not a local host name/,
  },
  { what: 'no name at all', facts: { ...plain, host: '' }, expectedReason: /not a local host name/ },
  { what: 'any name over HTTPS', facts: secure, expectedReason: undefined },
  { what: 'a write without an Origin', facts: { ...plain, method: 'POST' }, expectedReason: /Origin/ },
  {
    what: 'a write of the page',
    facts: { ...plain, method: 'PATCH', origin: 'http://127.0.0.1:6499' },
    expectedReason: undefined,
  },
  {
    what: 'a write of another port',
    facts: { ...plain, method: 'POST', origin: 'http://127.0.0.1:80' },
    expectedReason: /are not allowed/,
  },
  {
    what: 'a read of another page',
    facts: { ...plain, origin: 'https://evil.example' },
    expectedReason: /are not allowed/,
  },
  {
    what: 'an opaque origin',
    facts: { ...plain, method: 'POST', origin: 'null' },
    expectedReason: /are not allowed/,
  },
  {
    what: 'HTTP page to HTTPS',
    facts: { ...secure, origin: 'http://dashboard.example:8443' },
    expectedReason: /are not allowed/,
  },
  { what: 'a WebSocket without an Origin', facts: { ...plain, upgrade: true }, expectedReason: /Origin/ },
  {
    what: 'a WebSocket of the page',
    facts: { ...plain, upgrade: true, origin: 'http://127.0.0.1:6499' },
    expectedReason: undefined,
  },
  {
    what: 'a certificate needs no Origin',
    facts: { ...secure, method: 'POST', certificate: true },
    expectedReason: undefined,
  },
  {
    what: 'a certificate that a foreign page uses',
    facts: { ...secure, method: 'POST', certificate: true, origin: 'https://evil.example' },
    expectedReason: /are not allowed/,
  },
];

t.test('requests from foreign origins are refused', async (t) => {
  for (const { what, facts, expectedReason } of cases) {
    const why = rejectionReason(facts);
    if (expectedReason === undefined) t.equal(why, undefined, what);
    else t.match(why, expectedReason, what);
  }
});

t.test('the RPC allowlist permits chaos and debug methods, but not etcd or supervisor methods', async (t) => {
  t.strictSame(mayCall('chaos.inject'), { unary: true, stream: false });
  t.strictSame(mayCall('scenario.run'), { unary: false, stream: true });
  t.strictSame(mayCall('debug.links.set'), { unary: true, stream: false });
  for (const method of [
    'store.txn',
    'store.range',
    'peer.changeMembership',
    'supervisor.shutdown',
    'api.request',
    'chaos',
    'debug.linksX',
  ])
    t.strictSame(mayCall(method), { unary: false, stream: false }, method);
});
