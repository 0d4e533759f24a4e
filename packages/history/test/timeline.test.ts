// Tests the timeline of incident reports. In the `nodeFailureIncident` fixture, a node fails, each of its
// pods is replaced in four steps, the cluster recovers after 10.4 s, and the node returns after an hour.

import t from 'tap';
import { renderIncidentHtml } from '../src/incident-file.js';
import { summaryOf } from '../src/incident-summary.js';
import { formatTimeSpan, offsetText, waitText } from '../src/incident-text.js';
import { isTimerWait, timelineRows, totalTimerWaitMs } from '../src/timeline.js';
import { layOutLanes } from '../src/timeline-lanes.js';
import { timeScale } from '../src/timeline-scale.js';
import { buildIncident, nodeFailureIncident, startMs } from './incidents.js';

t.test('offsets and durations are formatted from milliseconds up to hours', async (t) => {
  const expectedOffsets = ['+0.012 s', '+59.999 s', '+1:00.000', '+1:02:03.120', '-0.003 s'];
  t.strictSame([12.4, 59_999, 59_999.7, 3_723_120, -3].map(offsetText), expectedOffsets);
  const expectedDurations = ['12 ms', '1.0 s', '1 min 0 s', '2 min 0 s', '2 h 5 min'];
  t.strictSame([12.4, 999.6, 59_990, 119_700, 7_500_000].map(formatTimeSpan), expectedDurations);
});

t.test('a small incident shows every step, and steps that repeat for many pods are collapsed', async (t) => {
  t.equal(timelineRows(nodeFailureIncident(3), { all: false }).length, nodeFailureIncident(3).steps.length);
  const incident = nodeFailureIncident(100);
  const rows = timelineRows(incident, { all: false });
  t.strictSame(
    rows.map(({ folded }) => folded.length),
    [0, 0, 99, 99, 99, 99, 0],
  );
  t.equal(
    rows.filter(({ step }) => step.isMain).length,
    6,
    'steps on the main causal chain are not collapsed',
  );
  // There are four steps for each of the 100 pods, and three for the node.
  t.equal(timelineRows(incident, { all: true }).length, 403);
  const withoutMainChain = { ...incident, steps: incident.steps.map((step) => ({ ...step, isMain: false })) };
  const shownSteps = timelineRows(withoutMainChain, { all: false }).map(({ step }) => step);
  const shownNumbers = shownSteps.map(({ number }) => number);
  t.equal(shownSteps.length, 7, 'one pod represents the others');
  t.ok(
    shownSteps.every(({ causes }) => causes.every(({ step }) => shownNumbers.includes(step))),
    'the cause of each shown step is shown, too',
  );
});

t.test('the total timer wait includes only the main causal chain, up to the recovery', async (t) => {
  const rows = timelineRows(nodeFailureIncident(3), { all: true });
  t.equal(totalTimerWaitMs(rows, startMs + 10_400), 10_000);
  t.equal(totalTimerWaitMs(rows, startMs + 7_000), 5_000, 'the second timer had not expired');
  t.equal(totalTimerWaitMs(rows, startMs + 200), 0, 'no timer had expired at the recovery');
  t.equal(
    totalTimerWaitMs(rows, startMs + 10_400, startMs + 4_000),
    6_000,
    'a timer may begin before the incident',
  );
});

t.test('timers do not account for an outage that only a heal ended', async (t) => {
  const summaryAt = (toMs: number) => {
    const healed = { recoveredMs: toMs, faultPeriods: [{ fromMs: startMs, toMs }] };
    return JSON.stringify(summaryOf({ ...nodeFailureIncident(3), ...healed }));
  };
  t.match(summaryAt(startMs + 10_400), /Timers account for 10\.0 s/);
  t.match(summaryAt(startMs + 20_000), /The outage lasted until the fault was healed\./);
  t.notMatch(summaryAt(startMs + 20_000), /Timers account/);
});

t.test('the time axis is true to scale until the recovery, and compresses the following hour', async (t) => {
  const incident = nodeFailureIncident(3);
  const { positionOf, ticks, cuts } = timeScale(incident, []);
  t.equal(positionOf(startMs + 5_000).toFixed(4), (positionOf(startMs + 10_000) / 2).toFixed(4));
  t.ok(positionOf(startMs + 10_400) > 0.85);
  // `cuts` lists the compressed periods. This one is the hour minus the 10.4 s until the recovery.
  t.match(cuts, [{ to: 1, ms: 3_589_600 }]);
  t.strictSame(
    ticks.map(({ text }) => text),
    ['0', '2 s', '4 s', '6 s', '8 s', '10 s', '1 h'],
  );
  const zeroLengthScale = timeScale(
    { ...incident, recoveredMs: startMs, steps: incident.steps.slice(0, 1) },
    [],
  );
  t.equal(zeroLengthScale.positionOf(startMs), 0, 'a report without a duration');
});

t.test('an arrow runs from its cause to its effect, and bypasses the steps in between', async (t) => {
  const { steps } = nodeFailureIncident(2);
  const { lanes, rows } = layOutLanes(steps);
  t.strictSame(
    lanes.map(({ instance }) => instance),
    ['node-1', 'node-2', 'controller-manager-0', 'scheduler-1'],
  );
  for (const [index, { causes }] of steps.entries())
    for (const cause of causes) {
      const x = rows[cause.step - 1]?.leavingStroke?.x;
      t.match(rows[index]?.arrivingStrokes, [{ x, inferred: cause.inferred }]);
      t.ok(
        rows
          .slice(cause.step, index)
          .every((row) => row.x !== x && row.passingStrokes.some((line) => line.x === x)),
      );
    }
});

t.test('the HTML file contains the whole report and loads no external resources', async (t) => {
  const gaps = [{ source: 'node-2', lane: 'steps', count: 3, timeMs: startMs + 20 }];
  const html = renderIncidentHtml(
    { ...nodeFailureIncident(8), open: ['node-1 is down'], gaps, omitted: 12 },
    { all: false },
  );
  const text = html.replace(/<style>.*<\/style>/s, '').replace(/<[^>]*>/g, '');
  for (const expectedText of [
    'controller-manager-0 marks node-1 NotReady  because of 1 (inferred)',
    'Waited 5.0 s: tolerationSeconds is 5 s here; default in Kubernetes: 300 s',
    '7 more like this for other pods',
    'evicts pod shop/old-0',
    'Recovered after 10.4 s',
    'node-1 is down',
    'node-2 dropped 3 steps',
    'leaves out 12 steps',
  ])
    t.match(text, expectedText);
  t.match(html, /class="report-line is-main is-inferred"/);
  t.match(html, /class="report-bar is-main"/);
  t.notMatch(html, /<script|<link|<img|src=|url\(|@import|https?:/);
  for (const [, target] of html.matchAll(/href="([^"]*)"/g)) t.match(html, `id="${target?.slice(1)}"`);
});

t.test('user-provided text is escaped in the HTML file', async (t) => {
  const text = `"></title><script>alert('x')</script>&`;
  const wait = { setting: text, value: text, kubernetes: text };
  const step = { atMs: 0, kind: 'container.crashed', instance: text, subject: text, text, wait } as const;
  const html = renderIncidentHtml(buildIncident([step], { title: text, open: [text] }), { all: true });
  t.notMatch(html, /<script|"><\/title>/);
  t.match(html, '&#60;script&#62;alert(&#39;x&#39;)');
});

t.test('the saved file masks credentials in steps that were recorded unredacted', async (t) => {
  const text = 'cannot run "server --password hunter2"';
  const step = { atMs: 0, kind: 'container.crashed', instance: 'node-1', subject: 'pod/a/b', text } as const;
  const html = renderIncidentHtml(buildIncident([step], { title: text, open: [text] }), { all: true });
  t.notMatch(html, 'hunter2');
  t.match(html, 'server --password (not kept)');
});

t.test('a wait is attributed to a timer unless it is much longer than the configured timeout', async (t) => {
  const setting = {
    setting: '--election-timeout',
    value: '1 s to 2 s',
    kubernetes: '',
    since: 'the last heartbeat',
  };
  const waits = [776, 1_900, 59_000].map((toMs) => ({ ...setting, fromMs: 0, toMs }));
  t.strictSame(waits.map(isTimerWait), [true, true, false]);
  t.strictSame(waits.map(waitText), [
    'Waited 776 ms, the rest of a timer that began with the last heartbeat:',
    'Waited 1.9 s:',
    'Took 59.0 s, longer than the timer explains:',
  ]);
});
