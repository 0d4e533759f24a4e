import t from 'tap';
import { PendingOperations } from '../../src/pod/pending-operations.js';

t.test('close() waits for in-flight operations; later operations never start or settle', async (t) => {
  const operations = new PendingOperations();
  const events: string[] = [];
  let finishSlowOperation = () => {};
  const slowOperation = operations.run(async () => {
    await new Promise<void>((done) => {
      finishSlowOperation = done;
    });
    events.push('begun before');
  });
  const failingOperation = operations.run(() => Promise.reject(new Error('no such image')));
  const closePromise = operations.close().then(() => events.push('closed'));
  // This operation comes after close(), so neither of its two events may be recorded.
  const lateOperation = operations
    .run(async () => events.push('begun after'))
    .then(() => events.push('answered'));
  await t.rejects(failingOperation, /no such image/);
  finishSlowOperation();
  await Promise.all([slowOperation, closePromise]);
  await Promise.race([lateOperation, new Promise((done) => setImmediate(done))]);
  t.strictSame(events, ['begun before', 'closed']);
});
