import t from 'tap';
import { ApiError, configMapKind, decodeObject, type KindInfo, leaseKind } from '../../src/index.js';

/**
 * Each case has an input, its decoded value as a Time (metadata.creationTimestamp), and its decoded value as
 * a MicroTime (a Lease's renewTime). Undefined means that the input is rejected.
 */
const cases: readonly (readonly [text: string, time: string | undefined, micro: string | undefined])[] = [
  ['2026-01-02T03:04:05Z', '2026-01-02T03:04:05Z', undefined],
  ['2026-01-02T03:04:05.678Z', '2026-01-02T03:04:05Z', undefined],
  ['2026-01-02T03:04:05.123456789Z', '2026-01-02T03:04:05Z', undefined],
  ['2026-01-02T03:04:05+02:00', '2026-01-02T01:04:05Z', undefined],
  ['2026-01-01T00:00:00.5-00:30', '2026-01-01T00:30:00Z', undefined],
  ['2026-01-01T00:00:00.500001-00:30', '2026-01-01T00:30:00Z', '2026-01-01T00:30:00.500001Z'],
  ['2026-01-02', undefined, undefined],
  ['Jan 2, 2026', undefined, undefined],
  ['2026-13-02T03:04:05Z', undefined, undefined],
  ['2026-01-02T03:04:05', undefined, undefined],
  ['+275000-01-01T00:00:00Z', undefined, undefined],
  ['', undefined, undefined],
];

for (const [text, expectedTime, expectedMicroTime] of cases) {
  t.test(`decoding of the timestamp '${text}'`, async (t) => {
    const tryDecode = (kind: KindInfo, body: object) => {
      try {
        return decodeObject(kind, body).object;
      } catch (error) {
        if (!(error instanceof ApiError)) throw error;
        return undefined;
      }
    };
    const metadata = { name: 'x', creationTimestamp: text };
    t.equal(tryDecode(configMapKind, { metadata })?.metadata.creationTimestamp, expectedTime);
    const lease = tryDecode(leaseKind, { metadata: { name: 'x' }, spec: { renewTime: text } });
    t.equal(
      JSON.stringify(lease?.spec),
      expectedMicroTime === undefined ? undefined : `{"renewTime":"${expectedMicroTime}"}`,
    );
  });
}
