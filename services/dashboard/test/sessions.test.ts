import { silentTelemetry } from '@kubelab/telemetry';
import { createRealWorld, DiskError } from '@kubelab/world';
import t from 'tap';
import { createSessions } from '../src/sessions.js';
import { openSignOuts, signOutsMax } from '../src/sign-outs.js';

const admin = { commonName: 'kubernetes-admin', organizations: ['system:masters', 'kubelab:operators'] };
const realWorld = createRealWorld({ host: 'dashboard-0' });
const { log } = silentTelemetry(realWorld, 'dashboard', 'dashboard-0');
const noSignOuts = await openSignOuts(realWorld, undefined, log);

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
  const sessions = createSessions(world, 'key', noSignOuts);
  const token = sessions.mintToken(admin);
  t.strictSame(sessions.redeemToken(token), admin);
  t.equal(sessions.redeemToken(token), undefined, 'a used token is refused');
  const expiringToken = sessions.mintToken(admin);
  world.advanceTime(5 * 60_000);
  t.equal(sessions.redeemToken(expiringToken), undefined);
  t.equal(sessions.redeemToken(''), undefined);
});

t.test('the oldest tokens are evicted above the limit of 100', async (t) => {
  const sessions = createSessions(createFakeWorld(0), 'key', noSignOuts);
  const tokens = Array.from({ length: 101 }, () => sessions.mintToken(admin));
  t.equal(sessions.redeemToken(tokens[0] ?? ''), undefined);
  t.strictSame(sessions.redeemToken(tokens[1] ?? ''), admin);
});

t.test('a session survives a restart, but not expiry, tampering or a key change', async (t) => {
  const world = createFakeWorld(0);
  const session = createSessions(world, 'key', noSignOuts).createSession(admin);
  const restartedSessions = createSessions(world, 'key', noSignOuts);
  t.strictSame(restartedSessions.verifySession(session), admin);
  t.equal(createSessions(world, 'another', noSignOuts).verifySession(session), undefined);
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

/** Returns the sessions of a newly started dashboard. */
async function start(world: ReturnType<typeof createFakeWorld>, directory?: string) {
  return createSessions(world, 'key', await openSignOuts({ ...world, disk: realWorld.disk }, directory, log));
}

t.test('signing out ends only that session, also after a restart', async (t) => {
  const [world, directory] = [createFakeWorld(0), `${t.testdir()}/dashboard-0`];
  const sessions = await start(world, directory);
  const otherSession = sessions.createSession(admin);
  world.advanceTime(1);
  const session = sessions.createSession(admin);
  await sessions.revoke(session);
  for (const current of [sessions, await start(world, directory)])
    t.strictSame([session, otherSession].map(current.verifySession), [undefined, admin]);
});

t.test('a signed-out session stays invalid above the limit of sign-outs', async (t) => {
  const world = createFakeWorld(0);
  const sessions = await start(world);
  const createSession = () => {
    world.advanceTime(1);
    return sessions.createSession(admin);
  };
  const signedOut = Array.from({ length: signOutsMax + 2 }, createSession);
  const newerSession = createSession();
  for (const session of signedOut) await sessions.revoke(session);
  t.strictSame([...signedOut, newerSession].filter(sessions.verifySession), [newerSession]);
});

t.test('a damaged list of sign-outs ends all earlier sessions, once', async (t) => {
  const [world, directory] = [createFakeWorld(0), t.testdir({ 'sign-outs.json': '{"allBef' })];
  const oldSession = (await start(world)).createSession(admin);
  world.advanceTime(1);
  const newSession = (await start(world, directory)).createSession(admin);
  world.advanceTime(1);
  t.strictSame([oldSession, newSession].map((await start(world, directory)).verifySession), [
    undefined,
    admin,
  ]);
});

t.test('a sign-out that cannot be saved takes effect, and reports the error', async (t) => {
  const directory = t.testdir();
  const sessions = await start(createFakeWorld(0), `${directory}/data`);
  await realWorld.disk.writeFileAtomic(`${directory}/data`, 'a file instead of the directory');
  const session = sessions.createSession(admin);
  await t.rejects(sessions.revoke(session), DiskError);
  t.equal(sessions.verifySession(session), undefined);
});
