import t from 'tap';
import { renderIncidentHtml } from '../src/incident-file.js';
import { nodeFailureIncident, startMs } from './incidents.js';

t.test('errors, which may be of reads or of writes, are drawn in neither band', async (t) => {
  const incident = nodeFailureIncident(1);
  const intervals = [
    { fromMs: startMs, toMs: startMs + 5_000, state: 'down', evidence: ['requests'], isPartial: true },
  ] as const;
  const effect = { ...incident.effect, isUnknown: undefined, timelines: [{ target: 'api', intervals }] };
  const html = renderIncidentHtml({ ...incident, effect }, { all: false });
  const [, writesAndReads, rest] = /Writes to the API(.*?)All API requests(.*)/s.exec(html) ?? [];
  t.match(writesAndReads, 'Reads from the API');
  t.notMatch(writesAndReads, '>errors<');
  t.match(rest, '>errors<');
});
