import t from 'tap';
import { matchesFormat } from '../../src/index.js';

/** For each format, a value that Kubernetes 1.34 accepts and one that it rejects. */
const rows: readonly (readonly [format: string, valid: string, invalid: string])[] = [
  ['creditcard', '4111 1111 1111 1111', '4111111111111112'],
  ['creditcard', '3782x82246310005', '0000000000000000'],
  ['isbn10', '080442957X', '0321751044'],
  ['isbn13', '978-0321751041', '9780321751042'],
  ['rgbcolor', 'rgb(0, 25,255)', 'rgb(256,0,0)'],
  ['date-time', '2020-01-01t23:59:59,5z', '2020-01-01T24:00:00Z'],
  ['duration', 'in 3 Days', '1y'],
  ['byte', 'YQ==', ''],
  ['email', 'Ada <a@b.c>', 'a..b@c'],
  ['hostname', 'bücher.example', '1.2.3.4'],
  ['mac', '00-11-22-33-44-55-66-77', '00:11-22:33:44:55'],
  ['uri', '/a b', 'http://a:b'],
  ['ssn', '000-00-0000', '000000000'],
];

t.test('CRD string formats accept and reject the same values as Kubernetes', async (t) => {
  for (const [format, ...texts] of rows)
    t.strictSame(
      texts.map((text) => matchesFormat(format, text)),
      [true, false],
      format,
    );
});
