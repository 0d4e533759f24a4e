import {
  CHECKING_DISABLED,
  type DecodedPacket,
  decode,
  encode,
  RECURSION_DESIRED,
  type Answer as ResourceRecord,
} from 'dns-packet';
import fc from 'fast-check';
import t from 'tap';
import { type Query, rcodes, readQuery } from '../src/wire/query.js';
import { type Response, tcpBytesMax, udpLimit, writeError, writeResponse } from '../src/wire/response.js';

fc.configureGlobal({ seed: 1 });

function encodeQuery(name: string, udpPayloadSize?: number): Buffer {
  const optRecord: ResourceRecord = {
    type: 'OPT',
    name: '.',
    udpPayloadSize: udpPayloadSize ?? 0,
    extendedRcode: 0,
    ednsVersion: 0,
    flags: 0,
    flag_do: false,
    options: [],
  };
  return encode({
    type: 'query',
    id: 7,
    flags: RECURSION_DESIRED | CHECKING_DISABLED,
    questions: [{ type: 'A', name }],
    additionals: udpPayloadSize === undefined ? [] : [optRecord],
  });
}

function parseQuery(message: Buffer): Query {
  const parseResult = readQuery(message);
  if (parseResult?.kind !== 'query') throw new Error(`no query: ${JSON.stringify(parseResult)}`);
  return parseResult.query;
}

type Sections = Pick<Response, 'answers' | 'authorities' | 'additionals'>;
const noRecords: Sections = { answers: [], authorities: [], additionals: [] };
const buildARecords = (name: string, count: number): ResourceRecord[] =>
  Array.from({ length: count }, (_, index) => ({
    type: 'A',
    name,
    ttl: 5,
    data: `10.0.${index >> 8}.${index & 255}`,
  }));

/** Encodes a response to `message` with the given records, checks its size, and decodes it again. */
function roundTrip(message: Buffer, records: Partial<Sections>, bytesMax?: number): DecodedPacket {
  const parsedQuery = parseQuery(message);
  const response = { rcode: rcodes.noError, isAuthoritative: true, ...noRecords, ...records };
  const bytes = writeResponse(parsedQuery, response, bytesMax ?? udpLimit(parsedQuery));
  t.ok(bytes.length <= (bytesMax ?? udpLimit(parsedQuery)));
  return decode(bytes);
}

t.test('a DNS response repeats the id, the flags and the question in its original case', async (t) => {
  const parsedQuery = parseQuery(encodeQuery('wEb.Shop.svc.cluster.local'));
  t.strictSame(parsedQuery.question, { labels: ['web', 'shop', 'svc', 'cluster', 'local'], type: 'A' });
  const packet = roundTrip(encodeQuery('wEb.Shop.svc.cluster.local'), {
    answers: buildARecords('web.shop.svc.cluster.local', 1),
  });
  t.match(packet, { id: 7, flag_qr: true, flag_aa: true, flag_ra: true, flag_rd: true, flag_cd: true });
  t.equal(packet.questions?.[0]?.name, 'wEb.Shop.svc.cluster.local');
  t.equal(packet.answers?.[0]?.name, 'wEb.Shop.svc.cluster.local', 'the name points to the question');
  t.strictSame(packet.additionals, [], 'the response has no OPT record if the query has none');
});

t.test(
  'a response over UDP has up to 512 bytes, or as many as the client accepts, up to 1,232',
  async (t) => {
    const name = 'db.shop.svc.cluster.local';
    const cases = [
      [undefined, 512],
      [100, 512],
      [800, 800],
      [4_096, 1_232],
    ] as const;
    for (const [clientBytesMax, bytes] of cases) {
      const message = encodeQuery(name, clientBytesMax);
      t.equal(udpLimit(parseQuery(message)), bytes);
      const packet = roundTrip(message, { answers: buildARecords(name, 100) });
      t.equal(packet.flag_tc, true);
      const optRecordBytes = clientBytesMax === undefined ? 0 : 11;
      // Subtract the header (12 bytes), the question's name, its type and class (4) and the OPT record.
      const availableBytes = bytes - 12 - (name.length + 2) - 4 - optRecordBytes;
      t.equal(packet.answers?.length, Math.floor(availableBytes / 16), 'each record takes 16 bytes');
    }
    const tcpResponse = roundTrip(encodeQuery(name), { answers: buildARecords(name, 100) }, tcpBytesMax);
    t.match(tcpResponse, { flag_tc: false });
    t.equal(tcpResponse.answers?.length, 100);
  },
);

t.test('optional DNS records that do not fit are omitted silently', async (t) => {
  const name = 'db.shop.svc.cluster.local';
  const packet = roundTrip(encodeQuery(name), {
    answers: buildARecords(name, 1),
    additionals: buildARecords('other.shop.svc.cluster.local', 100),
  });
  t.equal(packet.flag_tc, false);
  t.equal(packet.answers?.length, 1);
});

t.test('repeated names decode correctly after name compression', async (t) => {
  const target = 'db-0.db.shop.svc.cluster.local';
  const message = encodeQuery('_http._tcp.db.shop.svc.cluster.local');
  const data = { priority: 0, weight: 100, port: 80, target };
  const packet = roundTrip(message, {
    answers: [{ type: 'SRV', name: '_http._tcp.db.shop.svc.cluster.local', ttl: 5, data }],
    additionals: buildARecords(target, 2),
  });
  t.strictSame(packet.answers?.[0], {
    type: 'SRV',
    name: '_http._tcp.db.shop.svc.cluster.local',
    ttl: 5,
    class: 'IN',
    flush: false,
    data,
  });
  t.strictSame(
    packet.additionals?.map(({ name }) => name),
    [target, target],
  );
});

t.test('non-requests are ignored, and malformed or unsupported requests get an error code', async (t) => {
  const validQuery = encodeQuery('a.b');
  // In a DNS message, offset 2 holds the flags, offsets 4 to 10 hold the record counts, and the question
  // begins at offset 12.
  const withUint16 = (index: number, value: number) => {
    const copy = Buffer.from(validQuery);
    copy.writeUInt16BE(value, index);
    return copy;
  };
  const expectedError = (rcode: number) => ({ kind: 'broken', id: 7, rcode });
  t.equal(readQuery(Buffer.alloc(11)), undefined, 'too short');
  t.equal(readQuery(withUint16(2, 0x8000)), undefined, 'a response, which must be ignored');
  t.match(readQuery(withUint16(2, 0x2800)), expectedError(rcodes.notImplemented), 'an update');
  t.match(readQuery(withUint16(4, 2)), expectedError(rcodes.formatError), 'two questions');
  t.match(readQuery(withUint16(6, 0xffff)), expectedError(rcodes.formatError), 'answers');
  t.match(readQuery(withUint16(10, 0xffff)), expectedError(rcodes.formatError), 'many additional records');
  t.match(
    readQuery(withUint16(12, 0xc00c)),
    expectedError(rcodes.formatError),
    'a name that points to itself',
  );
  t.match(readQuery(validQuery.subarray(0, -1)), expectedError(rcodes.formatError), 'an incomplete question');
  t.match(readQuery(withUint16(validQuery.length - 2, 3)), expectedError(rcodes.refused), 'the class CHAOS');
  const error = decode(writeError({ id: 7, flags: 0, rcode: rcodes.formatError }));
  t.match(error, { id: 7, flag_qr: true, rcode: 'FORMERR', questions: { length: 0 } });
});

t.test('a DNS label that contains a dot stays one label', async (t) => {
  const message = encodeQuery('web-shop.svc.cluster.local');
  // Replaces the dash, which follows the 12-byte header, a length byte and "web".
  message[12 + 4] = '.'.charCodeAt(0);
  t.strictSame(parseQuery(message).question.labels, ['web.shop', 'svc', 'cluster', 'local']);
});

t.test('random bytes never throw', async () => {
  const validQuery = encodeQuery('web.shop.svc.cluster.local', 1_232);
  const survivesParsing = (message: Buffer) => {
    const parseResult = readQuery(message);
    if (parseResult?.kind !== 'query') return true;
    const name = parseResult.query.question.labels.join('.');
    const records = { ...noRecords, answers: buildARecords(name, 3) };
    const response = { rcode: rcodes.noError, isAuthoritative: true, ...records };
    return writeResponse(parseResult.query, response, udpLimit(parseResult.query)).length > 0;
  };
  fc.assert(fc.property(fc.uint8Array({ maxLength: 600 }), (bytes) => survivesParsing(Buffer.from(bytes))));
  // Also mutate a valid query, so that the parser gets beyond the header.
  const byteEdits = fc.array(fc.tuple(fc.nat(validQuery.length - 1), fc.nat(255)), {
    minLength: 1,
    maxLength: 4,
  });
  fc.assert(
    fc.property(byteEdits, fc.uint8Array({ maxLength: 100 }), (edits, extraBytes) => {
      const copy = Buffer.concat([validQuery, extraBytes]);
      for (const [index, value] of edits) copy[index] = value;
      return survivesParsing(copy);
    }),
    { numRuns: 2_000 },
  );
});
