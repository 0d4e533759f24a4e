import t from 'tap';
import { realTimers } from '../src/real/time.adapter.js';

t.test('a timer of more than 24 days does not fire immediately', async (t) => {
  const firedTimers: string[] = [];
  const controller = new AbortController();
  const longTimer = realTimers.setTimeout(() => firedTimers.push('timer'), 2 ** 31);
  const longSleep = realTimers.sleep(2 ** 40, controller.signal).then(() => firedTimers.push('sleep'));
  await realTimers.sleep(20);
  t.strictSame(firedTimers, []);
  longTimer.cancel();
  controller.abort(new Error('enough'));
  await t.rejects(longSleep, { message: 'enough' });
});

t.test('one-second intervals fire together, even if they were started at different times', async (t) => {
  const firstTickTimes: number[] = [];
  const secondTickTimes: number[] = [];
  const firstTimer = realTimers.setInterval(() => firstTickTimes.push(performance.now()), 1_000);
  await realTimers.sleep(300);
  const secondTimer = realTimers.setInterval(() => secondTickTimes.push(performance.now()), 1_000);
  while (firstTickTimes.length < 3 || secondTickTimes.length < 2) await realTimers.sleep(20);
  firstTimer.cancel();
  secondTimer.cancel();
  const apartMs = Math.abs((firstTickTimes.at(-1) ?? 0) - (secondTickTimes.at(-1) ?? 0)) % 1_000;
  t.ok(Math.min(apartMs, 1_000 - apartMs) < 200, `${apartMs} ms apart`);
  const countsAtCancel = [firstTickTimes.length, secondTickTimes.length];
  await realTimers.sleep(1_600);
  t.strictSame(
    [firstTickTimes.length, secondTickTimes.length],
    countsAtCancel,
    'cancelled intervals no longer fire',
  );
});
