import { WireError } from '@kubelab/wire';
import t from 'tap';
import { fromGrpcStatus, grpcCodes, toGrpcStatus } from '../src/etcd/index.js';
import { fromWireError, storeError } from '../src/index.js';

t.test('errors have the codes and texts of etcd, and are decoded to the same errors', async (t) => {
  const cases = [
    ['unhealthyCluster', 'unavailable', 'unhealthy cluster'],
    ['notEnoughStarted', 'failedPrecondition', 're-configuration failed due to not enough started members'],
    ['noSpace', 'resourceExhausted', 'mvcc: database space exceeded'],
  ] as const;
  for (const [code, grpcCode, text] of cases) {
    const status = toGrpcStatus(storeError(code));
    t.strictSame(status, { code: grpcCodes[grpcCode], details: `etcdserver: ${text}` });
    t.equal(fromGrpcStatus(status, { write: true }).code, code);
  }
});

t.test('a write whose response was too large is not reported as refused', async (t) => {
  const busyError = fromWireError(new WireError('resourceExhausted', 'busy', { retryable: true }));
  t.match(busyError, { code: 'tooManyRequests', retryable: true, mayHaveExecuted: false });
  const tooLargeError = fromWireError(new WireError('resourceExhausted', 'large', { mayHaveExecuted: true }));
  const expected = { code: 'answerTooLarge', retryable: false, mayHaveExecuted: true };
  t.match(tooLargeError, expected);
  t.match(fromGrpcStatus(toGrpcStatus(tooLargeError), { write: true }), expected);
});
