// Compares the browser replacements in src/substitutes with the modules that they replace.

import * as nodeCrypto from 'node:crypto';
import * as nodeZlib from 'node:zlib';
import { compilePattern } from '@kubelab/api';
import fc from 'fast-check';
import t from 'tap';
import { Buffer as Substitute } from '../src/substitutes/buffer.js';
import * as crypto from '../src/substitutes/crypto.js';
import { isPlainlyValid } from '../src/substitutes/re2js.js';
import * as zlib from '../src/substitutes/zlib.js';

const samples = fc.sample(fc.tuple(fc.string({ unit: 'binary' }), fc.uint8Array(), fc.nat(12)), {
  seed: 1,
  numRuns: 200,
});

t.test('Buffer gives the same results as in Node.js', async (t) => {
  const resultsOf = (BufferClass: typeof Buffer) =>
    samples.map(([text, bytes, offset]) => {
      const buffer = BufferClass.from(bytes);
      const scratchBuffer = BufferClass.alloc(16);
      const target = new Uint8Array(12);
      return [
        BufferClass.byteLength(text),
        BufferClass.from(`\ufeff${text}`).toString(),
        buffer.toString('utf8', offset >> 1, offset),
        buffer.toString('base64url'),
        BufferClass.from(buffer.toString('base64url'), 'base64url').equals(bytes),
        buffer.indexOf(bytes.subarray(offset, offset + 2)) > 0,
        [scratchBuffer.write(text, offset), scratchBuffer.toString('hex')],
        [buffer.copy(target, offset), target.join()],
      ];
    });
  t.strictSame(resultsOf(Substitute as typeof Substitute & typeof Buffer), resultsOf(Buffer));
});

t.test('hashes and checksums are the same as in Node.js', async (t) => {
  const resultsOf = (hashes: typeof crypto | typeof nodeCrypto, { crc32 }: Pick<typeof zlib, 'crc32'>) =>
    samples.map(([text, bytes]) => [
      ['sha1', 'sha256', 'sha512'].map((name) =>
        hashes.createHash(name).update(text).update(bytes).digest('hex'),
      ),
      hashes.createHmac('sha256', text).update(bytes).digest('base64url'),
      crc32(`${text}.`, crc32(bytes)),
    ]);
  t.strictSame(resultsOf(crypto, zlib), resultsOf(nodeCrypto, nodeZlib));
});

t.test('compressed data has the formats of Node.js', async (t) => {
  const text = samples.join();
  t.equal(nodeZlib.inflateRawSync(zlib.deflateRawSync(text)).toString(), text);
  t.equal(zlib.inflateRawSync(nodeZlib.deflateRawSync(text)).toString(), text);
  t.equal(zlib.inflateSync(zlib.deflateSync(text)).toString(), text);
});

t.test('RE2 accepts every pattern that passes the quick validity check', async (t) => {
  const parts = ['', ...'a^$.|+*?()', '\\.', '[+-]', '[9-0]', '[a-c-e]', '(?='];
  const appendEachPart = (patterns: string[]) =>
    patterns.flatMap((start) => parts.map((part) => start + part));
  const simplePatterns = appendEachPart(appendEachPart(parts)).filter(isPlainlyValid);
  t.ok(simplePatterns.length > 500);
  t.doesNotThrow(() => simplePatterns.map((pattern) => compilePattern(pattern)));
});
