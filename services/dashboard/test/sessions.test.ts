import t from 'tap';
import { createSessions } from '../src/sessions.js';

const admin = { commonName: 'kubernetes-admin', organizations: ['system:masters', 'kubelab:operators'] };

function createFakeWorld(startMs: number) {
  let nowMs = startMs;
  let randomCalls = 0;
  return {
    advanceTime: (ms: number) => {
      nowMs += ms;
    },
    clock: { nowMs: () => nowMs, monotonicMs: () => nowMs },
    random: {
      next: () => 0,
      int: () => 0,
      bytes: (length: number) => {
        randomCalls += 1;
        return new Uint8Array(length).fill(randomCalls);
      },
      uuid: () => '',
      id: () => '',
    },
  };
}

t.test('a sign-in token works once, for its user, within five minutes', async (t) => {
  const world = createFakeWorld(1_000);
  const sessions = createSessions(world, 'key');
  const token = sessions.mintToken(admin);
  t.strictSame(sessions.redeemToken(token), admin);
  t.equal(sessions.redeemToken(token), undefined, 'a used token is refused');
  const expiringToken = sessions.mintToken(admin);
  world.advanceTime(5 * 60_000);
  t.equal(sessions.redeemToken(expiringToken), undefined);
  t.equal(sessions.redeemToken(''), undefined);
});

t.test('the oldest tokens are evicted above the limit of 100', async (t) => {
  const sessions = createSessions(createFakeWorld(0), 'key');
  const tokens = Array.from({ length: 101 }, () => sessions.mintToken(admin));
  t.equal(sessions.redeemToken(tokens[0] ?? ''), undefined);
  t.strictSame(sessions.redeemToken(tokens[1] ?? ''), admin);
});

t.test('a session survives a restart, but not expiry, tampering or a key change', async (t) => {
  const world = createFakeWorld(0);
  const session = createSessions(world, 'key').createSession(admin);
  const restartedSessions = createSessions(world, 'key');
  t.strictSame(restartedSessions.verifySession(session), admin);
  t.equal(createSessions(world, 'another').verifySession(session), undefined);
  const [payload = '', signature = ''] = session.split('.');
  const forgedPayload = JSON.stringify({ ...admin, commonName: 'somebody', untilMs: 1e15 });
  t.equal(
    restartedSessions.verifySession(`${Buffer.from(forgedPayload).toString('base64url')}.${signature}`),
    undefined,
  );
  t.equal(restartedSessions.verifySession(`${payload}.`), undefined);
  t.equal(restartedSessions.verifySession('nonsense'), undefined);
  world.advanceTime(12 * 3_600_000);
  t.equal(restartedSessions.verifySession(session), undefined);
});

t.test('signing out ends the session', async (t) => {
  const sessions = createSessions(createFakeWorld(0), 'key');
  const session = sessions.createSession(admin);
  sessions.revoke(session);
  t.equal(sessions.verifySession(session), undefined);
});
