import { EventEmitter, once } from 'node:events';
import { createTelemetry } from '@kubelab/telemetry';
import { createRealWorld } from '@kubelab/world';
import t from 'tap';
import { createBriefLog } from '../src/brief-log.js';

t.test(
  'createBriefLog prints errors without repeats, and warnings only while startup is stuck',
  async (t) => {
    let [nowMs, isReady] = [0, false];
    const lines: string[] = [];
    // Strips the timestamp and collapses the column padding.
    const print = (text: string) => void lines.push(text.slice(13).replace(/ +/g, ' '));
    const world = createRealWorld({ host: 'dns-0' });
    const clock = { ...world.clock, monotonicMs: () => nowMs };
    const events = new EventEmitter();
    const pollReadiness = () => {
      events.emit('asked');
      return isReady;
    };
    const destination = createBriefLog({ ...world, clock }, { isReady: pollReadiness, print });
    const { log } = createTelemetry({ component: 'dns', instance: 'dns-0', world, destination });
    log.warn({}, 'no apiserver yet');
    log.error({ error: new Error('disk full') }, 'cannot write');
    log.error({}, 'cannot write');
    // Startup counts as stuck after two minutes.
    nowMs = 121_000;
    log.warn({ tries: 9 }, 'no apiserver yet');
    log.info({}, 'serving');
    isReady = true;
    await once(events, 'asked');
    isReady = false;
    log.warn({}, 'a failover');
    t.strictSame(lines, ['E dns-0 cannot write: disk full', 'W dns-0 no apiserver yet tries=9']);
  },
);
