import { createSimulation } from '@kubelab/world';
import t from 'tap';
import { DockerSpool } from '../src/cluster/docker-spool.js';

const dockerSpoolPath = '/out/docker-events';
const event = (number: number) => `event ${1e12 + number}000000 aaaaaaaaaaaa pause ;\n`;

async function withSpool(
  work: (tools: {
    spool: DockerSpool;
    write: (name: string, text: string) => Promise<void>;
    list: () => Promise<readonly string[]>;
    sent: string[];
    nowMs: () => number;
    history: { isDown: boolean; rejections: number };
  }) => Promise<void>,
) {
  const simulation = createSimulation({ seed: 1 });
  const world = simulation.world('cli');
  const sent: string[] = [];
  const history = { isDown: false, rejections: 0 };
  const spool = new DockerSpool(world, dockerSpoolPath, async (output) => {
    if (history.isDown) throw new Error('history-0 is down');
    history.rejections -= 1;
    return history.rejections < 0 && sent.push(output) > 0;
  });
  const write = (name: string, text: string) =>
    world.disk.writeFileAtomic(`${dockerSpoolPath}/${name}`, text);
  const list = () => world.disk.list(dockerSpoolPath);
  const startMs = world.clock.monotonicMs();
  const done = world.disk
    .makeDirectory(dockerSpoolPath)
    .then(() =>
      work({ spool, write, list, sent, history, nowMs: () => world.clock.monotonicMs() - startMs }),
    );
  await Promise.all([done, simulation.run({ untilMs: 600_000 })]);
}

t.test('a growing file is sent in batches that share an event, and is removed at its end', (t) =>
  withSpool(async ({ spool, write, list, sent }) => {
    await write('a.events', `${event(1)}${event(2)}event 10`);
    await spool.forward();
    await spool.forward();
    t.strictSame(sent, [`${event(1)}${event(2)}`.trim()], 'half an entry waits, and nothing is sent twice');
    await write('a.events', `${event(1)}${event(2)}${event(3)}\nend;\n`);
    await spool.forward();
    t.equal(sent[1], `${event(2)}${event(3)}\nend;`);
    t.strictSame(await list(), []);
  }),
);

t.test('a large file arrives whole', (t) =>
  withSpool(async ({ spool, write, sent }) => {
    await write('a.events', Array.from({ length: 5_000 }, (_, index) => event(index)).join(''));
    await spool.forward();
    t.ok(sent.length > 1 && sent.every((batch) => batch.length <= 64 * 2 ** 10));
    t.equal(new Set(sent.join('').match(/event \d+/g)).size, 5_000);
  }),
);

t.test('a file stays until history-0 has it', (t) =>
  withSpool(async ({ spool, write, list, sent, history }) => {
    await write('a.events', `${event(1)}end;\n`);
    await write('notes.txt', `${event(2)}end;\n`);
    history.isDown = true;
    await t.rejects(spool.forward());
    history.isDown = false;
    await spool.forward();
    t.strictSame([sent, await list()], [[`${event(1)}end;`], ['notes.txt']]);
  }),
);

t.test('a batch that history-0 did not accept is sent up to three times', (t) =>
  withSpool(async ({ spool, write, list, sent, history }) => {
    for (const rejections of [2, 3]) {
      history.rejections = rejections;
      await write(`${rejections}.events`, `${event(rejections)}end;\n`);
      for (let attempt = 0; attempt < 4; attempt += 1) await spool.forward();
    }
    t.strictSame([sent, await list()], [[`${event(2)}end;`], []]);
  }),
);

t.test('a command does not wait forever for a Docker engine that hangs', (t) =>
  withSpool(async ({ spool, write, sent, nowMs }) => {
    await write('a.events.part', event(1));
    await spool.waitFor('b');
    t.ok(nowMs() < 1_000, "another command's file does not delay it");
    await spool.waitFor('a');
    t.ok(nowMs() >= 3_000);
    await spool.forward();
    t.strictSame(sent, [], 'a file is not read before it is renamed');
  }),
);
